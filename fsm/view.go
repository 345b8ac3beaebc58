package fsm

import (
	"iter"
	"math"
	"slices"
	"strings"
	"time"

	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// View is the state at one index. It is immutable and safe for concurrent use. The results of its
// methods share memory with the state: never write to their slices and maps. Lists are in a fixed
// order.
type View struct {
	reader
	st      stateRow
	changes *changeLog
}

// Index returns the Raft index of the last command applied.
func (v *View) Index() uint64 { return v.st.Index }

// Clock returns the state's time. It is never earlier than any leader's stamp so far.
func (v *View) Clock() time.Time { return v.st.Clock }

// Meta returns the record about the whole; false before ClusterInit.
func (v *View) Meta() (Meta, bool) { return get[Meta](v.reader, tabMeta, theOne) }

func get[T any](r reader, tab table[T], k string) (T, bool) {
	if row, ok := first(r, tab, "id", k); ok {
		return *row, true
	}
	var zero T
	return zero, false
}

func list[T any](seq func(func(*T) bool)) []T {
	rows := all(seq) // rows are large, so they are copied only once their number is known
	out := slices.Grow([]T(nil), len(rows))
	for _, row := range rows {
		out = append(out, *row)
	}
	return out
}

// Host returns one host by id.
func (v *View) Host(id string) (model.Host, bool) {
	return get[model.Host](v.reader, tabHosts, key(id))
}

// HostByName returns one host by name.
func (v *View) HostByName(name string) (model.Host, bool) {
	if h, ok := first[model.Host](v.reader, tabHosts, "name", key(name)); ok {
		return *h, true
	}
	return model.Host{}, false
}

// Hosts returns all hosts by id.
func (v *View) Hosts() []model.Host {
	out := slices.Grow([]model.Host(nil), v.count(tabHosts))
	for h := range scan[model.Host](v.reader, tabHosts, "id", "") {
		out = append(out, *h)
	}
	return out
}

// EachHost yields all hosts without copying them. They must not be changed.
func (v *View) EachHost() iter.Seq[*model.Host] { return scan(v.reader, tabHosts, "id", "") }

// HostStatus returns the host's last report; false if it never made one.
func (v *View) HostStatus(host string) (model.HostStatus, bool) {
	r, ok := first[reportRow](v.reader, tabReports, "id", key(host))
	if !ok {
		return model.HostStatus{}, false
	}
	s := model.HostStatus{Host: host, Applied: r.Applied, Time: r.Time}
	for o := range scan[objectRow](v.reader, tabObjects, "id", key(host)) {
		s.Objects = append(s.Objects, o.Object)
	}
	return s, true
}

// Object returns a host's last report about one object.
func (v *View) Object(host, kind, id string) (model.Object, bool) {
	o, ok := v.object(host, kind, id)
	if !ok {
		return model.Object{}, false
	}
	return o.Object, true
}

func (r reader) object(host, kind, id string) (*objectRow, bool) {
	return first[objectRow](r, tabObjects, "id", key(host, kind, id))
}

// Reservation returns one by id, live or closed.
func (v *View) Reservation(id string) (model.Reservation, bool) {
	return get[model.Reservation](v.reader, tabReservations, key(id))
}

// ReservationByName returns the project's live reservation of that name.
func (v *View) ReservationByName(project, name string) (model.Reservation, bool) {
	if r, ok := first[model.Reservation](v.reader, tabReservations, "name", key(project, name)); ok {
		return *r, true
	}
	return model.Reservation{}, false
}

// ReservationFilter chooses reservations. The zero value chooses all live ones.
type ReservationFilter struct {
	Project string // empty: every project
	Closed  bool   // also ended, failed and cancelled ones
	Placed  bool   // only reservations of which hosts may have something
}

// Reservations returns the reservations that a filter chooses, by id.
func (v *View) Reservations(f ReservationFilter) []model.Reservation {
	ix := "name" // that of live ones only
	switch {
	case f.Placed:
		ix = "placed"
	case f.Closed:
		ix = "id"
	}
	var out []model.Reservation
	if f.Project == "" {
		out = slices.Grow(out, v.db.by(tabReservations.name(), ix).Len())
	}
	for r := range scan[model.Reservation](v.reader, tabReservations, ix, "") {
		if f.Project == "" || f.Project == r.Project {
			out = append(out, *r)
		}
	}
	if ix == "name" {
		slices.SortFunc(out, func(a, b model.Reservation) int { return strings.Compare(a.ID, b.ID) })
	}
	return out
}

// EachReservation yields all reservations by id, also those that are over, without copying them. They
// must not be changed.
func (v *View) EachReservation() iter.Seq[*model.Reservation] {
	return scan[model.Reservation](v.reader, tabReservations, "id", "")
}

// EachLiveOf yields the live reservations of a project without copying them. They must not be changed.
func (v *View) EachLiveOf(project string) iter.Seq[*model.Reservation] {
	return scan(v.reader, tabReservations, "name", key(project))
}

// EachRunning yields the reservations whose nodes run, without copying them. They must not be changed.
func (v *View) EachRunning() iter.Seq[*model.Reservation] {
	return func(yield func(*model.Reservation) bool) {
		for r := range scan[model.Reservation](v.reader, tabReservations, "placed", "") {
			if r.Running() && !yield(r) {
				return
			}
		}
	}
}

// ReservationCount returns the number of live reservations.
func (v *View) ReservationCount() int {
	n := 0
	for range scan[model.Reservation](v.reader, tabReservations, "name", "") {
		n++
	}
	return n
}

// Volumes returns the reservation's volumes by id; with "" those of all reservations.
func (v *View) Volumes(reservation string) []model.Volume {
	if reservation == "" {
		return list(scan[model.Volume](v.reader, tabVolumes, "id", ""))
	}
	return list(scan[model.Volume](v.reader, tabVolumes, "reservation", key(reservation)))
}

// Volume returns one by id.
func (v *View) Volume(id string) (model.Volume, bool) {
	return get[model.Volume](v.reader, tabVolumes, key(id))
}

// DataVolume returns one by id.
func (v *View) DataVolume(id string) (model.DataVolume, bool) {
	return get[model.DataVolume](v.reader, tabDataVolumes, key(id))
}

// DataVolumeByName returns the project's data volume of that name.
func (v *View) DataVolumeByName(project, name string) (model.DataVolume, bool) {
	if d, ok := v.dataVolume(project, name); ok {
		return *d, true
	}
	return model.DataVolume{}, false
}

// DataCopy returns the data volume that one is being copied to.
func (v *View) DataCopy(d model.DataVolume) (model.DataVolume, bool) {
	if to, ok := v.copyOf(&d); ok {
		return *to, true
	}
	return model.DataVolume{}, false
}

// DataUsers returns the live reservations that name a data volume, by when their hosts are held.
func (v *View) DataUsers(d model.DataVolume) []model.Reservation {
	var out []model.Reservation
	for _, r := range v.usersOf(&d) {
		out = append(out, *r)
	}
	return out
}

// Leases returns all leases by kind and value.
func (v *View) Leases() []model.Lease { return list(scan[model.Lease](v.reader, tabLeases, "id", "")) }

// Tokens returns all tokens by id, expired ones too.
func (v *View) Tokens() []model.Token { return list(scan[model.Token](v.reader, tabTokens, "id", "")) }

// TokenByID returns one token, expired or not.
func (v *View) TokenByID(id string) (model.Token, bool) {
	return get[model.Token](v.reader, tabTokens, key(id))
}

// Events returns at most limit events with an index above after, oldest first: those of one
// reservation, or with "" all. Events of one index stay together, so that a caller that asks again
// after the last index misses none. For that the list may be longer than limit.
func (v *View) Events(after uint64, limit int, reservation string) []model.Event {
	if after == math.MaxUint64 {
		return nil
	}
	ix, k := "id", key(after+1)
	if reservation != "" {
		ix, k = "reservation", key(reservation, after+1)
	}
	var out []model.Event
	for e := range from[model.Event](v.reader, tabEvents, ix, k) {
		if reservation != "" && e.Reservation != reservation {
			break
		}
		if len(out) >= limit && (len(out) == 0 || out[len(out)-1].Index != e.Index) {
			break
		}
		out = append(out, *e)
	}
	return out
}

// LastEvents returns the latest events that match, oldest first. limit is more than 0.
func (v *View) LastEvents(limit int, match func(*model.Event) bool) []model.Event {
	var out []model.Event
	for e := range back[model.Event](v.reader, tabEvents, "id", "") {
		if match(e) {
			if out = append(out, *e); len(out) == limit {
				break
			}
		}
	}
	slices.Reverse(out)
	return out
}

// Bookings returns the bookings of all reservations and holds, by host. A booking that has overrun
// its time, because its host is not clean yet, lasts until a Turnaround from now.
func (v *View) Bookings() []Booking {
	var out []Booking
	for b := range scan[Booking](v.reader, tabBookings, "host", "") {
		c := *b
		if !c.Until.After(v.st.Clock) {
			c.Until = v.st.Clock.Add(model.Turnaround)
		}
		out = append(out, c)
	}
	return out
}

// BookingsOf returns the bookings of one reservation or hold, by host.
func (v *View) BookingsOf(reservation string) []Booking {
	return list(scan[Booking](v.reader, tabBookings, "id", key(reservation)))
}

// Overruns returns the bookings that are held past their time, because their hosts are not clean
// yet.
func (v *View) Overruns() []Booking {
	out := slices.Concat(v.addressOverruns(), v.overdueExtras(), v.heldNetworkOverruns())
	for r := range scan[model.Reservation](v.reader, tabReservations, "ending", "") {
		for b := range scan[Booking](v.reader, tabBookings, "id", key(r.ID)) {
			if !b.Until.After(v.st.Clock) {
				out = append(out, *b)
			}
		}
	}
	for d := range scan(v.reader, tabDataVolumes, "bookedUntil", "") {
		if d.BookedUntil().After(v.st.Clock) {
			break
		}
		out = append(out, v.BookingsOf(d.ID)...)
	}
	return out
}

// Steps returns the line of a host, or of Identifiers: the sum of its bookings over time.
func (v *View) Steps(host string) []Step {
	line := v.line(host)
	return line.Steps()
}

// ShortFor reports whether a host that has shrunk cannot carry what it has promised to an owner.
func (v *View) ShortFor(owner string, h model.Host) bool { return v.shortFor(owner, &h, v.st.Clock) }

// ChangedHosts returns the hosts whose bookings changed after a Raft index, and perhaps some that
// changed after this View. It returns false if that is not known any more: then the bookings of any
// host may have changed.
func (v *View) ChangedHosts(after uint64) ([]string, bool) { return v.changes.since(after) }

// ToBind returns the promises that are to be provisioned by a time, earliest first, at most limit.
func (v *View) ToBind(by time.Time, limit int) []model.Reservation {
	var out []model.Reservation
	for r := range scan[model.Reservation](v.reader, tabReservations, "bind", "") {
		if r.Provision.After(by) || len(out) >= limit {
			break
		}
		out = append(out, *r)
	}
	return out
}

// NextBind returns when the next promise is to be provisioned after a time.
func (v *View) NextBind(after time.Time) (time.Time, bool) {
	for r := range from[model.Reservation](v.reader, tabReservations, "bind", key(after.Add(1))) {
		return r.Provision, true
	}
	return time.Time{}, false
}

// Waitlist returns the waitlisted reservations, first come first.
func (v *View) Waitlist() []model.Reservation {
	return list(scan[model.Reservation](v.reader, tabReservations, "waiting", ""))
}

// OfSeries returns the reservations of a series by start, also those that are over.
func (v *View) OfSeries(id string) []model.Reservation {
	return list(scan[model.Reservation](v.reader, tabReservations, "series", key(id)))
}

// AllSeries returns all series by id.
func (v *View) AllSeries() []model.Series {
	return list(scan[model.Series](v.reader, tabSeries, "id", ""))
}

// Series returns one series by id.
func (v *View) Series(id string) (model.Series, bool) {
	return get[model.Series](v.reader, tabSeries, key(id))
}

// Holds returns the holds by id.
func (v *View) Holds() []model.Hold { return list(scan[model.Hold](v.reader, tabHolds, "id", "")) }

// Hold returns one hold by id.
func (v *View) Hold(id string) (model.Hold, bool) {
	return get[model.Hold](v.reader, tabHolds, key(id))
}

// HoldByKey returns the hold that answered a question with this idempotency key.
func (v *View) HoldByKey(project, idempotencyKey string) (model.Hold, bool) {
	h, ok := first[model.Hold](v.reader, tabHolds, "asked", key(project, idempotencyKey))
	if !ok || idempotencyKey == "" {
		return model.Hold{}, false
	}
	return *h, true
}

// HoldByName returns an owner's hold whose offers would have this name. If there are several, it returns
// the first by id.
func (v *View) HoldByName(project, owner, name string) (model.Hold, bool) {
	for h := range scan[model.Hold](v.reader, tabHolds, "name", key(project, name)) {
		if sameOwner(h.Owner, owner) {
			return *h, true
		}
	}
	return model.Hold{}, false
}

// OfferByID returns a held offer and its hold.
func (v *View) OfferByID(id string) (model.Hold, model.HeldOffer, bool) {
	for h := range scan[model.Hold](v.reader, tabHolds, "id", "") {
		for _, o := range h.Offers {
			if o.ID == id {
				return *h, o, true
			}
		}
	}
	return model.Hold{}, model.HeldOffer{}, false
}

// BookingsOn returns the bookings of a host that hold at some instant of [start, until).
func (v *View) BookingsOn(host string, start, until time.Time) []Booking {
	var out []Booking
	for b := range from[Booking](v.reader, tabBookings, "host", key(host, start.Add(1))) {
		if b.Host != host {
			break
		}
		if b.From.Before(until) {
			out = append(out, *b)
		}
	}
	return out
}

// OwnersOn returns the ids of the reservations and holds that have a share of the host.
func (v *View) OwnersOn(host string) []string {
	var out []string
	for b := range scan[Booking](v.reader, tabBookings, "host", key(host)) {
		out = append(out, b.Owner)
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// HostsIndex returns the Raft index of the last change to any host.
func (v *View) HostsIndex() uint64 { return v.st.HostsIndex }

// LastReady returns the reservations that became ready last, the newest first, at most limit.
func (v *View) LastReady(limit int) []model.Reservation {
	var out []model.Reservation
	for r := range back[model.Reservation](v.reader, tabReservations, "ready", "") {
		if len(out) >= limit {
			break
		}
		out = append(out, *r)
	}
	return out
}

// Used returns what is held of a host at the state's clock.
func (v *View) Used(host string) Amounts {
	now := calendar.Instant(v.st.Clock)
	line := v.lineAround(host, now, now)
	return line.At(now).Plus(v.overrun(host, v.st.Clock))
}

// NextDeadline returns when the next ClockAdvance is due; false if nothing
// waits for time.
func (v *View) NextDeadline() (time.Time, bool) {
	var at time.Time
	if v.InRecovery() {
		return at, false
	}
	sooner := func(d time.Time) {
		if at.IsZero() || d.Before(at) {
			at = d
		}
	}
	for r := range scan[model.Reservation](v.reader, tabReservations, "due", "") {
		d, _ := due(r)
		sooner(d)
		break
	}
	v.holdDeadlines(sooner)
	v.shutdownDeadlines(sooner)
	v.transferDeadlines(sooner)
	v.censusDeadline(sooner)
	v.groupsDeadline(sooner)
	tellFirst(scan(v.reader, tabPeople, "lapse", ""), lapseDue, sooner)
	v.erasureDeadlines(sooner)
	for k := range scan[keyRow](v.reader, tabKeys, "due", "") {
		sooner(k.Expires)
		break
	}
	for d := range scan[model.DataVolume](v.reader, tabDataVolumes, "due", "") {
		due, _ := dataVolumeDue(d)
		sooner(due)
		break
	}
	for t := range scan[model.Token](v.reader, tabTokens, "due", "") {
		sooner(t.Expires.Add(model.TokenGrace))
		break
	}
	return at, !at.IsZero()
}
