package rolls

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/rolls/guestapi"
)

// Package compare has the same with the real Slurm, and one worker.
func TestLimitsOfOpenEndedJobsFollowTheEarliestEnd(t *testing.T) {
	now := time.Now()
	in := func(minutes int) int64 { return now.Add(time.Duration(minutes)*time.Minute + 30*time.Second).Unix() }
	const open = "no time limit; vcn has set 65 minutes"
	running := func(id, requeue, nodes, limit, comment string) string {
		return fmt.Sprintf("9|%s|R|%s|N/A|%d|1|%s|%s|%s", id, limit, now.Unix(), requeue, nodes, comment)
	}
	for _, c := range []struct {
		name, job, want string
		slotLeft        int
	}{
		{"fixed workers", running("9", "1", "w-0", "1:05:00", open), "JobId=9 TimeLimit=9000", 9000},
		{"several workers", running("7_2", "1", "w-[0-2]", "1:05:00", open), "JobId=7_2 TimeLimit=121", 9000},
		{"no requeue", running("9", "0", "w-1", "1:05:00", open), "JobId=9 TimeLimit=596", 9000},
		{"the slot ends first", running("9", "1", "w-1", "1:05:00", open), "JobId=9 TimeLimit=600", 600},
		{"nothing new", running("9", "1", "w-2", "2:01:00", "no time limit; vcn has set 121 minutes"), "", 9000},
		{"the worker ends", running("9", "1", "w-3", "1:05:00", open), "notify 9 JobId=9 TimeLimit=65 requeue 9", 9000},
		{"a person has set a limit", running("9", "1", "w-3", "30:00", open), "JobId=9", 9000},
		{"a job with a limit", running("9", "1", "w-3", "1:05:00", "(null)"), "", 9000},
		{"an earlier job on an extra worker", running("9", "1", "w-1", "6-06:00:00", "runs until the slot ends"), "JobId=9 TimeLimit=601", 9000},
		{"an earlier job on a fixed worker", running("9", "1", "w-0", "6-06:00:00", "runs until the slot ends"), "", 9000},
		{"the slot's last hour", "7|7_[3-9:3%2]|PD|1:05:00|N/A|N/A|1|1||" + open, "JobId=7_[3,6,9] TimeLimit=38", 40},
	} {
		s := newShell(t)
		s.write("etc/slurm/extra-for", "2880 65 60\n")
		s.write("etc/slurm/slot-end", fmt.Sprintln(in(c.slotLeft)))
		s.write("etc/slurm/worker-ends", fmt.Sprintf("%d w-1\n%d w-2\n%d w-3\n", in(600), in(120), in(1)))
		s.stub("squeue", "echo '"+c.job+"'")
		s.stub("scontrol", `case $1 in show) echo w-0 w-1 w-2 ;; update) echo "$2 ${4-}" >>$STUB/updates ;; *) echo "$1 $2" >>$STUB/updates ;; esac`)
		out, code := s.run(nil, s.ability(guestapi.OpenJobs))
		if got := strings.Join(strings.Fields(s.updates()), " "); got != c.want || code != 0 {
			t.Errorf("%s: %q, want %q; it ends with %d, %q", c.name, got, c.want, code, out)
		}
	}
}
