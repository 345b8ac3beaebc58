package fsm

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// countPeriod brings the open period up to a time, so that the ledger gets the time before it as the record was.
func countPeriod(r *model.Reservation, now time.Time) {
	if r.OpenPeriod() != nil {
		r.Periods = slices.Clone(r.Periods) // the old ones are another state's
		r.OpenPeriod().Count(model.Earliest(now, r.End.Add(r.Grace)))
	}
}

// periodSpan returns for the ledger what count would add to an open period of r.
func periodSpan(p *model.Period, until time.Time, r metered) Span {
	second := r.running()
	if r.pool == "" {
		second = Sum{SumClusters: 1, SumNodes: int64(p.Size.Nodes), SumCores: int64(p.Size.CPUs), SumMemory: p.Size.MemoryBytes >> 20, SumStorage: second[SumStorage]}
	}
	return steady(p.Counted, p.Counted.Add(until.Sub(p.Counted).Truncate(time.Second)), Tally{Ran: second, Idle: r.quiet()})
}

// periodPast returns for the ledger what a period of r has counted. Periods have no disks: those of now stand in.
func periodPast(p *model.Period, r *model.Reservation) Span {
	sum := Sum{SumClusters: p.Ran.Seconds, SumNodes: p.Ran.NodeSeconds, SumCores: p.Ran.CPUSeconds, SumMemory: p.Ran.MemoryMiBSeconds, SumStorage: p.Ran.Seconds * metered{Reservation: r}.running()[SumStorage]}
	return Span{p.Start.Unix(), p.Counted.Unix(), Tally{Booked: sum, Ran: sum}}
}

// running returns what one second comes to, of the nodes that sizeOf counts.
func (r metered) running() (sum Sum) {
	for i := range r.Nodes {
		if !r.Nodes[i].Joining {
			sum = sum.Plus(r.rateAt(i, r.Nodes[i].Size()), 1)
		}
	}
	return sum
}

// quiet returns the part of running that is of quiet nodes.
func (r metered) quiet() (sum Sum) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Quiet && !n.Joining {
			sum = sum.Plus(r.rateAt(i, n.Size()), 1)
		}
	}
	return sum
}

// sizeOf returns the running size of a cluster. Workers that join count once they are
// ready, and workers that leave until they are stopped.
func sizeOf(r *model.Reservation) (s model.Size) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; !n.Joining && n.LeftIndex == 0 {
			s.Nodes++
			s.CPUs += n.CPUs
			s.MemoryBytes += n.MemoryBytes
		}
	}
	return s
}

// updatePeriods brings the periods up to the state of a reservation that is about to be saved: one
// begins when it is active, and ends when it is neither that nor in its grace.
func (t *tx) updatePeriods(r *model.Reservation) {
	if !t.has(usagePeriods) {
		return
	}
	last := len(r.Periods) - 1
	open := last >= 0 && r.Periods[last].End.IsZero()
	active := r.State == api.StateActive
	if !open && !active {
		return
	}
	periods := slices.Clone(r.Periods) // the old ones are another state's
	if !open {
		start := usableFrom(r)
		periods = append(periods, model.Period{Start: start, Counted: start, Size: sizeOf(r)})
		last++
	}
	p := &periods[last]
	switch {
	case active:
		p.PlannedStart, p.PlannedEnd = r.Start, r.End
		if size := sizeOf(r); size != p.Size {
			p.Count(t.now)
			p.Size = size
		}
	case r.State != api.StateEnding || r.StopAt.IsZero():
		endPeriod(p, r, t.now)
	}
	r.Periods = fewPeriods(periods)
}

// usableFrom returns the time from which an active reservation could be used in its
// slot.
func usableFrom(r *model.Reservation) time.Time {
	if r.Start.After(r.ReadyAt) && !r.Asap {
		return r.Start
	}
	return r.ReadyAt
}

// endPeriod ends a period now or, where time went on while nobody led, when the slot was over:
// nobody is charged for more than was booked.
func endPeriod(p *model.Period, r *model.Reservation, now time.Time) {
	at := model.Earliest(now, p.PlannedEnd.Add(r.Grace))
	if at.Before(p.Counted) {
		at = p.Counted
	}
	p.Count(at)
	p.End = at
	p.Reason = r.EndReason()
}

// fewPeriods joins the first two periods while there are more than PeriodsMax. It keeps
// their sums, and loses the gap between them.
func fewPeriods(list []model.Period) []model.Period {
	for len(list) > model.PeriodsMax {
		a, b := list[0], list[1]
		b.Start, b.PlannedStart, b.Ran = a.Start, a.PlannedStart, a.Ran.Plus(b.Ran)
		list = append([]model.Period{b}, list[2:]...)
	}
	return list
}
