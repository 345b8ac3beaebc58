//go:build programs

package rolls

import (
	"os"
	"path/filepath"
	"testing"
)

// withData returns a running frontend whose volume is mounted at /data.
func withData(t *testing.T) *frontend {
	s := newFrontend(t)
	s.write("etc/vcn/volumes", "v-1 results /data\n")
	s.write("etc/vcn/volume-sizes", "v-1 results 67108864\n")
	s.write("sys/block/vdb/size", "131072\n")
	s.stub("sleep", "exit 0")
	s.stub("exportfs", `echo "$*" >>$VCN_ROOT/exported`)
	script, err := filepath.Abs("builtin/home/volumes")
	if err != nil {
		t.Fatal(err)
	}
	s.write("usr/lib/vcn/volumes", "#!/bin/sh\nexec sh "+script+" \"$@\"\n")
	if err := os.Chmod(filepath.Join(s.root, "usr/lib/vcn/volumes"), 0o755); err != nil {
		t.Fatal(err)
	}
	s.follows("frontend", "")
	s.write("sys/fs/ext4/vdb/errors_count", "0\n")
	return s
}

func TestVolumeThatComesIsMountedSharedAndGrown(t *testing.T) {
	s := withData(t)
	s.want("proc/self/mounts", "/dev/vda / ext4 rw 0 0\n"+s.disk+" "+s.root+"/data ext4 rw 0 0\n")
	s.follows("frontend", "")
	s.want("exported", "-r\n")
	s.write("etc/vcn/volume-sizes", "v-1 results 134217728\n")
	s.follows("frontend", "the disk of volume results has not grown")
	s.write("sys/block/vdb/size", "262144\n")
	s.write("resized", "")
	s.follows("frontend", "")
	s.want("resized", s.disk+"\n")
}

func TestVolumeThatIsInUseIsNotLetGo(t *testing.T) {
	s := withData(t)
	s.write("etc/vcn/volumes", "")
	s.write("etc/vcn/volume-sizes", "")
	s.write("proc/41/maps", "")
	if err := os.Symlink(s.root+"/data/work", filepath.Join(s.root, "proc/41/cwd")); err != nil {
		t.Fatal(err)
	}
	s.stub("ps", `for pids; do :; done; echo "alice $pids vim"`)
	s.stub("umount", "exit 32")
	s.follows("frontend", "volume results at /data is in use by vim of alice (pid 41)")
	s.stub("umount", `sed -i "\\|$1 |d" $VCN_ROOT/proc/self/mounts`)
	for range 2 { // also when its path is free already
		s.follows("frontend", "volume results (/dev/vdb) is in use by another mount")
	}
	if err := os.RemoveAll(filepath.Join(s.root, "sys/fs/ext4/vdb")); err != nil {
		t.Fatal(err)
	}
	s.follows("frontend", "")
}

func TestFrontendBootsWithoutAVolumeThatWasGivenBack(t *testing.T) {
	s := withData(t)
	s.reboot()
	s.write("sys/block/vdb/serial", "v-other")
	if out, code := s.volumes(); code != 0 {
		t.Fatal(out)
	}
	s.want("proc/self/mounts", "/dev/vda / ext4 rw 0 0\nnone "+s.root+"/data none ro 0 0\n")
	s.follows("frontend", "the disk of volume results has not come")
	s.write("etc/vcn/volumes", "")
	s.follows("frontend", "")
	s.want("proc/self/mounts", "/dev/vda / ext4 rw 0 0\n")
}
