package autoscale

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// The policy keepFree is room that only extra workers see as booked. It lies in a few large pieces, each on one host.
// The state does not record it: each plan finds the pieces anew, and prefers hosts on which they are free already.
// docs/design/autoscaling.md has the reasons.

// freeRoom is where the room of keepFree is to be.
type freeRoom struct {
	percent int
	hosts   []*roomHost // those on which something is kept
}

// roomHost is a host on which extra workers could run. Its amounts are cores and memory.
type roomHost struct {
	id        string
	gateway   bool
	frontends bool             // some run on it
	free      calendar.Amounts // now
	leaving   calendar.Amounts // held by extra workers that are being drained
	spare     calendar.Amounts // free or held by extra workers, now
	lasting   calendar.Amounts // the same for the length of an opening
	kept      calendar.Amounts // its piece
	standIn   calendar.Amounts // is kept here while a piece elsewhere is not free yet
}

func (room freeRoom) bookings(now time.Time) (out []calendar.Booking) {
	for _, h := range room.hosts {
		out = append(out, calendar.Booking{Host: h.id, From: now, Until: fsm.Forever, Amounts: h.kept.Plus(h.standIn)})
	}
	return out
}

func (room freeRoom) bookedIn(inv *placement.Inventory, now time.Time) *placement.Inventory {
	if len(room.hosts) == 0 {
		return inv
	}
	inv = inv.Clone()
	inv.Add(room.bookings(now)...)
	return inv
}

// findFreeRoom chooses the pieces. There are none if the percentage would not hold the smallest frontend.
func findFreeRoom(v *fsm.View, inv *placement.Inventory, now time.Time) freeRoom {
	m, _ := v.Meta()
	room := freeRoom{percent: m.Policy.KeepFree}
	if room.percent == 0 {
		return room
	}
	hosts, total, largest := roomHosts(v, inv, now)
	whole, smallest := fractionOf(total, int64(room.percent), 100), plan.SmallestNode()
	if !whole.Covers(&smallest) {
		return room
	}
	left := whole
	frontend := markFrontends(v, hosts, left)
	// With two halves, one outlives any host. If a half is too small, the whole avoids the hosts of frontends.
	piece, halved := left, false
	if half := fractionOf(left, 1, 2); half.Covers(&frontend) {
		piece, halved = left.Minus(half), true
	}
	piece = piece.Min(largest)
	slices.SortStableFunc(hosts, func(a, b *roomHost) int {
		return slices.Compare(a.rank(piece, frontend, halved), b.rank(piece, frontend, halved))
	})
	for range 2 { // a host gets a second piece only if no other host can take it
		for _, h := range hosts {
			take := piece.Min(left).Min(h.spare.Minus(h.kept))
			if kept := h.kept.Plus(take); kept.Covers(&smallest) {
				h.kept, left = kept, left.Minus(take)
			}
		}
	}
	keepStandIns(hosts, whole)
	room.hosts = slices.DeleteFunc(hosts, func(h *roomHost) bool { return h.kept.IsZero() && h.standIn.IsZero() })
	return room
}

// keepStandIns keeps as much of any free room as the pieces lack. A drain may take days.
func keepStandIns(hosts []*roomHost, whole calendar.Amounts) {
	lack := whole
	for _, h := range hosts {
		lack = lack.Minus(h.kept.Min(h.free))
	}
	for _, h := range hosts {
		h.standIn = lack.Min(h.free.Minus(h.kept).Max(calendar.Amounts{}))
		lack = lack.Minus(h.standIn)
	}
}

// rank orders hosts by how well they suit a piece. Among those that have it free, the fullest comes first, so that
// empty hosts remain for large workers.
func (h *roomHost) rank(piece, frontend calendar.Amounts, halved bool) []int64 {
	take := piece.Min(h.spare)
	faults := []bool{
		!calendar.Fits(fractionOf(piece, 1, 2).Max(frontend), h.lasting),
		!h.gateway,
		!h.free.Covers(&take),
		!calendar.Fits(take, h.free.Plus(h.leaving)),
		h.frontends && !halved,
	}
	key := make([]int64, len(faults), len(faults)+2)
	for i, fault := range faults {
		if fault {
			key[i] = 1
		}
	}
	return append(key, calendar.Lack(take, h.free.Plus(h.leaving))[calendar.Cores], h.free[calendar.Cores])
}

// roomHosts returns the compute hosts in service, with the sum and the maximum of what they offer.
func roomHosts(v *fsm.View, inv *placement.Inventory, now time.Time) (hosts []*roomHost, total, largest calendar.Amounts) {
	firm, leaving := inv.Clone(), map[string]calendar.Amounts{}
	var extras []calendar.Booking
	for r := range v.Elastic() {
		extras = append(extras, fsm.ExtraBookings(r)...)
		for i := range r.Nodes {
			if n := &r.Nodes[i]; n.Extra() && n.Leaving {
				leaving[n.Host] = leaving[n.Host].Plus(guestNeeds(n))
			}
		}
	}
	firm.Remove(extras...)
	for _, h := range v.Hosts() {
		if !inv.Usable(h.ID) || !slices.Contains(h.Classes, api.ClassCompute) {
			continue
		}
		free := func(in *placement.Inventory, d time.Duration) calendar.Amounts {
			a, _ := in.Free(h.ID, now, now.Add(d))
			return a.Only(calendar.ByNode).Max(calendar.Amounts{})
		}
		hosts = append(hosts, &roomHost{id: h.ID, gateway: slices.Contains(h.Classes, api.ClassGateway),
			free: free(inv, time.Second), leaving: leaving[h.ID], spare: free(firm, time.Second), lasting: free(firm, plan.OpeningLength)})
		offered := h.Offered().Only(calendar.ByNode)
		total, largest = total.Plus(offered), largest.Max(offered)
	}
	return hosts, total, largest
}

// markFrontends notes the hosts of running frontends. It returns the needs that cover each of them that fits into room.
func markFrontends(v *fsm.View, hosts []*roomHost, room calendar.Amounts) calendar.Amounts {
	largest, carries := plan.SmallestNode(), map[string]bool{}
	for r := range v.EachRunning() {
		if needs := guestNeeds(&r.Nodes[0]); room.Covers(&needs) {
			largest, carries[r.Nodes[0].Host] = largest.Max(needs), true
		}
	}
	for _, h := range hosts {
		h.frontends = carries[h.id]
	}
	return largest
}

// guestNeeds returns the cores and memory that a node takes of its host.
func guestNeeds(n *model.Node) calendar.Amounts { return n.Needs().Only(calendar.ByNode) }

func fractionOf(a calendar.Amounts, numerator, denominator int64) calendar.Amounts {
	for r := range a {
		a[r] = a[r] * numerator / denominator
	}
	return a
}

// occupant is an extra worker on a host whose piece is not free.
type occupant struct {
	cluster *model.Reservation
	node    *model.Node
	delay   int // 0: it has no job; 1: its jobs have limits; 2: one has none
}

// occupants returns the extra workers on a host that are not being drained, those that would go soonest first.
func occupants(v *fsm.View, host string) (out []occupant) {
	for r := range v.Elastic() {
		queue := v.Queue(r)
		for i := range r.Nodes {
			n := &r.Nodes[i]
			if !n.Extra() || n.Leaving || n.Host != host {
				continue
			}
			o := occupant{cluster: r, node: n}
			if slices.Contains(queue.Open, n.Name) {
				o.delay = 2
			} else if slices.Contains(queue.Busy, n.Name) {
				o.delay = 1
			}
			out = append(out, o)
		}
	}
	slices.SortStableFunc(out, func(a, b occupant) int { return cmp.Or(a.delay-b.delay, a.node.Until.Compare(b.node.Until)) })
	return out
}

// inTheWay returns the workers of one cluster that are to be drained, so that the pieces become free. The plans of all
// clusters choose the same workers.
func (room freeRoom) inTheWay(v *fsm.View, cluster string) (names []string) {
	for _, h := range room.hosts {
		free := h.free.Plus(h.leaving)
		if free.Covers(&h.kept) {
			continue
		}
		for _, o := range occupants(v, h.id) {
			if o.cluster.ID == cluster {
				names = append(names, o.node.Name)
			}
			if free = free.Plus(guestNeeds(o.node)); free.Covers(&h.kept) {
				break
			}
		}
	}
	return names
}

// drainSurplus gives back the workers that have room of keepFree, or were booked before extraFor was lowered. They go
// when their jobs have ended. It returns the roster without them.
func (f *autoscaler) drainSurplus(ro roster, cmd *fsm.WorkersFollow) roster {
	inTheWay, last := f.freeRoom.inTheWay(f.v, f.r.ID), f.horizon().Add(overlongBy)
	ro = ro.clone()
	ro.workers = slices.DeleteFunc(ro.workers, func(w worker) bool {
		surplus := w.node.Until.After(last) || slices.Contains(inTheWay, w.node.Name)
		if surplus {
			cmd.Leave = append(cmd.Leave, w.node.Name)
		}
		return surplus
	})
	return ro
}

// explainKeptFree adds keepFree to the reason for a wait, if a roster would fit without it.
func (f *autoscaler) explainKeptFree(reason string, with roster) string {
	if len(f.freeRoom.hosts) == 0 {
		return reason
	}
	unbound := *f
	unbound.inv = f.inv.Clone()
	unbound.inv.Remove(f.freeRoom.bookings(f.now)...)
	if _, err := unbound.book(with.clone()); err != nil {
		return reason
	}
	return fmt.Sprintf("%s, apart from the %s that extra workers leave free (keepFree)", reason, api.FormatPercent(f.freeRoom.percent))
}
