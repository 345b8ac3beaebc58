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

const twoDays = `2880 65 60\n` // /etc/slurm/extra-for of a new site

// TestOpenEndedJobsWithRealSlurm plays vcn's part by hand: it writes the live files, and runs what the frontend would.
func TestOpenEndedJobsWithRealSlurm(t *testing.T) {
	s := startSlurm(t, currentRoll)
	for from, to := range map[string]string{"slurm-ends": "usr/lib/vcn/", "queue": "usr/lib/vcn/queue.d/slurm", "sbatch": "usr/local/bin/"} {
		realslurm.Output(t, exec.Command("install", filepath.Join(currentRoll, from), filepath.Join(s.root, to)))
	}
	build := exec.Command("go", "build", "-o", s.root+"/usr/lib/vcn/open-jobs", "vcn/rolls/vcnguest")
	build.Env = append(os.Environ(), "CGO_ENABLED=0")
	realslurm.Output(t, build)
	s.Run("ln -sfn /proc/self/fd /dev/fd; ln -sf open-jobs /usr/lib/vcn/slurm-queue")
	for _, part := range []struct {
		name string
		play func()
	}{
		{"sbatch advises people only", s.sbatchAdvisesPeopleOnly},
		{"a job follows its worker and is requeued", s.jobFollowsItsWorker},
		{"jobs that cannot be requeued are warned", s.jobsThatCannotBeRequeuedAreWarned},
		{"a fixed worker gives the rest of the slot", s.fixedWorkerGivesTheRestOfTheSlot},
		{"the policy changes", s.jobsOutliveAChangeOfThePolicy},
	} {
		t.Run(part.name, func(t *testing.T) {
			s.t = t
			defer s.cancelJobs()
			s.setBound(twoDays)
			s.workerEndsIn(2 * time.Hour)
			part.play()
		})
	}
}

func (s *slurm) setBound(line string) { s.Run("printf '" + line + "' >/etc/slurm/extra-for") }

// workerEndsIn makes the worker an extra one, or with 0 a fixed one.
func (s *slurm) workerEndsIn(d time.Duration) {
	s.t.Helper()
	line := ""
	if d > 0 {
		line = fmt.Sprintf(`%d compute-0\n`, time.Now().Add(d).Unix())
	}
	s.Run("printf '" + line + "' >/etc/slurm/worker-ends; /usr/lib/vcn/slurm-ends; /usr/lib/vcn/open-jobs")
}

// wantEnd checks when the running jobs of a name reach their limits.
func (s *slurm) wantEnd(name string, in time.Duration) {
	s.t.Helper()
	ends := strings.Fields(s.Run("SLURM_TIME_FORMAT=%s squeue -h -t R -n " + name + " -o %e"))
	for _, text := range ends {
		var end int64
		if fmt.Sscan(text, &end); (time.Until(time.Unix(end, 0)) - in).Abs() > 90*time.Second {
			s.t.Errorf("%s ends in %s, want %s", name, time.Until(time.Unix(end, 0)), in)
		}
	}
	if len(ends) == 0 {
		s.t.Errorf("%s does not run", name)
	}
}

func (s *slurm) wantQueue(want string) {
	s.t.Helper()
	s.Await("/usr/lib/vcn/queue.d/slurm | grep -e ^jobs -e ^open | cut -d' ' -f1,2,7", want)
}

func (s *slurm) restartController() {
	old := s.Run("cat /run/slurmctld.pid")
	s.Run("kill " + old)
	s.Await("test ! -e /proc/"+old+" && scontrol ping | grep -c UP", "1")
}

func (s *slurm) sbatchAdvisesPeopleOnly() {
	for options, want := range map[string]string{
		"":                       "sure of 60 minutes, unless the slot ends first. It goes on while that worker can stay, and is then requeued",
		"--export=NONE":          "sure of 60 minutes",
		"--no-requeue":           "and then it ends",
		"-t 2-0:1":               "at most 2880 (extraFor). It waits for a fixed worker, if the cluster has any. Ask for --time=2880 or less",
		"-t 2-0":                 "",
		"--parsable":             "",
		"--parsable -t 3-0":      "",
		"--time-min 10 -t 10:00": "",
	} {
		submit := "sbatch -H " + options + " --wrap true"
		if said := s.Run(submit + " 2>/advice >/dev/null; cat /advice"); !strings.Contains(said, want) || want == "" && said != "" {
			s.t.Errorf("%s says %q, want %q", submit, said, want)
		}
		if said := s.Run(submit + " 2>&1 | cat"); strings.Contains(said, "\n") {
			s.t.Errorf("a program that reads all of %s gets %q", submit, said)
		}
	}
	if said := s.Run("srun echo hello 2>&1"); said != "hello" {
		s.t.Errorf("srun prints %q", said)
	}
}

func (s *slurm) jobFollowsItsWorker() {
	s.workerEndsIn(time.Hour)
	s.submit("long", "-t 3-0")
	s.Run("sbatch -o /open.out -J open --comment rule_a --wrap 'sleep 600'")
	s.submit("tasks", "-a 1-9:2%2")
	s.awaitJob("open", reserved)
	s.wantQueue("jobs 3 0\njobs 1 259200")

	s.workerEndsIn(68 * time.Minute)
	s.awaitJob("open", runs)
	s.Await("squeue -h -n tasks -t R -o %K | sort", "1\n3")
	s.wantQueue("jobs 1 259200\nopen compute-0")
	s.restartController()
	s.workerEndsIn(48 * time.Hour)
	s.wantEnd("open", 48*time.Hour)
	s.wantEnd("tasks", 48*time.Hour)
	s.Await("squeue -h -n tasks -t PD -o %l", "1:05:00")

	s.workerEndsIn(100 * time.Second)
	s.Await("squeue -h -n open -O StateCompact:3,RestartCnt:2,Comment:7", "PD 1 rule_a")
	const why = "was requeued before .*: its worker is promised to a reservation"
	s.Await("grep -c 'vcn: this job "+why+"' /open.out", "1")
	s.Await("/usr/lib/vcn/open-jobs; squeue -h -n open,tasks -o '%T %l' | sort -u", "PENDING 1:05:00")
	s.workerEndsIn(3 * time.Hour)
	s.Run("scontrol update JobId=$(squeue -h -n open -o %i) StartTime=now") // Slurm would wait for two minutes
	s.awaitJob("open", runs)
	s.workerEndsIn(3 * time.Hour)
	s.wantEnd("open", 3*time.Hour)
	s.Await("squeue -h -n open -O admin_comment:300 | grep -c '"+why+"'", "1")
}

func (s *slurm) jobsThatCannotBeRequeuedAreWarned() {
	s.Run("sbatch -o /once.out -J once --no-requeue --wrap 'sleep 600'")
	s.Run("srun -J once sleep 600 >/srun.out 2>&1 & salloc -J once sleep 600 >/salloc.out 2>&1 &")
	s.Await("squeue -h -n once -t R | wc -l", "3")
	s.workerEndsIn(5 * time.Hour)
	s.wantEnd("once", 5*time.Hour-4*time.Minute)
	s.workerEndsIn(9 * time.Minute)
	s.Run("/usr/lib/vcn/open-jobs")
	s.wantEnd("once", 5*time.Minute)
	s.Await("grep -c 'vcn: this job cannot be requeued, and ends before' /once.out /srun.out /salloc.out", "/once.out:1\n/srun.out:1\n/salloc.out:1")
	s.workerEndsIn(5 * time.Hour) // the reservation was cancelled
	s.wantEnd("once", 5*time.Hour-4*time.Minute)
	s.Await("squeue -h -O admin_comment:300 | grep -c cannot || :", "0")
}

func (s *slurm) fixedWorkerGivesTheRestOfTheSlot() {
	s.workerEndsIn(0)
	s.compare(downtimeIn(7 * 24 * time.Hour))
	defer s.compare()
	for _, name := range []string{"open", "lowered"} {
		s.submit(name, "")
		s.awaitJob(name, runs)
	}
	s.submit("least", "--time-min 5:00:00")
	s.awaitJob("least", runs)
	s.workerEndsIn(0)
	s.wantEnd("open,lowered,least", time.Until(s.slotEnd))
	s.Run("scontrol update JobId=$(squeue -h -n lowered -o %i) TimeLimit=30")
	s.Run(fmt.Sprintf("echo %d >/etc/slurm/slot-end", s.slotEnd.Add(time.Hour).Unix()))
	defer s.Run(fmt.Sprintf("echo %d >/etc/slurm/slot-end", s.slotEnd.Unix()))
	s.workerEndsIn(0)
	s.wantEnd("open", time.Until(s.slotEnd)+time.Hour)
	s.wantEnd("lowered", 30*time.Minute)
}

func (s *slurm) jobsOutliveAChangeOfThePolicy() {
	s.setBound("")
	if said := s.submit("open", "") + s.submit("tasks", "-a 1-9:2%2"); strings.Contains(said, "sure") {
		s.t.Errorf("without the policy sbatch says %q", said)
	}
	s.workerEndsIn(2 * time.Hour)
	s.awaitJob("open", reserved)
	s.setBound(twoDays)
	s.workerEndsIn(2 * time.Hour)
	s.awaitJob("open", runs)
	s.Await("squeue -h -n tasks -t R -o %K | sort", "1\n3")
	s.setBound("")
	s.workerEndsIn(30 * 24 * time.Hour)
	s.wantEnd("open,tasks", 30*24*time.Hour)
	s.cancelJobs()
	s.workerEndsIn(0)
	s.Run("test ! -e /var/lib/slurm/slurmctld/vcn-open-jobs")
}
