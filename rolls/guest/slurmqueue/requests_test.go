package slurmqueue

import (
	"fmt"
	"strings"
	"testing"

	"vcn/internal/jobqueue"
)

func TestRequestsReachThePlanner(t *testing.T) {
	for options, want := range map[string]string{
		"-N3 -t 10":                    "1 3 1 512 0 600",
		"-N2 -n7 --mem=3584 -t 1-0":    "1 2 4 4096 0 86400",
		"-n4 --mem=800":                "1 1 4 914 0 300",
		"-n4 --mem=800 -p small":       "1 2 2 914 0 300 on=small-[0-3]",
		"-n3 -c2 -p small":             "1 3 2 1024 0 300 on=small-[0-3]",
		"-N1-2 -n4 -p small":           "1 2 2 1024 0 300 on=small-[0-3]",
		"-N2-3":                        "1 2 1 512 0 300",
		"-N2 -n10 -x big-1,gpu-[0-1]":  "1 1 8 4096 0 300 on=big-0 + 1 2 1024 0 300 on=big-0,small-[0-3]",
		"-n4 --ntasks-per-node=2":      "1 2 2 1024 0 300",
		"-n4 --mem-per-cpu=300":        "1 1 4 1371 0 300",
		"-n8 -N1 -O":                   "1 1 1 512 0 300",
		"--mincpus=4":                  "1 1 4 512 0 300",
		"--sockets-per-node=2":         "1 1 2 512 0 300 on=big-[0-1]",
		"--hint=nomultithread -c4":     "1 1 4 2048 0 300",
		"--tmp=5000":                   "1 1 2 512 0 300 on=big-[0-1]",
		"--mem=0":                      "1 1 0 0 0 300",
		"--exclusive -c4":              "1 1 0 2048 0 300",
		"--contiguous -N2 -x small-1":  "1 2 2 512 0 300 on=big-[0-1]",
		"-x small-0":                   "1 1 1 512 0 300 on=big-[0-1],gpu-[0-1],small-[1-3]",
		"-w small-1":                   "1 1 1 512 0 300 with=small-1",
		"-w small-[0-2] -N1":           "1 1 1 512 0 300 on=small-[0-2]",
		"-w small-1,big-0 -n 10":       "1 1 8 4096 0 300 with=big-0 + 1 2 1024 0 300 with=small-1",
		"-p whole":                     "1 1 0 512 0 300 on=big-[0-1]",
		"-p debug,small":               "1 1 1 512 0 300 on=small-[0-3]",
		"-p small,whole":               "1 1 1 512 0 300 on=small-[0-3]",
		"-p small,whole -N2":           "1 2 1 512 0 300 on=small-[0-3]",
		"-p closed,debug":              "1 1 1 512 0 300 on=small-[0-1]",
		"-p debug,all -t 60":           "1 1 1 512 0 3600",
		"-p debug -t 60 --time-min=10": "1 1 1 512 0 1800 on=small-[0-1]",
		"-t 3-0 --time-min=60":         "1 1 1 512 0 172800",
		"-t 0":                         "1 1 1 512 0 0",
		"-C ssd":                       "1 1 1 512 0 300 on=big-[0-1],small-0",
		"-C old&ssd":                   "1 1 1 512 0 300 on=small-0",
		"-C new&(ssd|old)":             "1 1 2 512 0 300 on=big-[0-1]",
		"-C old|new&ssd":               "1 1 1 512 0 300 on=big-[0-1],small-0",
		"-C [old|new] -N2":             "1 2 1 512 0 300 on=small-[0-3]",
		"-C [old*1&new*2] -N3":         "1 1 1 512 0 300 on=small-[0-3] + 2 1 512 0 300 on=big-[0-1],gpu-[0-1]",
		"--gres=gpu:a100:2":            "1 1 1 512 2 300 a100",
		"--gpus=3":                     "1 2 1 512 2 300",
		"--gpus-per-task=1 -n2":        "1 1 2 1024 2 300",
		"--ntasks-per-gpu=2 --gpus=1":  "1 1 2 1024 1 300",
		"-a 1-9%2":                     "2 1 1 512 0 300",
		"-a 1-89:2,95":                 "46 1 1 512 0 300",
		"-a 1-89:2%4":                  "4 1 1 512 0 300",
		"-a 1-10 -L solver":            "1 1 1 512 0 300",
		"-a 1-10 -L cad":               "3 1 1 512 0 300",
		"-L solver,cad:2":              "1 1 1 512 0 300",
		"-n1 : -t5 -n2 -p small":       "1 1 1 512 0 300 + 1 2 1024 0 300 on=small-[0-3]",

		"-C new -N1 -n2 --ntasks-per-socket=1":       "1 1 2 1024 0 300 on=big-[0-1]",
		"-C new -n8 --ntasks-per-core=1 -p whole":    "1 2 0 2048 0 300 on=big-[0-1]",
		"--gpus-per-socket=1 --sockets-per-node=1":   "1 1 1 512 1 300",
		"--gpus=2 --cpus-per-gpu=2 --mem-per-gpu=1G": "1 1 4 2340 2 300",
	} {
		t.Run(options, func(t *testing.T) {
			wantQueue(t, emptyCluster(t, submitted(t, options)), "jobs "+want)
			e := explanationOfFirst(emptyCluster(t, submitted(t, options)))
			if _, need, _ := strings.Cut(want, " "); !e.LacksWorkers || e.Need != need {
				t.Errorf("the list of jobs has %+v", e)
			}
		})
	}
}

func TestJobsThatWorkersWouldNotHelpGetNone(t *testing.T) {
	for options, want := range map[string]string{
		"-H":                      "it is held until somebody releases it",
		"-d singleton":            "it waits for another job",
		"-d afterok:1":            "it depends on a job that has failed, so it will never start",
		"-b now+1hour":            "its time to begin has not come",
		"--reservation=later":     "its reservation has not begun",
		"-p closed":               "the partition closed is down",
		"-p debug -t 60":          "it asks for more time than the 30 minutes that the partition debug allows",
		"-t 40-0":                 "it asks for more time than the cluster has left",
		"-N4 -p small":            "it asks for more workers than the 3 that the partition small allows",
		"-n1 : -t5 -n1 -H":        "it is held until somebody releases it",
		"-n1 : -t5 -n1 -p closed": "the partition closed is down",
	} {
		if q := emptyCluster(t, submitted(t, options)).Queue(); len(q.Jobs) > 0 {
			t.Errorf("%s: the queue is %q", options, q)
		}
		if e := explanationOfFirst(emptyCluster(t, submitted(t, options))); e != (Explanation{Reason: want}) {
			t.Errorf("%s: %+v, want %q", options, e, want)
		}
	}
}

func TestAReasonOfOnePartitionDoesNotBlockTheOthers(t *testing.T) {
	job := with(submitted(t, "-p small,whole"), map[int]string{colConstraint: "new", colReason: "BadConstraints"})
	wantQueue(t, emptyCluster(t, job), "jobs 1 1 0 512 0 300 on=big-[0-1]")
	wantQueue(t, emptyCluster(t, with(job, map[int]string{colPriority: "0"})), "soon")
}

func TestANewJobAboveThePartitionsLimitGetsNoWorker(t *testing.T) {
	for ageSeconds, wantsWorker := range map[int64]bool{1: false, 600: true} { // an admin has given the old job its limit
		job := with(submitted(t, "-p debug -t 60"), map[int]string{colReason: "Nodes required for job are DOWN",
			colEligible: fmt.Sprint(emptyTime.Unix() - ageSeconds)})
		if q := emptyCluster(t, job).Queue(); len(q.Jobs) > 0 != wantsWorker {
			t.Errorf("%d s after its submission the queue is %q", ageSeconds, q)
		}
	}
}

func TestScheduledJobsAreReported(t *testing.T) {
	begins := submitted(t, "-b now+1hour")
	wantQueue(t, emptyCluster(t, begins), "scheduled")
	wantQueue(t, emptyCluster(t, with(begins, map[int]string{colEligible: fmt.Sprint(emptyTime.Unix() + 60)})), "soon", "scheduled")
	wantQueue(t, emptyCluster(t, with(begins, map[int]string{colPriority: "0"})), "soon")
	wantQueue(t, emptyCluster(t, with(begins, map[int]string{colEligible: fmt.Sprint(emptyTime.Unix() - 1)})), "jobs 1 1 1 512 0 300")
	wantQueue(t, emptyCluster(t, submitted(t, "--reservation=later")), "soon", "scheduled")
}

func TestAReservationOfTheOwnerNarrowsTheWorkers(t *testing.T) {
	s := emptyCluster(t, submitted(t, "-p debug,small", "--reservation=later"))
	s.now = s.reservations[0].start
	wantQueue(t, s, "jobs 1 1 1 512 0 300 on=small-[0-2]", "jobs 1 1 1 512 0 300 on=small-3")
}

func TestLicensesGoToTheFirstJobs(t *testing.T) {
	first := submitted(t, "-L solver,cad:2")
	queue := first + with(first, map[int]string{colID: "500", colLicenses: "solver"}) + submitted(t, "-a 1-10 -L cad")
	wantQueue(t, emptyCluster(t, queue), "jobs 2 1 1 512 0 300", "soon")
	if e := emptyCluster(t, queue).Explain([]string{"500"})["500"]; e != (Explanation{Reason: "it waits for the license solver"}) {
		t.Errorf("the second job has %+v", e)
	}
	wantQueue(t, emptyCluster(t, with(first, map[int]string{colReason: "Licenses"})), "jobs 1 1 1 512 0 300") // that reason is stale
}

func TestRunningTasksCountAgainstTheThrottleOfTheirArray(t *testing.T) {
	waiting := with(submitted(t, "-a 1-9%2"), map[int]string{colID: "7_[2-9%2]"})
	running := with(waiting, map[int]string{colID: "7_1", colState: "R", colNodes: "small-0", colEnd: "1799527500"})
	wantQueue(t, emptyCluster(t, running+waiting), "jobs 1 1 1 512 0 300", "until 1799527500 small-0")
}

func TestJobsThatAreTooLongDoNotHideTheOthers(t *testing.T) {
	long := submitted(t, "-t 3-0")
	var queue string
	for days := range jobqueue.KindsMax {
		queue += with(long, map[int]string{colTimeLimit: fmt.Sprint(3+days, "-00:00:00")})
	}
	if q := emptyCluster(t, queue+submitted(t, "-t 0")).Queue(); q.Jobs[0].Seconds != 0 || q.Jobs[1].Seconds != 3*86400 {
		t.Errorf("the queue is %q", q)
	}
	stale := with(long, map[int]string{colReason: "ReqNodeNotAvail, Reserved for maintenance"})
	if e := explanationOfFirst(emptyCluster(t, stale)); !strings.Contains(e.Reason, "above the 2880 minutes") || e.Need != "1 1 512 0 259200" {
		t.Errorf("a job that is too long has %+v", e)
	}
}

func TestAJobThatRunsUntilTheSlotEndsHasNoLimit(t *testing.T) {
	for _, changes := range []map[int]string{
		{colTimeLimit: "7:58:00", colAdminComment: "runs until the slot ends"},
		{colTimeLimit: "UNLIMITED", colAdminComment: "(null)"},
	} {
		wantQueue(t, emptyCluster(t, with(submitted(t, "-t 0"), changes)), "jobs 1 1 1 512 0 0")
	}
}

func TestAJobThatIsLargerThanTheClusterComesLast(t *testing.T) {
	wide := with(submitted(t, "-N3 -t 10"), map[int]string{colTRES: "cpu=9,mem=4032M,node=9", colMaxNodes: "9", colReason: "PartitionConfig"})
	wantQueue(t, emptyCluster(t, wide+submitted(t, "-N2-3")), "jobs 1 2 1 512 0 300", "jobs 1 9 1 512 0 600")
}

// These columns are as Slurm 22.05 prints them. Its CPUs leave out those of --cpus-per-gpu.
func TestGPUsOfSlurm22(t *testing.T) {
	for want, changes := range map[string]map[int]string{
		"1 1 512 2 300 a100": {colGRESPerNode: "gres:gpu:a100:2"},
		"1 1 512 1 300":      {colGRESPerNode: "gres:gpu"},
		"1 2 1024 2 300":     {colGRESPerTask: "gres:gpu:1", colTasks: "2", colTRES: "cpu=2,mem=896M,node=1"},
		"1 4 512 2 300":      {colGRESPerJob: "gres:gpu:2", colCPUsPerGRES: "gres:gpu:2"},
	} {
		wantQueue(t, emptyCluster(t, with(submitted(t, "-x small-0"), changes)), "jobs 1 "+want)
	}
}

func TestFreeTextDoesNotBreakTheQueue(t *testing.T) {
	job := with(submitted(t, "-N2-3"), map[int]string{colAdminComment: "a" + separator + "b\n7|PD|c"})
	wantQueue(t, emptyCluster(t, job+submitted(t, "-N2-3")), "jobs 2 2 1 512 0 300")
	if _, _, err := parseJobs("something else\n"); err == nil {
		t.Error("other output counts as an empty queue")
	}
}

func BenchmarkQueueOf100000Jobs(b *testing.B) {
	var queue strings.Builder
	line, cluster := submitted(b, "-n4 --mem=800"), fixture(b, "empty/scontrol.txt")
	for i := range 100_000 {
		queue.WriteString(with(line, map[int]string{colID: fmt.Sprint(i), colTimeLimit: fmt.Sprint(1+i%1000, ":00")}))
	}
	for b.Loop() {
		newSnapshot(b, emptyTime, queue.String(), cluster).Queue()
	}
}
