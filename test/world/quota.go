package world

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// quotas are the quotas that an operator gives the project studio. Their check counts by itself, and reads
// neither the project's line nor the quota in its row.
type quotas struct {
	w     *World
	meant map[string]allowed // by the description that was set with each
}

// holding is cores, bytes of memory, bytes of storage and clusters.
type holding [4]int64

const holdingStorage = 2

var holdingNames = [4]string{"cores", "bytes of memory", "bytes of storage", "clusters"}

// allowed is a quota with one period, in which other numbers of cores are allowed.
type allowed struct {
	most           holding
	from, until    time.Time
	cores          int64
	longest, ahead time.Duration
}

// begin has an operator set, lower and raise the quota in one world of five, and brings more people.
func (q *quotas) begin() {
	w := q.w
	if w.seed%5 != 1 && w.tamper.quota == nil {
		return
	}
	q.meant = map[string]allowed{}
	for at := w.some(time.Hour); at < busyFor; at += time.Duration(w.rng.Int64N(int64(2 * time.Hour))) {
		w.sched.after(at, "an operator", func() { w.operator("set the quota", q.set) })
		w.sched.after(at+w.some(time.Hour), "somebody", func() {
			if !w.healed {
				w.operator("ask for offers", q.takeOffer)
			}
		})
	}
	w.people.begin(busyFor, time.Hour)
}

func (q *quotas) set(ctx context.Context, c *control.Control) error {
	n := q.w.rng.Int64N
	from := time.Now().Truncate(time.Minute).Add(time.Duration(n(180)) * time.Minute).UTC()
	a := allowed{most: holding{2 + n(8), (3 + n(10)) * int64(api.DefaultMemory), (3 + n(12)) * int64(api.DefaultDisk), 1 + n(4)},
		from: from, until: from.Add(2 * time.Hour), cores: n(12), longest: time.Duration(3+n(8)) * time.Hour, ahead: time.Duration(2+n(8)) * time.Hour}
	quota := api.Quota{Cores: new(int(a.most[0])), Memory: new(api.Quantity(a.most[1])), Storage: new(api.Quantity(a.most[2])), Clusters: new(int(a.most[3])),
		Longest: api.FormatDuration(a.longest), Ahead: api.FormatDuration(a.ahead),
		Periods: []api.QuotaPeriod{{Name: "other", From: a.from.Format(time.RFC3339), Until: a.until.Format(time.RFC3339), Cores: new(int(a.cores))}}}
	if q.w.tamper.quota != nil {
		q.w.tamper.quota(&quota)
	}
	name := fmt.Sprint("quota ", len(q.meant))
	q.meant[name] = a
	return c.ApplyProject(ctx, operator(), api.ProjectSpec{Name: "studio", Description: name, Quota: &quota}, false)
}

// takeOffer asks when a cluster could be had, and mostly takes one of the offers.
func (q *quotas) takeOffer(ctx context.Context, c *control.Control) error {
	w := q.w
	w.people.made++
	spec := api.Spec{Name: fmt.Sprintf("c%d", w.people.made), Project: "studio", Slot: api.Slot{Start: api.StartAsap, For: w.people.length()},
		Workers: []api.WorkerGroup{{Count: 3}}, Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}}
	list, err := c.Offers(ctx, somebody(), api.OfferRequest{Spec: spec, WorkersMin: 1, LengthMin: "10m", Split: true})
	if err == nil && len(list.Items) > 0 && w.rng.IntN(3) > 0 {
		_, err = c.TakeOffer(ctx, somebody(), list.Items[w.rng.IntN(len(list.Items))].ID, "")
	}
	return err
}

// stay is something that the project holds for a time. Of the offers of one hold only one is taken.
type stay struct {
	from, until time.Time
	holding
	hold string
}

// stays lists what the project holds.
func stays(v *fsm.View) (out []stay) {
	for _, r := range v.Reservations(fsm.ReservationFilter{Project: "studio"}) {
		nodes, disks := sizes(model.Fixed(heldNodes(&r)))
		stop := r.End.Add(r.Grace)
		for _, n := range r.Nodes {
			if n.Extra() && n.LeftIndex == 0 && r.Running() {
				out = append(out, stay{from: r.Start, until: n.Until, holding: holding{int64(n.CPUs), n.MemoryBytes, n.DiskBytes}})
			}
		}
		if r.State == api.StateBooked || r.Running() || !r.StopAt.IsZero() {
			out = append(out, stay{from: r.Start, until: stop, holding: nodes})
		} else if r.State != api.StateParked && r.Outcome != api.StateParked {
			continue
		}
		kept := stay{from: r.Start, until: stop, holding: disks}
		switch {
		case r.State == api.StateParked:
			kept.from, kept.until = r.ParkedAt, r.ParkedUntil
		case r.Spec.AtEnd != nil && r.Spec.AtEnd.Action == api.EndPark:
			kept.until = stop.Add(r.Spec.ParkFor())
		}
		if !r.ParkedAt.IsZero() && r.ReadyAt.IsZero() { // it is on its way back
			kept.from, kept.until = r.ParkedAt, slices.MaxFunc([]time.Time{kept.until, r.ParkedUntil}, time.Time.Compare)
		}
		if r.Reprieved() && r.Reprieve.Until.After(kept.until) {
			kept.until = r.Reprieve.Until
		}
		out = append(out, kept)
	}
	for _, d := range v.DataVolumes("studio") {
		if d.GoneIndex == 0 && !d.GivesWay() { // the site's snapshots count for no quota
			until := model.Latest(cmp.Or(d.Expires, fsm.Forever), d.Until.Add(-model.Turnaround)) // it stays while a cluster names it
			out = append(out, stay{from: d.Created, until: until, holding: holding{2: d.SizeBytes}})
		}
	}
	for _, h := range slices.DeleteFunc(v.Holds(), func(h model.Hold) bool { return h.Project != "studio" }) {
		for _, o := range h.Offers {
			for _, p := range o.Parts {
				nodes, disks := sizes(p.Nodes)
				nodes[2] = disks[2]
				out = append(out, stay{p.Start, p.End, nodes, h.ID})
			}
		}
	}
	return out
}

func sizes(nodes []model.Node) (running, disks holding) {
	running[3] = 1
	for _, n := range nodes {
		running[0], running[1], disks[2] = running[0]+int64(n.CPUs), running[1]+n.MemoryBytes, disks[2]+n.DiskBytes+n.HomeBytes
	}
	return running, disks
}

// heldAt returns how much of one resource is held at an instant.
func heldAt(all []stay, at time.Time, resource int) (sum int64) {
	largest := map[string]int64{} // by hold
	for _, s := range all {
		switch {
		case at.Before(s.from) || !at.Before(s.until):
		case s.hold == "":
			sum += s.holding[resource]
		default:
			largest[s.hold] = max(largest[s.hold], s.holding[resource])
		}
	}
	for _, n := range largest {
		sum += n
	}
	return sum
}

// check returns an error if the last entry has left the project with more than it had, and more than its quota.
func (q *quotas) check(before, v *fsm.View, e *entry) error {
	if q.meant == nil {
		return nil
	}
	p, _ := v.Project("studio")
	a, limited := q.meant[p.Description]
	had, has := stays(before), stays(v)
	if !limited || slices.Equal(had, has) {
		return nil
	}
	instants := []time.Time{v.Clock(), a.from, a.until}
	for _, s := range slices.Concat(had, has) {
		instants = append(instants, s.from, s.until)
	}
	for _, at := range instants {
		most := a.most
		if !at.Before(a.from) && at.Before(a.until) {
			most[0] = a.cores
		}
		for i, name := range holdingNames {
			n := heldAt(has, at, i)
			exceeded := !at.Before(v.Clock()) && n > most[i] && n > heldAt(had, at, i)
			reprieved := wasOutage(before, v) || shutdownGrew(before, v) || shutdownPassed(before, v) || typeOf(e.cmd) == fsm.TypeDataReprieve
			if exceeded && !q.w.excuseIf(i == holdingStorage && reprieved, postponedExpiry) {
				return fmt.Errorf("the quota is exceeded at %s: %d %s of %d", at.Sub(q.w.began), n, name, most[i])
			}
		}
	}
	return a.checkSlots(before, v)
}

// checkSlots returns an error if a slot has become too long, or too far ahead. Offers that were held before may
// be taken.
func (a allowed) checkSlots(before, v *fsm.View) (err error) {
	if len(v.Holds()) < len(before.Holds()) {
		return nil
	}
	for _, r := range v.Reservations(fsm.ReservationFilter{Project: "studio"}) {
		old, _ := before.Reservation(r.ID)
		if old.State != api.StateBooked && !old.Running() {
			old = model.Reservation{}
		}
		tooLong := r.End.Sub(r.Start) > max(a.longest, old.End.Sub(old.Start))
		if (r.State == api.StateBooked || r.Running()) && (tooLong || r.Start.After(v.Clock().Add(a.ahead)) && r.Start.After(old.Start)) {
			err = cmp.Or(err, fmt.Errorf("%s lasts %s and starts in %s; the quota allows %s and %s", r.Name, r.End.Sub(r.Start), r.Start.Sub(v.Clock()), a.longest, a.ahead))
		}
	}
	return err
}
