//go:build browser

package webui_test

import (
	"testing"
	"time"

	"vcn/rolls/guestapi"
	"vcn/test/browser"
)

func TestThePageOfAnApplicationFollowsItsJob(t *testing.T) {
	s, queue, link := queueStage(t)
	queue.Submit(guestapi.Job{Name: "train.sh", Account: "lena", State: guestapi.JobFailed, Cause: guestapi.CauseMemory, Reason: "it ran out of memory",
		CPUs: 8, MemoryMiB: 14336, LimitMinutes: 240, Nodes: "compute-[0-1]", Started: time.Now().Add(-time.Hour), Ended: time.Now()})
	b := browser.Open(t, s.http.URL+link)
	b.Press("#open-jupyter-job")
	b.Until("document.readyState === 'complete' && document.querySelector('#start-app')")
	b.EveryLook("job-start")
	b.Press("#start-app")
	b.Until("document.querySelector('#stop-app')")
	queue.StartAll()
	b.Until("document.querySelector('#open-app')")
	b.EveryLook("job-ready")
	b.Go(link + "/jobs")
	b.EveryLook("jobs")
	b.Go(link + "/jobs/1")
	b.EveryLook("job-output")
}
