package fsm

import (
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// booked books a reservation and returns its id.
func (w *world) booked(q want) string {
	w.t.Helper()
	return w.must(w.create(q)).Reservation.ID
}

func TestCordonKeepsWhatIsNewAway(t *testing.T) {
	w := formed(t)
	runs := w.booked(want{name: "runs", front: "a", workers: []string{"c"}, disks: []string{"b"}, so: 4 * time.Hour})
	w.work(4, "a", "b", "c")
	later := w.booked(want{name: "later", front: "a", workers: []string{"c"}, disks: []string{"b"}, in: 24 * time.Hour, so: time.Hour})

	w.must(HostCordon{Host: "c", Reason: "a fan is loud", By: "an operator"})
	h, _ := w.f.View().Host("c")
	if h.WhyCordoned() != "a fan is loud" || h.CordonedBy != "an operator" || !h.CordonedAt.Equal(w.f.View().Clock()) {
		t.Errorf("the host is %+v", h)
	}
	if r, _ := w.f.View().Reservation(runs); r.State != api.StateActive || len(r.Conditions) != 0 {
		t.Errorf("what runs there is %s with %v", r.State, r.Conditions)
	}
	if r, _ := w.f.View().Reservation(later); len(r.Conditions) != 1 || !strings.Contains(r.Conditions[0].Message, "cordoned: a fan is loud") {
		t.Errorf("the promise says %v", r.Conditions)
	}
	if res := w.do(w.create(want{name: "new", front: "a", workers: []string{"c"}, disks: []string{"b"}, so: time.Hour})); !errors.Is(res.Err, ErrHostUnfit) {
		t.Errorf("a new reservation: %v", res.Err)
	}
	w.must(HostRegister{testHost("c", api.ClassCompute)})
	if h, _ := w.f.View().Host("c"); !h.IsCordoned() || h.CordonedBy == "" || h.CordonedAt.IsZero() {
		t.Errorf("registering again ended the cordon: %+v", h)
	}

	w.must(HostCordon{Host: "c", Off: true, By: "an operator"})
	if h, _ := w.f.View().Host("c"); h.IsCordoned() || h.CordonedBy != "" || !h.CordonedAt.IsZero() {
		t.Errorf("after it ended the host is %+v", h)
	}
	if r, _ := w.f.View().Reservation(later); len(r.Conditions) != 0 {
		t.Errorf("the promise still says %v", r.Conditions)
	}
}

func TestCordonWantsAHostAndAReason(t *testing.T) {
	w := formed(t)
	for _, c := range []HostCordon{{Host: "c"}, {Host: "c", Reason: strings.Repeat("x", api.ReasonBytesMax+1)}} {
		if res := w.do(c); !errors.Is(res.Err, ErrInvalid) {
			t.Errorf("%+v: %v", c, res.Err)
		}
	}
	if res := w.do(HostCordon{Host: "nobody", Reason: "x"}); !errors.Is(res.Err, ErrUnknownHost) {
		t.Error(res.Err)
	}
	w.must(HostCordon{Host: "c", Off: true}) // it was not cordoned: nothing happens
}

func TestOperatorsDrainOutlastsAReboot(t *testing.T) {
	w := formed(t)
	c := testHost("c", api.ClassCompute)
	c.Boot = model.Boot{ID: "first", CanReboot: true}
	w.must(HostRegister{c})
	turn := model.RebootTurn{Start: w.now, End: w.now.Add(time.Hour)}
	step := func(to api.RebootState) {
		h, _ := w.f.View().Host("c")
		w.must(RebootStep{Host: "c", Index: h.Reboot.Index, To: to, Turn: turn})
	}
	w.must(HostDrain{Host: "c", Reason: "bad memory"})
	w.must(RebootsPlan{Hosts: []PlannedReboot{{Host: "c", ID: "r", Turn: turn}}, Disks: api.RebootDisksMove})
	step(api.RebootDraining)
	step(api.RebootRebooting)
	if res := w.do(HostCordon{Host: "c", Off: true, Maintenance: "r"}); !errors.Is(res.Err, ErrState) {
		t.Errorf("the cordon of a host that may go down is lifted: %v", res.Err)
	}
	step(api.RebootFailed)
	if h, _ := w.f.View().Host("c"); !h.MustBeEmpty() || h.WhyCordoned() != "bad memory" {
		t.Errorf("after the reboot the host has %+v", h.AllCordons())
	}
	w.must(HostCordon{Host: "c", Off: true})
	if h, _ := w.f.View().Host("c"); h.MustBeEmpty() || h.WhyCordoned() != "its reboot has failed" {
		t.Errorf("without the operator's cordon the host has %+v", h.AllCordons())
	}
}
