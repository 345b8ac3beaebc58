package fsm

import (
	"fmt"

	"vcn/api/event"
	"vcn/fsm/model"
)

// ResizeCancel takes back the next size of a frontend whose host is lost, so that it can start elsewhere as it was.
type ResizeCancel struct {
	Reservation string
	Modified    uint64
}

var _ = register[ResizeCancel](TypeResizeCancel)

func (c ResizeCancel) apply(t *tx) error {
	r, err := t.unchanged(c.Reservation, c.Modified)
	if err != nil {
		return err
	}
	n := &r.Nodes[0]
	if !r.Running() || !n.AwaitsResize() {
		return fmt.Errorf("reservation %q is %s, or its frontend awaits no other size: %w", r.ID, r.State, ErrState)
	}
	if t.alive(n.Host) {
		return fmt.Errorf("the host of the frontend of %s is alive: %w", r.Name, ErrState)
	}
	t.emit(r.ID, n.Host, event.NodeResizeCancelled{
		Cluster: r.Name, Node: n.Name, Host: t.hostName(n.Host), Size: eventNodeSize(n.Size()), Wanted: eventNodeSize(n.NextSize),
	})
	n.PlanSize(model.GuestSize{})
	r.Spec.Frontend = n.Size().Onto(r.Spec.Frontend)
	t.rehold(r)
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}
