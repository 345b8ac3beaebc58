package cluster

import (
	"bytes"
	"errors"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

// holding lists the files below dir that have a text in them.
func holding(t *testing.T, dir, text string) (paths []string) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasPrefix(path, filepath.Join(dir, "raft")) {
			return err
		}
		b, err := os.ReadFile(path)
		if bytes.Contains(b, []byte(text)) {
			paths = append(paths, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

// compact has a host take a snapshot and drop its log.
func (h *host) compact() {
	h.w.t.Helper()
	r := h.group.Load().raft
	conf := r.ReloadableConfig()
	conf.TrailingLogs = 0
	if err := errors.Join(r.ReloadConfig(conf), r.Snapshot().Error()); err != nil {
		h.w.t.Fatal(err)
	}
}

func TestRunningVotersSealWhatTheyHaveAndWhatTheyGet(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		for range 3 {
			w.add(onFiles)
		}
		w.wantRoles(3, 0, 10*time.Second)
		w.commit("secret of the snapshot", 5*time.Second)
		w.same(5 * time.Second)
		for _, h := range w.hosts {
			h.compact()
		}
		w.commit("secret of the log", 5*time.Second)
		w.same(5 * time.Second)
		if first, other := holding(t, w.hosts[0].cfg.DataDir, "secret"), holding(t, w.hosts[1].cfg.DataDir, "secret"); len(first) != 0 || len(other) != 2 {
			t.Fatalf("the host that began the group has plain text in %v, and one that was not told to seal in %v", first, other)
		}

		time.Sleep(time.Second) // snapshots are named by the time
		for _, h := range w.hosts {
			if err := errors.Join(h.Seal(), h.Seal()); err != nil {
				t.Fatal(err)
			}
		}
		w.commit("secret of later", 5*time.Second)
		w.add(onFiles) // it gets the leader's snapshot
		w.wantRoles(3, 1, 10*time.Second)
		w.same(10 * time.Second)
		for _, h := range w.hosts {
			h.kill()
			if found := holding(t, h.cfg.DataDir, "secret"); found != nil {
				t.Errorf("plain text in %v", found)
			}
			if info, err := os.Stat(h.cfg.files().keyFile); err != nil || info.Mode().Perm() != 0o600 {
				t.Errorf("the key of %s: %v, %v", h.cfg.HostID, info, err)
			}
		}
		for _, h := range w.hosts {
			h.restart()
		}
		w.commit("again", 30*time.Second)
		w.same(10 * time.Second)
		for _, h := range w.hosts {
			if !h.has("secret of the snapshot") || !h.has("secret of the log") || !h.has("secret of later") {
				t.Errorf("after a restart %s has %v", h.cfg.HostID, h.fsm.all())
			}
		}
	})
}

func TestSealCopiesEveryKeyOfTheStableStore(t *testing.T) {
	simulate(t, func(t *testing.T, w *world) {
		a := w.add(onFiles)
		w.commit("one", 5*time.Second)
		a.kill()
		a.found(1)
		w.commit("two", 5*time.Second)
		a.kill()
		db, err := bbolt.Open(filepath.Join(a.cfg.files().dir, "raft.db"), 0o600, nil)
		if err != nil {
			t.Fatal(err)
		}
		defer db.Close()
		var keys []string
		err = db.View(func(tx *bbolt.Tx) error {
			return tx.Bucket([]byte("conf")).ForEach(func(k, _ []byte) error { keys = append(keys, string(k)); return nil })
		})
		want := []string{string(stableSealKey)}
		for _, k := range stableKeys {
			want = append(want, string(k))
		}
		if slices.Sort(want); err != nil || !slices.Equal(keys, want) {
			t.Errorf("the store has %q, and a seal keeps %q: %v", keys, want, err)
		}
	})
}

// plainFiles makes Raft data as a program without seals does, with a gap in the log.
func plainFiles(t *testing.T) files {
	t.Helper()
	disk := (&Config{DataDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}).files()
	s, err := disk.Open()
	if err != nil {
		t.Fatal(err)
	}
	logs := []*raft.Log{{Index: 1, Term: 1, Data: []byte("secret")}, {Index: 5, Term: 2, Data: []byte("secret")}}
	snapshot, err := s.Snapshots.Create(raft.SnapshotVersionMax, 4, 2, raft.Configuration{}, 0, nil) // it covers the gap
	if err != nil {
		t.Fatal(err)
	}
	stable := errors.Join(s.Stable.Set(stableGroupKey, make([]byte, len(groupID{}))), s.Stable.SetUint64([]byte("CurrentTerm"), 2))
	if err := errors.Join(snapshot.Close(), s.Log.StoreLogs(logs), stable, s.Closer.Close()); err != nil {
		t.Fatal(err)
	}
	return disk
}

func (f files) seal() error {
	s, err := f.Open()
	if err != nil {
		return err
	}
	return errors.Join(s.Seal(), s.Closer.Close())
}

func (f files) mustBeWhole(t *testing.T) {
	t.Helper()
	s, err := f.Open()
	if err != nil {
		t.Fatal(err)
	}
	defer s.Closer.Close()
	var e raft.Log
	term, err := s.Stable.GetUint64([]byte("CurrentTerm"))
	if err := errors.Join(err, s.Log.GetLog(5, &e)); err != nil || string(e.Data) != "secret" || term != 2 {
		t.Errorf("term %d, entry %+v: %v", term, e, err)
	}
}

func TestSealedDataSaysWhichKeyItLacks(t *testing.T) {
	disk := plainFiles(t)
	if err := disk.seal(); err != nil {
		t.Fatal(err)
	}
	moved := disk
	moved.keyFile = filepath.Join(t.TempDir(), "key")
	for _, tc := range []struct{ content, want string }{{"", "no such file"}, {"hello", "holds no key"}, {strings.Repeat("ab", 32), "holds another key"}} {
		if tc.content != "" {
			if err := os.WriteFile(moved.keyFile, []byte(tc.content), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := moved.Open(); !errors.Is(err, ErrSealed) || !strings.Contains(err.Error(), tc.want) || !strings.Contains(err.Error(), moved.keyFile) {
			t.Errorf("with %q in the file: %v; want %q", tc.content, err, tc.want)
		}
	}
	if err := os.Rename(disk.keyFile, moved.keyFile); err != nil {
		t.Fatal(err)
	}
	moved.mustBeWhole(t)
}

func TestSealThatFailsLeavesTheDataWhole(t *testing.T) {
	disk := plainFiles(t)
	disk.keyFile = filepath.Join(t.TempDir(), "not mounted", "key")
	if err := disk.seal(); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("without a place for the key: %v", err)
	}
	disk.mustBeWhole(t)
}

func TestDataThatWasSetAsideIsSealedToo(t *testing.T) {
	disk := plainFiles(t)
	old := files{dir: disk.dir + ".old", keyFile: disk.keyFile, log: disk.log}
	unfinished := filepath.Join(disk.dir, "snapshots", "2-5-1.tmp")
	if err := errors.Join(os.Mkdir(unfinished, 0o700), os.WriteFile(filepath.Join(unfinished, "state.bin"), []byte("secret"), 0o600), disk.SetAside(), disk.sealAside()); err != nil {
		t.Fatal(err)
	}
	if found := holding(t, filepath.Dir(disk.dir), "secret"); found != nil {
		t.Errorf("plain text in %v", found)
	}
	old.mustBeWhole(t)

	if err := os.WriteFile(filepath.Join(old.dir, "raft.db"), bytes.Repeat([]byte("damage"), 4096), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := disk.sealAside(); err == nil || !strings.Contains(err.Error(), "you may remove it") {
		t.Errorf("damaged data: %v", err)
	}
}

func TestSealedEntryOpensOnlyWholeAndInItsPlace(t *testing.T) {
	k, err := readOrMakeSealKey(filepath.Join(t.TempDir(), "key"))
	if err != nil {
		t.Fatal(err)
	}
	sealed := k.seal([]byte("secret"), 7, 2)
	altered := bytes.Clone(sealed)
	altered[len(altered)-1] ^= 1
	for name, b := range map[string][]byte{"altered": altered, "cut off": sealed[:9], "plain": []byte("secret"), "of another index": k.seal(nil, 8, 2), "of another term": k.seal(nil, 7, 3)} {
		if _, err := k.open(bytes.Clone(b), 7, 2); err == nil {
			t.Errorf("an entry opens that is %s", name)
		}
	}
}
