package rolls

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
)

// withAccounts gives a frontend the accounts u0, u1 and so on, as its seed does.
func (s *shell) withAccounts(n int) {
	var passwd, list, keys strings.Builder
	for i := range n {
		fmt.Fprintf(&passwd, "u%d:x:%d::\n", i, 2001+i)
		fmt.Fprintf(&list, "u%d %d user\n", i, 2001+i)
		fmt.Fprintf(&keys, "account u%d\npublic %[1]d\nkey\n%[1]d\n", i)
	}
	s.write("etc/vcn/account-keys", keys.String())
	s.write("etc/passwd", passwd.String())
	s.write("etc/group", "sudo:x:27:\n")
	s.write("etc/vcn/users", list.String())
	s.write("home/.vcn/owners", "")
}

func TestHomesAreMadeWithoutAProgramForEach(t *testing.T) {
	s := newShell(t)
	s.withAccounts(20)
	s.env = append(s.env, "PATH="+t.TempDir())
	s.write("etc/skel/.ssh/config", "for all")
	s.write("var/lib/vcn/admitted/nobody", "")
	if out, code := s.run(nil, s.ability(guestapi.Accounts), "boot"); code != 0 {
		t.Fatal(out)
	}
	s.want("home/u19/.ssh/config", "for all")
	s.want("home/u19/.ssh/id_ed25519", "key\n19\n")
	for path, want := range map[string]os.FileMode{"home/u0": 0o700, "home/u0/.ssh": 0o700, "home/u0/.ssh/id_ed25519": 0o600} {
		if fi, err := os.Stat(filepath.Join(s.root, path)); err != nil || fi.Mode().Perm() != want {
			t.Errorf("%s: %v, %v, want mode %v", path, fi, err, want)
		}
	}
}

func TestHomeThatAnotherRollHasBegunIsCompleted(t *testing.T) {
	s := newShell(t)
	s.withAccounts(1)
	s.write("home/u0/.ssh/config", "of a roll")
	cmd := s.command(s.ability(guestapi.Homes), "first")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v", out, err)
	}
	s.want("home/u0/.ssh/config", "of a roll")
	s.want("home/u0/.ssh/id_ed25519.pub", "public 0\n")
}

func TestHomeThatFailsHoldsUpNoOther(t *testing.T) {
	s := newShell(t)
	s.withAccounts(2)
	s.write("etc/vcn/account-keys", "account u1\npublic\nkey 1")
	if _, code := s.run(nil, s.ability(guestapi.Accounts)); code == 0 {
		t.Error("it succeeded")
	}
	s.want("home/u1/.ssh/id_ed25519", "key 1")
	s.write("etc/vcn/account-keys", "account u0\npublic\nlate")
	if out, code := s.run(nil, s.ability(guestapi.Accounts)); code != 0 {
		t.Fatal(out)
	}
	s.want("home/u0/.ssh/id_ed25519", "late")
}

func TestQuotaReachesTheFrontendWhileItRuns(t *testing.T) {
	cl, rs, ms := builtinCluster(t)
	cl.HomeQuota = 5 << 20
	live, err := RenderLive(cl, "frontend", rs["frontend"], ms["frontend"])
	if err != nil {
		t.Fatal(err)
	}
	got := string(member(t, live, "etc/vcn/quota"))
	if want := fmt.Sprintf("%d 0 5120 0 0\n", cl.Users[0].UID); !strings.HasPrefix(got, want) || strings.Count(got, "\n") != len(cl.Users) {
		t.Errorf("the limits are %q, want a line like %q for each account", got, want)
	}
}

func TestLimitsThatAreNotWantedAnyMoreAreLifted(t *testing.T) {
	s := newShell(t)
	s.write("home/.vcn/owners", "")
	s.stub("setquota", "cat >$VCN_ROOT/set")
	s.stub("quotaon", "echo user quota is off")
	s.write("etc/vcn/quota", "2001 0 9 0 0\n")
	if _, code := s.run(nil, "builtin/home/quota"); code == 0 {
		t.Error("a disk that counts nothing has taken limits")
	}
	s.stub("quotaon", "echo user quota is on")
	for _, step := range [][2]string{
		{"2001 0 9 0 0\n2002 0 9 0 0\n", "2001 0 9 0 0\n2002 0 9 0 0\n"},
		{"2002 0 7 0 0\n", "2002 0 7 0 0\n2001 0 0 0 0\n"},
		{"", "2002 0 0 0 0\n"},
	} {
		s.write("etc/vcn/quota", step[0])
		if out, code := s.run(nil, "builtin/home/quota"); code != 0 {
			t.Fatal(out)
		}
		s.want("set", step[1])
	}
}

func TestANewHomeHasALinkToTheMaterial(t *testing.T) {
	s := newShell(t)
	s.withAccounts(1)
	s.write("home/Material/sheet", "exercise 1")
	if out, code := s.run(nil, s.ability(guestapi.Accounts)); code != 0 {
		t.Fatal(out)
	}
	s.want("home/u0/Material/sheet", "exercise 1")
}
