package world

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// The checks of this file count cores and memory, and know no other way to make room than this: each booking in the way
// takes all its nodes on that host to one other host.

const (
	// plainlyLater is when a booking begins at the earliest that can wait for a host: the manual's three days, and a day for wrong clocks.
	plainlyLater = 4 * oneDay
	// saysNoRoom is what owners read of a node that finds no host.
	saysNoRoom = "no other host has room"
)

// size is cores and memory.
type size struct{ cores, memory int64 }

func sizeOf(a calendar.Amounts) size { return size{a[calendar.Cores], a[calendar.Memory]} }
func (s size) plus(o size) size      { return size{s.cores + o.cores, s.memory + o.memory} }
func (s size) minus(o size) size     { return size{s.cores - o.cores, s.memory - o.memory} }
func (s size) holds(o size) bool     { return o.cores <= s.cores && o.memory <= s.memory }

// laterBooking is a booking that could move, with what it has of each host.
type laterBooking struct {
	name        string
	from, until time.Time
	on          map[string]size
}

// siteRoom is the later bookings, and what each host has beside all else that is ever booked there.
type siteRoom struct {
	free  map[string]size
	later []*laterBooking
}

func roomOf(v *fsm.View) siteRoom {
	s := siteRoom{free: map[string]size{}}
	for _, h := range v.Hosts() {
		s.free[h.ID] = sizeOf(h.Offered())
	}
	byID := map[string]*laterBooking{}
	for r := range v.EachReservation() {
		later := r.State == api.StateBooked && r.ParkedAt.IsZero() && r.Provision.After(v.Clock().Add(plainlyLater))
		if later && !slices.ContainsFunc(r.Nodes, needsSpecialHost) {
			byID[r.ID] = &laterBooking{r.Name, r.Provision, r.End.Add(oneDay), map[string]size{}}
			s.later = append(s.later, byID[r.ID])
		}
	}
	for _, b := range v.Bookings() {
		if l := byID[b.Owner]; l != nil {
			l.on[b.Host] = l.on[b.Host].plus(sizeOf(b.Amounts))
		} else {
			s.free[b.Host] = s.free[b.Host].minus(sizeOf(b.Amounts))
		}
	}
	return s
}

func needsSpecialHost(n model.Node) bool { return n.LocalDisk || len(n.Kinds()) > 0 }

// clears reports whether a node would have room on a host, if each booking in its way went to one of some other hosts.
func (s siteRoom) clears(need size, from, to string, others []string) bool {
	if !s.free[to].holds(need) {
		return false
	}
	for _, b := range s.later {
		together := map[string]size{}
		overlaps := 0
		for _, o := range s.later {
			if o.from.Before(b.until) && b.from.Before(o.until) {
				overlaps++
				for host, has := range o.on {
					together[host] = together[host].plus(has)
				}
			}
		}
		if s.free[to].holds(need.plus(together[to])) {
			continue
		}
		takes := func(host string) bool {
			free := s.free[host].minus(b.on[host])
			if host == from {
				free = free.plus(need)
			}
			return host != to && free.holds(b.on[to])
		}
		if overlaps > 1 || !slices.ContainsFunc(others, takes) {
			return false
		}
	}
	return true
}

// plainRoomFor names a host of a full site that could take a node, or returns "".
func (w *World) plainRoomFor(v *fsm.View, r *model.Reservation, n *model.Node) string {
	if !bookedUp(w.seed) {
		return ""
	}
	holdsPlainRoom := !needsSpecialHost(*n) && !n.Extra() && !r.Borrows()
	if !holdsPlainRoom || w.disks.lost[n.Volume] || w.host(n.Host).gone {
		return ""
	}
	var open []string
	for _, h := range v.Machines() {
		if h.Status == model.HostAlive && len(h.AllCordons()) == 0 && h.ID != n.Host {
			open = append(open, h.ID)
		}
	}
	room := roomOf(v)
	for _, to := range open {
		if room.clears(sizeOf(n.Needs()), n.Host, to, append(slices.Clone(open), n.Host)) {
			return to
		}
	}
	return ""
}

// checkStays returns an error if the leader proposes that a node stays for lack of room, and there plainly is some.
func (w *World) checkStays(cmd []byte) error {
	if !bookedUp(w.seed) || typeOf(cmd) != fsm.TypeNodesMove || len(w.log.pending) > 0 { // what is pending may take room
		return nil
	}
	var move fsm.NodesMove
	if err := json.Unmarshal(bodyOf(cmd), &move); err != nil || len(move.Moves)+len(move.Restarts) > 0 { // these take room, too
		return err
	}
	r, _ := w.log.view.Reservation(move.Reservation)
	for _, stay := range move.Stays {
		n := &r.Nodes[slices.IndexFunc(r.Nodes, func(n model.Node) bool { return n.Name == stay.Node })]
		if !strings.HasPrefix(stay.Why, saysNoRoom) {
			continue
		}
		if to := w.plainRoomFor(w.log.view, &r, n); to != "" {
			return fmt.Errorf("%s of %s is to stay (%s), and %s could take it", n.Name, r.Name, stay.Why, to)
		}
	}
	return nil
}

// lostNodeDebts lists the nodes of lost hosts that go on waiting for room although there plainly is some.
func (w *World) lostNodeDebts(v *fsm.View) (out []debt) {
	for r := range v.EachReservation() {
		for i := range r.Nodes {
			n := &r.Nodes[i]
			if n.State == model.NodeLost && strings.Contains(n.Message, saysNoRoom) && w.plainRoomFor(v, r, n) != "" {
				out = append(out, debt{n.Name + " of " + r.Name + " waits for room that later bookings could give it", pollsWithin})
			}
		}
	}
	return out
}

// checkBookingsKept returns an error if the move of a node or a disk has changed more of a booking than its hosts, or
// has put it on a host that is out of service shortly before it begins.
func checkBookingsKept(before, v *fsm.View, e *entry) error {
	if t := typeOf(e.cmd); t != fsm.TypeNodesMove && t != fsm.TypeDiskMove {
		return nil
	}
	for was := range before.EachReservation() {
		if was.State != api.StateBooked {
			continue
		}
		r, _ := v.Reservation(was.ID)
		sameNodes := slices.EqualFunc(r.Nodes, was.Nodes, func(a, b model.Node) bool { return a.Name == b.Name && a.Needs() == b.Needs() })
		if r.State != was.State || !r.Start.Equal(was.Start) || !r.End.Equal(was.End) || !sameNodes {
			return fmt.Errorf("%s was booked from %s to %s, and after a move it is %s from %s to %s, or has other nodes", r.Name, was.Start, was.End, r.State, r.Start, r.End)
		}
		for i, n := range r.Nodes {
			h, _ := v.Host(n.Host)
			out := len(h.Maintenance) == 0 && (h.Status != model.HostAlive || len(h.AllCordons()) > 0)
			if n.Host != was.Nodes[i].Host && out && r.Start.Before(v.Clock().Add(2*oneDay)) {
				return fmt.Errorf("%s begins at %s, and has to give way to %s, whose return nobody has planned", r.Name, r.Start, h.ID)
			}
		}
	}
	return nil
}

// bookingWithoutRoom returns a booking of a full site that could not begin although all hosts are back. It counts the
// nodes, not what the calendar has booked.
func (w *World) bookingWithoutRoom() error {
	if !bookedUp(w.seed) || slices.ContainsFunc(w.hosts, func(h *host) bool { return h.gone }) {
		return nil
	}
	v := w.log.view
	for r := range v.EachReservation() {
		if r.State != api.StateBooked {
			continue
		}
		cores := map[string]int{}
		for o := range v.EachReservation() {
			runsThen := (o.Running() || o.State == api.StateBooked) && !o.Start.After(r.Start) && o.End.After(r.Start)
			for _, n := range o.Nodes {
				if runsThen && !n.Extra() && n.Loan == "" { // a lender is off until it has room of its own
					cores[n.Host] += n.CPUs
				}
			}
		}
		for _, n := range r.Nodes {
			if has := w.host(n.Host).describe().CPUs; cores[n.Host] > has && !w.excuseIf(w.crowdedOut(r), lostRoom) {
				return fmt.Errorf("when %s begins, nodes of %d cores are on %s, which has %d", r.Name, cores[n.Host], n.Host, has)
			}
		}
	}
	return nil
}
