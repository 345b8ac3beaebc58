package fsm

import (
	"bytes"
	"compress/gzip"
	"encoding/gob"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

// recording is a log that a program of some format wrote.
type recording struct {
	Name     string
	Snapshot []byte // the state before the first entry; nil: an empty one
	Entries  []*raft.Log
}

func recordingPath(format int) string {
	return filepath.Join("testdata", "replay", fmt.Sprintf("format-%d.gob.gz", format))
}

// recordings reads the logs of a format. With -update, those of a new format are
// written, from random histories.
func recordings(t *testing.T, format int) (out []recording) {
	t.Helper()
	b, err := os.ReadFile(recordingPath(format))
	if errors.Is(err, fs.ErrNotExist) && *update && format == entryFormat {
		b = record(t)
		err = os.WriteFile(recordingPath(format), b, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
	out = unpack(t, b)
	// Random histories reach only a part of the rules. See TestEachRuleDecidesAPinnedLog_Slow.
	later, _ := filepath.Glob(filepath.Join("testdata", "replay", fmt.Sprintf("format-%d.*.gob.gz", format)))
	for _, path := range later {
		if b, err = os.ReadFile(path); err != nil {
			t.Fatal(err)
		}
		out = append(out, unpack(t, b)...)
	}
	return out
}

func unpack(t *testing.T, packed []byte) (out []recording) {
	t.Helper()
	z, err := gzip.NewReader(bytes.NewReader(packed))
	if err == nil {
		err = gob.NewDecoder(z).Decode(&out)
	}
	if err != nil {
		t.Fatal(err)
	}
	return out
}

const recorded = 40 // histories

// record has owners, hosts and time at random, as the property tests do.
func record(t *testing.T) []byte {
	t.Helper()
	var all []recording
	for seed := range recorded {
		log := rapid.Custom(func(rt *rapid.T) []*raft.Log {
			h := newHistory(rt)
			h.check = false
			for range 2 {
				h.reserve(rt)
				h.allObey(rt)
			}
			rt.Repeat(h.steps())
			return h.log
		}).Example(seed)
		all = append(all, recording{Name: fmt.Sprint("random ", seed), Entries: log})
	}
	return pack(t, all)
}

func pack(t *testing.T, all []recording) []byte {
	t.Helper()
	var b bytes.Buffer
	z, err := gzip.NewWriterLevel(&b, gzip.BestCompression)
	if err == nil {
		err = errors.Join(gob.NewEncoder(z).Encode(all), z.Close())
	}
	if err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}
