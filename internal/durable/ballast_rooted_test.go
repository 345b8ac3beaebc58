//go:build rooted

package durable_test

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"

	"vcn/internal/durable"
)

func TestFileWithBallastChangesOnAFullFileSystem(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=1m"); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	path := filepath.Join(dir, "state")
	for i := range 5 {
		want := bytes.Repeat([]byte{byte(i)}, 5000*(i+1))
		err := durable.WriteWithBallast(path, want, 0o600)
		if got, _ := os.ReadFile(path); err != nil || !bytes.Equal(got, want) {
			t.Fatalf("write %d: %v", i, err)
		}
		if err := os.WriteFile(filepath.Join(dir, strconv.Itoa(i)), make([]byte, 1<<20), 0o600); !errors.Is(err, syscall.ENOSPC) {
			t.Fatalf("fill the file system: %v", err)
		}
		if err := durable.WriteWithBallastOf(path, filepath.Join(dir, "new-"+strconv.Itoa(i)), []byte("small"), 0o600); err != nil {
			t.Fatalf("new file %d: %v", i, err)
		}
	}
}
