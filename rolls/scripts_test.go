package rolls

import (
	"archive/tar"
	"bytes"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"vcn/rolls/guestapi"
)

// shell runs scripts of the built-in rolls in a directory of their own, with
// stubs in front of the system's programs.
type shell struct {
	t    *testing.T
	root string // VCN_ROOT
	bin  string
	env  []string
}

func newShell(t *testing.T) *shell {
	t.Helper()
	s := &shell{t: t, root: t.TempDir(), bin: t.TempDir()}
	if err := os.Chmod(filepath.Dir(s.root), 0o755); err != nil { // homes are entered with their owners' rights
		t.Fatal(err)
	}
	// An ordinary user's PATH lacks /sbin, where blkid and mkfs are.
	s.env = append(os.Environ(), "PATH="+s.bin+":"+os.Getenv("PATH")+":/sbin", "VCN_ROOT="+s.root, "STUB="+s.bin, "GORACE=atexit_sleep_ms=0 halt_on_error=1")
	return s
}

// stub puts a program in front of the system's. Its lines see what they were
// called with.
func (s *shell) stub(name, script string) {
	s.t.Helper()
	if err := os.WriteFile(filepath.Join(s.bin, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
		s.t.Fatal(err)
	}
}

// command runs a script, or what ability has returned.
func (s *shell) command(script string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "sh", append([]string{script}, args...)...)
	if strings.HasPrefix(script, s.root+guestapi.Dir) {
		cmd = exec.CommandContext(s.t.Context(), script, args...)
	}
	cmd.Env = s.env
	return cmd
}

func (s *shell) run(stdin []byte, script string, args ...string) (out string, code int) {
	s.t.Helper()
	cmd := s.command(script, args...)
	cmd.Stdin = bytes.NewReader(stdin)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	err := cmd.Run()
	var exit *exec.ExitError
	if err != nil && !errors.As(err, &exit) {
		s.t.Fatal(err)
	}
	if stderr.Len() > 0 {
		s.t.Logf("%s: %s", filepath.Base(script), &stderr)
	}
	return stdout.String(), cmd.ProcessState.ExitCode()
}

func (s *shell) write(name, content string) {
	s.t.Helper()
	p := filepath.Join(s.root, name)
	if err := errors.Join(os.MkdirAll(filepath.Dir(p), 0o755), os.WriteFile(p, []byte(content), 0o644)); err != nil {
		s.t.Fatal(err)
	}
}

// want checks a file's content; "" means that it is absent.
func (s *shell) want(name, content string) {
	s.t.Helper()
	b, err := os.ReadFile(filepath.Join(s.root, name))
	if content == "" && errors.Is(err, fs.ErrNotExist) {
		return
	}
	if err != nil || string(b) != content {
		s.t.Errorf("%s: %q, %v, want %q", name, b, err, content)
	}
}

// liveTar makes a live part of NAME, CONTENT pairs.
func liveTar(t *testing.T, pairs ...string) []byte {
	t.Helper()
	var b bytes.Buffer
	w := tar.NewWriter(&b)
	for i := 0; i < len(pairs); i += 2 {
		h := &tar.Header{Typeflag: tar.TypeReg, Name: pairs[i], Mode: 0o640, Size: int64(len(pairs[i+1])), Uid: os.Getuid(), Gid: os.Getgid()}
		if err := w.WriteHeader(h); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Write([]byte(pairs[i+1])); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.Bytes()
}

// live pushes a live part and returns what was said and the exit code.
func (s *shell) live(pairs ...string) (string, int) {
	s.t.Helper()
	b := liveTar(s.t, pairs...)
	sum := sha256.Sum256(b)
	return s.run(b, s.ability(guestapi.Live), hex.EncodeToString(sum[:]))
}

const reload = "etc/vcn/reload.d/03-slurm"

func TestReloadCommandsRunForTheirFilesOnly(t *testing.T) {
	s := newShell(t)
	const counts = "# file: /etc/hosts\n# file: /etc/new\necho reloaded >>$VCN_ROOT/reloads\n"
	if out, code := s.live("etc/other", "one\n", reload, counts); code != 0 {
		t.Fatal(out)
	}
	s.want("reloads", "")
	if out, code := s.live("etc/other", "two\n", "etc/new", "x", reload, counts); code != 0 {
		t.Fatal(out)
	}
	s.want("reloads", "reloaded\n")
}

func TestLiveWritesWhatIsNewAndReloadsOnce(t *testing.T) {
	s := newShell(t)
	s.write("etc/hosts", "one\n")
	s.write("var/lib/vcn/written/etc/hosts", hexOf("one\n"))
	const counts = "echo reloaded >>$VCN_ROOT/reloads\n"
	for range 3 {
		if out, code := s.live("etc/hosts", "two\n", "etc/new dir/x", "x", reload, counts); out != "" || code != 0 {
			t.Fatalf("%q, %d", out, code)
		}
	}
	s.want("etc/hosts", "two\n")
	s.want("etc/hosts.vcn-saved", "") // it was as vcn had left it
	s.want("etc/new dir/x", "x")
	s.want("reloads", "reloaded\n")
	s.want(reload, "")
	s.want("var/lib/vcn/written/etc/hosts", hexOf("two\n"))
	if fi, err := os.Stat(filepath.Join(s.root, "etc/hosts")); err != nil || fi.Mode().Perm() != 0o640 {
		t.Errorf("mode %v, %v", fi.Mode(), err)
	}
	if left, _ := filepath.Glob(filepath.Join(s.root, "etc/*.vcn-new")); len(left) != 0 {
		t.Errorf("left: %v", left)
	}
	if out, code := s.live("etc/hosts", "three\n", reload, counts); out != "" || code != 0 {
		t.Fatalf("%q, %d", out, code)
	}
	s.want("reloads", "reloaded\nreloaded\n")
}

func hexOf(content string) string {
	sum := sha256.Sum256([]byte(content))
	return hex.EncodeToString(sum[:]) + "\n"
}

func TestLiveKeepsWhatTheOwnerEdited(t *testing.T) {
	s := newShell(t)
	conf := "etc/slurm/slurm.conf"
	s.live(conf, "nodes 0\n")
	s.write(conf, "nodes 0, mine\n")
	if out, code := s.live(conf, "nodes 0\n"); out != "" || code != 0 {
		t.Errorf("nothing new: %q, %d", out, code)
	}
	s.want(conf, "nodes 0, mine\n")
	if out, code := s.live(conf, "nodes 0-1\n"); code != 0 || out != "saved /etc/slurm/slurm.conf /etc/slurm/slurm.conf.vcn-saved\n" {
		t.Errorf("%q, %d", out, code)
	}
	s.want(conf, "nodes 0-1\n")
	s.want(conf+".vcn-saved", "nodes 0, mine\n")
	s.write(conf, "nodes 0-1, again\n")
	if out, _ := s.live(conf, "nodes 0-2\n"); !strings.HasSuffix(out, ".vcn-saved-2\n") {
		t.Errorf("%q", out)
	}
	s.want(conf+".vcn-saved", "nodes 0, mine\n")
	s.want(conf+".vcn-saved-2", "nodes 0-1, again\n")
}

func TestLiveFailsWholeAndIsDoneBySecondTry(t *testing.T) {
	s := newShell(t)
	s.write("ok", "")
	const needs = "[ -e $VCN_ROOT/fixed ] || exit 1\necho reloaded >>$VCN_ROOT/reloads\n"
	if _, code := s.live("etc/hosts", "one\n", reload, needs); code == 0 {
		t.Error("a failed reload is no failure")
	}
	s.want("var/lib/vcn/live", "")
	s.write("fixed", "")
	if _, code := s.live("etc/hosts", "one\n", reload, needs); code != 0 {
		t.Errorf("the second try: %d", code)
	}
	s.want("reloads", "reloaded\n") // though no file changed any more
	// What arrives broken changes nothing.
	b := liveTar(t, "etc/hosts", "two\n")
	if _, code := s.run(b[:600], s.ability(guestapi.Live), strings.TrimSpace(hexOf(string(b)))); code == 0 {
		t.Error("half a tar was taken")
	}
	s.want("etc/hosts", "one\n")
	if err := os.Remove(filepath.Join(s.root, "etc/hosts")); err != nil {
		t.Fatal(err)
	}
	if err := os.Mkdir(filepath.Join(s.root, "etc/hosts"), 0o755); err != nil {
		t.Fatal(err)
	}
	if _, code := s.live("etc/hosts", "two\n"); code == 0 {
		t.Error("a directory in the way is no failure")
	}
}

func TestNoticesAreToldOnceAndTakenAway(t *testing.T) {
	s := newShell(t)
	s.ability(guestapi.Broadcast)
	terminal := filepath.Join(s.root, "dev/pts/3")
	if err := errors.Join(os.MkdirAll(filepath.Dir(terminal), 0o755), os.WriteFile(terminal, nil, 0o620)); err != nil {
		t.Fatal(err)
	}
	const first = "\a\r\nMessage from vcn:\r\nends at 18:00; \"save\" $HOME\r\nnow\r\n"
	line := func(id, text string) string { return id + " " + base64.StdEncoding.EncodeToString([]byte(text)) + "\n" }
	for range 2 {
		if _, code := s.run([]byte(line("a", "ends at 18:00; \"save\" $HOME\nnow")), "builtin/base/notices", "sync"); code != 0 {
			t.Fatal(code)
		}
	}
	s.want("dev/pts/3", first)
	s.want("etc/motd.d/vcn", "* ends at 18:00; \"save\" $HOME\nnow\n")
	s.run([]byte(line("a", "first")+line("b", "second")), "builtin/base/notices", "sync")
	s.want("etc/motd.d/vcn", "* first\n* second\n")
	s.run([]byte(line("b", "second")), "builtin/base/notices", "sync")
	s.want("etc/motd.d/vcn", "* second\n")
	s.want("dev/pts/3", first+"\a\r\nMessage from vcn:\r\nsecond\r\n")
	s.run(nil, "builtin/base/notices", "sync")
	s.want("etc/motd.d/vcn", "")
	for _, bad := range []string{"../x aGk=\n", "a %%%\n", " \n", ".x aGk=\n"} {
		if _, code := s.run([]byte(bad), "builtin/base/notices", "sync"); code == 0 {
			t.Errorf("%q was taken", bad)
		}
	}
	// Nobody is logged in: later logins see it all the same.
	if err := os.Remove(terminal); err != nil {
		t.Fatal(err)
	}
	if _, code := s.run([]byte(line("c", "third")), "builtin/base/notices", "sync"); code != 0 {
		t.Error(code)
	}
	s.want("etc/motd.d/vcn", "* third\n")
}

func TestDrainMergesItsHooks(t *testing.T) {
	s := newShell(t)
	hooks := t.TempDir()
	s.env = append(s.env, "VCN_SCHEDULERS="+hooks)
	hook := func(name, script string) {
		if err := os.WriteFile(filepath.Join(hooks, name), []byte("#!/bin/sh\n"+script+"\n"), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	drain := func(args ...string) (string, int) {
		return s.run(nil, "builtin/base/drain", append([]string{"sync", "vcn: leaves"}, args...)...)
	}
	if out, code := drain("w-0", "w-1"); out != "w-0 idle no scheduler\nw-1 idle no scheduler\n" || code != 0 {
		t.Errorf("no scheduler: %q, %d", out, code)
	}
	hook("one", `[ "$1 $2" = "sync vcn: leaves" ] || exit 1; shift 2; for w; do echo "$w idle"; done`)
	if out, _ := drain("w-0"); strings.TrimSpace(out) != "w-0 idle" {
		t.Errorf("one: %q", out)
	}
	hook("two", `echo "w-0 busy 17 18"; echo "w-1 idle"; echo "w-2 strange"; echo "w-3 idle"; echo "w-3 idle"`)
	out, code := drain("w-0", "w-1", "w-2", "w-3", "w-4")
	for i, want := range []string{"w-0 busy 17 18", "w-1 idle", "w-2 unknown", "w-3 unknown", "w-4 unknown two does not answer"} {
		if lines := strings.Split(out, "\n"); code != 0 || len(lines) != 6 || !strings.HasPrefix(lines[i], want) {
			t.Errorf("two: %q, %d, want %q", out, code, want)
		}
	}
	hook("two", `echo "w-0 idle"; exit 1`)
	if out, _ := drain("w-0"); !strings.HasPrefix(out, "w-0 unknown") {
		t.Errorf("a hook that fails: %q", out)
	}
	if _, code := drain(); code == 0 {
		t.Error("a hook that could not give back is no failure")
	}
	if _, code := s.run(nil, "builtin/base/drain", "stop"); code != 2 {
		t.Errorf("nonsense: %d", code)
	}
}

func TestJobsOfAnAccountThatIsGoneAreCancelledOnceTheSchedulerAnswers(t *testing.T) {
	s := newShell(t)
	s.write("etc/passwd", "root:x:0:0::/root:/bin/sh\nben:x:2001::\ncarol:x:2002::\n")
	s.write("etc/group", "sudo:x:27:\n")
	s.write("etc/vcn/account-keys", "")
	s.write("etc/ssh/authorized_keys.d/carol", "k")
	s.write("etc/vcn/users", "ben - gone\ncarol - gone\n")
	s.stub("userdel", `for name; do :; done; sed -i "/^$name:/d" $VCN_ROOT/etc/passwd`)
	s.stub("pkill", `echo "$*" >>$VCN_ROOT/killed`)
	s.stub("pgrep", "exit 1")
	s.stub("systemd-run", `echo "$*" >>$VCN_ROOT/again`)
	s.stub("scancel", `echo "$*" >>$VCN_ROOT/asked; exit 1`)
	run := func() {
		t.Helper()
		if out, code := s.run(nil, s.ability(guestapi.Accounts)); code != 0 {
			t.Fatal(out)
		}
	}
	run()
	s.want("asked", "--user=ben\n") // and not once more for Carol
	s.want("killed", "-TERM -U ben\n-KILL -U ben\n-TERM -U carol\n-KILL -U carol\n")
	s.want("etc/passwd", "root:x:0:0::/root:/bin/sh\nben:x:2001::\ncarol:x:2002::\n")
	s.want("etc/ssh/authorized_keys.d/carol", "")
	s.want("again", "--quiet --collect --on-active=1min /usr/lib/vcn/accounts\n")
	s.stub("scancel", `echo "$*" >>$VCN_ROOT/cancelled`)
	run()
	s.want("cancelled", "--user=ben\n--user=carol\n")
	s.want("etc/passwd", "root:x:0:0::/root:/bin/sh\n")
	s.want("again", "--quiet --collect --on-active=1min /usr/lib/vcn/accounts\n")
}

func TestAnAccountThatComesBackHasItsKeysAndItsHome(t *testing.T) {
	s := newShell(t)
	s.write("etc/passwd", "root:x:0:0::/root:/bin/sh\n")
	s.write("etc/group", "sudo:x:27:\n")
	s.write("home/README", "")
	s.stub("userdel", `for name; do :; done; sed -i "/^$name:/d" $VCN_ROOT/etc/passwd`)
	for _, name := range []string{"pkill", "scancel"} {
		s.stub(name, "exit 0")
	}
	s.stub("pgrep", "exit 1")
	const key = "etc/ssh/authorized_keys.d/carol"
	with := []string{"etc/vcn/users", "carol 2001 user\n", key, "hers\n", "etc/vcn/account-keys", "account carol\np\nk"}
	update := func(files ...string) {
		t.Helper()
		if out, code := s.live(files...); code != 0 {
			t.Fatal(out)
		}
		if out, code := s.run(nil, s.ability(guestapi.Accounts)); code != 0 {
			t.Fatal(out)
		}
	}
	update(with...)
	s.write("home/carol/work", "done\n")
	update("etc/vcn/users", "carol - gone\n", "etc/vcn/account-keys", "")
	s.want("etc/passwd", "root:x:0:0::/root:/bin/sh\n")
	s.want(key, "")
	s.want("home/carol/work", "done\n")
	update(with...)
	s.want(key, "hers\n")
	s.want("etc/vcn/account-keys", "account carol\np\nk")
	s.want("home/carol/work", "done\n")
	s.want("home/carol/.ssh/id_ed25519", "k")
}

func TestLiveTakesLongNamesAndEmptyFiles(t *testing.T) {
	s := newShell(t)
	deep, long := "etc/"+strings.Repeat("dir/", 30)+"file", "etc/"+strings.Repeat("ä", 80)
	if out, code := s.live(deep, "1", long, strings.Repeat("2", 512), "etc/empty", "", "etc/zero", "0"); code != 0 {
		t.Fatal(out)
	}
	s.want(deep, "1")
	s.want(long, strings.Repeat("2", 512))
	s.want("etc/zero", "0")
	s.want("var/lib/vcn/written/etc/empty", hexOf(""))
	s.want("run/vcn-live/new", "")
}
