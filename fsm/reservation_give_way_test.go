package fsm

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// withLaterBooking books all cores of host b for later, and drains host c, which has the worker of lab.
func (w *world) withLaterBooking() (later string) {
	book := w.create(want{name: "later", front: "a", workers: []string{"b"}, disks: []string{"a"}, in: 4 * time.Hour, so: time.Hour})
	book.Reservations[0].Nodes[1].CPUs = 8
	w.must(book)
	w.must(HostDrain{Host: "c", Reason: "a fan is loud"})
	return book.Reservations[0].ID
}

// swap moves the worker of lab to host b, and that of the later booking to some host.
func (w *world) swap(lab, later, host string) NodesMove {
	seats := []model.Seat{{Host: "a", Storage: "a"}, {Host: host, Storage: "a"}}
	return NodesMove{Reservation: lab, Modified: w.get(lab).Modified, Why: "w",
		Moves:   []NodeMove{{Node: "compute-0", Host: "b", User: "u", Secret: "0123456789abcdef"}},
		GiveWay: []Move{{ID: later, Modified: w.get(later).Modified, Seats: seats}}}
}

func TestPromiseGivesWayOnlyToAHostWithRoomThatServesOrIsLeft(t *testing.T) {
	w, lab := drainable(t)
	w.must(HostRegister{testHost("d", api.ClassCompute)})
	w.must(HostCordon{Host: "d", Reason: "it is retired"})
	later := w.withLaterBooking()
	w.work(3, "a", "b", "c")
	w.refusedWith(ErrHostUnfit, w.swap(lab, later, "d"))
	w.refusedWith(ErrNoCapacity, w.swap(lab, later, "a"))
	w.refusedWith(ErrNoCapacity, w.swap(lab, later, "b"))
	stale := w.swap(lab, later, "c")
	stale.GiveWay[0].Modified--
	w.refusedWith(ErrChanged, stale)

	w.must(w.swap(lab, later, "c"))
	r := w.get(later)
	missing := slices.ContainsFunc(r.Conditions, func(c api.Condition) bool { return c.Type == model.CondMissing })
	if r.Nodes[1].Host != "c" || !missing || w.get(lab).Nodes[1].Host != "b" {
		t.Errorf("the promise is on %s and says %+v; the node is on %s", r.Nodes[1].Host, r.Conditions, w.get(lab).Nodes[1].Host)
	}
}

func TestHostIsShortIfANodeThatHasCededItStays(t *testing.T) {
	w, lab := alike(t)
	later := w.withLaterBooking()
	w.must(w.swap(lab, later, "c"))
	if h, _ := w.f.View().Host("c"); h.Short != "" || w.get(lab).Nodes[1].Destination() != "b" {
		t.Fatalf("the host %q, while its node is %+v", h.Short, w.get(lab).Nodes[1])
	}
	w.must(HostDrain{Host: "c", Off: true})
	if h, _ := w.f.View().Host("c"); h.Short == "" || !w.f.View().ShortFor(later, h) {
		t.Errorf("the node has stayed, and its host is not short for the promise: %q", h.Short)
	}
}
