package qcow2

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"
)

// window is the part of a disk that tests use. It lies across the end of the base and across two L2 tables.
const (
	windowAt    = tableSpan - 3<<20
	windowBytes = 6 << 20
	baseBytes   = tableSpan + 1<<20 + 512
	diskBytes   = 3 * tableSpan
)

// newOverlay returns an overlay whose base has data and holes in the window, and what the window reads as.
func newOverlay(t *testing.T, r *rand.ChaCha8) (path string, want []byte) {
	t.Helper()
	path, want = filepath.Join(t.TempDir(), "v"+Suffix), make([]byte, windowBytes)
	base, err1 := os.Create(BaseOf(path))
	f, err2 := os.Create(path)
	must(t, errors.Join(err1, err2))
	for _, part := range [][2]int{{0, 1<<20 + 4096}, {2 << 20, baseBytes - windowAt}} {
		_, _ = r.Read(want[part[0]:part[1]])
		_, err := base.WriteAt(want[part[0]:part[1]], int64(windowAt+part[0]))
		must(t, err)
	}
	must(t, errors.Join(Format(f, path, diskBytes), f.Close(), base.Close()))
	return path, want
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func reads(t *testing.T, o *File, want []byte) {
	t.Helper()
	got := bytes.Repeat([]byte{1}, len(want))
	if _, err := o.ReadAt(got, windowAt); err != nil || !bytes.Equal(got, want) {
		t.Fatalf("the overlay reads as something else: %v", err)
	}
	for off := int64(0); off < windowBytes; {
		n, mapped, err := o.Extent(windowAt + off)
		if n = min(n, windowBytes-off); err != nil || n <= 0 || !mapped && int64(bytes.Count(want[off:][:n], []byte{0})) != n {
			t.Fatalf("the hole of %d bytes at %d has data: %v", n, off, err)
		}
		off += n
	}
}

func TestOnlyTheDataOfOverlayAndBaseIsMapped(t *testing.T) {
	path, _ := newOverlay(t, rand.NewChaCha8([32]byte{}))
	o, err := Open(path)
	must(t, err)
	defer o.Close()
	_, err = o.WriteAt(bytes.Repeat([]byte{1}, 2<<20), 2*tableSpan)
	must(t, errors.Join(err, o.Zero(2*tableSpan, 1<<20, true), o.Zero(windowAt, 1<<20, true)))
	var data int64
	for off := int64(0); off < diskBytes; {
		n, mapped, err := o.Extent(off)
		must(t, err)
		if off += n; mapped {
			data += n
		}
	}
	if data>>20 != 3 {
		t.Errorf("%d bytes are mapped, want 2 MiB of the base and 1 MiB of the overlay", data)
	}
}

func TestWritesToOneClusterAtOnceAreAllKept(t *testing.T) {
	path, want := newOverlay(t, rand.NewChaCha8([32]byte{}))
	o, err := Open(path)
	must(t, err)
	defer o.Close()
	var writers sync.WaitGroup
	for w := range 8 {
		writers.Go(func() {
			for off := w * 4096; off < windowBytes; off += 2 * clusterBytes {
				copy(want[off:], bytes.Repeat([]byte{byte(w + 1)}, 512))
				if _, err := o.WriteAt(want[off:][:512], int64(windowAt+off)); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	reads(t, o, want)
}
