//go:build programs && rooted

package treecopy

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// Ids of accounts and groups. The member is in the team, and not among the strangers.
const member, colleague, team, strangers = 60001, 60002, 60010, 60011

// runAsMember runs a test of this package in a process without root's rights.
func runAsMember(t *testing.T, test string, env ...string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "/proc/self/exe", "-test.v", "-test.run", "^"+test+"$")
	cmd.Dir, cmd.Env = "/", append(append(os.Environ(), "TMPDIR=/tmp"), env...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: member, Gid: member, Groups: []uint32{team}}}
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: "+test) {
		t.Fatalf("%v: %s", err, out)
	}
}

// Modes do not stop root, so only these runs meet targets that are not writable.
func TestCopiesWorkWithoutRoot(t *testing.T) {
	runAsMember(t, "TestReadOnlyFilesOfTheCopyItselfAreReplacedAfterABreak")
	runAsMember(t, "TestCopiesDoWhatGNUcpDoes")
}

const aclAttribute = "system.posix_acl_access"

// colleagueMayRead is an access control list in the kernel's format. The file's group has no rights, but its mode shows 640.
func colleagueMayRead() []byte {
	const owner, user, group, mask, others, noID = 1, 2, 4, 16, 32, 1<<32 - 1
	list := binary.LittleEndian.AppendUint32(nil, 2)
	for _, e := range [][3]uint32{{owner, 6, noID}, {user, 4, colleague}, {group, 0, noID}, {mask, 4, noID}, {others, 0, noID}} {
		list = binary.LittleEndian.AppendUint32(list, e[0]|e[1]<<16)
		list = binary.LittleEndian.AppendUint32(list, e[2])
	}
	return list
}

func TestACopyKeepsTheRightsOfOtherAccounts(t *testing.T) {
	const dirVariable = "VCN_TEST_COPY_DIR"
	if dir := os.Getenv(dirVariable); dir != "" {
		for _, direction := range []string{"up", "down"} {
			if ok, said := copyBetween(t, direction == "up", dir+"/from", dir+"/"+direction, false, ".", "team", "own", "acl"); !ok {
				t.Errorf("%s: %s", direction, said)
			}
			if ok, said := copyBetween(t, direction == "up", dir+"/from", dir+"/"+direction, false, ".", "foreign"); ok || !strings.Contains(said, "group that you are not in") {
				t.Errorf("%s, over a file of another group: %s", direction, said)
			}
		}
		return
	}
	targets := []struct {
		name         string
		owner, group int
		mode         fs.FileMode
		want         string // owner, group, mode and content
	}{
		{"team", colleague, team, fs.ModeSetgid | 0o775, "60002 60010 2775 "},
		{"team/notes", colleague, team, 0o660, "60001 60010 660 new"},
		{"own/shared", member, team, 0o640, "60001 60010 640 new"},
		{"own/public", member, strangers, 0o644, "60001 60001 644 new"},
		{"acl", member, member, 0o640, "60001 60001 640 new"},
		{"foreign", member, strangers, 0o640, "60001 60011 640 old"},
	}
	const old = "team/notes=old, own/shared=old, own/public=old, acl=old, foreign=old"
	for _, padding := range []int{0, resumableBytesMin} {
		dir, err := os.MkdirTemp("/tmp", "copy")
		must(t, err, os.Chmod(dir, 0o755))
		t.Cleanup(func() { os.RemoveAll(dir) })
		plant(t, dir+"/from", strings.ReplaceAll(old+", team/sub/more=old", "old", "new"+strings.Repeat(" ", padding)))
		for _, to := range []string{dir + "/up/", dir + "/down/"} {
			plant(t, to, old)
			must(t, os.Chown(to, member, member), os.Chown(to+"own", member, member))
			for _, target := range targets {
				must(t, os.Chown(to+target.name, target.owner, target.group), os.Chmod(to+target.name, target.mode))
			}
			must(t, unix.Setxattr(to+"acl", aclAttribute, colleagueMayRead(), 0))
		}
		runAsMember(t, t.Name(), dirVariable+"="+dir)
		for _, to := range []string{dir + "/up/", dir + "/down/"} {
			want := func(name, want string) {
				var stat unix.Stat_t
				must(t, unix.Stat(to+name, &stat))
				content, _ := os.ReadFile(to + name)
				if got := fmt.Sprintf("%d %d %o %.3s", stat.Uid, stat.Gid, stat.Mode&0o7777, content); got != want {
					t.Errorf("%s is %q, want %q", to+name, got, want)
				}
			}
			for _, target := range targets {
				want(target.name, target.want)
			}
			want("team/sub", "60001 60010 2755 ")
			list := make([]byte, len(colleagueMayRead()))
			if _, err := unix.Getxattr(to+"acl", aclAttribute, list); err != nil || string(list) != string(colleagueMayRead()) {
				t.Errorf("%s has the access control list %x: %v", to+"acl", list, err)
			}
		}
	}
}
