package rolls

import (
	"fmt"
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
1|COMPLETED|None|0|1000|N/A|1000|1|a
2|CANCELLED|None|15|1000|N/A|1000|2|a
3_1|FAILED|NonZeroExitCode|768|1000|N/A|1000|3|a b
3_2|FAILED|NonZeroExitCode|3:0|1000|N/A|1000|3|a
3_3|FAILED|RaisedSignal|0:9|1000|N/A|1000|3|a
3|FAILED|NonZeroExitCode|1:0|1000|N/A|1000|3|vcn-ready
4|OUT_OF_MEMORY|OutOfMemory|253|1000|N/A|1000|4|a
5|PENDING|DependencyNeverSatisfied|0|N/A|N/A|1000|5|a
6|PENDING|BeginTime|0|1500|N/A|1000|6|a
7|PENDING|BeginTime|0|2500|N/A|1000|7|a
8|PENDING|JobHeldUser|0|N/A|N/A|1000|8|a
9_[1-5%2]|PENDING|PartitionNodeLimit|0|N/A|N/A|1000|9|a
10|RUNNING|None|0|1000|N/A|1000|10|a
11|PENDING|None|0|N/A|N/A|1000|11|a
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

// The lines are those of Slurm 22.05 and 24.11.
func TestJobThatAnotherAccountHasCancelledIsAFailure(t *testing.T) {
	now := time.Now()
	logLine := func(ago time.Duration, text string) string {
		return now.Add(-ago).Format("[2006-01-02T15:04:05.000]") + " _slurm_rpc_kill_job: " + text + "\n"
	}
	request := func(ago time.Duration, id string, uid int) string {
		return logLine(ago, fmt.Sprintf("REQUEST_KILL_JOB JobId=%s uid %d", id, uid))
	}
	const root, owner, other, ended = 0, 1000, 4242, time.Minute
	job := func(id, state, number string) string {
		return fmt.Sprintf("%s|%s|None|0:0|1000|%d|%d|%s|a\n", id, state, now.Add(-ended).Unix(), owner, number)
	}
	cancelled := job("7", "CANCELLED", "7")
	tasks := job("7_1", "CANCELLED", "8") + job("7_2", "CANCELLED", "9")
	refusal := logLine(ended, "job_str_signal() uid=4242 JobId=7 sig=9 returned: Access/permission denied")
	for name, c := range map[string]struct{ queue, log, want string }{
		"by root":                    {cancelled, request(ended, "7", root), "failed 7 (a) was cancelled by root\n"},
		"by a removed account":       {cancelled, request(ended, "7", other), "failed 7 (a) was cancelled by uid 4242\n"},
		"by its owner":               {cancelled, request(ended, "7", owner) + request(ended, "77", root), ""},
		"by the end of its srun":     {cancelled, "", ""},
		"by root, then by its owner": {cancelled, request(ended, "7", root) + request(ended, "7", owner), "failed 7 (a) was cancelled by root\n"},
		"by its owner, then by root": {cancelled, request(ended, "7", owner) + request(0, "7", root), ""},
		"after a signal from root":   {cancelled, request(time.Hour, "7", root) + request(ended, "7", owner), ""},
		"after a refused request":    {cancelled, request(ended, "7", other) + refusal + request(ended, "7", owner), ""},
		"only a signal":              {job("7_1", "COMPLETED", "8"), request(ended, "7_1", root), ""},
		"a whole array":              {job("7_[1,5]", "CANCELLED", "7"), request(ended, "7_[1,5]", root), "failed 7 (a) was cancelled by root\n"},
		"one of two tasks":           {tasks, request(ended, "7_[1-9:2]", owner) + request(ended, "7", root), "failed 7_2 (a) was cancelled by root\n"},
		"a task by its number":       {tasks, request(ended, "9", root) + request(ended, "7", owner), "failed 7_2 (a) was cancelled by root\n"},
		"a waiting task":             {job("7_1", "COMPLETED", "7"), request(ended, "7_[2-3]", root), "failed 7_2 (a) was cancelled by root\n"},
		"a waiting task of its own":  {job("7_1", "COMPLETED", "7"), request(ended, "7_[2-3]", owner), ""},
	} {
		t.Run(name, func(t *testing.T) {
			s := newShell(t)
			s.write("etc/slurm/slot-end", "2000\n")
			s.write("queue", c.queue)
			s.write("var/log/slurm/slurmctld.log", c.log)
			s.stub("squeue", `cat "$VCN_ROOT/queue"`)
			if out, code := s.run(nil, "builtin/slurm/jobs", "list"); out != c.want || code != 0 {
				t.Errorf("the hook prints %q and exits with %d, want %q", out, code, c.want)
			}
		})
	}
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
1|PENDING|Nodes required for job are DOWN, DRAINED or reserved|0|N/A|N/A|1000|1|a
2|PENDING|ReqNodeNotAvail, May be reserved for other job|0|N/A|N/A|1000|2|a
END`)
	s.stub("sinfo", "")
	s.says(0, "lacks-workers 1 (a) waits: the cluster has no workers", hook, "list")
	s.says(0, "lacks-workers 2 ", hook, "list")
	s.stub("sinfo", "echo compute-0")
	s.says(0, "active 1 ", hook, "list")
	s.says(0, "active 2 ", hook, "list")
}
