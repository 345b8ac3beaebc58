//go:build programs

package rolls

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// withSnapshot returns a frontend that has yet to mount a read-only volume at /data.
func withSnapshot(t *testing.T) *frontend {
	s := withData(t)
	s.reboot()
	s.write("etc/vcn/volumes", "v-1 results /data ro\n")
	s.write("etc/vcn/volume-sizes", "")
	script, err := os.ReadFile("builtin/home/mount-read-only")
	if err == nil {
		err = os.WriteFile(filepath.Join(s.root, "usr/lib/vcn/mount-read-only"), script, 0o755)
	}
	if err != nil {
		t.Fatal(err)
	}
	for _, program := range []string{"mke2fs", "e2fsck", "tune2fs", "resize2fs"} {
		s.stub(program, "echo "+program+" >>$VCN_ROOT/written")
	}
	for _, program := range []string{"modprobe", "losetup", "blockdev", "dmsetup"} {
		s.stub(program, "exit 0")
	}
	s.stub("mount", `[ $# -gt 3 ] || exit 0; shift $(($# - 3)); echo "$2 $3 $1" >>$VCN_ROOT/proc/self/mounts`)
	s.stub("umount", `sed -i "\\| $1 |d" $VCN_ROOT/proc/self/mounts`)
	s.stub("debugfs", "cat $VCN_ROOT/data/.vcn/owners")
	s.write("proc/self/mounts", "")
	return s
}

func TestReadOnlyVolumeComesAndGoesWithoutAWrite(t *testing.T) {
	s := withSnapshot(t)
	s.write("etc/vcn/users", "alice 2001 user\nbob 2002 user\ncarol 2003 user\n")
	s.follows("frontend", "")
	if out, code := s.volumes("accounts"); code != 0 {
		t.Error(out)
	}
	s.want("proc/self/mounts", s.disk+" "+s.root+"/data ro,noload\n")
	s.want("written", "")
	s.want("data/.vcn/owners", "alice 1000000000 2001\nbob 1000000001 2002\n")
	s.write("etc/vcn/volumes", "")
	s.stub("umount", `: >$VCN_ROOT/proc/self/mounts; rm -r $VCN_ROOT/sys/fs/ext4/vdb`)
	s.follows("frontend", "")
	s.want("run/vcn-volumes/known", "")
}

func TestBlankReadOnlyVolumeGetsNoFileSystem(t *testing.T) {
	s := withSnapshot(t)
	s.write("dev/vdb", string(make([]byte, 16<<20)))
	s.follows("frontend", "no file system")
	s.want("written", "")
}

func TestReadOnlyVolumeWithAnOpenJournalIsMounted(t *testing.T) {
	for name, c := range map[string]struct{ create, device, options, says string }{
		"through an overlay":         {"mkdir -p $VCN_ROOT/sys/block/vdb/holders/dm-0", "dm-0", "ro", ""},
		"as it is, where that fails": {"exit 1", "vdb", "ro,noload", "may lack its last changes"},
	} {
		t.Run(name, func(t *testing.T) {
			s := withSnapshot(t)
			if out, err := exec.Command("/sbin/debugfs", "-w", "-R", "feature needs_recovery", s.disk).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			s.stub("dmsetup", `[ "$1" != create ] || `+c.create)
			for range 2 {
				if out, code := s.volumes(); code != 0 {
					t.Fatal(out)
				}
			}
			s.want("proc/self/mounts", s.root+"/dev/"+c.device+" "+s.root+"/data "+c.options+"\n")
			s.says(c.says)
		})
	}
}

func TestReadOnlyVolumeNeverShowsFilesUnderAnotherAccountsID(t *testing.T) {
	const inOverlay = "run/vcn-volumes/vcn-vdb/volume/.vcn/owners"
	s := withSnapshot(t)
	s.write("etc/vcn/users", "bob 2001 user\n")
	s.write(inOverlay, "alice 1000000000 2001\nbob 1000000001 2002\n")
	s.stub("dmsetup", `[ "$1" != create ]`)
	s.follows("frontend", "user ids of another cluster")
	s.want("proc/self/mounts", "")

	s.stub("dmsetup", `[ "$1" != create ] || mkdir -p $VCN_ROOT/sys/block/vdb/holders/dm-0`)
	if out, code := s.volumes(); code != 0 {
		t.Fatal(out)
	}
	s.want(inOverlay, "alice 1000000000 1000000000\nbob 1000000001 2001\n")
	s.want("proc/self/mounts", s.root+"/dev/dm-0 "+s.root+"/data ro\n")
}

func TestReadOnlyVolumeNeedsNoOverlayForAnotherListOfAccounts(t *testing.T) {
	s := withSnapshot(t)
	s.write("etc/vcn/users", "carol 2003 user\nbob 2002 user\n")
	s.follows("frontend", "")
	s.want("proc/self/mounts", s.disk+" "+s.root+"/data ro,noload\n")

	s.write("etc/vcn/users", "carol 2003 user\nbob 2002 user\nstranger 2001 user\n")
	if _, code := s.volumes("accounts"); code == 0 {
		t.Error("an account may be added that would own the files of alice")
	}
}
