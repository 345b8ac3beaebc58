package world

import (
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// books counts core seconds by itself, from each state and the time until the next, to compare them with
// the ledger. It has an account for each reservation that the ledger has begun to meter.
type books map[string]*account

// account has what was booked, and the bounds of the refund: lost nodes are owed, ready ones are not
// unless their frontend is.
type account struct {
	booked, refundMin, refundMax int64
}

func (b books) check(before, v *fsm.View) error {
	for r := range before.EachReservation() {
		if a := b[r.ID]; a != nil {
			a.pass(r, before.Clock(), v.Clock(), wasOutOfService(before, v))
		}
	}
	now, ledger := v.Clock(), map[string]fsm.Tally{}
	for _, project := range v.LedgerProjects() {
		for a, s := range v.Ledger(project, time.Time{}, fsm.Forever, now) {
			if a.Pool == "" {
				ledger[a.ID] = ledger[a.ID].Plus(s.Tally)
			}
		}
	}
	for r := range v.EachReservation() {
		has := ledger[r.ID]
		if r.IsFileAccess() && has != (fsm.Tally{}) {
			return fmt.Errorf("%s is access to files, and the ledger has %+v for it", r.Name, has)
		} else if r.IsFileAccess() {
			continue
		}
		if want := ranOf(r, now); want != (model.Ran{Seconds: has.Ran[fsm.SumClusters], NodeSeconds: has.Ran[fsm.SumNodes],
			CPUSeconds: has.Ran[fsm.SumCores], MemoryMiBSeconds: has.Ran[fsm.SumMemory]}) {
			return fmt.Errorf("the ledger says that %v ran of %s, and its periods say %+v", has.Ran, r.Name, want)
		}
		booked, refunded := has.Booked[fsm.SumCores], has.Refunded[fsm.SumCores]
		switch a := b[r.ID]; {
		case r.Metered.IsZero():
		case a == nil:
			b[r.ID] = &account{booked, refunded, refunded}
		case booked != a.booked || refunded < a.refundMin || refunded > a.refundMax:
			return fmt.Errorf("the ledger has %d core seconds booked and %d refunded for %s, want %+v", booked, refunded, r.Name, *a)
		}
	}
	return nil
}

// wasOutage reports whether the time between two states is recorded as an outage of the site.
func wasOutage(before, v *fsm.View) bool { return v.LastOutage().To.After(before.Clock()) }

// pass adds the time in which a reservation stayed as it is. All of an outage or a shutdown is refunded.
func (a *account) pass(r *model.Reservation, from, until time.Time, outage bool) {
	begins := max(from.Unix(), r.Start.Unix())
	seconds := min(until.Unix(), r.End.Add(r.Grace).Unix()) - begins
	if seconds <= 0 || r.State != api.StateBooked && !r.Running() && r.StopAt.IsZero() {
		return
	}
	for _, n := range heldNodes(r) {
		if n.LeftIndex != 0 {
			continue
		}
		cores := max(min(seconds, endOf(n, fsm.Forever).Unix()-begins), 0) * int64(n.CPUs)
		a.booked += cores
		if outage || r.State == api.StateBooked {
			a.refundMin += cores
			a.refundMax += cores
			continue
		}
		lacksFrontend := !n.Power.Off && mustBeOwed(&r.Nodes[0])
		if mustBeOwed(&n) || lacksFrontend {
			a.refundMin += cores
		}
		mayLackFrontend := !n.Power.Off && mayBeOwed(&r.Nodes[0])
		if r.State == api.StateProvisioning || mayBeOwed(&n) || mayLackFrontend {
			a.refundMax += cores
		}
	}
}

func mustBeOwed(n *model.Node) bool {
	return n.State == model.NodeLost && !n.Power.Off || n.Power.OffCause() == model.OffLent
}

func mayBeOwed(n *model.Node) bool {
	evicted := n.Evict || n.Leaving && n.Power.OffCause() == model.OffEvicted
	return n.State != model.NodeReady && (!n.Power.Off || evicted || n.Power.OffCause() == model.OffLent)
}

// ranOf sums the periods of a reservation. An open one counts no further than its slot and grace.
func ranOf(r *model.Reservation, now time.Time) (sum model.Ran) {
	if end := r.End.Add(r.Grace); end.Before(now) {
		now = end
	}
	for i := range r.Periods {
		p := r.Periods[i].RanUntil(now)
		sum = model.Ran{Seconds: sum.Seconds + p.Seconds, NodeSeconds: sum.NodeSeconds + p.NodeSeconds,
			CPUSeconds: sum.CPUSeconds + p.CPUSeconds, MemoryMiBSeconds: sum.MemoryMiBSeconds + p.MemoryMiBSeconds}
	}
	return sum
}

// wasOutOfService reports whether owners were told that the time between two states is not charged.
func wasOutOfService(before, v *fsm.View) bool {
	return wasOutage(before, v) || before.Shutdown() != nil
}
