package fsm

import (
	"iter"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
)

// A group with upTo gets extra workers while jobs wait. An extra worker is a node with an end of its own:
//
//	booked     hosts, quota and budget hold it until Node.Until, and not until the end of the slot
//	prolonged  Until only ever rises, also while the worker is drained
//	given back the leader has it drained when it is idle, as any worker that leaves
//	due        at Until it stops, whatever the scheduler says: its host may be promised to others then
//
// The scheduler knows Until, and starts only jobs that end before it. docs/design/autoscaling.md has the reasons.

// queueBytesMax bounds Object.Queue and Object.Workers. A host's longest one is shorter.
const queueBytesMax = 32 << 10

func reservationByElastic(r *model.Reservation) string {
	if !r.Live() || r.Opens != "" || !r.Spec.Elastic() && !r.HasExtras() && r.Waiting == (api.Waiting{}) {
		return ""
	}
	return key(r.ID)
}

// Elastic yields the live reservations that may get extra workers, or have some. Callers must not change them.
func (v *View) Elastic() iter.Seq[*model.Reservation] {
	return scan[model.Reservation](v.reader, tabReservations, "elastic", "")
}

// QueueText returns what the frontend of a cluster says of its queue. It is empty while that is not known.
func (v *View) QueueText(r *model.Reservation) string {
	front := &r.Nodes[0]
	if o, ok := v.object(front.Host, model.KindNode, nodeID(r.ID, front.Name)); ok && front.State == model.NodeReady && o.Generation == front.Generation {
		return o.Queue
	}
	return ""
}

// Queue returns QueueText as a queue.
func (v *View) Queue(r *model.Reservation) jobqueue.Queue { return jobqueue.Parse(v.QueueText(r)) }

// extraBookings returns the bookings of a cluster's extra workers.
func extraBookings(r *model.Reservation) (out []*Booking) {
	for end, nodes := range model.ByEnd(r.Nodes, r.End) {
		until := end.Add(model.Turnaround)
		out = append(out, promised(r.ID, nodes, r.Provision, until, r.Provision, until, false)...)
	}
	return out
}

// ExtraBookings returns the part of the reservation's bookings that is for its extra workers.
func ExtraBookings(r *model.Reservation) (out []Booking) {
	for _, b := range extraBookings(r) {
		out = append(out, *b)
	}
	return out
}

// overdueExtras returns the bookings of extra workers that their hosts have not removed in time.
func (v *View) overdueExtras() (out []Booking) {
	for r := range v.Elastic() {
		if !r.Running() || !slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.Extra() && !n.Until.Add(model.Turnaround).After(v.st.Clock) }) {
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
func (t *tx) giveBackWorker(r *model.Reservation, n *model.Node) {
	if !n.Leaving {
		n.CancelMoves()
		n.BeginLeave(t.index)
		t.touch(r.Nodes[0].Host)
	}
}

// endExtras lets the extra workers leave whose promised end has come.
func (t *tx) endExtras(r *model.Reservation) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.AwaitsEnd() && !n.Until.After(t.now) {
			t.giveBackWorker(r, n)
			n.SetDeadline(n.Until, true)
		}
	}
}

// dismissExtras lets all extra workers leave a cluster that ends. They have no grace, and are not parked.
func (t *tx) dismissExtras(r *model.Reservation) {
	r.Waiting, r.Contest, r.Scaling = api.Waiting{}, model.Contest{}, model.Scaling{}
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Extra() && n.LeftIndex == 0 {
			if t.giveBackWorker(r, n); !r.StopAt.IsZero() {
				n.Remove(t.index)
			}
		}
	}
}

// elastic tells a host what seeds need to know of groups that follow the queue. Only the frontend learns the ends.
func (w *work) elastic(r *model.Reservation, c *model.ClusterWork) {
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
	if m, _ := w.Meta(); len(c.Elastic)+len(c.Ends) > 0 {
		c.ExtraFor = m.Policy.ExtraFor
	}
}
