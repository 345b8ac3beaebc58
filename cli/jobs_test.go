package cli

import (
	"io"
	"sync/atomic"
	"testing"

	"vcn/daemon/httpapi/frontendtest"
	"vcn/rolls/guestapi"
)

func TestAnApplicationIsStartedListedAndCancelled(t *testing.T) {
	var queue frontendtest.Queue
	var asked atomic.Int64
	h := classroom(t, func(account, command string, stdio io.ReadWriter) int {
		if asked.Add(1) == 2 { // the scheduler restarts
			return 1
		}
		queue.StartAll()
		return queue.Run(account, command, stdio)
	})
	h.prepare(t, "reserve ml --project studio --workers 1 --for 1h --key KEY --rolls slurm,jupyter")
	h.Settle()
	h.says(t, "job list lab", 1, "needs the roll slurm")
	h.says(t, "job start ml jupyter", 2, "ml has jupyter-job")
	h.says(t, "job start ml jupyter-job --cpus 3", 0, "Job 1 is ready on compute-0")
	h.says(t, "job list ml -o json", 0, `"cpus": 3`)
	h.says(t, "job output ml 1", 0, "output of exec /usr/lib/vcn/jupyter-job")
	h.says(t, "job cancel ml 1", 0, "Job 1 is cancelled")
	h.says(t, "job list ml", 0, "cancelled")
}

func TestJobsAreListedAfterTheEnd(t *testing.T) {
	h := classroom(t, nil)
	h.prepare(t, "reserve ml --project studio --workers 1 --for 1h --key KEY --rolls slurm")
	h.Settle()
	ml, _ := h.FSM.View().ReservationByName("studio", "ml")
	h.prepare(t, "release ml --yes --no-wait")
	h.Settle()
	owner := ml.Spec.Users[0].Name
	h.RecordJobs(ml.ID, guestapi.Job{ID: "1", Name: "fit", Account: owner, State: guestapi.JobFailed, Exit: &guestapi.JobExit{Status: 3}, MemoryMiB: 1536, LimitMinutes: 90},
		guestapi.Job{ID: "2", Name: "long", Account: owner, State: guestapi.JobRunning})
	h.says(t, "job list ml", 0, "1536MiB  1h30m")
	h.says(t, "job list ml", 0, "the cluster ended before it was done")
	h.says(t, "job list ml -o json", 0, `"exitCode": 3`)
	h.says(t, "job list ml --user "+owner+" -o json", 0, `"cause": "clusterEnd"`)
}
