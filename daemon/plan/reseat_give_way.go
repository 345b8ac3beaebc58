package plan

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// returnExpected is how long a host is expected to stay out of service if no end is planned: a weekend, and a day for
// its repair. Only promises that begin later may take the room that its nodes leave.
const returnExpected = 3 * 24 * time.Hour

// givingWayLimits are higher than those of a request, because all dates of a series may be in the way of one node.
var givingWayLimits = searchLimits{moves: model.SeriesMax, tries: 4 * model.SeriesMax}

// givingWay has the promises that one plan moves for nodes or disks which must leave their hosts.
type givingWay struct {
	moved   []*movable           // with their new seats
	returns map[string]time.Time // when the hosts that are left are expected back
}

// clone returns a copy to which other moves can be added.
func (g *givingWay) clone() *givingWay {
	return &givingWay{moved: slices.Clone(g.moved), returns: maps.Clone(g.returns)}
}

// leave notes that something leaves a host, which promises may have once it is back.
func (g *givingWay) leave(v *fsm.View, h *model.Host, now time.Time) {
	unfit := cmp.Or(oddNetwork(*h, commonNetwork(v)), besideSharedStore(v, h), withoutKVM(v, h))
	if _, noted := g.returns[h.ID]; noted || unfit != "" || h.Status == model.HostForgotten {
		return
	}
	if g.returns == nil {
		g.returns = map[string]time.Time{}
	}
	g.returns[h.ID] = expectedBack(h, now)
}

// expectedBack returns when a host that is out of service, or is about to be drained, will be in service again.
func expectedBack(h *model.Host, now time.Time) time.Time {
	if back, planned := h.BackAt(); planned && back.After(now) {
		return back
	}
	if !h.IsCordoned() && h.DrainsOnlyForReboot() {
		return now.Add(RebootExpected)
	}
	return now.Add(returnExpected)
}

// search returns a search that goes on from the moves so far, which inv has already.
func (g *givingWay) search(v *fsm.View, inv *placement.Inventory, w wanted, now time.Time) *moveSearch {
	s := newMoveSearch(v, inv, w, now)
	s.way, s.limits = g, givingWayLimits
	s.limits.moves = min(s.limits.moves, model.MovesMax-len(g.moved))
	for _, p := range g.moved {
		s.known[p.r.ID] = p
	}
	return s
}

// planPromise places a promise that gives way. It may keep seats on hosts that are out of service. It gets new ones on
// the hosts that are left only if no others have room.
func (g *givingWay) planPromise(inv *placement.Inventory, q placement.Request) (placement.Plan, error) {
	q.Stay = true
	plan, err := planNear(inv, q)
	if err == nil {
		return plan, nil
	}
	var back []string
	for host, at := range g.returns {
		if !q.From.Before(at) {
			back = append(back, host)
		}
	}
	if len(back) == 0 {
		return plan, err
	}
	return planNear(inv.With(back), q)
}

// add adds the moves that a search has found, and makes them on an inventory.
func (g *givingWay) add(m relocations, inv *placement.Inventory) {
	m.book(inv)
	for _, x := range m {
		p := x.promise
		g.moved = slices.DeleteFunc(g.moved, func(o *movable) bool { return o == p })
		g.moved = append(g.moved, &movable{r: p.r, held: x.booked, request: pinnedTo(p.request, x.plan), before: cmp.Or(p.before, p)})
	}
}

// relocations returns the moves from the seats that the state has to the latest ones.
func (g *givingWay) relocations() (m relocations) {
	for _, p := range g.moved {
		if plan := sameSeats(p.request.Nodes); !slices.Equal(plan.Nodes, sameSeats(p.before.request.Nodes).Nodes) {
			m = append(m, relocation{promise: p.before, plan: plan, booked: p.held})
		}
	}
	return m
}

// bookingsOn returns what the moved promises hold of a host within [from, until).
func (g *givingWay) bookingsOn(host string, from, until time.Time) (out []movableBooking) {
	for _, p := range g.moved {
		for _, b := range p.held {
			if b.Host == host && b.From.Before(until) && from.Before(b.Until) {
				out = append(out, movableBooking{p, b})
			}
		}
	}
	return out
}

// vacate moves the promises that the leader will take off a host once it is drained. Nothing new may go there in inv.
func (g *givingWay) vacate(v *fsm.View, inv *placement.Inventory, h *model.Host, now time.Time) {
	s := g.search(v, inv, wanted{}, now)
	back := expectedBack(h, now)
	var leaving []*movable
	for r := range v.EachReservationOn(h.ID) {
		if h.DrainsOnlyForReboot() && !r.Provision.Before(back) {
			continue
		}
		if p := s.movable(r.ID); p != nil {
			leaving = append(leaving, p)
		}
	}
	slices.SortFunc(leaving, byRank)
	// A host may have hundreds of promises that overlap. A seating would add all others anew for each of them.
	seated := inv.Clone()
	var m relocations
	for _, p := range leaving {
		p.load(v)
		seated.Remove(p.held...)
		booked := p.held
		if plan, err := planNear(seated, unpinnedFrom(p.request, h.ID)); err == nil {
			booked = plan.Bookings(p.request)
			m = append(m, relocation{promise: p, plan: plan, booked: booked})
		}
		seated.Add(booked...)
	}
	g.add(m, inv)
}

// unpinnedFrom returns a request without its pins to one host.
func unpinnedFrom(q placement.Request, host string) placement.Request {
	q.Nodes = slices.Clone(q.Nodes)
	for i := range q.Nodes {
		n := &q.Nodes[i]
		if n.Host == host {
			n.Host = ""
		}
		if n.Storage == host {
			n.Storage = ""
		}
	}
	return q
}

// obstacle is a later booking that keeps a node or a disk from a host which has room for it now.
type obstacle struct {
	calendar.Booking
}

// obstacle returns what has made the last search fail. Its request q is pinned.
func (s *moveSearch) obstacle(q placement.Request) (found obstacle, ok bool) {
	for host, needs := range s.pinnedNeeds(q) {
		var free, stuck []calendar.Booking
		for _, b := range s.bookingsOn(host) {
			if b.Owner = b.promise.r.ID; s.stuck[b.promise] {
				stuck = append(stuck, b.Booking)
			} else {
				free = append(free, b.Booking)
			}
		}
		fixed := slices.DeleteFunc(s.v.BookingsOn(host, s.from, s.until), func(b calendar.Booking) bool { return s.movable(b.Owner) != nil })
		emptied := s.others.Clone()
		emptied.Remove(free...)
		b, blocks := s.firstInTheWay(emptied, host, needs, append(stuck, fixed...))
		if !blocks { // more would have to move than may
			b, blocks = s.firstInTheWay(s.others, host, needs, free)
		}
		if blocks && (!ok || cmp.Or(b.From.Compare(found.From), cmp.Compare(b.Host, found.Host)) < 0) {
			found, ok = obstacle{b}, true
		}
	}
	return found, ok
}

// firstInTheWay returns the later booking of a list that has begun last when a host first lacks room for some needs.
func (s *moveSearch) firstInTheWay(inv *placement.Inventory, host string, needs []need, list []calendar.Booking) (last calendar.Booking, ok bool) {
	for _, n := range needs {
		at, blocks := inv.Extend([]calendar.Booking{{Host: host, From: n.from.Add(-1), Until: n.from, Amounts: n.Amounts}}, n.until)
		if len(blocks) == 0 {
			continue
		}
		for _, b := range list {
			holdsThen := b.From.After(s.now) && !b.From.After(at) && b.Until.After(at)
			if holdsThen && b.From.After(last.From) {
				last, ok = b, true
			}
		}
	}
	return last, ok
}

// text describes an obstacle. Of projects that the reader does not see it tells only the time.
func (o obstacle) text(v *fsm.View, sees func(project string) bool, zone *time.Location) string {
	what, from := "a booking of another project", o.From
	if r, ok := v.Reservation(o.Owner); ok {
		if from = r.Start; sees(r.Project) {
			what = "the booking " + refOf(&r)
		}
	} else if h, ok := v.Hold(o.Owner); ok && sees(h.Project) {
		what = "the offer " + h.Project + "/" + h.Offers[0].Spec.Name
	} else if fsm.IsMaintenance(&o.Booking) {
		what = "a maintenance"
	}
	return what + " is in the way on host " + hostName(v, o.Host) + " from " + minuteText(from, zone)
}
