package fsm

import (
	"errors"
	"strings"
	"testing"
	"time"

	"vcn/api"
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
	if h.Cordoned != "a fan is loud" || h.CordonedBy != "an operator" || !h.CordonedAt.Equal(w.f.View().Clock()) {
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
	if h, _ := w.f.View().Host("c"); h.Cordoned == "" || h.CordonedBy == "" || h.CordonedAt.IsZero() {
		t.Errorf("registering again ended the cordon: %+v", h)
	}

	w.must(HostCordon{Host: "c", Off: true, By: "an operator"})
	if h, _ := w.f.View().Host("c"); h.Cordoned != "" || h.CordonedBy != "" || !h.CordonedAt.IsZero() {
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
