//go:build rooted && scenarios

package compare

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"
)

const (
	waitMax = time.Minute
	slot    = 100 * 24 * time.Hour
)

// slurmConf has one worker, whose jobs need no control groups.
const slurmConf = `ClusterName=cluster
SlurmctldHost=localhost(127.0.0.1)
StateSaveLocation=/var/lib/slurm/slurmctld
SlurmdSpoolDir=/var/spool/slurmd
SelectType=select/cons_tres
SelectTypeParameters=CR_Core
ProctrackType=proctrack/pgid
SlurmdParameters=config_overrides
SchedulerParameters=batch_sched_delay=0,sched_interval=1,bf_interval=1
JobSubmitPlugins=lua
ReturnToService=2
NodeName=compute-0 NodeAddr=127.0.0.1 CPUs=16
NodeName=compute-1 NodeAddr=127.0.0.3 CPUs=16 State=FUTURE
PartitionName=all Nodes=ALL Default=YES MaxTime=100-0
`

// slurmStart starts the daemons, starts the controller again when it ends, and reaps the processes of jobs.
// The resolver answers only if there is an address beside 127.0.0.1.
const slurmStart = `exec >log 2>&1
ip link set lo up
ip address add 127.0.0.2/8 dev lo
hostname localhost
for name in null random urandom; do touch dev/$name; mount --bind /dev/$name dev/$name; done
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mkdir -p run/munge var/spool/slurmd var/lib/vcn
exec chroot . sh -ec 'mungekey -cf; munged --force; slurmd -N compute-0; while :; do slurmctld -D; done'
`

// slurm is the real Slurm of the cached images, without guests. It has its own network and process ids.
type slurm struct {
	t       *testing.T
	root    string
	pid     int
	slotEnd time.Time
}

// startSlurm takes the files that decide about drains and limits from a directory of the roll.
func startSlurm(t *testing.T, roll string) *slurm {
	s := &slurm{t: t, root: t.TempDir(), slotEnd: time.Now().Add(slot)}
	worker := t.TempDir()
	output(t, exec.Command("debugfs", "-R", "rdump / "+s.root, imageWith(t, "slurmctld")))
	output(t, exec.Command("debugfs", "-R", "rdump /usr /etc "+worker, imageWith(t, "slurmd")))
	output(t, exec.Command("tar", "-C", worker, "-cf", worker+"/worker.tar", "usr", "etc/alternatives"))
	output(t, exec.Command("tar", "-C", s.root, "--skip-old-files", "-xf", worker+"/worker.tar"))
	output(t, exec.Command("cp", roll+"/job_submit.lua", s.root+"/etc/slurm/"))
	output(t, exec.Command("install", roll+"/slurm-leave", s.root+"/usr/lib/vcn/"))
	for name, text := range map[string]string{
		"slurm/slurm.conf": slurmConf, "slurm/cgroup.conf": "CgroupPlugin=disabled\n", "slurm/slot-end": fmt.Sprintln(s.slotEnd.Unix()),
		"hosts": "127.0.0.1 localhost\n", "hostname": "compute-0\n",
	} {
		if err := os.WriteFile(filepath.Join(s.root, "etc", name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	server := exec.CommandContext(t.Context(), "sh", "-ec", slurmStart)
	server.Dir = s.root
	server.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS,
		Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	if err := server.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { server.Wait() })
	s.pid = server.Process.Pid
	s.await("sinfo -h -o %T", "idle")
	return s
}

// imageWith returns the file system of a cached image of Debian 13 that has a package.
func imageWith(t *testing.T, pkg string) string {
	manifests, _ := filepath.Glob(filepath.Join(cmp.Or(os.Getenv("VCN_CACHE"), "../../.cache"), "images", "*", "manifest.json"))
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

func output(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

func (s *slurm) command(args ...string) *exec.Cmd {
	return exec.Command("nsenter", append([]string{"-a", "-t", strconv.Itoa(s.pid), "chroot", s.root}, args...)...)
}

func (s *slurm) sh(script string) string {
	s.t.Helper()
	return output(s.t, s.command("sh", "-ec", script))
}

// await waits until a script prints just that.
func (s *slurm) await(script, want string) {
	s.t.Helper()
	for end := time.Now().Add(waitMax); ; time.Sleep(200 * time.Millisecond) {
		out, _ := s.command("sh", "-ec", script).CombinedOutput()
		if strings.TrimSpace(string(out)) == want {
			return
		}
		if time.Now().After(end) {
			log, _ := os.ReadFile(filepath.Join(s.root, "log"))
			s.t.Fatalf("%s prints %q, want %q\n%s", script, out, want, log[max(len(log)-3000, 0):])
		}
	}
}

// compare runs the script as a host does.
func (s *slurm) compare(downtimes ...Downtime) Answer {
	s.t.Helper()
	cmd := s.command(Args(downtimes)...)
	cmd.Stdin = strings.NewReader(Script)
	out := output(s.t, cmd)
	answer, complete := Parse(out)
	if !complete || !strings.HasSuffix(out, "complete") || answer.Silent || answer.Unchecked {
		s.t.Fatalf("the script prints %q", out)
	}
	return answer
}
