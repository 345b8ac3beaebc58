package cli

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/pem"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/api"
)

// sshCluster is a cluster whose frontend and worker are real sshds on loopback: at
// 127.0.0.1 and 127.0.0.2, on one port, with host keys of their own.
type sshCluster struct {
	*fakeAPI
	dir, key, conf string // the private key, and ssh's settings with the port
}

// newSSHCluster starts them, and gives the fake host a reservation "mine" with them.
func newSSHCluster(t *testing.T) *sshCluster {
	c := &sshCluster{fakeAPI: newFakeAPI(t, "c1"), dir: t.TempDir()}
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	c.key, c.conf = filepath.Join(c.dir, "my 100% %d key"), filepath.Join(c.dir, "conf")
	public := newSSHKey(t, c.key)
	port := freePort(t)
	write(t, c.conf, fmt.Sprintf("Host *\n  Port %d\n  BatchMode yes\n  IdentitiesOnly yes\n", port))
	r := c.plan(api.Spec{Name: "mine", Workers: []api.WorkerGroup{{Name: "compute", Count: 1}}, Users: []api.User{{Name: me.Username}}})
	r.ID, r.State = "r1", api.StateActive
	for i := range r.Nodes {
		n := &r.Nodes[i]
		n.State, n.PrivateIP = "ready", fmt.Sprintf("127.0.0.%d", i+1)
		n.HostKey = startSSHD(t, n.PrivateIP, port, public)
	}
	r.Frontend = &api.Frontend{Address: r.Nodes[0].PrivateIP, HostKey: r.Nodes[0].HostKey}
	c.res = append(c.res, r)
	return c
}

// startSSHD runs a server that lets one key in, until the test ends, and returns its host key.
func startSSHD(t *testing.T, address string, port int, public string) string {
	program, err := exec.LookPath("/usr/sbin/sshd")
	if err != nil {
		t.Fatalf("no sshd to log in to: run make test-deps (%v)", err)
	}
	if os.Geteuid() == 0 { // its service makes this empty directory, where there is one
		if err := os.MkdirAll("/run/sshd", 0o755); err != nil {
			t.Fatal(err)
		}
	}
	dir := t.TempDir()
	hostKey := newSSHKey(t, filepath.Join(dir, "host"))
	write(t, filepath.Join(dir, "keys"), public+"\n")
	write(t, filepath.Join(dir, "conf"), strings.NewReplacer("DIR", dir, "ADDRESS", address, "PORT", fmt.Sprint(port)).Replace(`
ListenAddress ADDRESS:PORT
HostKey DIR/host
AuthorizedKeysFile DIR/keys
PidFile none
StrictModes no
UsePAM no
PasswordAuthentication no
PermitRootLogin prohibit-password
SetEnv AT=ADDRESS
Subsystem sftp internal-sftp
`))
	var log safeBuffer
	cmd := exec.CommandContext(t.Context(), program, "-D", "-e", "-f", filepath.Join(dir, "conf"))
	cmd.Stderr = &log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		if t.Failed() {
			t.Logf("sshd at %s:\n%s", address, log.String())
		}
	})
	for deadline := time.Now().Add(20 * time.Second); ; time.Sleep(10 * time.Millisecond) {
		conn, err := net.Dial("tcp", net.JoinHostPort(address, fmt.Sprint(port)))
		if err == nil {
			conn.Close()
			return hostKey
		}
		if time.Now().After(deadline) {
			t.Fatalf("sshd does not answer: %v", err)
		}
	}
}

func freePort(t *testing.T) int {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

// newSSHKey writes a private key, and returns the public one.
func newSSHKey(t *testing.T, path string) string {
	public, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	block, err := ssh.MarshalPrivateKey(private, "")
	if err != nil {
		t.Fatal(err)
	}
	write(t, path, string(pem.EncodeToMemory(block)))
	key, err := ssh.NewPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	return strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
}

func write(t *testing.T, path, text string) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func read(t *testing.T, path string) string {
	t.Helper()
	b, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// run runs vcnctl, with home as HOME, and wants an exit code.
func (c *sshCluster) run(t *testing.T, want int, args ...string) (stdout, stderr string) {
	t.Helper()
	var out, errs bytes.Buffer
	a := testApp(t, c.fakeAPI, &out, &errs)
	getenv := a.getenv
	a.getenv = func(name string) string {
		if name == "HOME" {
			return c.dir
		}
		return getenv(name)
	}
	if code := a.main(t.Context(), args); code != want {
		t.Fatalf("vcnctl %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), code, want, out.String(), errs.String())
	}
	return out.String(), errs.String()
}

func TestLoginsReachTheirNodeWithPinnedKeysAndSSHsOptions(t *testing.T) {
	c := newSSHCluster(t)
	for to, at := range map[string]string{"mine": "127.0.0.1", "r1": "127.0.0.1", "mine/frontend": "127.0.0.1", "mine/compute-0": "127.0.0.2"} {
		if out, _ := c.run(t, 0, "ssh", to, "-i", c.key, "-F", c.conf, "--", "echo", "$AT"); out != at+"\n" {
			t.Errorf("%s is at %q, want %s", to, out, at)
		}
	}
	if _, stderr := c.run(t, 3, "ssh", "-v", "mine", "-i", c.key, "-F", c.conf, "-o", "ConnectTimeout=7", "exit 3"); !strings.Contains(stderr, "Authenticated to 127.0.0.1") {
		t.Errorf("-v was not passed on: %s", stderr)
	}

	// A server with another key is refused, whatever the options say.
	c.res[0].Frontend.HostKey = c.res[0].Nodes[1].HostKey
	for _, to := range []string{"mine", "mine/compute-0"} {
		if _, stderr := c.run(t, 255, "ssh", to, "-i", c.key, "-F", c.conf, "-o", "StrictHostKeyChecking=no", "--", "true"); !strings.Contains(stderr, "REMOTE HOST IDENTIFICATION HAS CHANGED") {
			t.Errorf("%s: %s", to, stderr)
		}
	}
}

func TestLoginsWaitForAFrontendThatIsNotUpYet(t *testing.T) {
	c := newSSHCluster(t)
	expected := fakeNow.Add(5 * time.Minute)
	r := c.res[0]
	r.State, r.Expected, r.Nodes[0].State = api.StateProvisioning, &expected, "booting"
	for _, args := range [][]string{{"ssh", "mine"}, {"cp", c.key, "mine:"}} {
		want := "mine is provisioning, and its frontend is booting; it is expected to be usable at 2026-11-23T08:05Z\nWait for it with: vcnctl watch mine\n"
		if _, stderr := c.run(t, 1, args...); !strings.HasSuffix(stderr, want) {
			t.Errorf("%s: %s", args[0], stderr)
		}
	}
	r.Nodes[0].State = "ready" // its workers are not: somebody may want to see why
	c.run(t, 0, "ssh", "mine", "-i", c.key, "-F", c.conf, "--", "true")
}

func TestCopiesGoBothWaysWithDirectories(t *testing.T) {
	c := newSSHCluster(t)
	here, there := t.TempDir(), t.TempDir()
	if err := os.MkdirAll(filepath.Join(here, "project", "deep down"), 0o755); err != nil {
		t.Fatal(err)
	}
	write(t, filepath.Join(here, "project", "deep down", "a b"), "first")
	write(t, filepath.Join(here, "one:two"), "second")
	cp := func(want int, args ...string) string {
		t.Helper()
		_, stderr := c.run(t, want, append([]string{"cp", "-i", c.key, "-F", c.conf}, args...)...)
		return stderr
	}
	cp(0, filepath.Join(here, "project"), filepath.Join(here, "one:two"), "mine:"+there)
	if got := read(t, filepath.Join(there, "project", "deep down", "a b")) + read(t, filepath.Join(there, "one:two")); got != "firstsecond" {
		t.Errorf("there is %q", got)
	}
	back := filepath.Join(t.TempDir(), "back")
	cp(0, "mine/compute-0:"+filepath.Join(there, "project"), back)
	if got := read(t, filepath.Join(back, "deep down", "a b")); got != "first" {
		t.Errorf("%q came back", got)
	}
	if stderr := cp(1, "mine:"+there+"/nosuch", back); !strings.Contains(stderr, "No such file or directory") {
		t.Errorf("a missing path there: %s", stderr)
	}
}

func TestCopiesKeepLinksBothWays(t *testing.T) {
	c := newSSHCluster(t)
	venv, there, back := filepath.Join(t.TempDir(), "venv"), t.TempDir(), t.TempDir()
	err := errors.Join(os.MkdirAll(venv+"/lib", 0o755), os.Symlink("lib", venv+"/lib64"), os.Symlink("/usr/bin/python3", venv+"/python"))
	if err != nil {
		t.Fatal(err)
	}
	for _, args := range [][]string{{venv, "mine:" + there}, {"mine:" + there + "/venv", back}} {
		_, stderr := c.run(t, 0, append([]string{"cp", "-i", c.key, "-F", c.conf, "-rpC", "-l", "80000"}, args...)...)
		if !strings.Contains(stderr, "1, such as ") || !strings.Contains(stderr, "/venv/python -> /usr/bin/python3") {
			t.Errorf("cp %s does not name the link that leaves the copy: %s", args, stderr)
		}
	}
	if to, err := os.Readlink(back + "/venv/lib64"); to != "lib" {
		t.Errorf("lib64 came back as a link to %q: %v", to, err)
	}
	if err := syscall.Mkfifo(venv+"/pipe", 0o600); err != nil {
		t.Fatal(err)
	}
	if _, stderr := c.run(t, 1, "cp", "-i", c.key, "-F", c.conf, venv, "mine:"+there); !strings.Contains(stderr, "not copied: "+venv+"/pipe") {
		t.Errorf("a pipe is left out in silence: %s", stderr)
	}
	c.run(t, 255, "cp", "-F", c.conf, venv, "mine:"+there) // without the key
}

func TestSSHFindsClustersByNameAndTheUsersSettingsStay(t *testing.T) {
	c := newSSHCluster(t)
	ssh := func(name string) string {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "ssh", "-F", filepath.Join(c.dir, ".ssh", "config"), name, "echo $AT").CombinedOutput()
		if err != nil {
			t.Errorf("ssh %s: %v", name, err)
		}
		return string(out)
	}
	// A file in dotfiles, with line ends of Windows, another encoding, and no end of the last line.
	own := "Host *\r\n  BatchMode yes\r\n  Port " + strings.Fields(read(t, c.conf))[3] + "\r\n# M\xfcller"
	if err := os.MkdirAll(filepath.Join(c.dir, ".ssh"), 0o700); err != nil {
		t.Fatal(err)
	}
	real := filepath.Join(c.dir, "dotfile")
	write(t, real, own)
	if err := os.Symlink("../dotfile", filepath.Join(c.dir, ".ssh", "config")); err != nil {
		t.Fatal(err)
	}

	printed, _ := c.run(t, 0, "ssh-config", "mine", "-i", c.key)
	if read(t, real) != own {
		t.Error("it wrote without --write")
	}
	for range 2 { // the second replaces the first
		c.run(t, 0, "ssh-config", "mine", "-i", c.key, "--write")
	}
	if got := read(t, real); got != "Include \""+c.dir+"/.ssh/vcn/*.conf\"\n"+own {
		t.Errorf("the user's file is %q", got)
	}
	if got := read(t, filepath.Join(c.dir, ".ssh", "vcn", "mine.studio.c1.conf")); got != printed {
		t.Errorf("it wrote other settings than it printed:\n%s\n%s", got, printed)
	}
	for name, at := range map[string]string{"mine": "127.0.0.1\n", "mine.studio.c1": "127.0.0.1\n", "compute-0.mine": "127.0.0.2\n"} {
		if got := ssh(name); got != at {
			t.Errorf("ssh %s is at %q, want %q", name, got, at)
		}
	}

	// Another project has a cluster of that name, on the other machine.
	other := *c.res[0]
	other.ID, other.Project, other.Frontend = "r2", "film", &api.Frontend{Address: "127.0.0.2", HostKey: other.Nodes[1].HostKey}
	c.res = append(c.res, &other)
	if _, stderr := c.run(t, 0, "ssh-config", "r2", "-i", c.key, "--write"); !strings.Contains(stderr, "this cluster is mine.film.c1") {
		t.Errorf("it does not say its name: %s", stderr)
	}
	if got := ssh("mine") + ssh("mine.film.c1"); got != "127.0.0.1\n127.0.0.2\n" {
		t.Errorf("they are at %q", got)
	}

	if _, stderr := c.run(t, 2, "ssh-config", "--remove", "mine"); !strings.Contains(stderr, "one of mine.film.c1, mine.studio.c1") {
		t.Errorf("which one? %s", stderr)
	}
	c.run(t, 0, "ssh-config", "--remove", "mine.film.c1")
	c.run(t, 0, "ssh-config", "--remove", "mine")
	c.run(t, 4, "ssh-config", "--remove", "mine")
	if got := read(t, real); got != own {
		t.Errorf("the user's file is %q afterwards", got)
	}
	if left, err := os.ReadDir(filepath.Join(c.dir, ".ssh", "vcn")); err != nil || len(left) > 0 {
		t.Errorf("%v stays (%v)", left, err)
	}
}
