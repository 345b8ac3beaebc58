package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// A public address belongs to the dates of a series together, or else to one reservation: to its keeper.
//
//	preferred   the keeper had it last. It gets it again if it is free, and others get it last.
//	promised    by Spec.KeepAddress. Nobody else gets it. Its row books one set of identifiers for the
//	            whole time, which the keeper's reservations use in turn: they book none themselves.

// ErrAddress says that a public address cannot be promised. The error is an *AddressError.
var ErrAddress = errors.New("the public address cannot be kept")

// AddressError says why a public address cannot be promised.
type AddressError struct {
	Reason string
	// Overlap says that two dates need the address at once. Else the pool is too small.
	Overlap bool
}

func (e *AddressError) Error() string { return ErrAddress.Error() + ": " + e.Reason }
func (e *AddressError) Unwrap() error { return ErrAddress }

const tabAddresses table[model.Address] = "addresses"

var _ = registerTable(tabAddresses, schema[model.Address]{
	place: 31, since: 6,
	id: func(a *model.Address) string { return key(a.ID) },
	indexes: []index[model.Address]{
		{"value", func(a *model.Address) string { return key(a.Value, a.ID) }},
	},
	books:  addressBookings,
	checks: []func(*View) error{(*View).checkAddresses},
})

func addressBookings(a *model.Address) []*Booking {
	if !a.Promised() {
		return nil
	}
	return []*Booking{{Host: Identifiers, Owner: a.Owner(), From: a.From, Until: a.Until, Amounts: model.ClusterNeeds()}}
}

// keeper returns the id and the name of what has a reservation's address.
func (x reader) keeper(r *model.Reservation) (id, name string) {
	if r.Series != "" {
		if s, ok := first[model.Series](x, tabSeries, "id", key(r.Series)); ok && s.Spec.Slot.Repeat != "" {
			return s.ID, s.Name
		}
	}
	return r.ID, r.Name
}

// usersOfAddress returns the live reservations of a keeper, by their start. Waitlisted ones have no address.
func (x reader) usersOfAddress(keeper string) []*model.Reservation {
	rows := all(scan[model.Reservation](x, tabReservations, "series", key(keeper)))
	if r, err := x.reservation(keeper); err == nil {
		rows = append(rows, r)
	}
	return slices.DeleteFunc(rows, func(r *model.Reservation) bool { return !r.Live() || r.State == api.StateWaitlisted })
}

// addressUntil returns until when a reservation may need its address: for as long as it may have disks.
func addressUntil(r *model.Reservation) time.Time {
	switch {
	case r == nil || !r.Live() || r.State == api.StateWaitlisted:
		return time.Time{}
	case r.State == api.StateParked, r.State == api.StateEnding && !r.Bound:
		return r.ParkedUntil.Add(model.Turnaround)
	}
	return model.StorageUntil(r)
}

// reconcileAddresses runs after each command, and brings the addresses up to the reservations that it wrote.
func (t *tx) reconcileAddresses() error {
	if !t.has(keptAddresses) {
		return nil
	}
	var keepers []string
	longer := map[string]bool{}
	for _, w := range t.writes {
		r, ok := w.row.(*model.Reservation)
		if !ok || r.Live() && !r.Spec.KeepAddress {
			continue
		}
		id, _ := t.keeper(r)
		if _, seen := longer[id]; !seen {
			keepers = append(keepers, id)
		}
		old, _ := w.old.(*model.Reservation)
		if err := t.checkAddedTime(r, old); err != nil {
			return err
		}
		longer[id] = longer[id] || t.asks && addressUntil(r).After(addressUntil(old))
	}
	for _, id := range keepers {
		if err := t.keepAddress(id, longer[id]); err != nil {
			return err
		}
	}
	if t.state.PoolShortage != "" {
		t.notePoolShortage()
	}
	return nil
}

// keepAddress makes, changes or ends the promise of a keeper's address. It lasts longer than before only if
// the command asks for that, so that reports and the passing of time are never refused.
func (t *tx) keepAddress(keeper string, longer bool) error {
	old, had := first[model.Address](t.reader, tabAddresses, "id", key(keeper))
	users := t.usersOfAddress(keeper)
	if len(users) == 0 && had {
		t.unbookAll(old.Owner())
		t.del(tabAddresses, old)
	}
	if len(users) == 0 || !users[0].Spec.KeepAddress {
		return nil
	}
	if err := overlap(users); err != nil && t.asks {
		return err
	}
	a := model.Address{ID: keeper, Project: users[0].Project, From: t.now}
	if had {
		a = *old
	}
	_, a.Name = t.keeper(users[0])
	a.Until = a.From.Add(time.Nanosecond)
	for _, r := range users {
		if until := addressUntil(r); until.After(a.Until) {
			a.Until = until
		}
	}
	if had && !longer {
		a.Until = model.Earliest(a.Until, old.Until)
	}
	if had && a == *old {
		return nil
	}
	b, before := addressBookings(&a)[0], t.unbookAll(a.Owner())
	if !had || a.Until.After(old.Until) {
		if err := t.checkAddressRoom(a.Name, b, before); err != nil {
			return err
		}
	}
	if !had {
		if err := t.promiseAddress(&a, users[0]); err != nil {
			return err
		}
	}
	t.book(b)
	t.put(tabAddresses, &a)
	return nil
}

// holdAddress books a promised address for as long as its keeper may need it, and asks for no room.
func (t *tx) holdAddress(a model.Address) {
	for _, r := range t.usersOfAddress(a.ID) {
		a.Until = model.Latest(a.Until, addressUntil(r))
	}
	t.unbookAll(a.Owner())
	t.put(tabAddresses, &a)
	t.book(addressBookings(&a)[0])
}

// overlap returns an error if two reservations would need their common address at once.
func overlap(users []*model.Reservation) error {
	var last *model.Reservation
	for _, r := range users {
		if r.State != api.StateBooked && !r.Running() && !r.InGrace() {
			continue
		}
		if last != nil && r.Provision.Before(model.HeldUntil(last)) {
			return &AddressError{Overlap: true, Reason: fmt.Sprintf("%s needs the address until %s, and the provisioning of %s begins at %s",
				last.Name, model.HeldUntil(last).Format(time.RFC3339), r.Name, r.Provision.Format(time.RFC3339))}
		}
		last = r
	}
	return nil
}

// checkAddressRoom returns an error if the pools are used up at some time of an address's booking. had is
// what its owner held before.
func (t *tx) checkAddressRoom(name string, b *Booking, had []*Booking) error {
	m, err := t.meta()
	if err != nil {
		return err
	}
	line, have := t.window(b).line, m.Pools.Capacity()
	if t.checkRoom(b, &line, have, own{had: had}) == nil {
		return nil
	}
	full := t.now
	for s := range line.Within(ahead(b, t.now)) {
		if !calendar.Fits(b.Amounts, have.Minus(s.Amounts)) {
			full = time.Unix(0, max(s.At, t.now.UnixNano())).UTC()
			break
		}
	}
	return &AddressError{Reason: fmt.Sprintf("%s would hold one of the %s from now until %s, and at %s all %d are promised",
		name, m.Pools.Scarcest(), b.Until.Format(time.RFC3339), full.Format(time.RFC3339), m.Pools.Clusters())}
}

// promiseAddress chooses the address of a new promise. r is the keeper's first reservation.
func (t *tx) promiseAddress(a *model.Address, r *model.Reservation) (err error) {
	if err := t.checkAddressQuota(a.Project, t.now); err != nil && !t.approved {
		return err
	}
	if a.Value, err = t.nextAddress(); err == nil {
		t.emit(r.ID, "", event.PublicAddressPromised{Name: a.Name, Address: a.Value})
	}
	return err
}

// checkAddressQuota refuses one more promise to a project that has as many as it may have clusters at once.
// Short slots one after another would take the whole pool otherwise.
func (x reader) checkAddressQuota(project string, now time.Time) error {
	p, ok := x.limited(project)
	if !ok {
		return nil
	}
	n := int64(0)
	for a := range scan[model.Address](x, tabAddresses, "id", "") {
		if a.Promised() && a.Project == project {
			n++
		}
	}
	line := capacityOf(p.Quota, limitsOf)
	if most := line.At(now.UnixNano())[calendar.Units]; n >= most {
		return &LimitError{Project: project, Limit: LimitQuota, Reason: fmt.Sprintf(
			"would keep a public address, and the project keeps %d beside it; it may keep one for each cluster of its quota, which is %s", n, quotaText(calendar.Units, most))}
	}
	return nil
}

// claims reports whether an address is leased or promised, and whether somebody prefers it.
func (x reader) claims(value string) (taken, preferred bool) {
	_, taken = first[model.Lease](x, tabLeases, "id", key(LeasePublic, value))
	for a := range scan[model.Address](x, tabAddresses, "value", key(value)) {
		taken, preferred = taken || a.Promised(), true
	}
	return taken, preferred
}

// nextAddress returns the next free address for a frontend. It is behind NAT only if no other one is free.
func (t *tx) nextAddress() (string, error) {
	m, err := t.meta()
	if err != nil {
		return "", err
	}
	p := m.Pools.joined(LeasePublic)
	found := t.freeAddress(p, func(address string) bool { return !m.Pools.BehindNAT(address) })
	if found == "" {
		found = t.freeAddress(p, m.Pools.BehindNAT)
	}
	if found == "" {
		return "", fmt.Errorf("find 1 free of %s: %w", p.kind, ErrPoolEmpty)
	}
	t.state.LastPublic = found
	return found, nil
}

// freeAddress returns the next free address that is wanted, if possible one that nobody prefers. It returns "" if
// there is none.
func (t *tx) freeAddress(p pool, wanted func(address string) bool) (found string) {
	start := uint64(0)
	if i, ok := p.number(t.state.LastPublic); ok {
		start = i + 1
	}
	for i := range p.size {
		value := p.name((start + i) % p.size)
		if !wanted(value) {
			continue
		}
		taken, preferred := t.claims(value)
		if !taken && !preferred {
			return value
		}
		if !taken {
			found = cmp.Or(found, value)
		}
	}
	return found
}

// addressFor returns the public address for a frontend that has none. publics is the pool.
func (t *tx) addressFor(r *model.Reservation, publics pool) (string, error) {
	id, _ := t.keeper(r)
	if r.Spec.KeepAddress {
		return t.promisedAddress(id)
	}
	old, had := first[model.Address](t.reader, tabAddresses, "id", key(id))
	if !had {
		return t.nextAddress()
	}
	inPool := publics.has(old.Value)
	if inPool {
		if taken, _ := t.claims(old.Value); !taken {
			return old.Value, nil
		}
	}
	value, err := t.nextAddress()
	if err == nil {
		r.FormerAddress = old.Value
		t.emit(r.ID, "", event.PublicAddressChanged{Cluster: r.Name, Address: value, Former: old.Value, Taken: inPool})
	}
	return value, err
}

// promisedAddress returns the address that is promised to a keeper, once no frontend has it. An earlier date
// gives it up as soon as its frontend is gone, also if a dead host holds its other identifiers back.
func (t *tx) promisedAddress(keeper string) (string, error) {
	if err := t.keepAddress(keeper, t.asks); err != nil { // the same command may have booked it
		return "", err
	}
	a, ok := first[model.Address](t.reader, tabAddresses, "id", key(keeper))
	if !ok {
		return "", fmt.Errorf("address of %s: %w", keeper, ErrNotFound)
	}
	l, leased := first[model.Lease](t.reader, tabLeases, "id", key(LeasePublic, a.Value))
	if !leased {
		return a.Value, nil
	}
	old, err := t.reservation(l.Reservation)
	if err != nil {
		return "", err
	}
	if old.HeldNetwork != nil { // its frontend is fenced
		r, held := clone(old), *old.HeldNetwork
		held.PublicIP, r.HeldNetwork = "", &held
		t.del(tabLeases, l)
		t.save(r)
		return a.Value, nil
	}
	if !old.NodesGone || old.Nodes[0].State != model.NodeGone {
		return "", fmt.Errorf("the frontend of %s still has the address %s: %w", old.Name, a.Value, ErrPoolEmpty)
	}
	r := clone(old)
	r.Nodes[0].PublicIP = ""
	t.del(tabLeases, l)
	t.save(r)
	return a.Value, nil
}

// preferAddress notes the address that a reservation gives back. reconcileAddresses drops the note if nothing
// comes after the reservation.
func (t *tx) preferAddress(r *model.Reservation) {
	hasAddress := len(r.Nodes) > 0 && r.Nodes[0].PublicIP != ""
	if !t.has(keptAddresses) || r.Spec.KeepAddress || !hasAddress {
		return
	}
	a := model.Address{Project: r.Project, Value: r.Nodes[0].PublicIP}
	a.ID, a.Name = t.keeper(r)
	t.unbookAll(a.Owner()) // the note replaces a promise if a restore has taken the address away
	t.put(tabAddresses, &a)
}

// PromisedAddress returns the promise of a live reservation's public address.
func (v *View) PromisedAddress(r *model.Reservation) (model.Address, bool) {
	if r.Spec.KeepAddress && r.Live() {
		id, _ := v.keeper(r)
		if a, ok := first[model.Address](v.reader, tabAddresses, "id", key(id)); ok {
			return *a, true
		}
	}
	return model.Address{}, false
}

// LastEndWithAddress returns the latest end, at most to, until which a reservation can keep its promised address.
func (v *View) LastEndWithAddress(r *model.Reservation, to time.Time) time.Time {
	a, ok := v.PromisedAddress(r)
	if !ok {
		return to
	}
	for _, next := range v.usersOfAddress(a.ID) {
		if next.State == api.StateBooked && next.Start.After(r.Start) {
			to = model.Earliest(to, r.End.Add(next.Provision.Sub(model.HeldUntil(r))))
		}
	}
	m, _ := v.Meta()
	line := v.line(Identifiers)
	for s := range line.Within(calendar.Instant(a.Until), calendar.Instant(Forever)) {
		if !calendar.Fits(model.ClusterNeeds(), m.Pools.Capacity().Minus(s.Amounts)) {
			return model.Earliest(to, r.End.Add(time.Unix(0, s.At).Sub(addressUntil(r))))
		}
	}
	return to
}

// PromisedAddresses returns all addresses that are promised.
func (v *View) PromisedAddresses() []model.Address {
	return slices.DeleteFunc(list(scan[model.Address](v.reader, tabAddresses, "value", "")), func(a model.Address) bool { return !a.Promised() })
}

// addressOverruns returns the bookings of addresses whose keepers are late in ending.
func (v *View) addressOverruns() (out []Booking) {
	for _, a := range v.PromisedAddresses() {
		if !a.Until.After(v.st.Clock) {
			out = append(out, v.BookingsOf(a.Owner())...)
		}
	}
	return out
}

// RestingAddresses returns a lease for each promised address that no frontend has. It names the first
// reservation that may use the address.
func (v *View) RestingAddresses() (out []model.Lease) {
	for _, a := range v.PromisedAddresses() {
		_, leased := first[model.Lease](v.reader, tabLeases, "id", key(LeasePublic, a.Value))
		if users := v.usersOfAddress(a.ID); !leased && len(users) > 0 {
			out = append(out, model.Lease{Kind: LeasePublic, Value: a.Value, Reservation: users[0].ID})
		}
	}
	return out
}

// checkAddresses checks that a keeper has the address that is promised to it, that nobody else has, and that
// no row outlives its keeper.
func (v *View) checkAddresses() error {
	m, _ := v.Meta()
	promised := map[string]string{} // keepers by address
	for a := range scan[model.Address](v.reader, tabAddresses, "id", "") {
		users := v.usersOfAddress(a.ID)
		_, known := m.Pools.publicPart(a.Value)
		switch {
		case len(users) == 0 || users[0].Spec.KeepAddress != a.Promised():
			return fmt.Errorf("address %+v is of nobody who wants it", a)
		case !a.Promised():
			continue
		case promised[a.Value] != "" || !known:
			return fmt.Errorf("address %s is promised twice, or is not in the pool", a.Value)
		}
		if err := overlap(users); err != nil {
			return err
		}
		promised[a.Value] = a.ID
	}
	for _, r := range v.live() {
		id, _ := v.keeper(&r)
		has := r.Nodes[0].PublicIP
		if to := promised[has]; to != "" && to != id {
			return fmt.Errorf("reservation %s has the address %s, which is promised to %s", r.ID, has, to)
		}
		a, _ := v.PromisedAddress(&r)
		if r.Spec.KeepAddress && (r.State == api.StateBooked || r.Running()) && (a.Until.Before(model.HeldUntil(&r)) || r.Bound && has != a.Value) {
			return fmt.Errorf("reservation %s keeps its address, has %q, and is promised %+v", r.ID, has, a)
		}
	}
	return nil
}
