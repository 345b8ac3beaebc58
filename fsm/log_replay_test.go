// One goroutine replays a log, so the race detector would only make these tests ten times as slow.
//go:build !race

package fsm

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/hashicorp/raft"

	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/fsm/testdata/recorder/pinned"
)

// begin returns the state before the first entry.
func (r recording) begin(t *testing.T) *FSM {
	t.Helper()
	f := New(quiet())
	if r.Snapshot != nil {
		if err := f.Restore(io.NopCloser(bytes.NewReader(r.Snapshot))); err != nil {
			t.Fatalf("%s: %v", r.Name, err)
		}
	}
	return f
}

// effect is what an entry has done.
type effect struct {
	refused bool
	changes string // each row that is new, different or gone
}

// applyEntry applies an entry, and returns its effect. To write a row as it was has none.
func applyEntry(t *testing.T, f *FSM, l *raft.Log) effect {
	before := f.version()
	res, _ := f.Apply(l).(Result)
	var changes strings.Builder
	for _, table := range tablesOf(snapshotFormatMax()) {
		old, now := before.table(table.name).trees[0], f.version().table(table.name).trees[0]
		if old == now {
			continue
		}
		for _, c := range replacedRows(old.Items(), now.Items()) {
			if text := rowText(t, c.now); text != rowText(t, c.old) {
				fmt.Fprintf(&changes, "%s %q %s", table.name, cmp.Or(c.now.key, c.old.key), text)
			}
		}
	}
	return effect{refused: res.Err != nil, changes: changes.String()}
}

// replacement has two versions of a row. One is zero if the row is new or gone.
type replacement struct{ old, now entry }

// replacedRows compares two sorted versions of a table.
func replacedRows(old, now []entry) (out []replacement) {
	for len(old)+len(now) > 0 {
		var c replacement
		takeOld := len(now) == 0 || len(old) > 0 && old[0].key <= now[0].key
		takeNow := len(old) == 0 || len(now) > 0 && now[0].key <= old[0].key
		if takeOld {
			c.old, old = old[0], old[1:]
		}
		if takeNow {
			c.now, now = now[0], now[1:]
		}
		if c.old != c.now {
			out = append(out, c)
		}
	}
	return out
}

// rowText returns a row as a snapshot has it. An event has no message, because no entry depends on its wording.
func rowText(t *testing.T, e entry) string {
	if row, ok := e.row.(*model.Event); ok {
		bare := *row
		bare.StoredText, bare.Data = "", event.Data{}
		e.row = &bare
	}
	var text strings.Builder
	if err := writeLine(&text, e.row); err != nil {
		t.Fatal(err)
	}
	return text.String()
}

// TestEntriesDoWhatTheyDid applies logs that earlier programs wrote, and compares the answers,
// each entry's changes and the last state with what they were then. Where it fails, hosts that
// replay their logs after an upgrade would no longer agree: see entryFormat. Rows that
// have got a new field, other than zero for old entries, are the one good reason to write
// the golden file anew. Empty it first, because -update changes no line of a released format.
//
// The digests leave out the messages of events, so that these can be reworded.
func TestEntriesDoWhatTheyDid(t *testing.T) {
	var got strings.Builder
	for format := entryFormatMin; format <= entryFormat; format++ {
		for _, r := range recordings(t, format) {
			f, answers, changes := r.begin(t), sha256.New(), sha256.New()
			for _, l := range r.Entries {
				did := applyEntry(t, f, l)
				if did.refused {
					fmt.Fprintln(answers, l.Index)
				}
				fmt.Fprintln(changes, did.changes)
			}
			var saved, again bytes.Buffer
			if err := f.View().WriteSnapshot(&saved); err != nil {
				t.Fatal(err)
			}
			state, err := pinned.StateDigest(saved.Bytes())
			if err != nil {
				t.Fatal(err)
			}
			fmt.Fprintf(&got, "%d %s: %d entries, refused %.8x, state %.8x, changes %.8x\n",
				format, r.Name, len(r.Entries), answers.Sum(nil), state, changes.Sum(nil))
			g := New(quiet())
			err = g.Restore(io.NopCloser(bytes.NewReader(saved.Bytes())))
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

// TestSnapshotsOfReleasesOpenWhole opens states that releases have written, with their secrets replaced. From 0.2 on,
// each RELEASE.jsonl is of real hosts, and has rows in every table of its release.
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
