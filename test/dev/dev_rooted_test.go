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
	conf, dir, key := filepath.Join(m.dir, "settings.yaml"), filepath.Join(m.dir, "trial"), filepath.Join(m.dir, "key")
	if err := os.WriteFile(conf, []byte("libvirt: {socket: "+m.ctl.Socket()+"}\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	before := m.sh("ls /sys/class/net; iptables-save -t nat | grep -c vcn-dev || true")

	var said screen
	vcnd := m.command(t.Context(), filepath.Join(m.bin, "vcnd"), "dev", "--config", conf, "--dir", dir, "--cache", cache)
	vcnd.Stdout, vcnd.Stderr = &said, &said
	if err := vcnd.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- vcnd.Wait() }()
	t.Cleanup(func() { // nothing, if all went well
		m.sh(filepath.Join(m.bin, "vcnd") + " dev --stop --config " + conf + " --dir " + dir)
	})
	for deadline := time.Now().Add(startMax); !strings.Contains(said.String(), "Ctrl-C"); time.Sleep(50 * time.Millisecond) {
		select {
		case err := <-ended:
			t.Fatalf("vcnd dev ended: %v: %s", err, said.String())
		default:
		}
		if time.Now().After(deadline) {
			t.Fatalf("the host is not there after %v: %s", startMax, said.String())
		}
	}

	m.sh("ssh-keygen -q -t ed25519 -N '' -f " + key)
	// This is the one cluster of Debian 12 in CI. The cache has its images, since this machine reaches no package source.
	m.vcnctl(readyMax, "--context", "dev", "reserve", "lab", "--project", "dev", "--os", "debian-12",
		"--workers", "1", "--for", "2h", "--rolls", "slurm", "--user", "ann", "--key", key+".pub", "--wait")
	if out := m.vcnctl(startMax, "ssh", "lab", "-i", key, "--", "srun", "hostname"); out != "compute-0" {
		t.Errorf("the job printed %q", out)
	}
	m.vcnctl(startMax, "host", "check", "--all", "--quick")

	if err := vcnd.Process.Signal(syscall.SIGINT); err != nil {
		t.Fatal(err)
	}
	select {
	case err := <-ended:
		if err != nil {
			t.Errorf("vcnd dev: %v: %s", err, said.String())
		}
	case <-time.After(stopMax):
		t.Fatalf("vcnd dev does not end: %s", said.String())
	}
	if after := m.sh("ls /sys/class/net; iptables-save -t nat | grep -c vcn-dev || true"); after != before {
		t.Errorf("links and rules were\n%s\nand are\n%s", before, after)
	}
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
