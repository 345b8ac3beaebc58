package rolls

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"vcn/rolls/guest"
	guestnode "vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

// TestMain is vcn-guest when it is called by the name of an ability. Its node is VCN_ROOT, whose disk is full
// while it has the file "full".
func TestMain(m *testing.M) {
	if !slices.Contains(guestapi.Abilities(), guestapi.Ability(filepath.Base(os.Args[0]))) {
		os.Exit(m.Run())
	}
	n := guestnode.At(os.Getenv("VCN_ROOT"))
	if n.Exists("full") {
		n.Create = func(string) (*os.File, error) { return nil, syscall.ENOSPC }
	}
	os.Exit(guest.Main(n, os.Args))
}

// ability gives the node a command of vcn-guest, and returns its path.
func (s *shell) ability(a guestapi.Ability) string {
	s.t.Helper()
	link := filepath.Join(s.root, a.Path())
	self, err := os.Executable()
	if err = errors.Join(err, os.MkdirAll(filepath.Dir(link), 0o755), os.Symlink(self, link)); err != nil && !errors.Is(err, fs.ErrExist) {
		s.t.Fatal(err)
	}
	return link
}

func TestNoLatestRollRunsPerl(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range c.Names() {
		for file, content := range c.get(name, "").Files {
			if strings.Contains(string(content), "perl") {
				t.Errorf("%s/%s: programs belong into vcn-guest", name, file)
			}
		}
	}
}

func TestEachAbilityIsInTheHelpAndRefusesOtherArguments(t *testing.T) {
	s := newShell(t)
	for _, a := range guestapi.Abilities() {
		if help, code := s.run(nil, s.ability(guestapi.Live), "--help"); code != 0 || !strings.Contains(help, "\n  "+string(a)+" ") {
			t.Errorf("%s --help: %d, %s", a, code, help)
		}
		s.says(0, "Example", s.ability(a), "--help")
		if _, code := s.run(nil, s.ability(a), "a", "b", "c"); code != guestapi.ExitUsage {
			t.Errorf("%s a b c: %d", a, code)
		}
	}
}

func TestRollsOfSeveralReleasesBringTheirOwnAbilities(t *testing.T) {
	c, err := Builtin()
	if err != nil {
		t.Fatal(err)
	}
	for names, want := range map[string]struct {
		abilities []guestapi.Ability
		tails     bool
	}{
		"base@1.2 users@1.1": {nil, false},
		"base@1.4 users@1.3": {nil, true},
		"base@1.4 users@1.4": {[]guestapi.Ability{guestapi.Accounts}, true},
		"base@1.5 users@1.3": {[]guestapi.Ability{guestapi.InUse, guestapi.Live, guestapi.Space}, true},
	} {
		if r := mustResolve(t, c, ApplianceWorker, strings.Fields(names)...); !slices.Equal(r.Abilities(), want.abilities) || r.TakesTails() != want.tails {
			t.Errorf("%s: %v and %v, want %+v", names, r.Abilities(), r.TakesTails(), want)
		}
	}
	own := &Roll{Name: "own", Version: "1", Description: "x", Apply: map[string]Apply{
		AnyAppliance: {Files: []FileSpec{{Path: guestapi.Live.Path(), Dir: true}}, Abilities: []guestapi.Ability{"fly"}}}}
	if _, err := c.With(own).Resolve([]string{"own"}, ApplianceWorker); !errors.Is(err, ErrClash) {
		t.Errorf("a file in the place of an ability: %v", err)
	}
	if err := own.validate(""); err == nil || !strings.Contains(err.Error(), `abilities[0]: "fly"`) {
		t.Errorf("an unknown ability: %v", err)
	}
}

func TestANewAccountTakesNothingOfALocalOne(t *testing.T) {
	s := newShell(t)
	s.write("etc/passwd", "local:x:2002:100:::\n")
	s.write("etc/group", "sudo:x:27:local\nlab:x:2003:\n")
	s.write("etc/vcn/users", "bob 2002 admin\ncarol 2003 admin\nlab 2004 user\n")
	out, err := s.command(s.ability(guestapi.Accounts)).CombinedOutput()
	if err == nil || !strings.Contains(string(out), "local has its UID 2002") || !strings.Contains(string(out), "the group lab exists") {
		t.Errorf("%v: %s", err, out)
	}
	s.want("etc/passwd", "local:x:2002:100:::\ncarol:x:2003:1999:carol:/home/carol:/bin/bash\n")
	s.want("etc/group", "sudo:x:27:local,carol\nlab:x:2003:\ncarol:x:1999:\n")
}

func TestTheProjectsGroupFollowsItsList(t *testing.T) {
	s := newShell(t)
	s.write("etc/passwd", "")
	s.write("etc/group", "sudo:x:27:\n")
	follow := func(accounts, members, want string) {
		t.Helper()
		s.write("etc/vcn/users", accounts)
		s.write("etc/vcn/project-group", members)
		if out, code := s.run(nil, s.ability(guestapi.Accounts)); code != 0 {
			t.Fatal(out)
		}
		s.want("etc/group", "sudo:x:27:\n"+want)
	}
	const accounts, groups = "ann 2001 user\nben 2002 user\n", "ann:x:2001:\nben:x:2002:\n"
	follow(accounts, "ann\n", "project:x:60000:ann\n"+groups)
	s.write("etc/group", "sudo:x:27:\nproject:x:60000:ann,backup\n"+groups)
	follow(accounts, "ben\n", "project:x:60000:ben,backup\n"+groups)
	follow(accounts+"project 2003 user\n", "ben\n", "vcn-project:x:60000:ben,backup\n"+groups+"project:x:2003:\n")
	s.want("etc/gshadow", "vcn-project:!::ben\nann:!::\nben:!::\nproject:!::\n")
}

func TestAHomeHoldsUpNothingAndGivesAwayNoFileOfRoot(t *testing.T) {
	s := newShell(t)
	s.withAccounts(3)
	s.write("home/u0/.ssh/id_ed25519.pub", "key")
	s.write("home/u1/.ssh/id_ed25519.pub", "key")
	s.write("etc/secret", "root's")
	at := func(name string) string { return filepath.Join(s.root, name) }
	err := errors.Join(syscall.Mkfifo(at("home/u0/.ssh/authorized_keys"), 0o666),
		os.Chmod(at("etc/secret"), 0o444), os.Symlink(at("etc/secret"), at("home/u1/.ssh/authorized_keys")))
	if os.Geteuid() == 0 {
		err = errors.Join(err, os.Chown(at("home/u1"), 2002, 2002))
	}
	if err != nil {
		t.Fatal(err)
	}
	if out, code := s.run(nil, s.ability(guestapi.Homes)); code != 0 {
		t.Fatal(out)
	}
	s.want("etc/secret", "root's")
	s.want("home/u2/.ssh/id_ed25519.pub", "public 2\n")
}

func TestSpaceListsEachVisibleLocalDiskOnce(t *testing.T) {
	s := newShell(t)
	s.write("proc/self/mounts", `/dev/vda / ext4 rw
/dev/vda /proc ext4 ro
/dev/vdb /my\040data xfs rw
/dev/vdc /home ext4 rw
frontend:/home /home nfs4 rw
`)
	s.write("my data/file", "")
	s.write("home/file", "")
	out, _ := s.run(nil, s.ability(guestapi.Space))
	var paths []string
	for line := range strings.Lines(out) {
		if f, ok := guestapi.ParseFileSystem(line); ok && f.UsedBytes > 0 && f.FreeBytes > 0 {
			paths = append(paths, f.Path)
		}
	}
	if !slices.Equal(paths, []string{"/", "/my data"}) {
		t.Error(out)
	}
}
