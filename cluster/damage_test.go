package cluster

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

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
	for _, length := range []int{100, page + 100, 3 * page, 5*page + 100} {
		if opens(t, disk, whole[:length]) {
			t.Errorf("the first %d bytes open", length)
		}
	}
}
