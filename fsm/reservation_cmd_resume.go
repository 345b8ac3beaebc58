package fsm

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ReservationResume books a parked reservation for a new slot: its volumes stay
// where they are, hosts and identifiers are new.
type ReservationResume struct {
	ID       string
	Modified uint64
	model.Requested
	Spec                  api.Spec
	Start, End, Provision time.Time
	Lead, Grace           time.Duration
	Asap                  bool // active as soon as it is ready
	Zone                  string
	Seats                 []model.Seat
	Bind                  *Binding // if it is to be provisioned at once
}

var _ = register[ReservationResume](TypeReservationResume)

func (c ReservationResume) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if t.result, err = t.repeated(old.Project, c.Requested); t.result != nil || err != nil {
		return err
	}
	r, err := t.unchanged(c.ID, c.Modified)
	if err != nil {
		return err
	}
	if r.State != api.StateParked {
		return fmt.Errorf("reservation %q is %s: %w", r.ID, r.State, ErrState)
	}
	if c.Spec.KeepAddress != r.Spec.KeepAddress {
		return invalid("whether reservation %s keeps its address cannot change", r.ID)
	}
	t.setState(r, api.StateBooked)
	r.Spec, r.Zone, r.Message = c.Spec, c.Zone, ""
	r.Start, r.End, r.Provision = c.Start.UTC(), c.End.UTC(), c.Provision.UTC()
	r.Lead, r.Grace, r.Asap, r.ReadyAt, r.Phases = c.Lead, c.Grace, c.Asap, time.Time{}, nil
	r.Warned = passedWarnings(r, t.now)
	if err := checkTimes(r, t.now); err != nil {
		return err
	}
	for i := range r.Nodes {
		r.Nodes[i].SetState(model.NodeWaiting, r.Nodes[i].Message, t.now)
	}
	if err := t.reseat(r, c.Seats); err != nil {
		return err
	}
	t.remember(r.Project, c.Requested, r.ID)
	t.emit(r.ID, "", event.ClusterResumeBooked{Cluster: r.Name, Slot: bookedSlot(r)})
	t.save(r)
	if err := t.takeVolumes(r); err != nil {
		return err
	}
	if c.Bind != nil {
		if err := t.bind(r.ID, *c.Bind); err != nil {
			return err
		}
	}
	t.result, err = t.reservation(r.ID)
	return err
}
