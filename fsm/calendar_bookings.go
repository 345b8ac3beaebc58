package fsm

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

var (
	// ErrNotFormed says that the expected voters have not all joined yet.
	ErrNotFormed = errors.New("cluster is still forming")
	// ErrKeyReused says that the idempotency key came before with another request.
	ErrKeyReused = errors.New("idempotency key was used for another request")
	// ErrNoCapacity says that a host has too little at some instant, or that all identifiers are
	// promised. The state has changed since the plan was made: plan again.
	ErrNoCapacity = errors.New("no capacity")
	// ErrHostUnfit says that a host is dead, cordoned, or of the wrong class.
	ErrHostUnfit = errors.New("host is unfit")
	// ErrUnknownImage says that a recipe has no record, and the command does not ask for its image.
	ErrUnknownImage = errors.New("unknown image")
	// ErrChanged says that the record has changed since the command was made.
	ErrChanged = errors.New("changed meanwhile")
)

// bookingsOf returns what a live reservation holds of each host over time, in the order of hosts.
// It depends on the record alone.
func bookingsOf(r *model.Reservation) []*Booking {
	if r.State == api.StateWaitlisted || !r.Live() {
		return nil
	}
	from, until := r.Provision, model.HeldUntil(r)
	if holdsOnlyDisks(r) {
		from, until = time.Time{}, time.Time{}
	}
	disksFrom, disksUntil := diskSpan(r)
	out := promised(r.ID, model.Fixed(r.Nodes), from, until, disksFrom, disksUntil, !r.Spec.KeepAddress)
	out = withBookings(withRetainedHomes(out, r), slices.Concat(extraBookings(r), heldNetworkBookings(r), formerRoomBookings(r)))
	for _, v := range r.Vacated {
		if !slices.ContainsFunc(out, func(b *Booking) bool { return b.Host == v.Host }) {
			out = append(out, &Booking{Host: v.Host, Owner: r.ID, From: r.Provision, Until: model.HeldUntil(r)})
		}
	}
	if len(r.Vacated) > 0 {
		slices.SortFunc(out, compareBookings)
	}
	return slices.DeleteFunc(out, func(b *Booking) bool {
		host, _ := calendar.HolderOf(b.Host)
		return slices.Contains(r.Freed, host)
	})
}

// withBookings adds more bookings to those of an owner, who has one for each host and span.
func withBookings(bookings, more []*Booking) []*Booking {
	if len(more) == 0 {
		return bookings
	}
	var out []*Booking
	for _, b := range slices.SortedStableFunc(slices.Values(append(bookings, more...)), compareBookings) {
		if last := len(out) - 1; last >= 0 && compareBookings(out[last], b) == 0 {
			out[last].Add(&b.Amounts)
		} else {
			out = append(out, b)
		}
	}
	return out
}

// keptUntil returns how long the volumes are kept of a reservation that is parked again: until the
// time that was promised or, if that is over by now, for as long as its slot would have held them.
// Its storage is booked for either already.
func keptUntil(r *model.Reservation, now time.Time) time.Time {
	if r.ParkedUntil.After(now) {
		return r.ParkedUntil
	}
	return model.StorageUntil(r).Add(-model.Turnaround)
}

// promised returns the bookings of some nodes, summed by host: the nodes in [from, until),
// their disks in [storageFrom, storageUntil). cluster adds a set of identifiers.
func promised(owner string, nodes []model.Node, from, until, storageFrom, storageUntil time.Time, cluster bool) []*Booking {
	type span struct {
		host        string
		from, until int64
	}
	sums := map[span]*Booking{}
	of := func(host string, from, until time.Time) *Booking {
		k := span{host, from.UnixNano(), until.UnixNano()}
		b, ok := sums[k]
		if !ok {
			b = &Booking{Host: host, Owner: owner, From: from, Until: until}
			sums[k] = b
		}
		return b
	}
	for i := range nodes {
		n := &nodes[i]
		disk, rates := n.DiskNeeds(), n.DiskRates()
		for _, host := range [...]string{n.Host, n.Destination()} {
			if until := n.HoldsUntil(host, until); host != "" && from.Before(until) {
				needs := n.Needs()
				if n.Role == api.RoleFrontend && host == n.Host {
					needs = n.NeedsBeyond(model.Lenders(nodes))
				}
				of(host, from, until).Add(&needs)
				for _, c := range n.Kinds() {
					of(c.Kind.StockOf(host), from, until).Add(new(c.Amounts()))
				}
			}
		}
		for host := range n.Location().Hosts() {
			if storageFrom.Before(storageUntil) {
				of(host, storageFrom, storageUntil).Add(&disk)
			}
			if from.Before(until) && !rates.IsZero() {
				of(host, from, until).Add(&rates)
			}
		}
	}
	if cluster && from.Before(until) {
		of(Identifiers, from, until).Amounts = model.ClusterNeeds()
	}
	out := make([]*Booking, 0, len(sums))
	for _, k := range slices.SortedFunc(maps.Keys(sums), func(a, b span) int {
		return compareBookings(sums[a], sums[b])
	}) {
		out = append(out, sums[k])
	}
	return out
}

func compareBookings(a, b *Booking) int {
	if c := slices.Compare([]string{a.Host}, []string{b.Host}); c != 0 {
		return c
	}
	if c := a.From.Compare(b.From); c != 0 {
		return c
	}
	return a.Until.Compare(b.Until)
}

func (t *tx) checkIdentity(r *model.Reservation) error {
	if !validID(r.ID) || !validID(r.Name) || !validID(r.Project) {
		return invalid("reservation %q named %q of project %q", r.ID, r.Name, r.Project)
	}
	if _, dup := first[model.Reservation](t.reader, tabReservations, "id", key(r.ID)); dup {
		return fmt.Errorf("reservation %q: %w", r.ID, ErrExists)
	}
	return t.checkName(r)
}

func (t *tx) checkName(r *model.Reservation) error {
	if o, taken := first[model.Reservation](t.reader, tabReservations, "name", key(r.Project, r.Name)); taken && o.ID != r.ID {
		return fmt.Errorf("%q is the name of reservation %s of project %s: %w", r.Name, o.ID, r.Project, ErrNameTaken)
	}
	return nil
}

// checkTimes returns an error if a reservation that has not begun cannot have its slot.
func checkTimes(r *model.Reservation, now time.Time) error {
	switch {
	case r.Provision.Before(now.Add(-model.LeadMax)):
		return invalid("provisioning time %s is too long ago", r.Provision)
	case r.Start.Before(r.Provision) || r.Start.Sub(r.Provision) > model.LeadMax:
		return invalid("start %s: want at most %s after provisioning at %s", r.Start, model.LeadMax, r.Provision)
	case r.Lead < 0 || r.Lead > model.LeadMax:
		return invalid("lead time %s: want 0s-%s", r.Lead, model.LeadMax)
	}
	return checkEnd(r, now)
}

// ErrEndPassed says that a slot is over when its command is applied. The clock may have jumped since it was planned.
var ErrEndPassed = errors.New("want a time ahead")

func checkEnd(r *model.Reservation, now time.Time) error {
	switch {
	case !r.End.After(r.Start) || r.End.Sub(r.Start) > model.SlotMax:
		return invalid("end %s: want at most %s after start %s", r.End, model.SlotMax, r.Start)
	case !r.End.After(now):
		return fmt.Errorf("%w: end %s: %w", ErrInvalid, r.End, ErrEndPassed)
	case r.End.After(now.Add(model.HorizonMax)):
		return invalid("end %s: want a time ahead", r.End)
	case r.Grace < 0 || r.Grace > model.GraceMax:
		return invalid("grace %s: want 0s-%s", r.Grace, model.GraceMax)
	case r.Spec.ParkFor() > model.ParkMax:
		return invalid("parking for %s: want at most %s", r.Spec.ParkFor(), model.ParkMax)
	}
	return nil
}

// checkNodes returns an error about the names, roles, shapes and hosts of a reservation's nodes.
func (t *tx) checkNodes(r *model.Reservation) error {
	if err := checkShapes(r.Nodes); err != nil {
		return err
	}
	for i := range r.Nodes {
		if err := t.checkSeat(&r.Nodes[i], r.Provision); err != nil {
			return err
		}
	}
	return nil
}

func checkShapes(nodes []model.Node) error {
	if len(nodes) < 1 || len(nodes) > model.NodesMax {
		return invalid("%d nodes: want 1-%d", len(nodes), model.NodesMax)
	}
	names := make(map[string]bool, len(nodes))
	for i := range nodes {
		n := &nodes[i]
		switch {
		case i == 0 && n.Role != api.RoleFrontend:
			return invalid("first node %q is no frontend", n.Name)
		case i > 0 && n.Role != api.RoleWorker:
			return invalid("node %q is no worker", n.Name)
		case !validID(n.Name) || names[n.Name]:
			return invalid("node name %q, or it comes twice", n.Name)
		}
		if err := checkNodeSize(n); err != nil {
			return err
		}
		names[n.Name] = true
	}
	return nil
}

// checkSeat returns an error if the host or the storage host of a node cannot carry it from a time on.
func (t *tx) checkSeat(n *model.Node, from time.Time) error {
	if err := t.checkHostFrom(n.Host, n.Class(), from); err != nil {
		return fmt.Errorf("node %s: %w", n.Name, err)
	}
	if err := t.checkDiskOf(n, n.Seat(), from); err != nil {
		return fmt.Errorf("volume of node %s: %w", n.Name, err)
	}
	return nil
}

func (t *tx) checkHost(id string, class api.Class) error { return t.checkHostFrom(id, class, t.now) }

// checkHostFrom returns an error if a host cannot take new work from a time on.
func (t *tx) checkHostFrom(id string, class api.Class, from time.Time) error {
	h, err := t.host(id)
	if err != nil {
		return err
	}
	back, planned := h.BackAt()
	returnsInTime := planned && from.After(later(back, t.now)) && t.has(cordonOwners)
	switch {
	case returnsInTime && slices.Contains(h.Classes, class):
	case h.Status != model.HostAlive:
		return fmt.Errorf("host %s is %s: %w", h.Name, h.Status, ErrHostUnfit)
	case h.IsCordoned():
		return fmt.Errorf("host %s is cordoned (%s): %w", h.Name, h.WhyCordoned(), ErrHostUnfit)
	case !slices.Contains(h.Classes, class):
		return fmt.Errorf("host %s is not of class %s: %w", h.Name, class, ErrHostUnfit)
	}
	return nil
}

// checkImages returns an error if the recipe of an appliance is neither known nor among wants.
func (t *tx) checkImages(r *model.Reservation, wants []ImageWant) error {
	if err := t.checkRollsOf(r); err != nil {
		return err
	}
	for _, a := range slices.Sorted(maps.Keys(r.Recipes)) {
		recipe := r.Recipes[a]
		if err := t.checkImported(r, recipe); err != nil {
			return err
		}
		_, known := first[model.Image](t.reader, tabImages, "id", key(recipe))
		if !known && !slices.ContainsFunc(wants, func(w ImageWant) bool { return w.Recipe == recipe }) {
			return fmt.Errorf("appliance %s: recipe %q: %w", a, recipe, ErrUnknownImage)
		}
	}
	return nil
}
