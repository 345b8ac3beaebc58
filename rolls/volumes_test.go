package rolls

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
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
	cl.AbsentUIDs = map[string]int{"dora": 2007, "carl": 2009}
	for name, files := range map[string]map[string]string{
		"frontend": {
			"etc/vcn/volumes":         "v-1 homework /home\nv-2 data /data\n",
			"etc/vcn/absent-users":    "carl 2009\ndora 2007\n",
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
		"read-only homes":  {{Volume: "v", Name: "a", Path: "/home", ReadOnly: true}},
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

func TestReadOnlyVolumeIsSharedSoAndNeverGrown(t *testing.T) {
	cl, rs, ms := builtinCluster(t)
	cl.Mounts = []Mount{{Volume: "v-1", Name: "old", Path: "/old", SizeBytes: 1 << 30, ReadOnly: true}}
	seed, err := Render(cl, "frontend", rs["frontend"], ms["frontend"])
	if err != nil {
		t.Fatal(err)
	}
	list, sizes, exports := member(t, seed, "etc/vcn/volumes"), member(t, seed, "etc/vcn/volume-sizes"), member(t, seed, "etc/exports")
	if string(list) != "v-1 old /old ro\n" || len(sizes) != 0 || !strings.Contains(string(exports), "/old 10.1.0.0/16(ro,") {
		t.Errorf("volumes %q, sizes %q, exports %q", list, sizes, exports)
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
	s.ability(guestapi.Owners)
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

func TestKeyOfAHomeOnAVolumeIsLetIn(t *testing.T) {
	s := newShell(t)
	s.write("etc/passwd", "carol:x:2001:2001::/home/carol:/bin/sh\n")
	s.write("etc/group", "sudo:x:27:\n")
	s.write("etc/vcn/users", "carol 2001 user\n")
	s.write("etc/vcn/account-keys", "account carol\npublic\nthis cluster's")
	s.write("home/carol/.ssh/id_ed25519", "an earlier cluster's")
	s.write("home/carol/.ssh/id_ed25519.pub", "earlier key carol\n")
	const keys = "home/carol/.ssh/authorized_keys"
	accounts := func(want string) {
		t.Helper()
		if out, code := s.run(nil, s.ability(guestapi.Accounts)); code != 0 {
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
