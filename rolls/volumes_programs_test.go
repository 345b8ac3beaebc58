//go:build programs

package rolls

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

func (s *frontend) volumes(args ...string) (string, int) {
	s.t.Helper()
	return s.run(nil, "builtin/home/volumes", args...)
}

// reboot forgets what is in the memory of a node.
func (s *frontend) reboot() {
	s.write("proc/self/mounts", "/dev/vda / ext4 rw 0 0\n")
	if err := os.RemoveAll(filepath.Join(s.root, "run")); err != nil {
		s.t.Fatal(err)
	}
	s.write("dev/kmsg", "")
}

func (s *frontend) superblock() string {
	s.t.Helper()
	f, err := os.Open(s.disk)
	if err != nil {
		s.t.Fatal(err)
	}
	defer f.Close()
	b := make([]byte, 1024)
	if _, err := f.ReadAt(b, 1024); err != nil {
		s.t.Fatal(err)
	}
	return string(b[0x68:0x78]) // the file system's UUID
}

func TestBlankDiskGetsAFileSystemOnce(t *testing.T) {
	s := newFrontend(t)
	if out, code := s.volumes(); code != 0 {
		t.Fatal(out)
	}
	s.want("proc/self/mounts", "/dev/vda / ext4 rw 0 0\n"+s.disk+" "+s.root+"/home ext4 rw 0 0\n")
	s.want("resized", "")
	made := s.superblock()
	if made == strings.Repeat("\x00", 16) {
		t.Fatal("there is no file system")
	}
	for range 2 { // again while it is mounted, and after a restart
		if out, code := s.volumes(); code != 0 || s.superblock() != made {
			t.Errorf("%s: the file system was made anew, or %d", out, code)
		}
		s.reboot()
	}
	s.want("resized", s.disk+"\n")
}

func TestNewVolumeHasNoFeatureThatOlderSystemsRefuse(t *testing.T) {
	for _, path := range []string{"/home", "/data"} {
		s := newFrontend(t)
		s.write("etc/vcn/volumes", "v-1 results "+path+"\n")
		s.write("mke2fs.conf", "[fs_types]\next4 = {\nfeatures = has_journal,extent,orphan_file\n}\n")
		s.env = append(s.env, "MKE2FS_CONFIG="+filepath.Join(s.root, "mke2fs.conf"))
		if out, code := s.volumes(); code != 0 {
			t.Fatal(out)
		}
		if out, err := exec.Command("/sbin/dumpe2fs", "-h", s.disk).Output(); err != nil || strings.Contains(string(out), "orphan_file") {
			t.Errorf("%s: %v\n%s", path, err, out)
		}
	}
}

func TestEverybodyMayWriteToANewVolume(t *testing.T) {
	s := newFrontend(t)
	s.write("etc/vcn/volumes", "v-1 results /data\n")
	mode := func(want fs.FileMode) {
		t.Helper()
		s.reboot()
		if out, code := s.volumes(); code != 0 {
			t.Fatal(out)
		}
		fi, err := os.Stat(filepath.Join(s.root, "data"))
		if err != nil || fi.Mode() != fs.ModeDir|want {
			t.Errorf("mode %v, %v, want %v", fi.Mode(), err, want)
		}
	}
	mode(fs.ModeSticky | 0o777)
	if err := os.Chmod(filepath.Join(s.root, "data"), 0o750); err != nil { // its owner decides
		t.Fatal(err)
	}
	mode(0o750)
}

func TestInterruptedFileSystemIsMadeAgain(t *testing.T) {
	s := newFrontend(t)
	s.write("var/lib/vcn/volumes/v-1", "")
	f, err := os.OpenFile(s.disk, os.O_WRONLY, 0)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := f.WriteAt([]byte("half of it"), 4096); err != nil {
		t.Fatal(err)
	}
	f.Close()
	if out, code := s.volumes(); code != 0 {
		t.Error(out)
	}
	if _, err := os.Stat(filepath.Join(s.root, "var/lib/vcn/volumes/v-1")); err == nil {
		t.Error("it would be made again at the next boot")
	}
}

func TestWhatIsOnADiskIsLeftAlone(t *testing.T) {
	for name, c := range map[string]struct {
		spoil func(s *frontend)
		want  string
	}{
		"unknown bytes": {func(s *frontend) { s.write("dev/vdb", strings.Repeat("homework", 4<<20)) }, "no file system"},
		"swap": {func(s *frontend) {
			b := make([]byte, 32<<20)
			copy(b[4086:], "SWAPSPACE2")
			b[1024], b[1028] = 1, 255 // version, last page
			s.write("dev/vdb", string(b))
		}, "swap"},
		"no such disk": {func(s *frontend) { s.write("sys/block/vdb/serial", "v-2") }, "serial number v-1"},
		"one that does not mount": {func(s *frontend) {
			s.volumes()
			s.reboot()
			s.stub("e2fsck", "exit 0") // the real one notes the time
			s.write("refuse", "wrong fs type")
		}, "wrong fs type"},
		"a damaged file system": {func(s *frontend) {
			s.volumes()
			s.reboot()
			s.stub("e2fsck", "exit 4")
		}, "sudo e2fsck"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newFrontend(t)
			c.spoil(s)
			before, err := os.ReadFile(s.disk)
			if err != nil {
				t.Fatal(err)
			}
			for range 2 {
				if _, code := s.volumes(); code == 0 {
					t.Error("it succeeded")
				}
			}
			s.says("waiting for volume homework at /home: ")
			s.says(c.want)
			if b, _ := os.ReadFile(filepath.Join(s.root, "dev/kmsg")); strings.Count(string(b), "\n") != 1 {
				t.Errorf("said more than once: %s", b)
			}
			s.want("proc/self/mounts", "/dev/vda / ext4 rw 0 0\nnone "+s.root+"/home none ro 0 0\n")
			if after, err := os.ReadFile(s.disk); err != nil || string(after) != string(before) {
				t.Errorf("the disk was written to, %v", err)
			}
		})
	}
}

func TestVolumeThatIsRepairedIsShared(t *testing.T) {
	s := newFrontend(t)
	s.stub("sleep", "exit 0")
	s.stub("systemctl", `echo "$*" >>$VCN_ROOT/started`)
	s.write("usr/lib/vcn/accounts", "#!/bin/sh\necho homes >>$VCN_ROOT/started\n")
	if err := os.Chmod(filepath.Join(s.root, "usr/lib/vcn/accounts"), 0o755); err != nil {
		t.Fatal(err)
	}
	s.write("refuse", "busy")
	if out, code := s.volumes("ready"); code == 0 || !strings.HasPrefix(out, "waiting for volume homework at /home: ") {
		t.Errorf("%q, %d", out, code)
	}
	s.want("started", "")
	if err := os.Remove(filepath.Join(s.root, "refuse")); err != nil {
		t.Fatal(err)
	}
	if out, code := s.volumes("ready"); code != 0 {
		t.Error(out)
	}
	s.want("started", "homes\n-q start nfs-server.service\n")
	s.says("volume homework is at /home")
}

// Package guest/owners tests the conversion itself.
func TestAVolumeIsThereOnlyWithItsOwnersSet(t *testing.T) {
	const list = "home/.vcn/owners"
	s := newFrontend(t)
	if out, code := s.volumes(); code != 0 {
		t.Fatal(out)
	}
	s.write("etc/vcn/users", "alice - gone\nbob 2002 user\ncarol 2003 user\n")
	if out, code := s.volumes("accounts"); code != 0 {
		t.Fatal(out)
	}
	s.want(list, "alice 1000000000 2001\nbob 1000000001 2002\ncarol 1000000002 2003\n")

	s.reboot()
	s.write(list, "alice\n")
	if _, code := s.volumes(); code == 0 {
		t.Error("a volume is there whose owners are not known")
	}
	s.says(`the owners of its files could not be set: .vcn/owners: "alice"`)
}

func (s *frontend) says(want string) {
	s.t.Helper()
	b, err := os.ReadFile(filepath.Join(s.root, "dev/kmsg"))
	if err != nil || !strings.Contains(string(b), want) {
		s.t.Errorf("the console has %q, %v: want %q", b, err, want)
	}
}
