//go:build rooted

package images

import (
	"bytes"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"vcn/hostops"
	"vcn/hostops/hosttest"
)

// fullDisk returns a disk that has data everywhere.
func fullDisk(size int) []byte {
	disk := hosttest.RawDisk(size)
	copy(disk[hostops.SectorBytes:], bytes.Repeat([]byte{7}, size))
	return disk
}

// qcow2Of returns the file out, which qemu-img makes with these arguments beside a raw disk named in.
func qcow2Of(t *testing.T, disk []byte, args ...string) []byte {
	t.Helper()
	cmd := exec.Command("qemu-img", args...)
	cmd.Dir = t.TempDir()
	if err := os.WriteFile(filepath.Join(cmd.Dir, "in"), disk, 0o600); err != nil {
		t.Fatal(err)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("qemu-img %v: %v: %s", args, err, out)
	}
	file, err := os.ReadFile(filepath.Join(cmd.Dir, "out"))
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func TestAQcow2BecomesTheDiskThatItDescribes(t *testing.T) {
	disk := append(fullDisk(1<<20), make([]byte, 15<<20)...)
	for _, option := range []string{"-c", "-ocompat=0.10", "-oextended_l2=on", "-ocluster_size=512"} {
		file := qcow2Of(t, disk, "convert", option, "-O", "qcow2", "in", "out")
		im, err := diskStore(t, t.TempDir()).TakeDisk(t.Context(), hosttest.DiskOf(bytes.NewReader(file)))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := os.ReadFile(im.Root); err != nil || !bytes.Equal(got, disk) || im.SizeBytes > 2<<20 {
			t.Errorf("with %s the disk differs, or takes %d bytes: %v", option, im.SizeBytes, err)
		}
		if info, err := os.Stat(im.Root); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("the disk is %v, %v", info, err)
		}
		if _, err := os.Stat(filepath.Join(im.Dir, uploadName)); err == nil {
			t.Error("the file is kept beside the disk")
		}
	}
}

func TestAQcow2IsRefusedForWhatItIs(t *testing.T) {
	disk := fullDisk(1 << 20)
	plain := qcow2Of(t, disk, "convert", "-O", "qcow2", "in", "out")
	packed, iso := qcow2Of(t, disk, "convert", "-c", "-O", "qcow2", "in", "out"), bytes.Clone(disk)
	copy(iso[32768:], "\x01CD001")
	damaged := bytes.Clone(plain)
	damaged[23] = 40 // clusters of 1 TiB
	for words, file := range map[string][]byte{
		"backing file":          qcow2Of(t, disk, "create", "-f", "qcow2", "-b", "in", "-F", "raw", "out"),
		"in another file":       qcow2Of(t, disk, "create", "-f", "qcow2", "-o", "data_file=data", "out", "1M"),
		"encrypted":             qcow2Of(t, disk, "create", "-f", "qcow2", "--object", "secret,id=s,data=word", "-o", "encrypt.format=aes,encrypt.key-secret=s", "out", "1M"),
		"more than 64MiB":       qcow2Of(t, disk, "create", "-f", "qcow2", "out", "1T"),
		"boot loader":           qcow2Of(t, disk, "create", "-f", "qcow2", "out", "1M"),
		"version 1":             qcow2Of(t, disk, "create", "-f", "qcow", "out", "1M"),
		"more data than":        qcow2Of(t, fullDisk(16<<20), "convert", "-c", "-O", "qcow2", "in", "out"),
		"cut off":               plain[:len(plain)/2],
		"last cluster":          plain[:len(plain)-1],
		"its last cluster":      plain[:len(plain)-4096],
		"is damaged or cut off": packed[:len(bytes.TrimRight(packed, "\x00"))-8],
		"an ISO":                qcow2Of(t, iso, "convert", "-O", "qcow2", "in", "out"),
		"damaged or cut off: U": damaged, // Unsupported cluster size
	} {
		refusesDisk(t, file, words)
	}
}

func TestAFullStoreKeepsNothingOfAnImport(t *testing.T) {
	dir := t.TempDir()
	if err := syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=2m"); err != nil {
		t.Fatal(err)
	}
	defer syscall.Unmount(dir, syscall.MNT_DETACH)
	s, disk := diskStore(t, dir), fullDisk(4<<20)
	for _, file := range [][]byte{disk, qcow2Of(t, disk, "convert", "-c", "-O", "qcow2", "in", "out")} {
		if _, err := s.TakeDisk(t.Context(), hosttest.DiskOf(bytes.NewReader(file))); !errors.Is(err, hostops.ErrNoSpace) {
			t.Errorf("the error is %v", err)
		}
		empty(t, s)
	}
}
