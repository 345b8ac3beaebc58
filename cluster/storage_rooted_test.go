//go:build rooted

package cluster

import (
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"
)

func TestLogGrowsOnAFullFileSystem(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=16m"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	stores, err := (&Config{DataDir: dir, Log: slog.New(slog.DiscardHandler)}).files().Open()
	if err != nil {
		t.Fatal(err)
	}
	defer stores.Closer.Close()
	guest, err := os.Create(filepath.Join(dir, "volume"))
	if err != nil {
		t.Fatal(err)
	}
	defer guest.Close()
	for index := range uint64(200) {
		if err := stores.Log.StoreLog(&raft.Log{Index: index + 1, Term: 1, Data: make([]byte, 1024)}); err != nil {
			t.Fatalf("entry %d: %v", index+1, err)
		}
		for err = nil; err == nil; { // a guest takes each block that is free
			_, err = guest.Write(make([]byte, 4096))
		}
		if !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("fill the file system: %v", err)
		}
	}
}
