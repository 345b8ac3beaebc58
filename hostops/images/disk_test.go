package images

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

func diskStore(t *testing.T, dir string) *Store {
	t.Helper()
	s, err := New(Config{Dir: dir, CacheDir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// refusesDisk checks that a file is refused with some words, and that nothing of it stays.
func refusesDisk(t *testing.T, file []byte, words string) {
	t.Helper()
	s := diskStore(t, t.TempDir())
	var refused *hostops.DiskError
	if _, err := s.TakeDisk(t.Context(), hosttest.DiskOf(bytes.NewReader(file))); !errors.As(err, &refused) || !strings.Contains(refused.Why, words) || refused.Next == "" {
		t.Errorf("the error is %v, want a refusal with %q", err, words)
	}
	empty(t, s)
}

func TestDisksConform(t *testing.T) {
	hosttest.TestDisks(t, diskStore(t, t.TempDir()), diskStore(t, t.TempDir()))
}

func TestFilesThatAreNoRawDisksAreNamed(t *testing.T) {
	bare, cut := hosttest.RawDisk(4096), hosttest.RawDisk(4096)
	clear(bare[:440])
	copy(cut[446:], "\x80\x00\x00\x00\x83\x00\x00\x00\x01\x00\x00\x00\x08\x00\x00\x00") // sectors 1 to 8 of 0 to 7
	for words, file := range map[string][]byte{
		"compressed with xz": []byte("\xfd7zXZ\x00more"), "compressed with gzip": []byte("\x1f\x8b\x08"), "VMDK": []byte("KDMV"),
		"boot loader for BIOS": bare, "cut off": cut, "within a sector": hosttest.RawDisk(1000),
	} {
		refusesDisk(t, file, words)
	}
}
