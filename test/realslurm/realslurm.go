package realslurm

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

const waitMax = 3 * time.Minute

// enter runs its argument in the root directory, after munged. The resolver answers only if there is an address beside
// 127.0.0.1.
const enter = `exec >log 2>&1
ip link set lo up
ip address add 127.0.0.2/8 dev lo
hostname localhost
for name in null random urandom; do touch dev/$name; mount --bind /dev/$name dev/$name; done
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount -t tmpfs -o mode=755 tmpfs run
mkdir -p run/munge var/spool/slurmd var/lib/vcn
exec chroot . sh -ec "mungekey -cf; munged --force; $1"
`

// Unpack returns a directory with the files of a frontend, and the programs of a worker.
func Unpack(t *testing.T) (root string) {
	root, worker := t.TempDir(), t.TempDir()
	Output(t, exec.Command("debugfs", "-R", "rdump / "+root, imageWith(t, "slurmctld")))
	Output(t, exec.Command("debugfs", "-R", "rdump /usr /etc "+worker, imageWith(t, "slurmd")))
	Output(t, exec.Command("tar", "-C", worker, "-cf", worker+"/worker.tar", "usr", "etc/alternatives"))
	Output(t, exec.Command("tar", "-C", root, "--skip-old-files", "-xf", worker+"/worker.tar"))
	return root
}

// imageWith returns the file system of a cached image of Debian 13 that has a package.
func imageWith(t *testing.T, pkg string) string {
	cache := os.Getenv("VCN_CACHE")
	if cache == "" {
		cache = filepath.Join(filepath.Dir(Output(t, exec.Command("go", "env", "GOMOD"))), ".cache")
	}
	manifests, _ := filepath.Glob(filepath.Join(cache, "images", "*", "manifest.json"))
	for _, path := range manifests {
		var m struct {
			OS       string
			Packages map[string]string
		}
		if text, _ := os.ReadFile(path); json.Unmarshal(text, &m) == nil && m.OS == "debian-13" && m.Packages[pkg] != "" {
			return filepath.Join(filepath.Dir(path), "root.img")
		}
	}
	t.Fatalf(`no image has %s; run "make test-images"`, pkg)
	return ""
}

// Output runs a command that must succeed, and returns all that it prints.
func Output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

// Slurm is a set of daemons that run until their test ends.
type Slurm struct {
	t    *testing.T
	root string
	pid  int
}

// Start runs a shell script in a directory of Unpack. The script starts Slurm's daemons and must not end, because it also
// reaps the processes of jobs.
func Start(t *testing.T, root, script string) *Slurm {
	server := exec.CommandContext(t.Context(), "sh", "-ec", enter, "sh", script)
	server.Dir = root
	server.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS,
		Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	return &Slurm{t: t, root: root, pid: server.Process.Pid}
}

// Command returns a command that runs beside the daemons.
func (s *Slurm) Command(args ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"-a", "-t", strconv.Itoa(s.pid), "chroot", s.root}, args...)...)
}

// Run runs a script that must succeed, and returns all that it prints.
func (s *Slurm) Run(script string) string {
	s.t.Helper()
	return Output(s.t, s.Command("sh", "-ec", script))
}

// Await waits until a script prints just that.
func (s *Slurm) Await(script, want string) {
	s.t.Helper()
	for end := time.Now().Add(waitMax); ; time.Sleep(200 * time.Millisecond) {
		out, _ := s.Command("sh", "-ec", script).CombinedOutput()
		if strings.TrimSpace(string(out)) == want {
			return
		}
		if time.Now().After(end) {
			log, _ := os.ReadFile(filepath.Join(s.root, "log"))
			s.t.Fatalf("%s prints %q, want %q\n%s", script, out, want, log[max(len(log)-3000, 0):])
		}
	}
}
