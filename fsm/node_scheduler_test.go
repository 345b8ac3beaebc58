package fsm

import (
	"fmt"
	"testing"
	"time"

	"vcn/fsm/model"
)

func TestWorkerIsDrainedOnlyOnceItCannotMigrate(t *testing.T) {
	w, id := alike(t)
	drained := func() int { return len(w.f.View().AssignmentFor("a").Clusters[id].Drain) }
	w.must(HostDrain{Host: "c", Reason: "a fan is loud"})
	if drained() != 0 {
		t.Fatal("it is drained while it awaits its new host")
	}
	w.reportNodes("c", func(o *model.Object) { o.State = model.ObjBooting })
	if drained() != 1 {
		t.Error("it is not drained, although a node that boots cannot migrate")
	}
}

func TestJobsUntilIsWhatTheFrontendHasReported(t *testing.T) {
	w, id := drainable(t)
	until := func() time.Time { r := w.get(id); return w.f.View().JobsUntil(&r, &r.Nodes[1]) }
	end := w.get(id).End.Truncate(time.Hour)
	w.reportNodes("a", func(o *model.Object) { o.Workers = fmt.Sprintf("until %d compute-0\n", end.Unix()) })
	if !until().Equal(end) {
		t.Errorf("jobs run until %s, want %s", until(), end)
	}
	w.work(1, "a")
	if !until().IsZero() {
		t.Errorf("on an idle worker jobs run until %s", until())
	}
}
