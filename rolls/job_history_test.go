package rolls

import (
	"fmt"
	"slices"
	"testing"

	"vcn/rolls/guestapi"
)

// historyAfter has the frontend note a queue, and returns its history.
func (s *shell) historyAfter(queue string) (jobs []string) {
	s.t.Helper()
	s.write("run/vcn-slurmctld/settled", "")
	s.write("queue", queue)
	out, err := s.command(s.ability(guestapi.JobHistory), "print").CombinedOutput()
	if err != nil {
		s.t.Fatalf("%v: %s", err, out)
	}
	for _, j := range guestapi.ParseJobHistory(string(out)) {
		jobs = append(jobs, fmt.Sprintf("%s %s/%s %dMiB %dm %s", j.ID, j.State, j.Cause, j.MemoryMiB, j.LimitMinutes, j.Nodes))
	}
	return jobs
}

func TestTheHistoryOutlastsTheMemoryOfTheScheduler(t *testing.T) {
	s := jobsShell(t, "")
	s.write("etc/slurm/slot-end", "1000\n")
	s.historyAfter(`1|ada|OUT_OF_MEMORY|OutOfMemory|0:125|c0|1|10|20|40|cpu=1,mem=1.75G,node=1|1-02:00:00|(null)|fit
2|bob|TIMEOUT|TimeLimit|0:15|c0|1|10|20|50|mem=500M|5:00|(null)|slow
3|bob|RUNNING|None|0:0|c0|1|10|20|90|mem=1G|16:00|runs until the slot ends|long
4|bob|RUNNING|None|0:0|c1|1|11|20|90|mem=1G|16:00|(null)|requeued
5|bob|RUNNING|None|0:0|c1|1|12|20|90|mem=1G|16:00|(null)|missed
6_[1-9]|ada|PENDING|Priority|0:0||1|13|N/A|N/A|mem=1G|1:00|(null)|sweep
`)
	got := s.historyAfter(`3|bob|TIMEOUT|TimeLimit|0:15|c0|1|10|20|990|mem=1G|16:00|runs until the slot ends|long
4|bob|PENDING|BeginTime|0:0||1|11|N/A|N/A|mem=1G|16:00|(null)|requeued
`)
	want := []string{"4 waiting/ 1024MiB 16m c1", "3 failed/clusterEnd 1024MiB 0m c0", "2 failed/timeLimit 500MiB 5m c0", "1 failed/memory 1792MiB 1560m c0",
		"5 running/unknown 1024MiB 16m c1"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	s.write("etc/slurm/accounting.conf", "AccountingStorageType=accounting_storage/none\n")
	s.write("queue", "")
	if own := s.askAboutJobs(guestapi.JobsRequest{}).Jobs; len(own) != 1 || own[0].Reason != "it ran out of memory" {
		t.Errorf("hours later, ada sees %+v", own)
	}
}
