//go:build programs

package cli

import (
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
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"golang.org/x/crypto/ssh"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

// sshCluster is a cluster whose frontend and worker are real sshds on loopback: at
// 127.0.0.1 and 127.0.0.2, on one port, with host keys of their own.
type sshCluster struct {
	*realHost
	key, conf string                                 // the private key, and ssh's settings with the port
	edit      atomic.Pointer[func(*api.Reservation)] // changes what the API says of a cluster
}

// newSSHCluster returns such a cluster that is active.
func newSSHCluster(t *testing.T) *sshCluster {
	c := bookSSHCluster(t)
	c.Settle()
	return c
}

// bookSSHCluster starts them, and books the cluster "mine", whose host keys they have.
func bookSSHCluster(t *testing.T) *sshCluster {
	c := &sshCluster{realHost: onLoopback(t, controltest.Options{ClusterID: "c1"})}
	me, err := user.Current()
	if err != nil {
		t.Fatal(err)
	}
	c.key, c.conf = filepath.Join(c.home, "my 100% %d key"), filepath.Join(c.home, "conf")
	public := newSSHKey(t, c.key)
	port := freePort(t)
	c.sshd = fmt.Sprint("127.0.0.1:", port)
	write(t, c.conf, fmt.Sprintf("Host *\n  Port %d\n  BatchMode yes\n  IdentitiesOnly yes\n", port))
	c.prepare(t, "reserve mine --workers 1 --for 8h --key KEY")
	r := c.mine()
	for i, n := range r.Nodes {
		startSSHD(t, fmt.Sprintf("127.0.0.%d", i+1), port, public, r.Secrets["base/hostkey/"+n.Name])
	}
	// The servers are on loopback, and know only the account that runs the test. No cluster may have root.
	rewrite(t, c.realHost, "200 /v1/reservations/[^/]+", func(r *api.Reservation) {
		r.Frontend.Address, r.Nodes[0].PrivateIP, r.Nodes[1].PrivateIP = "127.0.0.1", "127.0.0.1", "127.0.0.2"
		r.Spec.Users[0].Name = me.Username
		if edit := c.edit.Load(); edit != nil {
			(*edit)(r)
		}
	})
	return c
}

// startSSHD runs a server that lets one key in, until the test ends.
func startSSHD(t testing.TB, address string, port int, public string, hostKey []byte) {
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
	write(t, filepath.Join(dir, "host"), string(hostKey))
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
# Logins are cheaper with this exchange, and without the .bashrc of whoever runs the tests.
KexAlgorithms curve25519-sha256
SetEnv AT=ADDRESS HOME=DIR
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
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("sshd does not answer: %v", err)
		}
	}
}

func freePort(t testing.TB) int {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	return l.Addr().(*net.TCPAddr).Port
}

// newSSHKey writes a private key, and returns the public one.
func newSSHKey(t testing.TB, path string) string {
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

func write(t testing.TB, path, text string) {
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

// run runs vcnctl as a member, and wants an exit code.
func (c *sshCluster) run(t *testing.T, want int, args ...string) (stdout, stderr string) {
	t.Helper()
	code, stdout, stderr := c.runAs(t.Context(), c.studioToken(), args...)
	if code != want {
		t.Fatalf("vcnctl %s: exit code %d, want %d\n%s%s", strings.Join(args, " "), code, want, stdout, stderr)
	}
	return stdout, stderr
}

func TestLoginsReachTheirNodeWithPinnedKeysAndSSHsOptions(t *testing.T) {
	c := newSSHCluster(t)
	for to, at := range map[string]string{"mine": "127.0.0.1", c.mine().ID: "127.0.0.1", "mine/frontend": "127.0.0.1", "mine/compute-0": "127.0.0.2"} {
		if out, _ := c.run(t, 0, "ssh", to, "-i", c.key, "-F", c.conf, "--", "echo", "$AT"); out != at+"\n" {
			t.Errorf("%s is at %q, want %s", to, out, at)
		}
	}
	if _, stderr := c.run(t, 3, "ssh", "-v", "mine", "-i", c.key, "-F", c.conf, "-o", "ConnectTimeout=7", "exit 3"); !strings.Contains(stderr, "Authenticated to 127.0.0.1") {
		t.Errorf("-v was not passed on: %s", stderr)
	}

	// A server with another key is refused, whatever the options say.
	c.edit.Store(new(func(r *api.Reservation) { r.Frontend.HostKey = r.Nodes[1].HostKey }))
	for _, to := range []string{"mine", "mine/compute-0"} {
		if _, stderr := c.run(t, 255, "ssh", to, "-i", c.key, "-F", c.conf, "-o", "StrictHostKeyChecking=no", "--", "true"); !strings.Contains(stderr, "REMOTE HOST IDENTIFICATION HAS CHANGED") {
			t.Errorf("%s: %s", to, stderr)
		}
	}
}

// Somebody may want to see why the workers do not come up.
func TestLoginsDoNotWaitForWorkers(t *testing.T) {
	c := bookSSHCluster(t)
	for range 6 {
		c.ReportNodes(func(o *model.Object) {
			if o.Node != api.FrontendName {
				o.State = model.ObjBooting
			}
		})
	}
	if state := c.mine().State; state != api.StateProvisioning {
		t.Fatal("the cluster is", state)
	}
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
		out, err := exec.CommandContext(t.Context(), "ssh", "-F", filepath.Join(c.home, ".ssh", "config"), name, "echo $AT").CombinedOutput()
		if err != nil {
			t.Errorf("ssh %s: %v", name, err)
		}
		return string(out)
	}
	// A file in dotfiles, with line ends of Windows, another encoding, and no end of the last line.
	own := "Host *\r\n  BatchMode yes\r\n  Port " + strings.Fields(read(t, c.conf))[3] + "\r\n# M\xfcller"
	if err := os.MkdirAll(filepath.Join(c.home, ".ssh"), 0o700); err != nil {
		t.Fatal(err)
	}
	real := filepath.Join(c.home, "dotfile")
	write(t, real, own)
	if err := os.Symlink("../dotfile", filepath.Join(c.home, ".ssh", "config")); err != nil {
		t.Fatal(err)
	}

	printed, _ := c.run(t, 0, "ssh-config", "mine", "-i", c.key)
	if read(t, real) != own {
		t.Error("it wrote without --write")
	}
	for range 2 { // the second replaces the first
		c.run(t, 0, "ssh-config", "mine", "-i", c.key, "--write")
	}
	if got := read(t, real); got != "Include \""+c.home+"/.ssh/vcn/*.conf\"\n"+own {
		t.Errorf("the user's file is %q", got)
	}
	if got := read(t, filepath.Join(c.home, ".ssh", "vcn", "mine.studio.c1.conf")); got != printed {
		t.Errorf("it wrote other settings than it printed:\n%s\n%s", got, printed)
	}
	for name, at := range map[string]string{"mine": "127.0.0.1\n", "mine.studio.c1": "127.0.0.1\n", "compute-0.mine": "127.0.0.2\n"} {
		if got := ssh(name); got != at {
			t.Errorf("ssh %s is at %q, want %q", name, got, at)
		}
	}

	// Another project has a cluster of that name, on the other machine.
	film, key := c.token(api.TokenProject, "film", "film", tokenLife), c.Control.HostKey(c.mine(), "compute-0")
	c.prepare(t, reserveMine+" --token "+film)
	c.Settle()
	c.edit.Store(new(func(r *api.Reservation) { r.Frontend = &api.Frontend{Address: "127.0.0.2", HostKey: key} }))
	if _, stderr := c.run(t, 0, "ssh-config", "mine", "--token", film, "-i", c.key, "--write"); !strings.Contains(stderr, "this cluster is mine.film.c1") {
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
	if left, err := os.ReadDir(filepath.Join(c.home, ".ssh", "vcn")); err != nil || len(left) > 0 {
		t.Errorf("%v stays (%v)", left, err)
	}
}
