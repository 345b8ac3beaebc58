//go:build rooted && scenarios

package compare

import (
	"strings"
	"testing"
	"time"

	"vcn/internal/jobqueue"
)

const (
	currentRoll  = "../builtin/slurm"
	releasedRoll = "../released/slurm@1.5"
)

// TestComparisonWithRealSlurm shares one Slurm among the parts for each roll, because its files take long to unpack.
func TestComparisonWithRealSlurm(t *testing.T) {
	for name, roll := range map[string]string{"current": currentRoll, "released": releasedRoll} {
		t.Run(name, func(t *testing.T) {
			s := startSlurm(t, roll)
			s.jobsKeepClearOfADowntime(roll == currentRoll)
			s.lastJobsWaitForADowntime(roll == currentRoll)
			s.closedWorkersAreReported(roll == releasedRoll)
		})
	}
}

func downtimeIn(d time.Duration, workers ...string) Downtime {
	start := time.Now().Add(d)
	return Downtime{Start: start, End: start.Add(time.Hour), Workers: workers}
}

func (s *slurm) submit(name, options string) string {
	s.t.Helper()
	return s.Run("sbatch -o /dev/null -J " + name + " " + options + " --wrap 'sleep 600'")
}

func (s *slurm) awaitJob(name, want string) {
	s.t.Helper()
	s.Await("squeue -h -n "+name+" -o '%T %r' | cut -d, -f1 | sort -u", want)
}

func (s *slurm) cancelJobs() {
	s.Run("scancel -u root")
	s.Await("squeue -h", "")
}

func (s *slurm) wantReservations(count string) {
	s.t.Helper()
	s.Await("scontrol -o show reservations | grep -c vcn-down || :", count)
}

const (
	runs     = "RUNNING None"
	reserved = "PENDING ReqNodeNotAvail"
)

func (s *slurm) jobsKeepClearOfADowntime(tells bool) {
	week := downtimeIn(7 * 24 * time.Hour)
	s.compare(week)
	if said := s.submit("long", "-t 8-0"); strings.Contains(said, "the workers are off from") != tells {
		s.t.Errorf("of a job that would run into the downtime sbatch says %q", said)
	}
	later := s.submit("later", "-t 8-0 --begin now+8days")
	if said := later + s.submit("short", "-t 6-0") + s.submit("open", "") + s.submit("tasks", "-a 1-9:2%2"); strings.Contains(said, "waits") {
		s.t.Errorf("of jobs that can start sbatch says %q", said)
	}
	if !tells {
		s.compare(week)
	}
	s.awaitJob("long", reserved)
	s.awaitJob("short", runs)
	s.awaitJob("open", runs)
	s.Await("squeue -h -n tasks -t R -o %T", "RUNNING\nRUNNING")
	s.compare(week)
	s.Await("squeue -h -n open,tasks -t R -o %l | cut -d- -f1 | sed s/100/99/ | sort -u", "99")
	if until := s.compare(week).Until["compute-0"]; until.Sub(s.slotEnd).Abs() > 2*time.Minute {
		s.t.Errorf("jobs run until %s, and the slot ends at %s", until, s.slotEnd)
	}

	tomorrow := downtimeIn(24*time.Hour, "compute-0", "login-0")
	s.compare(tomorrow)
	s.wantReservations("1")
	s.Run("scancel $(squeue -h -n tasks -t R -o %i)")
	s.Await("squeue -h -n tasks -t R -o %K | sort", "5\n7")

	s.compare()
	s.wantReservations("0")
	s.awaitJob("long", runs)
	s.cancelJobs()
	if answer := s.compare(); answer.String() != "" {
		s.t.Errorf("of an idle cluster the script says %q", answer)
	}
	s.Run("test ! -e /var/lib/slurm/slurmctld/vcn-downtimes")
}

func (s *slurm) lastJobsWaitForADowntime(tells bool) {
	soon := downtimeIn(25*time.Minute + 50*time.Second)
	s.compare(soon)
	if said := s.submit("open", ""); strings.Contains(said, "ask for --time=23 or less") != tells {
		s.t.Errorf("sbatch says %q", said)
	}
	s.submit("short", "-t 20")
	s.compare(soon)
	s.awaitJob("short", runs)
	s.awaitJob("open", reserved)
	s.compare(downtimeIn(-time.Minute))
	s.wantReservations("1")
	s.compare()
	s.awaitJob("open", runs)
	s.cancelJobs()
}

func (s *slurm) wantClosure(cause jobqueue.Cause, reason string) {
	s.t.Helper()
	if got := s.compare().Closed["compute-0"]; got != (jobqueue.Closure{Cause: cause, Reason: reason}) {
		s.t.Errorf("the worker is %+v, want %s %q", got, cause, reason)
	}
}

func (s *slurm) closedWorkersAreReported(keepsOldReason bool) {
	const restartSlurmd = `kill "$(cat /run/slurmd.pid)"; while [ -n "$(ss -Hltn sport = 6818)" ]; do sleep 0.1; done; slurmd -N compute-0`
	s.submit("busy", "")
	s.awaitJob("busy", runs)
	s.Run("scontrol update NodeName=compute-0 State=DRAIN Reason='fan | loud'")
	s.wantClosure(jobqueue.Drained, "fan | loud")
	s.Run("scontrol update NodeName=compute-0 State=DRAIN Reason='vcn: moves to another host'")
	s.wantClosure(jobqueue.Leftover, "vcn: moves to another host")
	s.Run("/usr/lib/vcn/drain sync 'vcn: '")
	s.Await("sinfo -h -o %T", "mixed")
	s.wantClosure("", "")

	reason, afterBoot := "vcn: powered off", jobqueue.Down
	if keepsOldReason {
		reason, afterBoot = "vcn: moves to another host", jobqueue.Leftover
	}
	s.Run("/usr/lib/vcn/slurm-leave")
	s.wantClosure(jobqueue.Down, reason)
	s.Run(restartSlurmd)
	s.Await("sinfo -h -O StateComplete", "idle+drain")
	s.wantClosure(afterBoot, reason)
	s.Run("/usr/lib/vcn/drain sync 'vcn: '")
	s.submit("new", "")
	s.awaitJob("new", runs)
}
