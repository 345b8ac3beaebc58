package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// rebook replaces everything that an owner holds, if there is room for it. When it refuses, the
// whole command must be taken back.
func (t *tx) rebook(owner string, bookings []*Booking) error {
	return t.admit(bookings, t.unbookAll(owner))
}

// admit books, or returns an error if a host has too little at any instant. It decides by
// calendar.Fits, as placement does for the plan.
//
// had is what the owner held before. The owner may keep it, also of a host that is overbooked by
// now: to be renamed or shortened must not cost a reservation its place.
func (t *tx) admit(bookings, had []*Booking) error {
	t.asks = true
	for i, b := range bookings {
		have, err := t.capacity(b.Host)
		if err != nil {
			return err
		}
		w := t.window(b)
		// An extra worker that its host has not removed in time asks for nothing new.
		overdue := t.has(overdueBookings) && !b.Until.After(t.now) && slices.ContainsFunc(had, func(o *Booking) bool { return *o == *b })
		if err := t.checkRoom(b, &w.line, have, own{had, bookings[:i]}); err != nil && !overdue {
			return err
		}
		t.bookIn(b, w)
	}
	return nil
}

// own holds the bookings that an owner may keep: its old ones, minus those that it has made again already.
type own struct{ had, again []*Booking }

func (o own) at(host string, instant int64) Amounts {
	sum := func(bookings []*Booking) (sum Amounts) {
		for _, b := range bookings {
			if b.Host == host && calendar.Instant(b.From) <= instant && instant < calendar.Instant(b.Until) {
				sum = sum.Plus(b.Amounts)
			}
		}
		return sum
	}
	return sum(o.had).Minus(sum(o.again)).Max(Amounts{})
}

// checkRoom returns an error if a booking does not fit beside what is held already, from now on.
// line is that of the booking's host, have the host's capacity.
func (t *tx) checkRoom(b *Booking, line *calendar.Line, have Amounts, kept own) error {
	from, until := ahead(b, t.now)
	var late Amounts
	if !b.From.After(t.now) {
		late = t.overrun(b.Host, t.now)
	}
	if calendar.Fits(b.Amounts, have.Minus(line.Peak(from, until)).Minus(late)) {
		return nil
	}
	// It may fit all the same: late bookings are gone after a while, and the owner may keep what it
	// had.
	for s := range line.Within(from, until) {
		if err := t.checkInstant(b, &s, late, have, kept); err != nil {
			return err
		}
	}
	for _, o := range kept.had { // between steps, what the owner had changes at these instants
		for _, at := range []int64{calendar.Instant(o.From), calendar.Instant(o.Until)} {
			if o.Host != b.Host || at <= from || at >= until {
				continue
			}
			s := Step{At: at}
			if i := line.Find(at); i >= 0 {
				s = line.Steps()[i]
				s.At = at
			}
			if err := t.checkInstant(b, &s, late, have, kept); err != nil {
				return err
			}
		}
	}
	return nil
}

// ahead returns the time of a booking from now on. Of a booking that is over it is the present
// instant.
func ahead(b *Booking, now time.Time) (from, until int64) {
	from = max(calendar.Instant(b.From), calendar.Instant(now))
	return from, max(calendar.Instant(b.Until), from+1)
}

// checkInstant does the same for one instant, that of a step. late is held by others past their
// time. They are expected to be gone a Turnaround from now.
func (t *tx) checkInstant(b *Booking, s *Step, late, have Amounts, kept own) error {
	free := have.Minus(s.Amounts)
	if s.At < calendar.Instant(t.now.Add(model.Turnaround)) {
		free = free.Minus(late)
	}
	want := b.Amounts.Above(kept.at(b.Host, s.At))
	if calendar.Fits(want, free) {
		return nil
	}
	lack := calendar.Lack(want, free)
	for r := range calendar.Resources {
		if lack[r] > 0 {
			_, kind := calendar.HolderOf(b.Host)
			return fmt.Errorf("%s has %d of %d %s free at %s, %d are wanted: %w", t.holder(b.Host), free[r], have[r], cmp.Or(string(kind), r.Info().Counts),
				time.Unix(0, s.At).UTC().Format(time.RFC3339), want[r], ErrNoCapacity)
		}
	}
	return nil
}

// capacity returns what a host or a stock has. Of Identifiers it is the number of clusters that the pools
// allow at once.
func (t *tx) capacity(id string) (Amounts, error) {
	if host, kind := calendar.HolderOf(id); host != Identifiers {
		h, err := t.host(host)
		if err != nil {
			return Amounts{}, err
		} else if kind != "" {
			return h.Stock(kind), nil
		}
		return h.Capacity(), nil
	}
	m, err := t.meta()
	if err != nil {
		return Amounts{}, err
	}
	return m.Pools.Capacity(), nil
}

// holder returns the name of a host, or of the pool of identifiers, for messages.
func (t *tx) holder(id string) string {
	host, _ := calendar.HolderOf(id)
	if host == Identifiers {
		return "the pool of identifiers"
	}
	return "host " + t.hostName(host)
}

// overrun returns what is still held of a host past its time, by reservations that are ending and
// not yet clean. Their bookings come first, because a host's bookings are ordered by Until. An
// offer that is held runs nothing, so it does not count, whenever its slot is.
func (r reader) overrun(host string, clock time.Time) (sum Amounts) {
	for b := range scan[Booking](r, tabBookings, "host", key(host)) {
		if b.Until.After(clock) {
			break
		}
		if IsMaintenance(b) { // it runs nothing
			continue
		}
		if _, held := first[model.Hold](r, tabHolds, "id", key(b.Owner)); !held {
			sum = sum.Plus(b.Amounts)
		}
	}
	return sum
}

// shortFor reports whether a host that has shrunk cannot carry what it has promised to an owner: at
// some instant from now on it is overbooked, of a resource that the owner holds then.
func (r reader) shortFor(owner string, h *model.Host, now time.Time) bool {
	for b := range scan[Booking](r, tabBookings, "id", key(owner, h.ID)) {
		line, own := r.window(b).line, b.Amounts
		if len(h.Maintenance) > 0 {
			line = r.usedLine(h)
		}
		if !calendar.Fits(own, h.Capacity().Minus(line.Peak(ahead(b, now))).Plus(own)) {
			return true
		}
	}
	for b := range scan[Booking](r, tabBookings, "id", key(owner)+calendar.Kind("").StockOf(h.ID)) {
		_, kind := calendar.HolderOf(b.Host)
		if line := r.window(b).line; !calendar.Fits(line.Peak(ahead(b, now)), h.Stock(kind)) {
			return true
		}
	}
	return false
}
