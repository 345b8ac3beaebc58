package fsm

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"
)

// recording is a log that a program of some format wrote.
type recording struct {
	Name    string
	Entries []*raft.Log
}

func recordingPath(format int) string {
	return filepath.Join("testdata", "replay", fmt.Sprintf("format-%d.gob.gz", format))
}

// TestEntriesDoWhatTheyDid applies logs that each format's first program wrote, and
// compares answers and states with what they were then. Where it fails, hosts that
// replay their logs after an upgrade would no longer agree: see entryFormat. Rows that
// have got a new field, other than zero for old entries, are the one good reason to write
// the golden file anew. Empty it first, because -update changes no line of a released format.
//
// A state's digest is that of its snapshot. So the snapshots here are, byte for byte,
// those that earlier programs wrote, and each of them opens.
func TestEntriesDoWhatTheyDid(t *testing.T) {
	var got strings.Builder
	for format := entryFormatMin; format <= entryFormat; format++ {
		for _, r := range recordings(t, format) {
			f, answers := New(quiet()), sha256.New()
			for _, l := range r.Entries {
				if res, ok := f.Apply(l).(Result); ok && res.Err != nil {
					fmt.Fprintln(answers, l.Index)
				}
			}
			var saved, again bytes.Buffer
			if err := f.View().WriteSnapshot(&saved); err != nil {
				t.Fatal(err)
			}
			fmt.Fprintf(&got, "%d %s: %d entries, refused %.8x, state %.8x\n", format, r.Name, len(r.Entries), answers.Sum(nil), sha256.Sum256(saved.Bytes()))
			g := New(quiet())
			err := g.Restore(io.NopCloser(bytes.NewReader(saved.Bytes())))
			if err == nil {
				err = g.View().WriteSnapshot(&again)
			}
			if err != nil || !bytes.Equal(saved.Bytes(), again.Bytes()) {
				t.Errorf("format %d, %s: its snapshot does not open as it was: %v", format, r.Name, err)
			}
		}
	}
	path := filepath.Join("testdata", "replay", "golden")
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	now := strings.Split(got.String(), "\n")
	for line := range strings.SplitSeq(string(want), "\n") {
		var format int
		if _, err := fmt.Sscan(line, &format); err == nil && frozen(format) && !slices.Contains(now, line) {
			t.Fatalf("released entries do something else than before, first %q; %s", line, needsNewFormat)
		}
	}
	if *update {
		want = []byte(got.String())
		if err := os.WriteFile(path, want, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for i, line := range strings.Split(string(want), "\n") {
		if i >= len(now) || now[i] != line {
			t.Fatalf("entries do something else than before, first %q", line)
		}
	}
	if len(now) != strings.Count(string(want), "\n")+1 {
		t.Errorf("%d logs are not pinned yet", len(now)-strings.Count(string(want), "\n")-1)
	}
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
	// A release may have learnt more than the first program of its format.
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

// TestSnapshotsOfReleasesOpenWhole opens the state of real hosts, whose secrets were replaced. Each
// RELEASE.jsonl has rows in every table of its release.
func TestSnapshotsOfReleasesOpenWhole(t *testing.T) {
	files, err := filepath.Glob(filepath.Join("testdata", "snapshots", "*"))
	if err != nil || len(files) == 0 {
		t.Fatalf("there are no snapshots: %v", err)
	}
	for _, file := range files {
		released, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		f := New(quiet())
		if err := f.Restore(io.NopCloser(bytes.NewReader(released))); err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		if err := CheckInvariants(f.View()); err != nil {
			t.Errorf("%s: %v", file, err)
		}
		var again bytes.Buffer
		if err := f.View().WriteSnapshot(&again); err != nil || !bytes.Equal(released, again.Bytes()) {
			t.Errorf("%s is not written again as it was: %v", file, err)
		}
	}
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
		all = append(all, recording{fmt.Sprint("random ", seed), log})
	}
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
