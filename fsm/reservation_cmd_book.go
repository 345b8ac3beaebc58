package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

var (
	// ErrNoHold: the hold is not there any more, or not of this project.
	ErrNoHold = errors.New("the offer is not held any more")
	// ErrQuota: the project has as many of these as the operator allows.
	ErrQuota = errors.New("more than the operator allows")
	// ErrWaitlistFull is the ErrQuota of waitlisted reservations.
	ErrWaitlistFull = fmt.Errorf("%w", ErrQuota)
)

// ReservationBook books all of its reservations or none: one, the two of a split
// offer, or the dates of a series. A reservation whose State is waitlisted is
// put into the waitlist. The leader has chosen the seats; Apply checks each again.
type ReservationBook struct {
	model.Requested
	Hold         string // id of a hold of the same project that ends with this. Empty: none
	Taken        bool   // they are an offer of Hold: what was held is kept, whoever waits
	Series       *model.Series
	Reservations []model.Reservation
	Images       []ImageWant
	// Passed are those in the waitlist whose windows they take from: who books
	// directly is behind them, too.
	Passed []string `json:",omitempty"`
	Bind   *Binding // of the first one, which is to be provisioned at once
	// Approved says that Hold is a request for approval, and that the project's limits do not refuse it.
	Approved *model.Decision `json:",omitempty"`
	// SameAccounts says that all reservations have the accounts of the first one. EncodeAs sets it.
	SameAccounts bool `json:",omitzero"`
}

// Binding is what makes a promise concrete, besides the identifiers, which Apply
// chooses.
type Binding struct {
	Volumes []model.Volume // one of each node that has none
	Secrets map[string][]byte
}

var _ = register[ReservationBook](TypeReservationBook)

func (c ReservationBook) apply(t *tx) error {
	if len(c.Reservations) == 0 || len(c.Reservations) > model.SeriesMax {
		return invalid("%d reservations: want 1-%d", len(c.Reservations), model.SeriesMax)
	}
	project := c.Reservations[0].Project
	var err error
	if t.result, err = t.repeated(project, c.Requested); t.result != nil || err != nil {
		return err
	}
	m, err := t.meta()
	if err != nil {
		return err
	}
	if !m.Formed {
		return ErrNotFormed
	}
	if t.approved = c.Approved != nil; t.approved {
		if err := t.closeApproval(c.Hold, api.ApprovalApproved, *c.Approved, c.Reservations[0].ID); err != nil {
			return err
		}
	}
	if err := t.takeHold(c.Hold, project); err != nil {
		return err
	}
	if err := t.putSeries(c.Series, project); err != nil {
		return err
	}
	for _, w := range c.Images {
		if err := t.wantImage(w); err != nil {
			return err
		}
	}
	t.numberBooked(c)
	var booked []*model.Reservation
	for i := range c.Reservations {
		r := new(c.Reservations[i]) // a row in the slice would keep all others in memory
		if r.Project != project {
			return invalid("reservations of %q and %q in one command", project, r.Project)
		}
		if err := t.bookOne(r, c.Images); err != nil {
			return err
		}
		booked = append(booked, r)
	}
	if t.approved {
		t.giveApprovedHome(c.Hold, booked[0])
	}
	if err := t.pass(c.Passed, t.now, c.Taken && c.Hold != "", booked...); err != nil {
		return err
	}
	t.remember(project, c.Requested, c.Reservations[0].ID)
	if c.Bind != nil {
		if err := t.bind(c.Reservations[0].ID, *c.Bind); err != nil {
			return err
		}
	}
	t.result, err = t.reservation(c.Reservations[0].ID)
	return err
}

// bookOne checks and writes one reservation with what it holds.
func (t *tx) bookOne(r *model.Reservation, images []ImageWant) error {
	normalize(r, t.now)
	r.UndeletePeriod, r.HomesDeleted = t.undeletePeriod(), false
	if err := cmp.Or(t.joinCourse(r), t.checkIdentity(r), t.checkFileAccess(r)); err != nil {
		return err
	}
	if r.Series != "" {
		if _, ok := first[model.Series](t.reader, tabSeries, "id", key(r.Series)); !ok {
			return fmt.Errorf("series %q: %w", r.Series, ErrNotFound)
		}
	}
	if err := t.checkImages(r, images); err != nil {
		return err
	}
	if _, err := t.conform(r); err != nil {
		return err
	}
	if t.forgetRefusal(r.Project, r.Name); r.State == api.StateWaitlisted {
		return t.enlist(r)
	}
	if err := t.checkPromise(r); err != nil {
		return err
	}
	if err := t.parkQuota(r, nil); err != nil {
		return err
	}
	if err := t.admit(bookingsOf(r), nil); err != nil {
		return err
	}
	if err := t.fitHomes(r, nil); err != nil {
		return err
	}
	t.emit(r.ID, "", event.ClusterBooked{Cluster: r.Name, Slot: bookedSlot(r)})
	t.save(r)
	return t.takeVolumes(r)
}

// bookedSlot returns the size and the slot of a reservation as an argument of an event.
func bookedSlot(r *model.Reservation) event.BookedSlot {
	return event.BookedSlot{Nodes: len(r.Nodes), Start: r.Start, End: r.End}
}

// checkPromise looks at the slot and the seats.
func (t *tx) checkPromise(r *model.Reservation) error {
	if err := checkTimes(r, t.now); err != nil {
		return err
	}
	return t.checkNodes(r)
}

// normalize sets what the FSM keeps itself.
func normalize(r *model.Reservation, now time.Time) {
	enter(r)
	r.Outcome, r.NodesGone, r.EndIndex, r.Freed, r.Vacated = "", false, 0, nil, nil
	r.Start, r.End, r.Provision = r.Start.UTC(), r.End.UTC(), r.Provision.UTC()
	r.Created, r.ReadyAt, r.Closed = now, time.Time{}, time.Time{}
	r.Bound, r.VLAN, r.Subnet, r.Secrets, r.HeldNetwork = false, 0, "", nil, nil
	r.Kept, r.ParkedAt, r.ParkedUntil, r.FormerEnd = false, time.Time{}, time.Time{}, time.Time{}
	r.Reprieve, r.Run, r.FormerRoom = model.Reprieve{}, model.Run{}, model.FormerRoom{}
	r.Plugs, r.Waiting, r.Idle, r.Contest, r.Scaling = nil, api.Waiting{}, api.Idle{}, model.Contest{}, model.Scaling{}
	r.Patching, r.Trimmed, r.CoOwners = model.Patching{}, false, nil
	r.Notices, r.Warned, r.StopAt = nil, passedWarnings(r, now), time.Time{}
	r.Conditions, r.Phases, r.Periods, r.HomeVolume, r.Rollout = nil, nil, nil, "", nil
	for i := range r.Nodes {
		r.Nodes[i].Reset(now)
	}
}

// enlist puts a reservation into the waitlist.
func (t *tx) enlist(r *model.Reservation) error {
	if err := t.waits(r, r.Wait); err != nil {
		return err
	}
	if err := checkShapes(r.Nodes); err != nil {
		return err
	}
	n := 0
	for o := range scan[model.Reservation](t.reader, tabReservations, "waiting", "") {
		if o.Project == r.Project {
			n++
		}
	}
	if m, _ := t.meta(); n >= m.Policy.OrDefault().WaitMax {
		return fmt.Errorf("project %s has %d waitlisted reservations: %w", r.Project, n, ErrWaitlistFull)
	}
	if err := t.fitHomes(r, nil); err != nil {
		return err
	}
	t.emit(r.ID, "", event.ClusterWaitlisted{Cluster: r.Name, Nodes: len(r.Nodes), Earliest: r.Wait.Earliest, Latest: r.Wait.Latest})
	t.save(r)
	return t.takeVolumes(r)
}

// waits gives a waitlisted reservation its window.
func (t *tx) waits(r *model.Reservation, window *model.Wait) error {
	w := window
	if w == nil || w.Length <= 0 || w.Length > model.SlotMax || w.Earliest.Before(time.Unix(0, 0)) || w.Latest.Before(w.Earliest) ||
		!w.Latest.After(t.now) || w.Latest.After(t.now.Add(model.HorizonMax)) {
		return invalid("reservation %s waits for %+v", r.ID, w)
	}
	r.Wait = &model.Wait{Earliest: w.Earliest.UTC(), Latest: w.Latest.UTC(), Length: w.Length, Message: clip(w.Message)}
	r.Start, r.End, r.Provision = r.Wait.Earliest, r.Wait.Earliest.Add(w.Length), r.Wait.Earliest
	for i := range r.Nodes {
		r.Nodes[i].Sit(model.Seat{})
	}
	return nil
}

func (t *tx) putSeries(s *model.Series, project string) error {
	if s == nil {
		return nil
	}
	if !validID(s.ID) || !validID(s.Name) || s.Project != project {
		return invalid("series %q named %q of project %q", s.ID, s.Name, s.Project)
	}
	if _, dup := first[model.Series](t.reader, tabSeries, "id", key(s.ID)); dup {
		return fmt.Errorf("series %q: %w", s.ID, ErrExists)
	}
	row := *s
	row.Created = t.now
	t.put(tabSeries, &row)
	return nil
}

// dropSeries forgets a series whose last reservation is forgotten.
func (t *tx) dropSeries(id string) {
	if id == "" {
		return
	}
	for range scan[model.Reservation](t.reader, tabReservations, "series", key(id)) {
		return
	}
	if s, ok := first[model.Series](t.reader, tabSeries, "id", key(id)); ok {
		t.del(tabSeries, s)
	}
}
