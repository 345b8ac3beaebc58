//go:build rooted && scenarios

package compare

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/test/realslurm"
)

const slot = 100 * 24 * time.Hour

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

// slurm has the worker of slurmConf.
type slurm struct {
	*realslurm.Slurm
	t       *testing.T
	root    string
	slotEnd time.Time
}

// startSlurm takes the files that decide about drains and limits from a directory of the roll.
func startSlurm(t *testing.T, roll string) *slurm {
	s := &slurm{t: t, root: realslurm.Unpack(t), slotEnd: time.Now().Add(slot)}
	realslurm.Output(t, exec.Command("cp", roll+"/job_submit.lua", s.root+"/etc/slurm/"))
	realslurm.Output(t, exec.Command("install", roll+"/slurm-leave", s.root+"/usr/lib/vcn/"))
	for name, text := range map[string]string{
		"slurm/slurm.conf": slurmConf, "slurm/cgroup.conf": "CgroupPlugin=disabled\n", "slurm/slot-end": fmt.Sprintln(s.slotEnd.Unix()),
		"hosts": "127.0.0.1 localhost\n", "hostname": "compute-0\n",
	} {
		if err := os.WriteFile(filepath.Join(s.root, "etc", name), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	// Tests end the controller to have it start again.
	s.Slurm = realslurm.Start(t, s.root, "slurmd -N compute-0; while :; do slurmctld -D; done")
	s.Await("sinfo -h -o %T", "idle")
	return s
}

// compare runs the script as a host does.
func (s *slurm) compare(downtimes ...Downtime) Answer {
	s.t.Helper()
	cmd := s.Command(Args(downtimes)...)
	cmd.Stdin = strings.NewReader(Script)
	out := realslurm.Output(s.t, cmd)
	answer, complete := Parse(out)
	if !complete || !strings.HasSuffix(out, "complete") || answer.Silent || answer.Unchecked {
		s.t.Fatalf("the script prints %q", out)
	}
	return answer
}
