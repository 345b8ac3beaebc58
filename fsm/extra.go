package fsm

import (
	"iter"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/internal/jobqueue"
)

// A group with upTo gets extra workers while jobs wait. An extra worker is a node with an end of its own:
//
//	booked     hosts, quota and budget hold it until Node.Until, and not until the end of the slot
//	prolonged  Until only ever rises
//	given back the leader has it drained when it is idle, as any worker that leaves
//	due        at Until it stops, whatever the scheduler says: its host may be promised to others then
//
// The scheduler knows Until, and starts only jobs that end before it. docs/design/elastic.md has the reasons.

// queueBytesMax bounds Object.Queue. A host's longest one is shorter.
const queueBytesMax = 32 << 10

// Extra reports whether the node is a worker that follows the queue.
func (n *Node) Extra() bool { return !n.Until.IsZero() }

// HasExtras reports whether the cluster has extra workers, also such that are leaving.
func (r *Reservation) HasExtras() bool {
	return slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.Extra() })
}

// Fixed returns the nodes that are no extra workers.
func Fixed(nodes []Node) []Node {
	if !slices.ContainsFunc(nodes, func(n Node) bool { return n.Extra() }) {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n Node) bool { return n.Extra() })
}

// Group returns the worker group with this name.
func (r *Reservation) Group(name string) (api.WorkerGroup, bool) {
	i := slices.IndexFunc(r.Spec.Workers, func(g api.WorkerGroup) bool { return g.Name == name })
	if i < 0 {
		return api.WorkerGroup{}, false
	}
	return r.Spec.Workers[i], true
}

// Room returns how many workers a group with upTo may still get, beside some nodes.
func Room(g api.WorkerGroup, nodes []Node) int {
	room := g.UpTo
	for i := range nodes {
		if n := &nodes[i]; n.Group == g.Name && n.LeftIndex == 0 {
			room--
		}
	}
	return max(room, 0)
}

// FreeNames returns the names of the next workers of a group: those with the lowest numbers that no node has.
func FreeNames(group string, nodes []Node, count int) (names []string) {
	taken := make(map[string]bool, len(nodes))
	for i := range nodes {
		taken[nodes[i].Name] = true
	}
	for i := 0; len(names) < count; i++ {
		if name := group + "-" + strconv.Itoa(i); !taken[name] {
			names = append(names, name)
		}
	}
	return names
}

func reservationByElastic(r *Reservation) string {
	if !r.Live() || !r.Spec.Elastic() && !r.HasExtras() && r.Waiting == (api.Waiting{}) {
		return ""
	}
	return key(r.ID)
}

// Elastic yields the live reservations that may get extra workers, or have some. Callers must not change them.
func (v *View) Elastic() iter.Seq[*Reservation] {
	return scan[Reservation](v.reader, tabReservations, "elastic", "")
}

// QueueText returns what the frontend of a cluster says of its queue. It is empty while that is not known.
func (v *View) QueueText(r *Reservation) string {
	front := &r.Nodes[0]
	if o, ok := v.object(front.Host, KindNode, nodeID(r.ID, front.Name)); ok && front.State == NodeReady && o.Generation == front.Generation {
		return o.Queue
	}
	return ""
}

// Queue returns QueueText as a queue.
func (v *View) Queue(r *Reservation) jobqueue.Queue { return jobqueue.Parse(v.QueueText(r)) }

// growsFrom reports whether extra workers of the cluster would be made of an image.
func (r *Reservation) growsFrom(recipe string) bool {
	return slices.ContainsFunc(r.Spec.Workers, func(g api.WorkerGroup) bool { return g.UpTo > 0 && r.Recipes[g.Appliance] == recipe })
}

// byEnd groups the extra workers among some nodes by their ends, the earliest first. No end is after last.
func byEnd(nodes []Node, last time.Time) iter.Seq2[time.Time, []Node] {
	var extras []Node
	for i := range nodes {
		if n := &nodes[i]; n.Extra() {
			extras = append(extras, *n)
			extras[len(extras)-1].Until = earliest(n.Until, last)
		}
	}
	slices.SortStableFunc(extras, func(a, b Node) int { return a.Until.Compare(b.Until) })
	return func(yield func(time.Time, []Node) bool) {
		for from, i := 0, 1; i <= len(extras); i++ {
			if i < len(extras) && extras[i].Until.Equal(extras[from].Until) {
				continue
			}
			if !yield(extras[from].Until, extras[from:i]) {
				return
			}
			from = i
		}
	}
}

// extraBookings returns the bookings of a cluster's extra workers.
func extraBookings(r *Reservation) (out []*Booking) {
	for end, nodes := range byEnd(r.Nodes, r.End) {
		until := end.Add(Turnaround)
		out = append(out, promised(r.ID, nodes, r.Provision, until, r.Provision, until, false)...)
	}
	return out
}

// ExtraBookings returns the part of the reservation's bookings that is for its extra workers.
func (r *Reservation) ExtraBookings() (out []Booking) {
	for _, b := range extraBookings(r) {
		out = append(out, *b)
	}
	return out
}

// withExtraBookings adds those of extra workers to a reservation's other bookings. An owner has one booking for each
// host and span.
func withExtraBookings(r *Reservation, others []*Booking) []*Booking {
	extras := extraBookings(r)
	if len(extras) == 0 {
		return others
	}
	var out []*Booking
	for _, b := range slices.SortedStableFunc(slices.Values(append(others, extras...)), compareBookings) {
		if last := len(out) - 1; last >= 0 && compareBookings(out[last], b) == 0 {
			out[last].Add(&b.Amounts)
		} else {
			out = append(out, b)
		}
	}
	return out
}

// ExtraShare returns what the extra workers among some nodes of the cluster hold of its project's quota.
func (r *Reservation) ExtraShare(nodes []Node) (s Share) {
	for end, nodes := range byEnd(nodes, r.End) {
		nodes = slices.DeleteFunc(nodes, func(n Node) bool { return n.LeftIndex != 0 })
		if len(nodes) > 0 && end.After(r.Start) {
			s = s.Plus(shareOf(nodes, r.Start, end))
		}
	}
	return s
}

// overdueExtras returns the bookings of extra workers that their hosts have not removed in time.
func (v *View) overdueExtras() (out []Booking) {
	for r := range v.Elastic() {
		if !r.Running() || !slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.Extra() && !n.Until.Add(Turnaround).After(v.st.Clock) }) {
			continue
		}
		for b := range scan[Booking](v.reader, tabBookings, "id", key(r.ID)) {
			if !b.Until.After(v.st.Clock) {
				out = append(out, *b)
			}
		}
	}
	return out
}

// giveBackWorker has an extra worker drained, so that it leaves.
func (t *tx) giveBackWorker(r *Reservation, n *Node) {
	if !n.Leaving {
		n.stay()
		n.Leaving, n.LeaveIndex = true, t.index
		t.touch(r.Nodes[0].Host)
	}
}

// awaitsEnd reports whether the node is an extra worker whose promised end has not been acted on.
func (n *Node) awaitsEnd() bool {
	return n.Extra() && n.LeftIndex == 0 && !(n.Leaving && n.LeaveDue && n.LeaveBy.Equal(n.Until))
}

// endExtras lets the extra workers leave whose promised end has come.
func (t *tx) endExtras(r *Reservation) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.awaitsEnd() && !n.Until.After(t.now) {
			t.giveBackWorker(r, n)
			n.LeaveBy, n.LeaveDue = n.Until, true
		}
	}
}

// dismissExtras lets all extra workers leave a cluster that ends. They have no grace, and are not parked.
func (t *tx) dismissExtras(r *Reservation) {
	r.Waiting = api.Waiting{}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Extra() && n.LeftIndex == 0 {
			if t.giveBackWorker(r, n); !r.StopAt.IsZero() {
				n.LeftIndex = t.index
			}
		}
	}
}

// elastic tells a host what seeds need to know of groups that follow the queue. Only the frontend learns the ends.
func (w *work) elastic(r *Reservation, c *ClusterWork) {
	for _, g := range r.Spec.Workers {
		if g.UpTo > 0 {
			c.Elastic = append(c.Elastic, g)
		}
	}
	if r.Nodes[0].Host != w.self && r.Nodes[0].Destination() != w.self {
		return
	}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Extra() && n.LeftIndex == 0 {
			if c.Ends == nil {
				c.Ends = map[string]time.Time{}
			}
			c.Ends[n.Name] = n.Until
		}
	}
}
