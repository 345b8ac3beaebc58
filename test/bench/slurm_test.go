//go:build rooted

package bench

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

	"vcn/rolls"
)

// slurmConf has nodes in the state CLOUD, which need no slurmd.
const slurmConf = `ClusterName=bench
SlurmctldHost=localhost(127.0.0.1)
StateSaveLocation=/var/lib/slurm/slurmctld
SelectType=select/cons_tres
ResumeProgram=/bin/true
SuspendProgram=/bin/true
SuspendTime=3600
MessageTimeout=60
NodeName=n[1-%d] CPUs=%d State=CLOUD
PartitionName=all Nodes=ALL Default=YES
`

// slurmStart becomes slurmctld. The resolver answers only if there is an address beside 127.0.0.1.
const slurmStart = `ip link set lo up
ip address add 127.0.0.2/8 dev lo
hostname localhost
for name in null random urandom; do touch dev/$name; mount --bind /dev/$name dev/$name; done
mount -t proc proc proc
echo 127.0.0.1 localhost >etc/hosts
mkdir -p run/munge
exec chroot . sh -ec 'mungekey -cf; munged --force; exec slurmctld -D'
`

// startSlurm runs the slurmctld that users get, out of a frontend's image. It has its own network and process ids, so
// nothing of it stays. The time of munged is not counted.
func startSlurm(b *testing.B) booker {
	root := b.TempDir()
	outputOf(b, exec.Command("debugfs", "-R", "rdump / "+root, slurmImage(b)))
	if err := os.WriteFile(filepath.Join(root, "etc/slurm/slurm.conf"), fmt.Appendf(nil, slurmConf, bookingHosts, bookingCores), 0o644); err != nil {
		b.Fatal(err)
	}
	server := exec.CommandContext(b.Context(), "sh", "-ec", "exec >log 2>&1\n"+slurmStart)
	server.Dir = root
	server.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWUTS, Unshareflags: syscall.CLONE_NEWNS, Pdeathsig: syscall.SIGKILL}
	if err := server.Start(); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() { server.Wait() })
	inside := func(args ...string) *exec.Cmd {
		return exec.Command("nsenter", append([]string{"-a", "-t", strconv.Itoa(server.Process.Pid), "chroot", root}, args...)...)
	}
	for end := time.Now().Add(waitMax); inside("scontrol", "show", "partition").Run() != nil; time.Sleep(100 * time.Millisecond) {
		if time.Now().After(end) {
			b.Fatalf("slurmctld does not answer:\n%s", tailOf(filepath.Join(root, "log")))
		}
	}
	b.Log(strings.TrimSpace(outputOf(b, inside("scontrol", "--version"))))
	create := func(i int) string {
		return fmt.Sprintf("create reservation ReservationName=r%d StartTime=%s Duration=4:00:00 NodeCnt=%d Users=root", i, bookingStart(i).Format("2006-01-02T15:04"), bookingNodes)
	}
	k := booker{
		pid: server.Process.Pid,
		count: func() int {
			return strings.Count(outputOf(b, inside("scontrol", "show", "reservation")), "ReservationName=")
		},
		oneClient: func(from, n int) *exec.Cmd { return fed(inside("scontrol"), from, n, create) },
		commands: func(from, n int) *exec.Cmd {
			return fed(inside("sh", "-e"), from, n, func(i int) string { return "scontrol " + create(i) })
		},
	}
	outputOf(b, k.oneClient(0, bookingsBefore))
	return k
}

// slurmImage returns the file system of a cached image that has slurmctld on the default system.
func slurmImage(b *testing.B) string {
	manifests, _ := filepath.Glob(filepath.Join(cmp.Or(os.Getenv("VCN_CACHE"), "../../.cache"), "images", "*", "manifest.json"))
	for _, path := range manifests {
		var m struct {
			OS       rolls.System
			Packages map[string]string
		}
		if text, _ := os.ReadFile(path); json.Unmarshal(text, &m) == nil && m.OS == rolls.Debian13 && m.Packages["slurmctld"] != "" {
			return filepath.Join(filepath.Dir(path), "root.img")
		}
	}
	b.Fatal(`no image has slurmctld; run "make test-images"`)
	return ""
}
