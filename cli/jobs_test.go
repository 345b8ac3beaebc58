package cli

import (
	"io"
	"sync/atomic"
	"testing"

	"vcn/daemon/httpapi/frontendtest"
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
