package fsm

import (
	"fmt"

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
	t.event(r.ID, n.Host, "node.resize_cancelled", "%s of %s keeps %s: its host %s is lost, and no other host has room for %s. "+
		"Ask for that size again when there is room", n.Name, r.Name, t.guestSizeText(n.Size()), t.hostName(n.Host), t.guestSizeText(n.NextSize))
	n.PlanSize(model.GuestSize{})
	r.Spec.Frontend = n.Size().Onto(r.Spec.Frontend)
	t.rehold(r)
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}
