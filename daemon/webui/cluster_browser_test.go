//go:build browser

package webui_test

import (
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi"
	"vcn/daemon/httpapi/frontendtest"
	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// TestClusterFollowsWhatHappensAndKeepsWhatIsTyped looks at the page of a cluster while it
// comes up and while it runs.
func TestClusterFollowsWhatHappensAndKeepsWhatIsTyped(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("render", 2)
	spec.Title, spec.Rolls = "Title sequence", []string{"slurm", "jupyter"}
	c := s.reserve(spec)
	s.SettleOnce()
	s.ReportNodes(func(o *model.Object) { o.State = model.ObjBooting })
	s.meters = func() []httpapi.Metered {
		now := time.Now()
		return []httpapi.Metered{{Reservation: c.ID, Node: "frontend", Counters: api.Counters{Time: now, Started: c.Created, CPUs: 1,
			CPUSeconds: now.Sub(c.Created).Seconds() / 2, MemoryUsedBytes: new(int64(200 << 20)), DiskReadBytes: 300 << 20, SentBytes: 100 << 10}}}
	}
	s.load = busyHalfHour()
	var queue frontendtest.Queue
	queue.Submit(guestapi.Job{Name: "frames.sh", Account: "alice", State: guestapi.JobWaiting, CPUs: 2})
	s.frontends.Run = queue.Run
	b := s.browser(s.token("studio"))
	b.Go(page(c))
	b.Until("document.querySelector('.steps .running')")
	b.EveryLook("cluster-rises")
	b.Press("#behind > summary")
	b.JS("document.getElementById('count-compute').value = 3; document.getElementById('count-compute').focus()")
	s.Settle()
	b.Until("document.querySelector('h1 .state:is(.ready, .active)')")
	b.Must("document.getElementById('count-compute').value == 3", "an update removes what was typed")
	b.Must("document.activeElement.id == 'count-compute'", "an update takes the focus away")

	later := controltest.Spec("next", 46)
	later.Slot = api.Slot{Start: c.End.Add(6 * time.Hour).Format(time.RFC3339), For: "8h"}
	s.reserve(later)
	b.Go(page(c))
	b.Until("document.querySelector('#cluster progress:not(#left)') && document.querySelector('.charts path') && document.querySelector('#time details')")
	b.JS("document.querySelector('#time details summary').click()")
	b.EveryLook("cluster")
	longer, err := s.api.Change(t.Context(), c.ID, api.Change{Extend: new("1h")}, "")
	if err != nil {
		t.Fatal(err)
	}
	b.Until(fmt.Sprintf("document.querySelector('#longer-%d strong')", longer.End.Unix())) // the latest end is asked for anew
	b.JS("document.getElementById('count-compute').value = 0; document.querySelector('#workers-2 button').click()")
	b.Until("document.querySelector('#workers-2 [role=alert]')")
	if _, err := s.api.Change(t.Context(), c.ID, api.Change{Users: []api.User{{Name: "zoe", Keys: []string{otherKey}}}}, ""); err != nil {
		t.Fatal(err)
	}
	b.Until("document.getElementById('people').textContent.includes('zoe')")
	b.Must("document.querySelector('#workers-2 [role=alert]')", "an update removes what is wrong with a form")
}

func TestPagesAboutPeopleSuitEverybody(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("render", 2))
	b := s.browser(s.token("studio"))
	b.Go(page(c) + "/sure?do=release")
	b.EveryLook("cluster-sure")
	s.Settle()
	b.Go(page(c) + "/day")
	b.EveryLook("cluster-day")
	b.Go(page(c) + "/settings")
	b.EveryLook("cluster-settings")
	b.Go(page(c))
	b.Press("#time .row button")
	b.Until("document.readyState === 'complete' && document.querySelector('#make-change')")
	b.EveryLook("cluster-preview")
	b.Press("#make-change")
	b.Until("document.querySelector('.notice.good')")
	b.Go("/key?code=vcn.key.1")
	b.EveryLook("key")
}
