package rolls

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestDataVolumesReachTheirNodes(t *testing.T) {
	cl, rs, ms := builtinCluster(t)
	for _, n := range cl.Nodes[:2] {
		seed, err := Render(cl, n.Name, rs[n.Role], ms[n.Role])
		if err != nil {
			t.Fatal(err)
		}
		if got := member(t, seed, "etc/vcn/volumes"); len(got) != 0 {
			t.Errorf("%s has volumes although there are none: %q", n.Name, got)
		}
	}
	cl.Mounts = []Mount{{Volume: "v-1", Name: "homework", Path: "/home"}, {Volume: "v-2", Name: "data", Path: "/data"}}
	for name, files := range map[string]map[string]string{
		"frontend": {
			"etc/vcn/volumes":         "v-1 homework /home\nv-2 data /data\n",
			"etc/exports":             "/home 10.1.0.0/16(rw,sync,no_subtree_check,fsid=1)\n/data 10.1.0.0/16(rw,sync,no_subtree_check,fsid=" + Mount{Volume: "v-2"}.FSID() + ")\n",
			"etc/vcn/ready.d/02-home": "/usr/lib/vcn/volumes ready; } && read",
		},
		"compute-0": {"etc/vcn/volumes": "v-1 homework /home\nv-2 data /data\n"},
	} {
		role := map[bool]string{true: ApplianceFrontend, false: ApplianceWorker}[name == "frontend"]
		seed, err := Render(cl, name, rs[role], ms[role])
		if err != nil {
			t.Fatal(err)
		}
		for file, want := range files {
			if got := string(member(t, seed, file)); !strings.Contains(got, want) {
				t.Errorf("%s: %s: %q, want %q", name, file, got, want)
			}
		}
	}
}

func TestMountsThatCannotBeAreRefused(t *testing.T) {
	cl, rs, ms := builtinCluster(t)
	at := func(paths ...string) (out []Mount) {
		for i, p := range paths {
			out = append(out, Mount{Volume: fmt.Sprint("v-", i), Name: "n", Path: p})
		}
		return out
	}
	for name, mounts := range map[string][]Mount{
		"relative": at("home"), "the root": at("/"), "the system's": at("/usr/local"), "a blank": at("/da ta"), "dots": at("/data/../etc"),
		"twice": at("/data", "/data"), "within another": at("/data/x", "/data"), "someone's home": at("/home/alice"), "a slash too many": at("/data/"),
		"one volume twice": {{Volume: "v", Name: "a", Path: "/a"}, {Volume: "v", Name: "b", Path: "/b"}},
		"two words":        {{Volume: "v", Name: "a b", Path: "/a"}},
	} {
		cl.Mounts = mounts
		if _, err := Render(cl, "frontend", rs["frontend"], ms["frontend"]); !errors.Is(err, ErrCluster) {
			t.Errorf("%s: %v", name, err)
		}
	}
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	cl.Mounts = at("/home", "/data-2")
	if _, err := Render(cl, "frontend", mustResolve(t, c, "frontend", "slurm"), ms["frontend"]); err != nil {
		t.Error(err)
	}
	if _, err := Render(cl, "frontend", mustResolve(t, c, "frontend", "slurm", "home@1.0"), ms["frontend"]); err == nil || !strings.Contains(err.Error(), "home 1.1") {
		t.Errorf("a roll that mounts none: %v", err)
	}
}

// frontend is a node in a directory: its disks are files, and what is mounted is a list.
type frontend struct {
	*shell
	disk string
}

func newFrontend(t *testing.T) *frontend {
	s := &frontend{shell: newShell(t)}
	s.disk = filepath.Join(s.root, "dev/vdb")
	s.write("sys/block/vda/serial", "")
	s.write("sys/block/vdb/serial", "v-1")
	s.write("proc/self/mounts", "/dev/vda / ext4 rw 0 0\n")
	s.write("etc/vcn/volumes", "v-1 homework /home\n")
	s.write("etc/vcn/users", "# accounts\nalice 2001 admin\nbob 2002 user\n")
	s.write("dev/vdb", "")
	if err := os.Truncate(s.disk, 64<<20); err != nil {
		t.Fatal(err)
	}
	s.stub("mount", `for at; do :; done
case $* in
*remount,*) ;;
--bind*) echo "none $at none ro 0 0" >>$VCN_ROOT/proc/self/mounts ;;
*) [ ! -e $VCN_ROOT/refuse ] || { echo "mount: $(cat $VCN_ROOT/refuse)" >&2; exit 32; }
	echo "$VCN_ROOT/dev/vdb $at ext4 rw 0 0" >>$VCN_ROOT/proc/self/mounts ;;
esac`)
	s.stub("umount", `sed -i "\\|$1 |d" $VCN_ROOT/proc/self/mounts`)
	s.stub("resize2fs", `echo "$1" >>$VCN_ROOT/resized`)
	return s
}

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

func (s *frontend) says(want string) {
	s.t.Helper()
	b, err := os.ReadFile(filepath.Join(s.root, "dev/kmsg"))
	if err != nil || !strings.Contains(string(b), want) {
		s.t.Errorf("the console has %q, %v: want %q", b, err, want)
	}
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

func TestKeyOfAHomeOnAVolumeIsLetIn(t *testing.T) {
	s := newShell(t)
	s.write("etc/passwd", "carol:x:2001:2001::/home/carol:/bin/sh\n")
	s.write("etc/group", "sudo:x:27:\n")
	s.write("etc/vcn/users", "carol 2001 user\n")
	s.write("etc/vcn/keys/carol", "this cluster's")
	s.write("home/carol/.ssh/id_ed25519", "an earlier cluster's")
	s.write("home/carol/.ssh/id_ed25519.pub", "earlier key carol\n")
	const keys = "home/carol/.ssh/authorized_keys"
	accounts := func(want string) {
		t.Helper()
		if out, code := s.run(nil, "builtin/users/accounts"); code != 0 {
			t.Fatal(out)
		}
		s.want(keys, want)
	}
	accounts("") // a home on the node's own disk
	s.write("home/.vcn/owners", "")
	s.write(keys, "her own key")
	for range 2 {
		accounts("her own key\nearlier key carol\n")
		if err := os.RemoveAll(filepath.Join(s.root, "var/lib/vcn/admitted")); err != nil { // the next cluster
			t.Fatal(err)
		}
	}
	s.want("home/carol/.ssh/id_ed25519", "an earlier cluster's")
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

// findStub gives the files in the list "files" (NAME UID GID) to others, as find would do with
// real ones by the clauses that volumes makes: ( -uid A -exec chown -h --from=A B {} + ).
const findStub = `printf '%s\n' "$@" | awk -v files=$VCN_ROOT/files '
	{ word[NR] = $0 }
	END {
		for (i = 1; i <= NR; i++) {
			if (word[i] == "-uid") uid[word[i + 1]] = word[i + 6]
			if (word[i] == "-gid") gid[word[i + 1]] = substr(word[i + 6], 2)
		}
		while ((getline <files) > 0)
			print $1, $2 in uid ? uid[$2] : $2, $3 in gid ? gid[$3] : $3
	}' >$VCN_ROOT/files.new
mv $VCN_ROOT/files.new $VCN_ROOT/files`

func TestFilesOfAVolumeFollowTheirAccounts(t *testing.T) {
	s := newFrontend(t)
	s.stub("find", findStub)
	if out, code := s.volumes(); code != 0 {
		t.Fatal(out)
	}
	boot := func(users string) {
		t.Helper()
		s.reboot()
		s.write("etc/vcn/users", users)
		if out, code := s.volumes(); code != 0 {
			t.Fatal(out)
		}
	}
	s.write("files", "alice 2001 2001\nbob 2002 2002\nbobs-for-alice 2002 2001\nsystem 0 0\n")
	boot("bob 2001 user\nalice 2002 user\n") // they swap
	s.want("files", "alice 2002 2002\nbob 2001 2001\nbobs-for-alice 2001 2002\nsystem 0 0\n")

	boot("carol 2001 user\nalice 2002 user\n") // bob is away, and carol has his number
	s.want("files", "alice 2002 2002\nbob 1000000001 1000000001\nbobs-for-alice 1000000001 2002\nsystem 0 0\n")

	// In the running cluster carol leaves, bob is back, and dave is new.
	s.write("files", "alice 2002 2002\nbob 1000000001 1000000001\ncarol 2001 2001\n")
	s.write("etc/vcn/users", "carol - gone\nalice 2002 user\nbob 2003 user\ndave 2004 user\n")
	if out, code := s.volumes("accounts"); code != 0 {
		t.Fatal(out)
	}
	s.want("files", "alice 2002 2002\nbob 2003 2003\ncarol 2001 2001\n")

	// A change that stops at any step is finished by the next boot, whatever that one wants.
	s.write("files", "dave1 2004 2004\ndave2 2004 2004\nalice 2002 2002\n")
	interrupted := func(find string) {
		t.Helper()
		s.stub("find", find)
		s.reboot()
		s.write("etc/vcn/users", "dave 2002 user\nalice 2001 user\n")
		if _, code := s.volumes(); code == 0 {
			t.Error("a volume is there whose files are not their owners'")
		}
		s.says("owners")
	}
	interrupted("exit 1")
	s.write("files", "dave1 1000000003 1000000003\ndave2 2004 2004\nalice 2002 2002\n") // as if it had come that far
	interrupted("[ ! -e $VCN_ROOT/half ] || exit 1; : >$VCN_ROOT/half\n" + findStub)
	s.want("files", "dave1 1000000003 1000000003\ndave2 1000000003 1000000003\nalice 1000000000 1000000000\n")
	s.stub("find", findStub)
	boot("dave 2002 user\nalice 2001 user\n")
	s.want("files", "dave1 2002 2002\ndave2 2002 2002\nalice 2001 2001\n")
	if b, err := os.ReadFile(filepath.Join(s.root, "home/.vcn/owners")); err != nil || strings.Contains(string(b), "moving") {
		t.Errorf("the list does not come to rest: %s, %v", b, err)
	}
}

func TestAParavirtualNodeFindsADiskByItsPathOnTheHost(t *testing.T) {
	s := newShell(t)
	s.stub("xenstore-list", "echo 51712; echo 51728; echo 51744")
	s.stub("xenstore-read", `case $1 in
device/vbd/*) echo "$1" | cut -d/ -f3 ;;
51712/params) echo /dev/sda ;;
51728/params) echo /run/x/disk.old-homes ;;
51744/params) echo /run/x/disk.homes ;;
51744/dev) echo xvdc ;;
esac`)
	s.write("dev/xvdc", "")
	if out, code := s.run(nil, "builtin/base/paravirtual", "disk", "homes"); code == 0 {
		t.Errorf("on a full machine: %q", out)
	}
	s.write("sys/hypervisor/type", "xen\n")
	if out, code := s.run(nil, "builtin/base/paravirtual", "disk", "homes"); code != 0 || out != s.root+"/dev/xvdc\n" {
		t.Errorf("%q, %d", out, code)
	}
	if out, code := s.run(nil, "builtin/base/paravirtual", "disk", "data"); code == 0 {
		t.Errorf("an absent disk: %q", out)
	}
}
