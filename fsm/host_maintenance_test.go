package fsm

import (
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

func TestMaintenanceKeepsWhatIsNewAwayForItsTime(t *testing.T) {
	w := formed(t)
	runs := w.booked(want{name: "runs", front: "a", workers: []string{"c"}, disks: []string{"b"}, so: 8 * time.Hour})
	w.work(4, "a", "b", "c")
	plan := MaintenanceSet{Host: "c", Maintenance: model.Maintenance{ID: "m1", Start: w.now.Add(2 * time.Hour), End: w.now.Add(4 * time.Hour), Reason: "new memory", By: "an operator"}}
	w.must(plan)
	w.must(plan) // a repeated one changes nothing
	if r := w.state(runs, api.StateActive); len(r.Notices) != 1 || !strings.Contains(r.Notices[0].Text, "under maintenance from") {
		t.Errorf("the cluster that runs there is told %+v", r.Notices)
	}
	try := func(in time.Duration) error {
		return w.do(w.create(want{name: "new" + in.String(), front: "a", workers: []string{"c"}, disks: []string{"b"}, in: in, so: time.Hour})).Err
	}
	if err := try(3 * time.Hour); !errors.Is(err, ErrNoCapacity) {
		t.Errorf("a reservation at that time: %v", err)
	}
	if err := try(5 * time.Hour); err != nil {
		t.Errorf("a reservation after it: %v", err)
	}
	again := plan
	again.Maintenance.ID = "m2"
	if res := w.do(again); !errors.Is(res.Err, ErrState) {
		t.Errorf("a second one at the same time: %v", res.Err)
	}
	w.must(MaintenanceEnd{Host: "c", ID: "m1", By: "an operator"})
	if err := try(3 * time.Hour); err != nil {
		t.Errorf("after it was cancelled: %v", err)
	}
	w.must(again)
	w.pass(5 * time.Hour)
	w.must(HostRegister{testHost("c", api.ClassCompute)})
	if h, _ := w.f.View().Host("c"); h.Maintenance != nil {
		t.Errorf("what is over is still there: %+v", h.Maintenance)
	}
}

func TestMaintenanceUnderWayTakesNoHostFromLaterDates(t *testing.T) {
	w := formed(t)
	later := w.booked(want{name: "later", front: "a", workers: []string{"c"}, disks: []string{"b"}, in: 240 * time.Hour, so: time.Hour})
	m := model.Maintenance{ID: "m1", Start: w.now.Add(time.Minute), End: w.now.Add(time.Hour), Reason: "new memory", SparesLater: true}
	w.must(MaintenanceSet{Host: "c", Maintenance: m})
	w.must(HostDrain{Host: "c", Reason: m.CordonReason(), Maintenance: m.ID})
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	if r := w.state(later, api.StateBooked); r.Lacks() != "" {
		t.Errorf("during the maintenance: %s", r.Lacks())
	}
	w.must(HostCordon{Host: "c", Off: true, Maintenance: m.ID})
	if r := w.state(later, api.StateBooked); !strings.Contains(r.Lacks(), "is dead") {
		t.Errorf("the host is not back after its maintenance, and the booking lacks %q", r.Lacks())
	}
}

func TestHostThatIsOffOnPurposeIsNotCalledDead(t *testing.T) {
	w, _ := running(t)
	w.must(MaintenanceSet{Host: "c", Maintenance: model.Maintenance{ID: "m", Start: w.now, End: w.now.Add(time.Hour), Reason: "a new fan"}})
	w.must(HostDrain{Host: "c", Reason: "under maintenance", Maintenance: "m"})
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.wantEvent("host.off", "host-c is off for maintenance")
	w.must(HostStatusSet{Host: "b", Status: model.HostDead})
	w.wantEvent("host.dead", "host-b is dead")
}
