package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// ReservationPark ends a running reservation now and keeps its volumes for a
// while. One that is parked and booked again goes back to being parked.
type ReservationPark struct {
	ID  string
	By  string
	For time.Duration
}

var _ = register[ReservationPark](TypeReservationPark)

func (c ReservationPark) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	r := clone(old)
	t.result = r
	switch {
	case r.State == api.StateParked, r.State == api.StateEnding && r.Outcome == api.StateParked:
		return nil
	case r.State == api.StateBooked && r.Kept:
		t.parkAgain(r, by("given back", c.By))
		return nil
	case r.State != api.StateActive && r.State != api.StateReady:
		return fmt.Errorf("reservation %q is %s: %w", r.ID, r.State, ErrState)
	}
	m, err := t.meta()
	if err != nil {
		return err
	}
	if limit := m.Policy.OrDefault().ParkMax; c.For < time.Hour || c.For > limit {
		return invalid("parking for %s: want 1h to %s", api.FormatDuration(c.For), api.FormatDuration(limit))
	}
	t.cutSlot(r, c.For)
	if err := t.parkQuota(r, nil); err != nil {
		return err
	}
	return t.park(r, by("parked", c.By))
}

// cutSlot ends the slot now, records its former end, and has the volumes kept for a while.
func (t *tx) cutSlot(r *model.Reservation, keep time.Duration) {
	if r.End.After(t.now) && r.End.After(r.FormerEnd) && t.has(formerEnds) {
		r.FormerEnd = r.End
	}
	end := api.AtEnd{}
	if r.Spec.AtEnd != nil {
		end = *r.Spec.AtEnd
	}
	end.Action, end.ParkFor = api.EndPark, api.FormatDuration(keep)
	r.Spec.AtEnd, r.End, r.Grace = &end, t.now, 0
	if r.Start.After(r.End) { // ready, and parked before its start
		r.Start = r.End
	}
}

// park begins to end a reservation whose slot cutSlot has ended.
func (t *tx) park(r *model.Reservation, why string) error {
	if r.IsFileAccess() {
		return onlyFiles(r)
	}
	if r.Opens != "" {
		return fmt.Errorf("%s is an opening, whose homes stay when it is released: %w", r.Name, ErrState)
	}
	t.setState(r, api.StateEnding)
	r.Outcome = api.StateParked
	if err := t.rebook(r.ID, bookingsOf(r)); err != nil {
		return err
	}
	t.end(r, api.StateParked, why)
	return t.takeVolumes(r)
}

// ParkQuota bounds what a project's parked volumes may hold together, those
// included that are promised to be parked. Who was within it and grows no
// larger is not asked again; old may be nil.
func (v *View) ParkQuota(r, old *model.Reservation) error { return v.parkQuota(r, old) }

func (x reader) parkQuota(r, old *model.Reservation) error {
	if !model.Parks(r) && !r.Kept {
		return nil
	}
	m, err := x.meta()
	if err != nil {
		return err
	}
	limit, sum := m.Policy.OrDefault().ParkBytes, diskBytes(r)
	wasCounted := old != nil && (model.Parks(old) || old.Kept)
	if limit == 0 || wasCounted && sum <= diskBytes(old) {
		return nil
	}
	for o := range scan[model.Reservation](x, tabReservations, "name", "") {
		if o.Project == r.Project && o.ID != r.ID && (model.Parks(o) || o.Kept) {
			sum += diskBytes(o)
		}
	}
	if sum > limit {
		return fmt.Errorf("the parked disks of project %s would take %s, and the site allows %s: %w",
			r.Project, api.Quantity(sum).String(), api.Quantity(limit).String(), ErrQuota)
	}
	return nil
}

// diskBytes is what would be kept of it: nothing of workers that leave.
func diskBytes(r *model.Reservation) (sum int64) {
	for i := range r.Nodes {
		if !r.Nodes[i].Leaving && !r.Nodes[i].Extra() {
			sum += r.Nodes[i].DiskBytes + r.Nodes[i].HomeBytes
		}
	}
	return sum
}

// parked takes from a reservation that has ended all but its volumes.
func (t *tx) parked(r *model.Reservation) {
	t.preferAddress(r)
	t.unlease(r.ID, "")
	t.leaseHeldNetwork(r)
	r.FormerAddress, r.FormerRoom = "", model.FormerRoom{}
	until := r.AskedUntil()
	if model.Resumed(r) { // it was not to be parked now, or not yet
		until = keptUntil(r, t.now)
	} else if r.Reprieved() {
		r.Reprieve.From = until // the slot may have changed
		until = r.Reprieve.Until
	}
	t.setState(r, api.StateParked)
	r.Outcome, r.Kept, r.Bound = "", true, false
	// Not later than its end, also if a dead host held it up for longer than it was
	// to be parked: what it holds must be some span of time, to be known to its hosts.
	r.ParkedAt, r.ParkedUntil, r.StopAt = model.Earliest(t.now, r.End.Add(r.Grace)), until, time.Time{}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Leaving {
			t.deleteDisk(n.Volume, api.CauseEnded) // it is still there if the worker was fenced
		}
	}
	r.Nodes = slices.DeleteFunc(r.Nodes, func(n model.Node) bool { return n.Leaving })
	r.VLAN, r.Subnet, r.Conditions, r.Notices, r.NodesGone, r.EndIndex, r.Vacated = 0, "", nil, nil, false, 0, nil
	closePhases(r, t)
	for i := range r.Nodes {
		r.Nodes[i].Park(t.now)
		if t.has(parkingEndsMoves) {
			r.Nodes[i].ForgetMove()
		}
	}
	t.touchAll(r.ID)
	t.dropLostDisks(r)
	t.rehold(r)
	t.emit(r.ID, "", event.ClusterParked{Cluster: r.Name, Reason: api.Stored(r.Message), Until: r.ParkedUntil})
	going := r.GivingBack()
	r.Plugs = nil
	t.save(r)
	t.giveBack(r, going)
	t.settle(r.ID) // a storage host may be dead
}

// parkAgain gives the slot back that a parked reservation had been booked for.
func (t *tx) parkAgain(r *model.Reservation, why string) {
	t.touchAll(r.ID)
	r.ParkedUntil = keptUntil(r, t.now)
	t.setState(r, api.StateParked)
	r.Message, r.Conditions = why, nil
	for i := range r.Nodes {
		n := &r.Nodes[i]
		n.Host = ""
		n.SetState(model.NodeGone, n.Message, t.now)
	}
	t.dropLostDisks(r)
	t.rehold(r)
	t.emit(r.ID, "", event.ClusterParked{Cluster: r.Name, Again: true, Reason: api.Stored(why), Until: r.ParkedUntil})
	t.save(r)
	t.settle(r.ID) // a storage host may be dead
	if now, err := t.reservation(r.ID); err == nil {
		*r = *now
	}
}

// rehold replaces what the reservation holds by less: that needs no admission.
func (t *tx) rehold(r *model.Reservation) {
	t.unbookAll(r.ID)
	for _, b := range bookingsOf(r) {
		t.book(b)
	}
}
