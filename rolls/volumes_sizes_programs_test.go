//go:build programs

package rolls

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"vcn/test/refsite"
)

// withLargeDisk puts the frontend's disk into memory, because ext4 holds no file of 16 TiB. It takes some 300 MiB.
func (s *frontend) withLargeDisk() {
	fd, err := unix.MemfdCreate("disk", unix.MFD_CLOEXEC)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { unix.Close(fd) })
	os.Remove(s.disk)
	if err := os.Symlink(fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), fd), s.disk); err != nil {
		s.t.Fatal(err)
	}
}

// bootWith gives the disk a size, and mounts its volume as a boot does.
func (s *frontend) bootWith(sizeBytes int64) {
	s.t.Helper()
	s.resizeDisk(sizeBytes)
	s.reboot()
	if out, code := s.volumes(); code != 0 {
		s.t.Fatal(out)
	}
	s.want("dev/kmsg", "")
}

func (s *frontend) resizeDisk(sizeBytes int64) {
	if err := os.Truncate(s.disk, sizeBytes); err != nil {
		s.t.Fatal(err)
	}
	s.write("sys/block/vdb/size", fmt.Sprintln(sizeBytes/512))
}

// e2fsprogs runs a program on the disk, in half of the smallest frontend's memory.
func (s *frontend) e2fsprogs(program string, args ...string) string {
	s.t.Helper()
	cmd := exec.Command("prlimit", append([]string{fmt.Sprint("--as=", 256<<20), "/sbin/" + program}, append(args, s.disk)...)...)
	cmd.Env = append(os.Environ(), "LC_ALL=C", "RESIZE2FS_FORCE_LAZY_ITABLE_INIT=1") // as the kernel grows it
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", program, err, out)
	}
	return string(out)
}

// wantReferenceFileSystem checks that the disk's file system suits the reference site's volume.
func (s *frontend) wantReferenceFileSystem() {
	s.t.Helper()
	out := s.e2fsprogs("dumpe2fs", "-h")
	of := map[string]int64{}
	for line := range strings.Lines(out) {
		name, value, _ := strings.Cut(line, ":")
		of[name], _ = strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	}
	switch {
	case of["Block size"] != 4096, of["Block count"]*4096 != refsite.VolumeBytes:
		s.t.Errorf("want all of the disk in blocks of 4 KiB:\n%s", out)
	case of["Inode count"] < 2*refsite.VolumeFiles, of["Total journal blocks"]*4096 != 1<<30:
		s.t.Errorf("want inodes for %d files and a journal of 1 GiB:\n%s", refsite.VolumeFiles, out)
	}
}

func TestReferenceSiteVolumeGetsAFileSystem(t *testing.T) {
	s := newFrontend(t)
	s.withLargeDisk()
	s.bootWith(refsite.VolumeBytes)
	s.wantReferenceFileSystem()
	s.e2fsprogs("e2fsck", "-fn")
}

func TestReferenceSiteVolumeMayBeginAsTheSmallest(t *testing.T) {
	s := newFrontend(t)
	s.withLargeDisk()
	s.bootWith(256 << 20)
	made := s.superblock()
	s.bootWith(refsite.VolumeBytes) // the file system is still too small for a large journal
	s.e2fsprogs("resize2fs", "-f")
	s.bootWith(refsite.VolumeBytes)
	s.wantReferenceFileSystem()

	s.e2fsprogs("tune2fs", "-O", "^has_journal") // as if the frontend had lost power
	s.bootWith(refsite.VolumeBytes)
	s.wantReferenceFileSystem()
	s.stub("tune2fs", "exit 1")
	if s.bootWith(refsite.VolumeBytes); s.superblock() != made {
		t.Error("the file system was made anew")
	}
}
