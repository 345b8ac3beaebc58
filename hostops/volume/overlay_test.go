package volume

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"vcn/hostops"
	"vcn/hostops/qcow2"
)

func TestOverlaysTakeNoCopyAndOutliveTheirImage(t *testing.T) {
	// /dev/shm cannot share blocks, and is another file system than that of other temporary files.
	for place, imageIn := range map[string]string{"beside the store": "/dev/shm", "elsewhere": t.TempDir()} {
		dir, err := os.MkdirTemp("/dev/shm", "vcn-store-")
		if err != nil {
			t.Fatal(err)
		}
		defer os.RemoveAll(dir)
		content, image := read(t, sparseBase(t, 8*mib)), filepath.Join(imageIn, filepath.Base(dir)+".raw")
		if err := os.WriteFile(image, content, 0o600); err != nil {
			t.Fatal(err)
		}
		defer os.Remove(image)
		serves := true
		config := FileConfig{Dir: dir, Owner: testOwner, ServesOverlays: func(context.Context) bool { return serves }}
		f, err := NewFile(config)
		if err != nil {
			t.Fatal(err)
		}
		ensure := func(id string, size int64) hostops.Volume {
			t.Helper()
			v, err := f.Ensure(t.Context(), hostops.VolumeSpec{ID: id, SizeBytes: size, Base: image, Image: "one", MayOverlay: true})
			if err != nil || v.SizeBytes != size {
				t.Fatalf("%s: %+v, %v", place, v, err)
			}
			return v
		}
		a, b := ensure("a", 8*mib), ensure("b", 8*mib)
		var own, baseA, baseB syscall.Stat_t
		if syscall.Stat(a.Path, &own) != nil || syscall.Stat(a.Base, &baseA) != nil || syscall.Stat(b.Base, &baseB) != nil || own.Blocks*512 > 16<<10 || baseA.Ino != baseB.Ino || baseA.Mode&0o777 != 0o444 {
			t.Errorf("%s: an overlay takes %d blocks, and the bases are %+v and %+v", place, own.Blocks, baseA, baseB)
		}
		if serves = false; ensure("c", 8*mib).Base != "" {
			t.Errorf("%s: an overlay for a target that cannot serve it", place)
		}
		os.Remove(image)
		os.Remove(a.Path) // as by a process that dies while it removes the volume
		if f, err = NewFile(config); err != nil {
			t.Fatal(err)
		}
		o, err := qcow2.Open(ensure("b", 9*mib).Path)
		if err != nil {
			t.Fatal(err)
		}
		got := make([]byte, len(content))
		if _, err := o.ReadAt(got, 0); o.Close() != nil || err != nil || !bytes.Equal(got, content) {
			t.Errorf("%s: the overlay is not its image: %v", place, err)
		}
		copied, err := f.Ensure(t.Context(), hostops.VolumeSpec{ID: "copy", SizeBytes: 9 * mib, Copy: "b"})
		if err != nil || copied.Base != "" || !bytes.HasPrefix(read(t, copied.Path), content) {
			t.Errorf("%s: the copy of an overlay is %+v, and lacks its content: %v", place, copied, err)
		}
		list, err := f.List(t.Context())
		for _, v := range list {
			if err == nil {
				err = f.Remove(t.Context(), v.ID)
			}
		}
		if left, _ := os.ReadDir(dir); err != nil || len(list) != 3 || len(left) != 1 {
			t.Errorf("%s: after removing %d volumes the store has %v: %v", place, len(list), left, err)
		}
	}
}
