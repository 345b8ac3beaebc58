package model

import "time"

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

func (a Ran) Plus(b Ran) Ran {
	return Ran{a.Seconds + b.Seconds, a.NodeSeconds + b.NodeSeconds, a.CPUSeconds + b.CPUSeconds, a.MemoryMiBSeconds + b.MemoryMiBSeconds}
}

// RanUntil returns Ran brought up to a time.
func (p *Period) RanUntil(until time.Time) Ran {
	if !p.End.IsZero() {
		return p.Ran
	}
	s := max(int64(until.Sub(p.Counted)/time.Second), 0)
	return p.Ran.Plus(Ran{s, s * int64(p.Size.Nodes), s * int64(p.Size.CPUs), s * (p.Size.MemoryBytes >> 20)})
}

// Count brings Ran up to a time, in whole seconds. The rest of a second stays for the
// next count, so that many small changes lose nothing.
func (p *Period) Count(until time.Time) {
	p.Ran = p.RanUntil(until)
	if d := until.Sub(p.Counted).Truncate(time.Second); d > 0 {
		p.Counted = p.Counted.Add(d)
	}
}

// OpenPeriod returns the period that has not ended; nil if there is none.
func (r *Reservation) OpenPeriod() *Period {
	if n := len(r.Periods); n > 0 && r.Periods[n-1].End.IsZero() {
		return &r.Periods[n-1]
	}
	return nil
}
