package rolls

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// oar answers for OAR's database: with what it says of workers before and after the changes.
func oar(t *testing.T, before, after string) *shell {
	t.Helper()
	s := newShell(t)
	for name, text := range map[string]string{"before": before, "after": after} {
		if err := os.WriteFile(filepath.Join(s.bin, name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	s.sql(`read -r line
case $line in
UPDATE*) echo "$line" | sed "s/.*drain = '\([A-Z]*\)'.*network_address = '\(.*\)';/\2 \1/" >>$STUB/updates ;;
*) if [ -e $STUB/asked ]; then cat $STUB/after; else : >$STUB/asked; cat $STUB/before; fi ;;
esac`)
	return s
}

// sql puts a program in the place of the one that asks the database.
func (s *shell) sql(script string) {
	s.t.Helper()
	s.write("usr/lib/vcn/oar-sql", "#!/bin/sh\n"+script+"\n")
	if err := os.Chmod(filepath.Join(s.root, "usr/lib/vcn/oar-sql"), 0o755); err != nil {
		s.t.Fatal(err)
	}
}

func (s *shell) oar(workers ...string) (string, int) {
	return s.run(nil, "builtin/oar/scheduler", append([]string{"sync", "vcn: leaves the cluster"}, workers...)...)
}

func TestOARHookDrainsListedAndGivesBackItsOwn(t *testing.T) {
	s := oar(t, "w-0 open answers \nw-1 open answers 12\nw-2 drained answers \nw-3 drained answers \nw-4 drained answers \n",
		"w-0 drained answers \nw-1 drained answers 12 14\nw-2 drained answers \n")
	s.write("var/lib/vcn/oar-drained/w-2", "")
	s.write("var/lib/vcn/oar-drained/w-3", "")
	out, code := s.oar("w-0", "w-1", "w-2")
	if want := "w-0 unknown it was drained just now\nw-1 busy jobs 12 14\nw-2 idle\n"; out != want || code != 0 {
		t.Errorf("%q, %d, want %q", out, code, want)
	}
	// People have drained w-4.
	if want := "w-3 NO\nw-0 YES\nw-1 YES\n"; s.updates() != want {
		t.Errorf("updates %q, want %q", s.updates(), want)
	}
}

func TestOARHookSaysIdleOnlyWhenItIsCertain(t *testing.T) {
	for _, c := range []struct{ name, said, want string }{
		{"drained", "w-1 drained answers \n", "idle"},
		{"drained, off, no jobs", "w-1 drained silent \n", "idle"},
		{"a job runs", "w-1 drained answers 5\n", "busy"},
		{"not responding with a job", "w-1 drained silent 5\n", "unknown"},
		{"a core is open", "w-1 open answers \n", "unknown"},
		{"another worker", "w-11 drained answers \n", "unknown"},
		{"an answer of another kind", "w-1 drained\n", "unknown"},
		{"nothing", "", "unknown"},
	} {
		s := oar(t, "w-1 drained answers \n", c.said)
		out, code := s.oar("w-1")
		if f := strings.Fields(out); code != 0 || len(f) < 2 || f[0] != "w-1" || f[1] != c.want {
			t.Errorf("%s: %q, %d, want %s", c.name, out, code, c.want)
		}
	}
	s := oar(t, "", "")
	s.sql("exit 1")
	if out, code := s.oar("w-1"); out != "w-1 unknown the database does not answer\n" || code != 0 {
		t.Errorf("no database: %q, %d", out, code)
	}
	if _, code := s.oar(); code == 0 {
		t.Error("a database that does not answer gives nothing back: success")
	}
}

func TestOARIsToldOfWorkersAndOfTheSlotsEnd(t *testing.T) {
	s := newShell(t)
	s.sql("cat >$STUB/updates")
	s.write("etc/oar/nodes", "compute-0 2\ncompute-1 16\n")
	s.write("etc/oar/slot-end", "1800000000\n")
	if out, code := s.run(nil, "builtin/oar/nodes.sh"); code != 0 {
		t.Fatalf("%q, %d", out, code)
	}
	for _, want := range []string{"VALUES ('compute-0', 2);", "VALUES ('compute-1', 16);", "available_upto = 1800000000 "} {
		if !strings.Contains(s.updates(), want) {
			t.Errorf("the database is not told %s:\n%s", want, s.updates())
		}
	}
}

func TestCommandsOfOARRunOnTheFrontendAsTheyWereTyped(t *testing.T) {
	s := newShell(t)
	s.stub("ssh", `for last; do :; done; exec sh -c "$last"`)
	s.stub("oarsub", `pwd; printf '<%s>' "$@"`)
	script, err := filepath.Abs("builtin/oar/elsewhere.sh")
	if err != nil {
		t.Fatal(err)
	}
	command := filepath.Join(s.root, "oarsub")
	if err := os.Symlink(script, command); err != nil {
		t.Fatal(err)
	}
	out, code := s.run(nil, command, "-l", "/resource_id=1", `echo "it's" $OAR_JOB_ID; true`, "")
	here, _ := os.Getwd()
	if want := here + "\n" + `<-l></resource_id=1><echo "it's" $OAR_JOB_ID; true><>`; out != want || code != 0 {
		t.Errorf("%q, %d, want %q", out, code, want)
	}
}

func TestOARsDatabaseHasTheSlotsEndBeforeItsServerStarts(t *testing.T) {
	if unit := builtinText(t, "oar/oar-server.service"); !strings.Contains(unit, "\nExecStartPre=/usr/lib/vcn/oar-nodes\n") {
		t.Errorf("the server would start jobs with the end of an earlier slot:\n%s", unit)
	}
}
