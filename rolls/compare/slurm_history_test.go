//go:build rooted && scenarios

package compare

import (
	"fmt"
	"os"
	"os/exec"
	"testing"

	"vcn/rolls/guestapi"
	"vcn/test/realslurm"
)

func TestJobHistoryWithRealSlurm(t *testing.T) {
	s := startSlurm(t, currentRoll)
	build := exec.Command("go", "build", "-o", s.root+guestapi.JobHistory.Path(), "vcn/rolls/vcnguest")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	realslurm.Output(t, build)
	s.Run(`mkdir -p /run/vcn-slurmctld; cd /tmp
sed -i 's/CR_Core$/CR_Core_Memory/; s/CPUs=16/CPUs=16 RealMemory=64000/' /etc/slurm/slurm.conf
printf 'DefMemPerCPU=500\nMinJobAge=20\n' >>/etc/slurm/slurm.conf
scontrol reconfigure`)
	s.Await("sinfo -h -n compute-0 -o '%T %m'", "idle 64000")
	s.Run(`cd /tmp
sbatch -J fine --mem=1536 --time=1-2 --wrap true
sbatch -J "$(printf 'two\nlines|x')" -c 2 --time=5 --wrap 'exit 3'
sbatch -J killed --mem-per-cpu=1G -c 3 --wrap 'kill -9 $$'
sbatch -J slow --time=1 --wrap 'sleep 900'
sbatch -J long --wrap 'sleep 900'
sbatch -J notebook --no-requeue --wrap 'sleep 900'
sbatch -J held --hold --array=1-3 --mem=2G --time=10 --wrap true
scontrol update JobId=7 JobName="$(printf 'new\nname')"`)
	s.Await("/usr/lib/vcn/job-history note; squeue -h -t all -j 4 -o %T", "TIMEOUT")
	s.Await("/usr/lib/vcn/job-history note; squeue -h -t all -n fine,killed,slow -o %T", "")
	s.Run("/usr/lib/vcn/slurm-leave") // as when the cluster ends
	s.Await("squeue -h -t all -j 5,6 -S i -o %T | xargs", "PENDING NODE_FAIL")

	got := map[string]string{}
	for _, j := range guestapi.ParseJobHistory(s.Run("/usr/lib/vcn/job-history print") + "\n") {
		got[j.ID] = fmt.Sprintf("%s of %s: %s/%s, exit %v, %d cores, %d MiB, %d minutes, ran: %t", j.Name, j.Account, j.State, j.Cause, j.Exit, j.CPUs, j.MemoryMiB,
			j.LimitMinutes, !j.Started.IsZero() && !j.Ended.Before(j.Started))
	}
	want := map[string]string{
		"1":       "fine of root: succeeded/, exit &{0 0}, 1 cores, 1536 MiB, 1560 minutes, ran: true",
		"2":       "two lines|x of root: failed/, exit &{3 0}, 2 cores, 1000 MiB, 5 minutes, ran: true",
		"3":       "killed of root: failed/, exit &{0 9}, 3 cores, 3072 MiB, 0 minutes, ran: true",
		"4":       "slow of root: failed/timeLimit, exit <nil>, 1 cores, 500 MiB, 1 minutes, ran: true",
		"5":       "long of root: waiting/, exit <nil>, 1 cores, 500 MiB, 0 minutes, ran: true",
		"6":       "notebook of root: failed/worker, exit <nil>, 1 cores, 500 MiB, 0 minutes, ran: true",
		"7_[1-3]": "new name of root: waiting/, exit <nil>, 1 cores, 2048 MiB, 10 minutes, ran: false",
	}
	for id := range want {
		if got[id] != want[id] {
			t.Errorf("job %s is\n%s, want\n%s", id, got[id], want[id])
		}
	}
	if len(got) != len(want) {
		t.Errorf("the history has %q", got)
	}
}
