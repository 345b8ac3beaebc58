//go:build !race

package fsm

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/hashicorp/raft"
)

var (
	candidates = flag.String("candidates", "", "a directory from testdata/recorder/record; pins those of its logs that guard another branch")
	wholeLogs  = flag.Bool("whole", false, "pin all logs of -candidates, and cut none")
)

// pinCandidates adds the logs of a directory that guard another branch to testdata/replay, in files that are named
// after the directory. It tries short logs first, and cuts each after the last entry that is needed.
func (u unguarded) pinCandidates(t *testing.T, dir string) {
	useful := map[byte][]recording{}
	for _, path := range filesBySize(t, dir) {
		r := readCandidate(t, path)
		needed := u.removeGuarded(t, r)
		if *wholeLogs {
			needed = len(r.Entries)
		}
		if needed > 0 {
			r.Entries = r.Entries[:needed]
			var format byte // the newest in the log
			for _, l := range r.Entries {
				format = max(format, l.Data[0])
			}
			useful[format] = append(useful[format], r)
		}
	}
	for format, logs := range useful {
		path := filepath.Join("testdata", "replay", fmt.Sprintf("format-%d.%s.gob.gz", format, filepath.Base(dir)))
		if _, err := os.Stat(path); err == nil {
			t.Fatalf("%s exists, and pinned logs never change; give the directory another name", path)
		}
		if err := os.WriteFile(path, pack(t, logs), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func filesBySize(t *testing.T, dir string) []string {
	files, err := os.ReadDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	sizes := map[string]int64{}
	for _, f := range files {
		info, err := f.Info()
		if err != nil {
			t.Fatal(err)
		}
		sizes[filepath.Join(dir, f.Name())] = info.Size()
	}
	return slices.SortedFunc(maps.Keys(sizes), func(a, b string) int {
		return cmp.Or(cmp.Compare(sizes[a], sizes[b]), cmp.Compare(a, b))
	})
}

// readCandidate reads a file of testdata/recorder as far as it is whole, since its test may have been stopped at any
// moment. It also stops at an entry that a test has made unreadable.
func readCandidate(t *testing.T, path string) recording {
	file, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	r, lines := recording{Name: filepath.Base(path)}, json.NewDecoder(file)
	if lines.Decode(&r.Snapshot) != nil {
		return r
	}
	for {
		var l raft.Log
		if lines.Decode(&l) != nil {
			return r
		}
		if _, _, err := decode(l.Data); err != nil {
			return r
		}
		r.Entries = append(r.Entries, &l)
	}
}
