package webui_test

import (
	"fmt"
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

func TestClusterSaysWhyJobsWaitAndWhichAreCutOff(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Workers[0].UpTo = 2
	c := s.reserve(spec)
	s.Settle()
	v := s.visitor(s.token("studio"))
	frontendSays := func(queue string) {
		s.ReportNodes(func(o *model.Object) { o.Queue = queue })
		for range 2 { // a worker is prolonged first
			if _, err := s.Control.Step(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	frontendSays("jobs 2 3 1 0 0 600\njobs 1 1 1 0 0 3600 on=compute-1")
	v.get(page(c)).wants(t, "2 jobs for 3 workers and 10m: the request is for 3 workers", "1 job for 1 worker among compute-1 and 1h: a worker is starting")
	frontendSays(fmt.Sprintf("busy compute-1\nuntil %d compute-1", c.End.Add(time.Hour).Unix()))
	v.get(page(c)).wants(t, "Jobs on compute-1 are ended at", "slot ends then")
	frontendSays("unreadable")
	v.get(page(c)).wants(t, "vcn cannot read the queue")
}
