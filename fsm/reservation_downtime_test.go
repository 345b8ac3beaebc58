package fsm

import (
	"testing"
	"time"

	"vcn/fsm/model"
)

// planShutdown announces a shutdown of one hour, and returns its start.
func (w *world) planShutdown(id string, in time.Duration) time.Time {
	start := w.f.View().Clock().Add(in).Truncate(time.Second)
	w.must(ShutdownSet{Maintenance: model.Maintenance{ID: id, Reason: "new fuses", Start: start, End: start.Add(time.Hour)}, Within: time.Minute})
	return start
}

func TestFrontendsHostIsToldOfShutdownsWithinTheSlot(t *testing.T) {
	w, id := drainable(t)
	told := func(host string) []model.Downtime { return w.f.View().AssignmentFor(host).Clusters[id].Downtimes }
	start := w.planShutdown("soon", 3*time.Hour)
	w.planShutdown("late", 48*time.Hour)
	if d := told("a"); len(d) != 1 || !d[0].Start.Equal(start) || d[0].End.Sub(start) != time.Hour || !d[0].Covers("compute-0") {
		t.Errorf("the frontend's host is told %+v", d)
	}
	if d := told("c"); len(d) > 0 {
		t.Errorf("the worker's host is told %+v", d)
	}
	w.must(ShutdownEnd{ID: "soon"})
	if d := told("a"); len(d) > 0 {
		t.Errorf("after the shutdown is cancelled it is told %+v", d)
	}
}

func TestShutdownThatNobodyHasLedIsWithdrawnFromTheFrontendsHost(t *testing.T) {
	w, id := drainable(t)
	w.planShutdown("missed", 2*time.Hour)
	w.pass(4 * time.Hour)
	w.must(ClockAdvance{})
	if d := w.f.View().AssignmentFor("a").Clusters[id].Downtimes; len(d) > 0 {
		t.Errorf("it is told %+v", d)
	}
}
