package rolls

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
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
	s.write("usr/lib/vcn/volumes", "#!/bin/sh\nexec sh "+script+"\n")
	if err := os.Chmod(filepath.Join(s.root, "usr/lib/vcn/volumes"), 0o755); err != nil {
		t.Fatal(err)
	}
	s.follows("frontend", "")
	s.write("sys/fs/ext4/vdb/errors_count", "0\n")
	return s
}

// follows runs follow-volumes, and wants it to fail with these words, or to succeed without any.
func (s *shell) follows(role, says string) {
	s.t.Helper()
	if out, code := s.run(nil, "builtin/home/follow-volumes", role); (code == 0) != (says == "") || !strings.Contains(out, says) {
		s.t.Fatalf("%q, exit %d, want %q", out, code, says)
	}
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

func TestWorkerMountsWhatItsListNames(t *testing.T) {
	s := newFrontend(t)
	s.write("etc/vcn/volume-sizes", "")
	s.stub("mount.nfs4", `echo "$1 $2 nfs4 rw 0 0" >>$VCN_ROOT/proc/self/mounts`)
	for _, path := range []string{"/data", "/mnt/other"} {
		s.write("etc/vcn/volumes", "v-2 results "+path+"\n")
		s.follows("client", "")
		s.want("proc/self/mounts", fmt.Sprintf("/dev/vda / ext4 rw 0 0\nfrontend:%s %s%[1]s nfs4 rw 0 0\n", path, s.root))
	}
}

func TestVolumeOfTheFrontendAloneIsInNoOtherList(t *testing.T) {
	cl, rs, ms := builtinCluster(t)
	cl.Mounts = []Mount{{Volume: "v-2", Name: "data", Path: "/data", FrontendOnly: true}}
	for i, want := range []string{"v-2 data /data\n", ""} {
		n := cl.Nodes[i]
		live, err := RenderLive(cl, n.Name, rs[n.Role], ms[n.Role])
		if err != nil {
			t.Fatal(err)
		}
		if got := string(member(t, live, "etc/vcn/volumes")); got != want {
			t.Errorf("%s has %q, want %q", n.Name, got, want)
		}
	}
}
