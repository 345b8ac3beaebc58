package webui_test

import (
	"fmt"
	"time"

	"vcn/rolls/guestapi"
)

// addLastJobs gives the researcher's ended cluster the jobs of a day's work.
func (b *siteBuilder) addLastJobs() {
	r, _ := b.FSM.View().Reservation(b.Ended)
	jobs := []guestapi.Job{
		{Name: "fastqc.sh", State: guestapi.JobSucceeded, Exit: &guestapi.JobExit{}, CPUs: 4, MemoryMiB: 4096, LimitMinutes: 60},
		{Name: "star-index.sh", State: guestapi.JobFailed, Cause: guestapi.CauseMemory, Reason: "it ran out of memory", CPUs: 8, MemoryMiB: 8192, LimitMinutes: 120},
		{Name: "star-index.sh", State: guestapi.JobSucceeded, Exit: &guestapi.JobExit{}, CPUs: 8, MemoryMiB: 20480, LimitMinutes: 120},
		{Name: "trim-reads.sh", State: guestapi.JobFailed, Exit: &guestapi.JobExit{Status: 2}, Reason: "it exited with status 2", CPUs: 2, MemoryMiB: 2048, LimitMinutes: 30},
		{Name: "count-genes.sh", State: guestapi.JobFailed, Cause: guestapi.CauseTimeLimit, Reason: "it reached its time limit", CPUs: 1, MemoryMiB: 3584, LimitMinutes: 15},
		{Name: "align-all-samples.sh", State: guestapi.JobRunning, CPUs: 8, MemoryMiB: 20480},
	}
	for i := range jobs {
		j := &jobs[i]
		j.ID, j.Account, j.Nodes = fmt.Sprint(i+1), r.Spec.Users[0].Name, "compute-0"
		j.Submitted = r.Start.Add(time.Duration(i+1) * 20 * time.Minute)
		if j.Started = j.Submitted; !j.IsOpen() {
			j.Ended = j.Started.Add(time.Duration(11+i) * time.Minute)
		}
	}
	b.RecordJobs(b.Ended, jobs...)
}
