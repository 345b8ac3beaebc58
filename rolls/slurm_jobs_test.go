package rolls

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

func TestSlurmTellsARunOfItsJobs(t *testing.T) {
	const hook = "builtin/slurm/jobs"
	s := newShell(t)
	s.write("etc/slurm/slot-end", "2000\n")
	s.stub("sinfo", "")
	s.stub("squeue", `cat <<END
1|COMPLETED|None|0|1000|a
2|CANCELLED|None|15|1000|a
3_1|FAILED|NonZeroExitCode|768|1000|a b
3_2|FAILED|NonZeroExitCode|3:0|1000|a
3_3|FAILED|RaisedSignal|0:9|1000|a
3|FAILED|NonZeroExitCode|1:0|1000|vcn-ready
4|OUT_OF_MEMORY|OutOfMemory|253|1000|a
5|PENDING|DependencyNeverSatisfied|0|N/A|a
6|PENDING|BeginTime|0|1500|a
7|PENDING|BeginTime|0|2500|a
8|PENDING|JobHeldUser|0|N/A|a
9_[1-5%2]|PENDING|PartitionNodeLimit|0|N/A|a
10|RUNNING|None|0|1000|a
11|PENDING|None|0|N/A|a
END`)
	s.says(0, `failed 3_1 (a b) exited with status 3
failed 3_2 (a) exited with status 3
failed 3_3 (a) was killed by signal 9
failed 4 (a) ended with OUT_OF_MEMORY
blocked 5 (a) waits: DependencyNeverSatisfied
active 6 (a) waits: BeginTime
blocked 7 (a) waits: BeginTime
held 8 (a) waits: JobHeldUser
lacks-workers 9 (a) waits: PartitionNodeLimit
active 10 (a) is running
active 11 (a) waits for the scheduler
`, hook, "list")
	s.stub("sinfo", "echo compute-1")
	s.says(0, "active 9 ", hook, "list")
	s.stub("squeue", "exit 1")
	s.says(1, "", hook, "list")
}

func TestJobOfARunLinksItsOutputAndBeginsItAnew(t *testing.T) {
	s := newShell(t)
	s.write("home/.vcn-runs/r.jobs/.keep", "")
	s.write("home/.vcn-runs/r.start", "")
	s.write("job", `echo "$0 $- $1 ${id-}"; echo warning >&2`)
	// job starts a job whose output file has a line already, as Slurm would.
	job := func(log string, age time.Duration, env ...string) {
		t.Helper()
		s.write(log, "earlier\n")
		s.do(os.Chtimes(filepath.Join(s.root, log), time.Time{}, time.Now().Add(-age)))
		out, err := os.OpenFile(filepath.Join(s.root, log), os.O_WRONLY|os.O_APPEND, 0)
		s.do(err)
		defer out.Close()
		cmd := exec.CommandContext(t.Context(), "bash", "-p", "builtin/slurm/with-run", "r /bin/sh -e", s.root+"/job", "a b")
		cmd.Env, cmd.Stdout, cmd.Stderr = slices.Concat(s.env, env, []string{"HOME=" + s.root + "/home/alice"}), out, out
		s.do(cmd.Run())
	}
	printed := s.root + "/job e a b \nwarning\n"
	job("of-last-run", time.Hour, "SLURM_JOB_ID=9", "SLURM_ARRAY_JOB_ID=7", "SLURM_ARRAY_TASK_ID=2")
	s.want("home/.vcn-runs/r.jobs/7_2.out", printed)
	s.want("home/.vcn-runs/r.jobs/7_2.err", "")
	s.want("home/alice/vcn-kept/r/of-last-run", "earlier\n")
	job("restarted", -time.Second, "SLURM_JOB_ID=10")
	s.want("home/.vcn-runs/r.jobs/10.out", "earlier\n"+printed)
	job("appended", time.Hour, "SLURM_JOB_ID=11", "SLURM_OPEN_MODE=a")
	s.want("appended", "earlier\n"+printed)
}

func TestJobOfAClusterWithoutWorkersLacksThem(t *testing.T) {
	const hook = "builtin/slurm/jobs"
	s := newShell(t)
	s.stub("squeue", `cat <<END
1|PENDING|Nodes required for job are DOWN, DRAINED or reserved|0|N/A|a
2|PENDING|ReqNodeNotAvail, May be reserved for other job|0|N/A|a
END`)
	s.stub("sinfo", "")
	s.says(0, "lacks-workers 1 (a) waits: the cluster has no workers", hook, "list")
	s.says(0, "lacks-workers 2 ", hook, "list")
	s.stub("sinfo", "echo compute-0")
	s.says(0, "active 1 ", hook, "list")
	s.says(0, "active 2 ", hook, "list")
}
