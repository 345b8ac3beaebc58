package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

const damageEntries = 60

// sealedLog returns Raft data with a log of several pages, and the content of its file.
func sealedLog(t *testing.T) (files, []byte) {
	dir := t.TempDir()
	disk := files{dir: filepath.Join(dir, "raft"), keyFile: filepath.Join(dir, "key"), log: slog.New(slog.DiscardHandler)}
	stores, err := disk.Open()
	if err != nil {
		t.Fatal(err)
	}
	var log []*raft.Log
	for i := range uint64(damageEntries) {
		log = append(log, &raft.Log{Index: i + 1, Term: 1, Data: bytes.Repeat([]byte("entry "), 50)})
	}
	err = errors.Join(stores.Seal(), stores.Log.StoreLogs(log), stores.Closer.Close())
	content, readErr := os.ReadFile(disk.dbPath())
	if err := errors.Join(err, readErr); err != nil {
		t.Fatal(err)
	}
	return disk, content
}

// opens reports whether a file opens. It fails the test unless the file is then whole, or else is named as damaged.
func opens(t *testing.T, disk files, content []byte) bool {
	t.Helper()
	// A new file, because a mapping of the last one may be left.
	if err := errors.Join(os.Remove(disk.dbPath()), os.WriteFile(disk.dbPath(), content, 0o600)); err != nil {
		t.Fatal(err)
	}
	stores, err := disk.Open()
	if err != nil {
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), disk.dbPath()) || !disk.damaged() {
			t.Errorf("the error is %v", err)
		}
		return false
	}
	defer stores.Closer.Close()
	for i := range uint64(damageEntries) {
		var e raft.Log
		if err := stores.Log.GetLog(i+1, &e); err != nil || !bytes.HasPrefix(e.Data, []byte("entry ")) {
			t.Errorf("it opens, and entry %d is %.20q: %v", i+1, e.Data, err)
			break
		}
	}
	return true
}

func TestADamagedLogIsNamedAndCausesNoPanic(t *testing.T) {
	disk, whole := sealedLog(t)
	page := os.Getpagesize()
	for name, offset := range map[string]int{"the id of a page": 0, "the kind of a page": 8, "an entry": 1000} {
		refused := 0
		for at := 2*page + offset; at < len(whole); at += page {
			content := bytes.Clone(whole)
			if content[at] ^= 0x40; !opens(t, disk, content) {
				refused++
			}
		}
		if refused == 0 {
			t.Errorf("no flipped bit in %s is noticed", name)
		}
	}
	for _, length := range []int{0, 100, page + 100, 3 * page, 5*page + 100} {
		if opens(t, disk, whole[:length]) {
			t.Errorf("the first %d bytes open", length)
		}
	}
}

// writeEmptyLog replaces the log by a valid database without content.
func writeEmptyLog(disk files) error {
	if err := os.Remove(disk.dbPath()); err != nil {
		return err
	}
	db, err := openBolt(disk.dbPath())
	if err != nil {
		return err
	}
	return db.Close()
}

func TestAHostDoesNotStartWithALogThatHasLostItsContent(t *testing.T) {
	losses := map[string]func(files) error{
		"it is empty":            func(disk files) error { return os.Truncate(disk.dbPath(), 0) },
		"it is missing":          func(disk files) error { return os.Remove(disk.dbPath()) },
		"it names no Raft group": writeEmptyLog,
	}
	for cause, lose := range losses {
		for _, beside := range []string{"a snapshot", serversFile} {
			t.Run(cause+" beside "+beside, func(t *testing.T) {
				simulate(t, func(t *testing.T, w *world) {
					a := w.add(onFiles)
					w.commit("before", 5*time.Second)
					w.eventually("the servers are remembered", time.Minute, func() bool { return len(RememberedServers(a.cfg.DataDir)) == 1 })
					disk := a.cfg.files()
					if beside != serversFile {
						if err := errors.Join(a.group.Load().raft.Snapshot().Error(), os.Remove(disk.servers)); err != nil {
							t.Fatal(err)
						}
					}
					a.kill()
					if err := lose(disk); err != nil {
						t.Fatal(err)
					}
					for range 2 { // the first refusal must not change what the second one finds
						if _, err := New(a.cfg); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), disk.dbPath()+" is damaged ("+cause) {
							t.Fatalf("the start ends with %v", err)
						}
					}
					if _, err := os.Stat(disk.dir + ".old"); err == nil {
						t.Error("the data was moved aside")
					}
					if _, err := ReadRemains(a.cfg); !errors.Is(err, ErrDamaged) {
						t.Errorf("vcnd recover and resync find %v", err)
					}
				})
			})
		}
	}
}

func TestACrashDuringTheFirstStartLeavesNoHostStuck(t *testing.T) {
	id := groupID{1}
	store := func(write func(raft.StableStore) error) func(files) error {
		return func(disk files) error {
			stores, err := disk.Open()
			if err != nil {
				return err
			}
			return errors.Join(write(stores.Stable), stores.Closer.Close())
		}
	}
	for name, interrupted := range map[string]func(files) error{
		"while the file is made": func(disk files) error {
			return errors.Join(os.Mkdir(disk.dir, 0o700), os.WriteFile(disk.dbPath()+".making", []byte("half"), 0o600))
		},
		"before the group": store(func(raft.StableStore) error { return nil }),
		"before the term":  store(func(s raft.StableStore) error { return s.Set(stableGroupKey, id[:]) }),
		"before the first entry": store(func(s raft.StableStore) error {
			return errors.Join(s.Set(stableGroupKey, id[:]), s.SetUint64([]byte("CurrentTerm"), 1))
		}),
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, func(t *testing.T, w *world) {
				w.add(onFiles, func(c *Config) {
					c.Log = slog.New(slog.DiscardHandler)
					first := &Node{cfg: *c}
					if err := errors.Join(first.writeMarker(marker{Group: id.String()}), interrupted(c.files())); err != nil {
						t.Fatal(err)
					}
				})
				w.commit("after", 5*time.Second)
			})
		})
	}
}

func TestTheServersOfAnEarlierMembershipAreNoSignOfDamage(t *testing.T) {
	c := Config{DataDir: t.TempDir(), Log: slog.New(slog.DiscardHandler)}
	disk := c.files()
	if err := os.WriteFile(disk.servers, []byte(`[{"HostID":"h1"}]`), 0o600); err != nil {
		t.Fatal(err)
	}
	if there, err := disk.Exists(); there || err != nil {
		t.Errorf("a former peer has raft data: %t, %v", there, err)
	}
	for range 2 { // it joins again, and crashes before it has written the group
		stores, err := disk.Open()
		if err != nil {
			t.Fatal(err)
		}
		stores.Closer.Close()
	}
}
