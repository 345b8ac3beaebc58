//go:build rooted

package dev

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"vcn/hostops/hosttest/libvirtd"
	"vcn/internal/qemupath"
)

const (
	netns    = "vcndevtest"
	startMax = 3 * time.Minute
	readyMax = 20 * time.Minute // it may build images
	stopMax  = 3 * time.Minute
)

// screen is what a program has written so far.
type screen struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (s *screen) Write(b []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.Write(b)
}

func (s *screen) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.text.String()
}

// machine is a computer on which vcn was installed.
type machine struct {
	t   *testing.T
	dir string
	bin string
	env []string
	ctl *libvirtd.Instance
}

func newMachine(t *testing.T) *machine {
	t.Helper()
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	// libvirt's sockets have short paths, and its guests' user must reach their files.
	dir, err := os.MkdirTemp("/var/tmp", "vcndev")
	if err == nil {
		err = qemupath.Mkdir(dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Error(err)
		}
	})
	m := &machine{t: t, dir: dir, bin: filepath.Join(root, "build"), env: append(os.Environ(), "VCN_CONFIG="+filepath.Join(dir, "contexts.yaml"), "SUDO_UID=")}
	if out, err := exec.Command("ip", "netns", "add", netns).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	t.Cleanup(func() { _ = exec.Command("ip", "netns", "del", netns).Run() })
	m.sh("ip link set lo up")
	if m.ctl, err = libvirtd.Start(t.Context(), libvirtd.Config{Netns: "/run/netns/" + netns, Dir: filepath.Join(dir, "libvirt")}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := m.ctl.Stop(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	return m
}

// command runs in the machine, and gets SIGINT when its context ends.
func (m *machine) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "ip", append([]string{"netns", "exec", netns}, args...)...)
	cmd.Env = m.env
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = stopMax
	return cmd
}

func (m *machine) sh(script string) string {
	m.t.Helper()
	out, err := m.command(context.WithoutCancel(m.t.Context()), "sh", "-c", script).CombinedOutput()
	if err != nil {
		m.t.Fatalf("%s: %v: %s", script, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (m *machine) vcnctl(limit time.Duration, args ...string) string {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), limit)
	defer cancel()
	out, err := m.command(ctx, append([]string{filepath.Join(m.bin, "vcnctl")}, args...)...).CombinedOutput()
	if err != nil {
		m.t.Fatalf("vcnctl %v: %v: %s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// trial is a running "vcnd dev".
type trial struct {
	t       *testing.T
	process *os.Process
	said    screen
	ended   chan error
}

func (m *machine) devCommand(ctx context.Context, flags []string) *exec.Cmd {
	return m.command(ctx, append([]string{filepath.Join(m.bin, "vcnd"), "dev"}, flags...)...)
}

// startTrial starts "vcnd dev", and waits until its host is there.
func (m *machine) startTrial(flags ...string) *trial {
	m.t.Helper()
	r := &trial{t: m.t, ended: make(chan error, 1)}
	vcnd := m.devCommand(m.t.Context(), flags)
	vcnd.Stdout, vcnd.Stderr = &r.said, &r.said
	if err := vcnd.Start(); err != nil {
		m.t.Fatal(err)
	}
	r.process = vcnd.Process
	go func() { r.ended <- vcnd.Wait() }()
	m.t.Cleanup(func() { // nothing, if all went well
		m.sh(filepath.Join(m.bin, "vcnd") + " dev --stop " + strings.Join(flags, " "))
	})
	for deadline := time.Now().Add(startMax); !strings.Contains(r.said.String(), "Ctrl-C"); time.Sleep(50 * time.Millisecond) {
		select {
		case err := <-r.ended:
			m.t.Fatalf("vcnd dev ended: %v: %s", err, r.said.String())
		default:
		}
		if time.Now().After(deadline) {
			m.t.Fatalf("the host is not there after %v: %s", startMax, r.said.String())
		}
	}
	return r
}

// endWith sends a signal, and returns how the process has ended.
func (r *trial) endWith(signal syscall.Signal) (err error) {
	r.t.Helper()
	if err := r.process.Signal(signal); err != nil {
		r.t.Fatal(err)
	}
	select {
	case err = <-r.ended:
	case <-time.After(stopMax):
		r.t.Fatalf("vcnd dev does not end: %s", r.said.String())
	}
	return err
}

// wantFailure runs a "vcnd dev" that must fail with these words.
func (m *machine) wantFailure(words string, flags ...string) {
	m.t.Helper()
	ctx, cancel := context.WithTimeout(m.t.Context(), startMax)
	defer cancel()
	out, err := m.devCommand(ctx, flags).CombinedOutput()
	if err == nil || !strings.Contains(string(out), words) {
		m.t.Fatalf("vcnd dev %v: %v: %s; want a failure with %q", flags, err, out, words)
	}
}

// writeSettings writes a configuration with the machine's libvirtd, and returns its path.
func (m *machine) writeSettings(name, more string) string {
	m.t.Helper()
	path := filepath.Join(m.dir, name)
	if err := os.WriteFile(path, []byte("libvirt: {socket: "+m.ctl.Socket()+"}\n"+more), 0o600); err != nil {
		m.t.Fatal(err)
	}
	return path
}

func TestATrialStartsAfterAFailureAndAfterAKill(t *testing.T) {
	m := newMachine(t)
	dir := filepath.Join(m.dir, "trial")
	good := m.writeSettings("good.yaml", "")
	bad := m.writeSettings("bad.yaml", "pages: {listen: '198.18.0.1:8443'}\n") // no address of the machine
	links := m.sh("ls /sys/class/net")

	m.wantFailure("listen at pages.listen", "--config", bad, "--dir", dir)
	if _, err := os.Stat(filepath.Join(dir, "vcnd.log")); err != nil {
		t.Errorf("the log of the failure is gone: %v", err)
	}
	if err := m.startTrial("--config", good, "--dir", dir).endWith(syscall.SIGKILL); err == nil {
		t.Fatal("the process has ended by itself")
	}
	vcnd := m.startTrial("--config", good, "--dir", dir)

	// Others leave the running one alone.
	other := filepath.Join(m.dir, "other")
	m.wantFailure("runs already, as process", "--config", good, "--dir", dir)
	m.wantFailure("runs already, with another --dir", "--config", good, "--dir", other)
	m.wantFailure("runs already, with another --dir", "--config", good, "--dir", other, "--stop")
	m.vcnctl(startMax, "--context", "dev", "host", "list")

	if err := vcnd.endWith(syscall.SIGINT); err != nil {
		t.Errorf("vcnd dev: %v: %s", err, vcnd.said.String())
	}
	if after := m.sh("ls /sys/class/net"); after != links {
		t.Errorf("links were\n%s\nand are\n%s", links, after)
	}
	m.wantNothingLeft(dir)
}

func TestATrialRunsAJobAndLeavesNothingBehind(t *testing.T) {
	cache := os.Getenv("VCN_CACHE")
	if cache == "" {
		cache = filepath.Join("..", "..", ".cache")
	}
	cache, err := filepath.Abs(cache)
	if err != nil {
		t.Fatal(err)
	}
	m := newMachine(t)
	conf := m.writeSettings("settings.yaml", "")
	dir, key := filepath.Join(m.dir, "trial"), filepath.Join(m.dir, "key")
	before := m.sh("ls /sys/class/net; iptables-save -t nat | grep -c vcn-dev || true")

	vcnd := m.startTrial("--config", conf, "--dir", dir, "--cache", cache)

	m.sh("ssh-keygen -q -t ed25519 -N '' -f " + key)
	// This is the one cluster of Debian 12 in CI. The cache has its images, since this machine reaches no package source.
	m.vcnctl(readyMax, "--context", "dev", "reserve", "lab", "--project", "dev", "--os", "debian-12",
		"--workers", "1", "--for", "2h", "--rolls", "slurm", "--user", "ann", "--key", key+".pub", "--wait")
	if out := m.vcnctl(startMax, "ssh", "lab", "-i", key, "--", "srun", "hostname"); out != "compute-0" {
		t.Errorf("the job printed %q", out)
	}
	m.vcnctl(startMax, "host", "check", "--all", "--quick")

	if err := vcnd.endWith(syscall.SIGINT); err != nil {
		t.Errorf("vcnd dev: %v: %s", err, vcnd.said.String())
	}
	if after := m.sh("ls /sys/class/net; iptables-save -t nat | grep -c vcn-dev || true"); after != before {
		t.Errorf("links and rules were\n%s\nand are\n%s", before, after)
	}
	m.wantNothingLeft(dir)
}

// wantNothingLeft looks for the guests, the directory, the processes and the context of an ended trial.
func (m *machine) wantNothingLeft(dir string) {
	t := m.t
	t.Helper()
	if out := m.sh("virsh -q -c 'qemu:///system?socket=" + m.ctl.Socket() + "' list --all --name"); out != "" {
		t.Errorf("guests are left: %s", out)
	}
	if _, err := os.Stat(dir); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("its directory is left: %v", err)
	}
	for _, pid := range strings.Fields(m.sh("ip netns pids " + netns)) {
		if line, err := os.ReadFile("/proc/" + pid + "/cmdline"); err == nil && bytes.HasPrefix(line, []byte(m.bin)) {
			t.Errorf("a process is left: %q", line)
		}
	}
	if out := m.vcnctl(startMax, "context", "list"); strings.Contains(out, "dev") {
		t.Errorf("vcnctl still knows it: %s", out)
	}
}
