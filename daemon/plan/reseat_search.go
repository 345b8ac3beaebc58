package plan

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// wanted is the room that a reservation needs: for one of the requests, best first, and the bridge.
type wanted struct {
	id       string             // the reservation, which does not move itself
	held     []calendar.Booking // its bookings until its own command is applied
	requests []placement.Request
	bridge   []calendar.Booking // storage that it needs until the request begins; a disk that moves needs only that
}

// place places a request on an inventory without held. It returns its bookings and the bridge.
func (w *wanted) place(inv *placement.Inventory, q placement.Request) ([]calendar.Booking, error) {
	for _, b := range w.bridge {
		if free, _ := inv.Free(b.Host, b.From, b.Until); !calendar.Fits(b.Amounts, free) {
			return nil, &placement.NoFit{}
		}
	}
	if len(q.Nodes) == 0 {
		return w.bridge, nil
	}
	plan, err := inv.Plan(q)
	if err != nil {
		return nil, err
	}
	return append(plan.Bookings(q), w.bridge...), nil
}

// movable is a promise that may move. load sets held and request, without identifiers: these do
// not move, and have by far the longest timeline.
type movable struct {
	r       model.Reservation
	held    []calendar.Booking
	request placement.Request // pinned to its seats
	before  *movable          // the promise as the state has it, if this plan has moved it already
}

func (p *movable) load(v *fsm.View) {
	if p.held == nil {
		p.held = withoutIdentifiers(v.BookingsOf(p.r.ID))
		p.request = placeRequest(nodeRequests(p.r.Nodes, true), timesOf(&p.r))
		p.request.Clusters, p.request.HomeStore = 0, homeStore(v, &p.r.Spec)
	}
}

func withoutIdentifiers(list []calendar.Booking) []calendar.Booking {
	return slices.DeleteFunc(list, func(b calendar.Booking) bool { return b.Host == calendar.IdentifiersHost })
}

// moveSearch looks for promises whose move makes room for a reservation. It reads a snapshot and
// holds no lock. Its result depends on that snapshot alone.
type moveSearch struct {
	v      *fsm.View
	inv    *placement.Inventory // with the reservation's own bookings; never written to
	others *placement.Inventory // without them
	want   wanted
	now    time.Time
	from   time.Time // only bookings within [from, until) may be in the way
	until  time.Time
	limits searchLimits
	way    *givingWay // nil unless the search is for the move of a node or a disk

	known     map[string]*movable         // by id; nil if the reservation may not move
	bookings  map[string][]movableBooking // by host
	read      int                         // number of these bookings
	hosts     []placement.Host
	stuck     map[*movable]bool // promises for which no other seats were found
	displaced map[*movable]bool // promises taken off their hosts in this attempt
	tries     int               // promises taken off their hosts in all attempts
}

// movableBooking is a booking of a promise that may move.
type movableBooking struct {
	promise *movable
	calendar.Booking
}

func newMoveSearch(v *fsm.View, inv *placement.Inventory, w wanted, now time.Time) *moveSearch {
	s := &moveSearch{v: v, inv: inv, others: inv.Clone(), want: w, now: now, limits: searchLimits{MovesMax, moveTriesMax},
		known: map[string]*movable{}, bookings: map[string][]movableBooking{}, stuck: map[*movable]bool{}}
	s.others.Remove(w.held...)
	for i, q := range w.requests {
		if i == 0 || q.From.Before(s.from) {
			s.from = q.From
		}
		s.until = latest(s.until, q.RetainedUntil())
	}
	for _, b := range w.bridge {
		s.from = earliest(s.from, b.From)
	}
	return s
}

// find returns moves that make room for one of the requests.
func (s *moveSearch) find() (relocations, bool) {
	for _, q := range s.want.requests {
		s.tries, s.stuck = 0, map[*movable]bool{}
		if m, ok := s.search(q); ok {
			return m, true
		}
	}
	return nil, false
}

// search displaces promises until the request fits, and finds them other seats around it. A
// promise without other seats stays where it is, and the search begins again.
func (s *moveSearch) search(q placement.Request) (relocations, bool) {
	for s.tries < s.limits.tries {
		displaced, booked := s.displace(q)
		if booked == nil {
			return nil, false
		}
		m, stuck := s.seat(displaced, booked)
		if stuck != nil {
			s.stuck[stuck] = true
			continue
		}
		inv := s.others.Clone()
		m.book(inv)
		if _, err := s.want.place(inv, q); err != nil { // after the moves, hosts are tried in another order
			return nil, false
		}
		return m, true
	}
	return nil, false
}

// displace takes promises off their hosts until the request fits. It returns them and the request's
// bookings, which are nil if the request never fits.
func (s *moveSearch) displace(q placement.Request) (displaced []*movable, booked []calendar.Booking) {
	s.displaced = map[*movable]bool{}
	inv := s.others.Across(q).Clone()
	leave := func(list []*movable) bool {
		s.tries += len(list) * (1 + len(q.Nodes)/moveTryNodes)
		for _, p := range list {
			p.load(s.v)
			s.displaced[p] = true
			displaced = append(displaced, p)
		}
		inv.Remove(heldBy(list)...)
		return len(displaced) <= s.limits.moves && s.tries <= s.limits.tries
	}
	needs := s.pinnedNeeds(q)
	for _, host := range slices.Sorted(maps.Keys(needs)) {
		list, ok := s.choose(inv, host, needs[host])
		if !ok || !leave(list) {
			return nil, nil
		}
	}
	for round := 0; ; round++ {
		booked, err := s.want.place(inv, q)
		// In round 0 all of them were on hosts that the request is pinned to. To spare one of many is not worth its time.
		if err == nil && (round == 0 || len(displaced) > MovesMax) {
			return displaced, booked
		} else if err == nil {
			return s.spare(inv, q, displaced, booked)
		}
		var no *placement.NoFit
		if !errors.As(err, &no) || !wantsRoom(no) || round == 0 && len(s.stuck) == 0 && s.hopeless(inv, q, no) {
			return nil, nil
		}
		list := s.chooseForNode(inv, q, no.Shortages[0])
		if len(list) == 0 || !leave(list) {
			return nil, nil
		}
	}
}

// spare puts back the promises that did not have to leave. It returns the others and the request's
// bookings.
func (s *moveSearch) spare(inv *placement.Inventory, q placement.Request, displaced []*movable, booked []calendar.Booking) ([]*movable, []calendar.Booking) {
	for i := 0; i < len(displaced) && len(displaced) > 1; {
		with := inv.Clone()
		with.Add(displaced[i].held...)
		if b, err := s.want.place(with, q); err == nil {
			inv, booked = with, b
			displaced = slices.Delete(slices.Clone(displaced), i, i+1)
			continue
		}
		i++
	}
	return displaced, booked
}

// seat finds seats for displaced promises. They move before the reservation changes, so both its old
// and its new bookings are in their way. First each promise returns to its old seats if these are
// free. Then the others choose, in the order in which they were booked. stuck is a promise that
// finds no seats.
func (s *moveSearch) seat(displaced []*movable, booked []calendar.Booking) (m relocations, stuck *movable) {
	seated := seating{base: s.inv.Clone(), seats: map[*movable][]calendar.Booking{}}
	seated.base.Remove(heldBy(displaced)...)
	seated.base.Add(withoutIdentifiers(calendar.Beyond(booked, s.want.held))...)
	displaced = slices.SortedFunc(slices.Values(displaced), byRank)
	displaced = slices.DeleteFunc(displaced, func(p *movable) bool {
		_, same := unpinFull(seated.around(p), p.request)
		if same {
			seated.seats[p] = p.held
		}
		return same
	})
	for _, p := range displaced {
		inv := seated.around(p)
		q, _ := unpinFull(inv, p.request)
		plan, err := s.planPromise(inv, q)
		if err != nil {
			return nil, p
		}
		seated.seats[p] = plan.Bookings(q)
		m = append(m, relocation{promise: p, plan: plan, booked: seated.seats[p]})
	}
	return m, nil
}

func heldBy(promises []*movable) (held []calendar.Booking) {
	for _, p := range promises {
		held = append(held, p.held...)
	}
	return held
}

// seating has the bookings of some promises apart from an inventory. To add each to it would copy whole timelines.
type seating struct {
	base  *placement.Inventory
	seats map[*movable][]calendar.Booking
}

// around returns the inventory with all promises but one. It may be asked only about that one's time.
func (s *seating) around(p *movable) *placement.Inventory {
	from, until := p.request.From, p.request.RetainedUntil()
	var meanwhile []calendar.Booking
	for other, bookings := range s.seats {
		if q := &other.request; other != p && q.From.Before(until) && from.Before(q.RetainedUntil()) {
			meanwhile = append(meanwhile, bookings...)
		}
	}
	if len(meanwhile) == 0 {
		return s.base
	}
	inv := s.base.Clone()
	inv.AddDuring(from, until, meanwhile...)
	return inv
}

func (s *moveSearch) planPromise(inv *placement.Inventory, q placement.Request) (placement.Plan, error) {
	if s.way != nil {
		return s.way.planPromise(inv, q)
	}
	return planNear(inv, q)
}

// planNear places a promise on the hosts that it is pinned to, or else anywhere.
func planNear(inv *placement.Inventory, q placement.Request) (placement.Plan, error) {
	q.Brief = true
	if plan, err := inv.Plan(q); err == nil {
		return plan, nil
	}
	return inv.Plan(unpinned(q, false))
}

// unpinFull returns a request without its pins to hosts that have no room for it. same is true if
// all of them have.
func unpinFull(inv *placement.Inventory, q placement.Request) (out placement.Request, same bool) {
	nodes, disks := map[string]bool{}, map[string]bool{}
	for host, needs := range pinnedNeeds(q) {
		for _, n := range needs {
			if none(n.lack(inv, host)) {
				continue
			}
			if !none(n.Only(calendar.ByDisk)) {
				disks[host] = true
			} else {
				holder, _ := calendar.HolderOf(host)
				nodes[holder] = true
			}
		}
	}
	if len(nodes)+len(disks) == 0 {
		return q, true
	}
	q.Nodes = slices.Clone(q.Nodes)
	for i := range q.Nodes {
		n := &q.Nodes[i]
		node, disk := nodes[n.Host], disks[n.Storage]
		if node || disk && n.Local {
			n.Host = ""
		}
		if disk || node && n.Local {
			n.Storage = ""
		}
	}
	return q, false
}

// byRank compares promises by when they were booked, as Rank does.
func byRank(a, b *movable) int {
	return cmp.Or(a.r.Created.Compare(b.r.Created), cmp.Compare(a.r.ID, b.r.ID))
}

// movable returns the promise with an id. It returns nil for an offer's hold, and for a
// reservation that has begun, is about to begin, has disks or is very large.
func (s *moveSearch) movable(id string) *movable {
	if p, ok := s.known[id]; ok {
		return p
	}
	s.known[id] = nil
	r, ok := s.v.Reservation(id)
	if !ok || id == s.want.id || r.State != api.StateBooked || r.Bound || r.Kept || !r.ParkedAt.IsZero() ||
		!r.Provision.After(s.now.Add(MoveSoon)) || len(r.Nodes) > moveNodesMax {
		return nil
	}
	p := &movable{r: r}
	s.known[id] = p
	return p
}

// bookingsOn returns the bookings of movable promises on a host, ordered as byRank orders the promises.
func (s *moveSearch) bookingsOn(host string) []movableBooking {
	list, ok := s.bookings[host]
	if ok || s.read > moveBookingsMax {
		return list
	}
	for _, b := range s.v.BookingsOn(host, s.from, s.until) {
		if p := s.movable(b.Owner); p != nil && p.before == nil {
			list = append(list, movableBooking{p, b})
		}
	}
	if s.way != nil {
		list = append(list, s.way.bookingsOn(host, s.from, s.until)...)
	}
	slices.SortFunc(list, func(a, b movableBooking) int {
		return cmp.Or(byRank(a.promise, b.promise), a.From.Compare(b.From), a.Until.Compare(b.Until))
	})
	s.bookings[host], s.read = list, s.read+len(list)
	return list
}

// staying returns the bookings on a host of promises that could still leave it.
func (s *moveSearch) staying(host string) []movableBooking {
	var out []movableBooking
	for _, b := range s.bookingsOn(host) {
		if !s.displaced[b.promise] && !s.stuck[b.promise] {
			out = append(out, b)
		}
	}
	return out
}

// chooseForNode chooses a host and the promises that have to leave it, so that it has room for
// one more of the nodes that are short. It prefers the fewest promises, then the smallest.
func (s *moveSearch) chooseForNode(inv *placement.Inventory, q placement.Request, short placement.Shortage) []*movable {
	var best []*movable
	size := 0
	for _, x := range s.near(inv, q, short) {
		list, ok := s.choose(inv, x.host, []need{x.need})
		if !ok || len(list) == 0 {
			continue
		}
		nodes := 0
		for _, p := range list {
			nodes += len(p.r.Nodes)
		}
		if best == nil || cmp.Or(cmp.Compare(len(list), len(best)), cmp.Compare(nodes, size)) < 0 {
			best, size = list, nodes
		}
	}
	return best
}

// hopeless reports whether the request would not even fit if all promises left the hosts that are
// looked at.
func (s *moveSearch) hopeless(inv *placement.Inventory, q placement.Request, no *placement.NoFit) bool {
	var all []calendar.Booking
	seen := map[string]bool{}
	for _, short := range no.Shortages {
		for _, x := range s.near(inv, q, short) {
			if seen[x.host] {
				continue
			}
			seen[x.host] = true
			for _, b := range s.staying(x.host) {
				all = append(all, b.Booking)
			}
		}
	}
	if len(all) == 0 {
		return true
	}
	emptied := inv.Clone()
	emptied.Remove(all...)
	_, err := s.want.place(emptied, q)
	return err != nil
}
