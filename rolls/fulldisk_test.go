package rolls

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
)

const noRoom = `echo "${0##*/}: No space left on device" >&2; exit 1`

// fill has the programs fail that need room on the disk, until makeRoom.
func (s *shell) fill() {
	s.t.Helper()
	s.write("full", "")
	s.stub("userdel", `[ ! -e $VCN_ROOT/full ] || { `+noRoom+`; }
for name; do :; done; sed -i "/^$name:/d" $VCN_ROOT/etc/passwd $VCN_ROOT/etc/shadow`)
}

func (s *shell) makeRoom() {
	s.t.Helper()
	if err := os.Remove(filepath.Join(s.root, "full")); err != nil {
		s.t.Fatal(err)
	}
}

// push pushes a live part, and returns the last line of what went wrong: the node's owner reads it.
func (s *shell) push(pairs ...string) (why string) {
	s.t.Helper()
	b := liveTar(s.t, pairs...)
	sum := sha256.Sum256(b)
	cmd := s.command(s.ability(guestapi.Live), hex.EncodeToString(sum[:]))
	cmd.Stdin = bytes.NewReader(b)
	out, err := cmd.CombinedOutput()
	if err == nil {
		return ""
	}
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	return lines[len(lines)-1]
}

// given has a file as vcn wrote it.
func (s *shell) given(name, content string) {
	s.t.Helper()
	s.write(name, content)
	s.write("var/lib/vcn/written/"+name, hexOf(content))
}

const (
	shadowBefore = "alice:*:19000:0:99999:7:::\ncarol:*:19000:0:99999:7:::\nzed:*:19000:0:99999:7:::\n"
	shadowShut   = "alice:*:19000:0:99999:7:::\ncarol:!vcn!!!!!!!!::::::1:\nzed:*:19000:0:99999:7:::\n"
)

// fullNode has the admins alice and carol, and no room. It returns the reload script of the roll users.
func fullNode(t *testing.T) (*shell, string) {
	s := newShell(t)
	s.fill()
	s.stub("pkill", `echo "$*" >>$VCN_ROOT/killed`)
	s.stub("pgrep", "exit 1")
	s.write("etc/passwd", "alice:x:2000::\ncarol:x:2001::\n")
	s.write("etc/shadow", shadowBefore)
	s.write("etc/group", "sudo:x:27:alice,carol\n")
	s.write("etc/gshadow", "sudo:*::alice,carol\n")
	s.given("etc/vcn/users", "alice 2000 admin\ncarol 2001 admin\n")
	s.given("etc/ssh/authorized_keys.d/alice", "her stolen key\n")
	s.given("etc/ssh/authorized_keys.d/carol", "hers\n")
	return s, "# file: /etc/vcn/users\n" + s.ability(guestapi.Accounts) + "\n"
}

func TestAccessIsTakenAwayAlsoOnAFullDisk_Slow(t *testing.T) {
	for name, padding := range map[string]string{"the list fits its blocks": "", "the list has outgrown them": strings.Repeat("# more\n", 20000)} {
		t.Run(name, func(t *testing.T) {
			s, accounts := fullNode(t)
			change := []string{"etc/vcn/users", "alice 2000 user\ndave 2002 user\ncarol - gone\n" + padding,
				"etc/ssh/authorized_keys.d/alice", "new\n", "etc/ssh/authorized_keys.d/dave", "his\n",
				"etc/vcn/reload.d/00-base", noRoom, "etc/vcn/reload.d/01-users", accounts}
			if why := s.push(change...); why != "/etc/ssh/authorized_keys.d/dave: No space left on device" {
				t.Errorf("it says %q", why)
			}
			s.want("etc/ssh/authorized_keys.d/alice", "new\n")
			s.want("etc/ssh/authorized_keys.d/carol", "")
			s.want("etc/shadow", shadowShut)
			s.want("killed", "-TERM -U carol\n-KILL -U carol\n")
			s.want("etc/group", "sudo:x:27:carol\n")
			s.want("etc/gshadow", "sudo:*::carol\n")
			if _, code := s.run(nil, s.ability(guestapi.Accounts), "boot"); code != 0 && padding == "" {
				t.Error("after a boot the node would not become ready")
			}

			s.makeRoom()
			change[len(change)-3] = "true"
			if why := s.push(change...); why != "" {
				t.Errorf("with room it says %q", why)
			}
			s.want("etc/passwd", "alice:x:2000::\ndave:x:2002:2002:dave:/home/dave:/bin/bash\n")
			s.want("etc/ssh/authorized_keys.d/alice.vcn-saved", "")
		})
	}
}

func TestAccountThatWasShutOutAndComesBackIsLetIn(t *testing.T) {
	s, accounts := fullNode(t)
	why := s.push("etc/vcn/users", "alice 2000 admin\ncarol - gone\n", "etc/vcn/reload.d/01-users", accounts)
	if want := "roll users: carol is shut out, but the account cannot be deleted: userdel: No space left on device (removed accounts cannot log in)"; why != want {
		t.Errorf("it says %q", why)
	}
	s.makeRoom()
	if why := s.push("etc/vcn/users", "alice 2000 admin\ncarol 2001 admin\n", "etc/vcn/reload.d/01-users", accounts); why != "" {
		t.Error(why)
	}
	s.want("etc/shadow", shadowBefore)
}

func TestReloadThatFailsNeitherHoldsUpNorRepeatsOthers(t *testing.T) {
	s := newShell(t)
	change := []string{"etc/hosts", "one\n", "etc/vcn/reload.d/01-a", "echo first; echo broken; exit 1", reload, "echo reloaded >>$VCN_ROOT/reloads\n"}
	for range 2 {
		if why := s.push(change...); why != "roll a: broken" {
			t.Errorf("it says %q", why)
		}
	}
	s.want("reloads", "reloaded\n")
}

func TestReloadsThatOnlyTheMemoryKnewOfRunAfterABoot(t *testing.T) {
	s := newShell(t)
	if err := os.MkdirAll(filepath.Join(s.root, "var/lib/vcn/reload"), 0o755); err != nil { // nothing can be added to it
		t.Fatal(err)
	}
	change := []string{"etc/hosts", "one\n", reload, "# file: /etc/hosts\necho tried >>$VCN_ROOT/reloads; exit 1\n"}
	s.push(change...)
	if err := os.RemoveAll(filepath.Join(s.root, "run")); err != nil {
		t.Fatal(err)
	}
	s.push(change...)
	s.want("reloads", "tried\ntried\n")
}
