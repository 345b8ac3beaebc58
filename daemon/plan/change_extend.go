package plan

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// refused adds the changes that are possible to err, if err is a refusal for lack of room.
func (w *changePlan) refused(err error) error {
	no := shortage(err)
	switch {
	case no == nil:
		return err
	case !w.frontendGrowth().IsZero():
		return w.refusedGrowth(no)
	case !w.times.end.After(w.r.End) || !w.times.start.Equal(w.r.Start) || w.nodesDiffer():
		return w.nearest(no)
	}
	x := w.longest(w.search.inv, w.search.want.held, w.times.end)
	p := *no
	p.Kind, p.Detail = api.CauseHeld, fmt.Sprintf("%s cannot be extended to %s", w.r.Name, w.clock(w.times.end))
	p.Until = w.clock(x.end)
	p.Causes = append(w.blockers(x), p.Causes...)
	p.Remedies = advice{wording.Do("the longest possible end is " + p.Until), wording.Do("what stands in its way is named above")}
	if !x.end.After(w.r.End) {
		p.Remedies = advice{wording.Do("it cannot be any longer"), wording.Do("what stands in its way is named above")}
	}
	return &p
}

// reach is the latest possible end of a reservation, with the blocks in the way of a later one.
type reach struct {
	end    time.Time
	blocks []placement.Block
	moving map[string]bool // ids of promises that would move: they are not in the way
}

// longest returns the latest possible end, at most to, in whole seconds. Promises of others may move
// for it. A promise may also go to other hosts, if there is room without such moves. inv includes held.
func (w *changePlan) longest(inv *placement.Inventory, held []calendar.Booking, to time.Time) reach {
	x := reach{end: w.r.End}
	to = latest(w.r.End, w.quota().lastEnd(w.demand(w.r.Nodes, w.v.LastEndWithAddress(&w.r, w.untilVolumesTaken(to)))))
	s := newMoveSearch(w.v, inv, wanted{id: w.r.ID, held: held, requests: []placement.Request{w.stayUntil(to)}}, w.now)
	if _, err := s.want.place(s.others, w.stayUntil(w.r.End)); err == nil { // else its hosts are not even good until its present end
		x = w.longestInPlace(s, to)
	}
	if w.r.State == api.StateBooked && x.end.Before(to) && w.r.End.After(w.now) {
		without := inv.Clone()
		without.Remove(held...)
		q := w.stayUntil(to)
		for i := range q.Nodes {
			q.Nodes[i].Host = ""
			if !w.r.Kept {
				q.Nodes[i].Storage = ""
			}
		}
		around := w.times.grace + model.Turnaround
		until, _, err := without.Longest(q, latest(x.end, w.r.End).Add(around).Sub(q.From))
		if err == nil {
			x.end = latest(x.end, until.Add(-around))
		}
	}
	x.end = latest(w.r.End, x.end.Truncate(time.Second))
	return x
}

// stayUntil returns a request for the hosts that the reservation has, until another end.
func (w *changePlan) stayUntil(end time.Time) placement.Request {
	times := w.times
	times.end = end
	running := w.r.Running()
	if running {
		times.provision = w.now
	}
	q := placeRequest(nodeRequests(w.r.Nodes, true), times)
	q.Stay = running
	return q
}

// longestInPlace returns the latest possible end on the reservation's own hosts. Promises of others
// may move for it.
func (w *changePlan) longestInPlace(s *moveSearch, to time.Time) reach {
	held, around := s.want.held, w.times.grace+model.Turnaround
	x := reach{}
	if x.end, x.blocks = w.prolong(s.inv, held, to); !x.end.Before(to) {
		return x
	}
	all := reach{moving: map[string]bool{}} // if all promises could leave
	var leave []calendar.Booking
	var ends []time.Time // beyond each of them one more promise has to move
	for _, host := range hostsOf(held) {
		for _, b := range s.bookingsOn(host) {
			all.moving[b.promise.r.ID] = true
			leave = append(leave, b.Booking)
			ends = append(ends, b.From.Add(-around), b.From.Add(-around-w.times.parkFor), b.From.Add(-around-w.times.parkFor-w.times.undeletePeriod))
		}
	}
	emptied := s.inv.Clone()
	emptied.Remove(leave...)
	if all.end, all.blocks = w.prolong(emptied, held, to); !all.end.After(x.end) {
		return all // bookings that cannot move are in the way as early
	}
	ends = slices.DeleteFunc(ends, func(t time.Time) bool { return !t.After(x.end) || !t.Before(all.end) })
	ends = append(ends, all.end)
	slices.SortFunc(ends, time.Time.Compare)
	ends = slices.CompactFunc(ends, time.Time.Equal)
	best, stuck, possible := w.farthest(s, ends)
	if possible == len(ends) {
		return all
	}
	x.moving = map[string]bool{}
	if len(stuck) > 0 { // of the promises only these are in the way
		x.moving = all.moving
		for p := range stuck {
			delete(x.moving, p.r.ID)
		}
	}
	if possible == 0 {
		return x
	}
	moved := s.inv.Clone()
	for _, m := range best {
		moved.Remove(m.promise.held...)
		moved.Add(m.booked...)
		x.moving[m.promise.r.ID] = true
	}
	x.end, x.blocks = w.prolong(moved, held, to)
	return x
}

// farthest bisects ends, which are in order. possible is the number of ends that are possible, and
// best the moves for the last of them. stuck are the promises in the way of the next end.
func (w *changePlan) farthest(s *moveSearch, ends []time.Time) (best relocations, stuck map[*movable]bool, possible int) {
	s.tries = 0 // the limit is for all ends together
	for try, below := 0, len(ends); try < moveEndsMax && possible < below; try++ {
		k := (possible + below) / 2
		s.stuck = map[*movable]bool{}
		if m, ok := s.search(w.stayUntil(ends[k])); ok {
			best, possible = m, k+1
		} else {
			below, stuck = k, s.stuck
		}
	}
	return best, stuck, possible
}

// hostsOf returns the hosts of bookings, sorted. The pools of identifiers are not a host.
func hostsOf(list []calendar.Booking) []string {
	var out []string
	for _, b := range list {
		if b.Host != calendar.IdentifiersHost {
			out = append(out, b.Host)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// prolong returns the latest end until which the bookings held can last on their hosts, and the blocks
// in the way of a later one. Parked disks must last beyond that end, and the homes for their undelete period, too.
func (w *changePlan) prolong(inv *placement.Inventory, held []calendar.Booking, to time.Time) (time.Time, []placement.Block) {
	around := w.times.grace + model.Turnaround
	var nodes, disks []calendar.Booking
	for _, b := range held {
		n, d := b, b
		d.Amounts = b.Only(calendar.ByDisk)
		n.Sub(&d.Amounts)
		nodes, disks = append(nodes, n), append(disks, d)
	}
	until, blocks := inv.Extend(nodes, to.Add(around))
	end := until.Add(-around)
	outlast := func(bookings []calendar.Booking, after time.Duration) {
		kept, more := inv.Extend(bookings, to.Add(after))
		switch kept = kept.Add(-after); {
		case kept.Before(end):
			end, blocks = kept, more
		case kept.Equal(end):
			blocks = append(blocks, more...)
		}
	}
	outlast(disks, around+w.times.parkFor)
	outlast(w.retained(disks), around+w.times.parkFor+w.times.undeletePeriod)
	return end, blocks
}

// retained returns those of the reservation's bookings that outlast its disks. That is the booking of its homes, if it has one.
func (w *changePlan) retained(held []calendar.Booking) []calendar.Booking {
	disksEnd := w.r.DisksUntil().Add(model.Turnaround)
	return slices.DeleteFunc(slices.Clone(held), func(b calendar.Booking) bool { return !b.Until.After(disksEnd) })
}

// blockersMax limits the blockers that one refusal names.
const blockersMax = 5

// blockers describes the blocks in the way of a later end. It tells only times and amounts of projects
// that the caller does not see.
func (w *changePlan) blockers(x reach) (out []api.Cause) {
	for _, b := range x.blocks {
		if len(out) == blockersMax {
			return append(out, api.Cause{Text: fmt.Sprintf("and %d more", len(x.blocks)-blockersMax)})
		}
		name := hostName(w.v, b.Host)
		if b.Host == calendar.IdentifiersHost {
			m, _ := w.v.Meta()
			name = "the pool of " + m.Pools.Scarcest()
		}
		if b.Resource == placement.HostUnusable {
			out = append(out, api.Cause{Text: name + " cannot be used now"})
			continue
		}
		holders := w.holders(b, x.moving)
		short := &api.Shortage{Resource: b.Resource.Name, Amount: b.Short, At: b.At.UTC(), Holders: holders.WithoutHints().String()}
		if len(holders) == 0 {
			holders = api.Words("it has no more")
		}
		cause := api.NewCause(api.CauseHeld, api.Textf("%s: short of %s from %s: %s", name, amountText(b.Resource, b.Short), api.Stored(w.clock(b.At)), holders))
		cause.Shortage = short
		out = append(out, cause)
	}
	return out
}

// holders names the reservations and offers that hold the host of a block at its time. It leaves out
// promises that could move away.
func (w *changePlan) holders(b placement.Block, moving map[string]bool) api.Text {
	var out []api.Text
	others := 0
	var last time.Time
	for _, id := range w.v.OwnersOn(b.Host) {
		if id == w.r.ID || moving[id] && b.Host != calendar.IdentifiersHost {
			continue
		}
		for _, k := range w.v.BookingsOf(id) {
			if k.Host != b.Host || k.From.After(b.At) || !k.Until.After(b.At) || holdsNone(k.Amounts, b.Resource) {
				continue
			}
			if r, ok := w.v.Reservation(id); ok && w.sees(r.Project) {
				out = append(out, api.Textf("%s of project %s holds it %s, shorten or move that", r.Name, r.Project, api.Stored(w.until(k.Until))))
			} else if h, ok := w.holdSeen(id); ok {
				out = append(out, api.Textf("the offer %s of project %s holds it until %s, give it up%s",
					h.Offers[0].Spec.Name, h.Project, api.Stored(w.clock(h.Expires)), api.Hint("vcnctl offer release %s", h.Offers[0].ID)))
			} else if d, ok := w.v.DataVolume(id); ok && w.sees(d.Project) && d.Deleted != nil {
				out = append(out, api.Textf("the deleted volume %s of project %s holds it %s, unless it is purged", d.Name, d.Project, api.Stored(w.until(k.Until))))
			} else if ok && w.sees(d.Project) {
				out = append(out, api.Textf("the data volume %s of project %s is kept there %s", d.Name, d.Project, api.Stored(w.until(k.Until))))
			} else {
				others++
				last = latest(last, k.Until)
			}
			break
		}
	}
	if others == 1 {
		out = append(out, api.Textf("a reservation or offer of another project holds it %s", api.Stored(w.until(last))))
	} else if others > 1 {
		out = append(out, api.Textf("%d reservations or offers of other projects hold it, the last %s", others, api.Stored(w.until(last))))
	}
	switch {
	case len(out) > 0:
		return api.JoinTexts("; ", out[:min(len(out), blockersMax)]...)
	case len(moving) > 0: // each of them could move, but not all together
		return w.holders(b, nil)
	}
	return nil
}

// holdsNone reports whether amounts have none of a resource. It is false for a kind that the site names, because
// its stock holds nothing else.
func holdsNone(held calendar.Amounts, resource calendar.Info) bool {
	for r := range calendar.Resources {
		if r.Info() == resource {
			return held[r] == 0
		}
	}
	return false
}

// until says how long a booking lasts.
func (w *changePlan) until(end time.Time) string {
	if end.Before(fsm.Forever) {
		return "until " + w.clock(end)
	}
	return "without an end"
}

// holdSeen returns a hold if the caller sees its project.
func (w *changePlan) holdSeen(id string) (model.Hold, bool) {
	h, ok := w.v.Hold(id)
	return h, ok && w.sees(h.Project)
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func earliest(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
