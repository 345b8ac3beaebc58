package fsm

import (
	"slices"
	"strings"
	"time"

	"vcn/api"
)

// Period is a time in which a reservation really ran: from when it could be used
// in its slot until its nodes were told to stop. Usage is computed from periods.
type Period struct {
	Start, End time.Time // End is zero while it runs
	Reason     string    // why it ended
	// PlannedStart and PlannedEnd are the slot as it was booked when the period ended.
	PlannedStart, PlannedEnd time.Time
	Ran                      Ran // until Counted
	Counted                  time.Time
	Size                     Size // that runs since Counted
}

// Size sums the nodes of a cluster that run at one moment: those that are ready, or
// were.
type Size struct {
	Nodes, CPUs int
	MemoryBytes int64
}

// Ran sums sizes over time. Workers may join and leave within one period.
type Ran struct {
	Seconds, NodeSeconds, CPUSeconds, MemoryMiBSeconds int64
}

func (a Ran) plus(b Ran) Ran {
	return Ran{a.Seconds + b.Seconds, a.NodeSeconds + b.NodeSeconds, a.CPUSeconds + b.CPUSeconds, a.MemoryMiBSeconds + b.MemoryMiBSeconds}
}

// RanUntil returns Ran brought up to a time.
func (p *Period) RanUntil(until time.Time) Ran {
	if !p.End.IsZero() {
		return p.Ran
	}
	s := max(int64(until.Sub(p.Counted)/time.Second), 0)
	return p.Ran.plus(Ran{s, s * int64(p.Size.Nodes), s * int64(p.Size.CPUs), s * (p.Size.MemoryBytes >> 20)})
}

// count brings Ran up to a time, in whole seconds. The rest of a second stays for the
// next count, so that many small changes lose nothing.
func (p *Period) count(until time.Time) {
	p.Ran = p.RanUntil(until)
	if d := until.Sub(p.Counted).Truncate(time.Second); d > 0 {
		p.Counted = p.Counted.Add(d)
	}
}

// countPeriod brings the open period up to a time, so that the ledger gets the time before it as the record was.
func (r *Reservation) countPeriod(now time.Time) {
	if r.openPeriod() != nil {
		r.Periods = slices.Clone(r.Periods) // the old ones are another state's
		r.openPeriod().count(earliest(now, r.End.Add(r.Grace)))
	}
}

// openPeriod returns the period that has not ended; nil if there is none.
func (r *Reservation) openPeriod() *Period {
	if n := len(r.Periods); n > 0 && r.Periods[n-1].End.IsZero() {
		return &r.Periods[n-1]
	}
	return nil
}

// span returns for the ledger what count would add to an open period of r.
func (p *Period) span(until time.Time, r metered) Span {
	second := r.running()
	if r.pool == "" {
		second = Sum{SumClusters: 1, SumNodes: int64(p.Size.Nodes), SumCores: int64(p.Size.CPUs), SumMemory: p.Size.MemoryBytes >> 20, SumStorage: second[SumStorage]}
	}
	return steady(p.Counted, p.Counted.Add(until.Sub(p.Counted).Truncate(time.Second)), Tally{Ran: second, Idle: r.quiet()})
}

// past returns for the ledger what a period of r has counted. Periods have no disks: those of now stand in.
func (p *Period) past(r *Reservation) Span {
	sum := Sum{SumClusters: p.Ran.Seconds, SumNodes: p.Ran.NodeSeconds, SumCores: p.Ran.CPUSeconds, SumMemory: p.Ran.MemoryMiBSeconds, SumStorage: p.Ran.Seconds * metered{Reservation: r}.running()[SumStorage]}
	return Span{p.Start.Unix(), p.Counted.Unix(), Tally{Booked: sum, Ran: sum}}
}

// running returns what one second comes to, of the nodes that sizeOf counts.
func (r metered) running() (sum Sum) {
	for i := range r.Nodes {
		if !r.Nodes[i].Joining {
			sum = sum.Plus(r.rateOf(i), 1)
		}
	}
	return sum
}

// quiet returns the part of running that is of quiet nodes.
func (r metered) quiet() (sum Sum) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; n.Quiet && !n.Joining {
			sum = sum.Plus(r.rateOf(i), 1)
		}
	}
	return sum
}

// sizeOf returns the running size of a cluster. Workers that join count once they are
// ready, and workers that leave until they are stopped.
func sizeOf(r *Reservation) (s Size) {
	for i := range r.Nodes {
		if n := &r.Nodes[i]; !n.Joining && n.LeftIndex == 0 {
			s.Nodes++
			s.CPUs += n.CPUs
			s.MemoryBytes += n.MemoryBytes
		}
	}
	return s
}

// ran brings the periods up to the state of a reservation that is about to be saved: one
// begins when it is active, and ends when it is neither that nor in its grace.
func (t *tx) ran(r *Reservation) {
	if t.rules < formatBetweenReleases {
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
		periods = append(periods, Period{Start: start, Counted: start, Size: sizeOf(r)})
		last++
	}
	p := &periods[last]
	switch {
	case active:
		p.PlannedStart, p.PlannedEnd = r.Start, r.End
		if size := sizeOf(r); size != p.Size {
			p.count(t.now)
			p.Size = size
		}
	case r.State != api.StateEnding || r.StopAt.IsZero():
		p.end(r, t.now)
	}
	r.Periods = fewPeriods(periods)
}

// usableFrom returns the time from which an active reservation could be used in its
// slot.
func usableFrom(r *Reservation) time.Time {
	if r.Start.After(r.ReadyAt) && !r.Asap {
		return r.Start
	}
	return r.ReadyAt
}

// end ends a period now or, where time went on while nobody led, when the slot was over:
// nobody is charged for more than was booked.
func (p *Period) end(r *Reservation, now time.Time) {
	at := earliest(now, p.PlannedEnd.Add(r.Grace))
	if at.Before(p.Counted) {
		at = p.Counted
	}
	p.count(at)
	p.End = at
	p.Reason, _, _ = strings.Cut(r.Message, heldBack)
}

// fewPeriods joins the first two periods while there are more than PeriodsMax. It keeps
// their sums, and loses the gap between them.
func fewPeriods(list []Period) []Period {
	for len(list) > PeriodsMax {
		a, b := list[0], list[1]
		b.Start, b.PlannedStart, b.Ran = a.Start, a.PlannedStart, a.Ran.plus(b.Ran)
		list = append([]Period{b}, list[2:]...)
	}
	return list
}
