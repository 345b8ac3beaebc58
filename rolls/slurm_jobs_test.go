package rolls

import "testing"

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
