package webui

import (
	"cmp"
	"context"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

const (
	scarceAhead = 30 * daily // how far the pages look for times in which little is free
	scarceShare = 0.1        // of what a row has
	// scarceStep is how finely they look at first. Steps begin at its multiples, so that no time moves with the clock.
	scarceStep = 2 * time.Hour
	// closerSteps divides a scarce time, for a closer look, into steps of whole minutes.
	closerSteps = 120
	// closerLooksMax bounds such looks for a row.
	closerLooksMax = 3
	// edgeErrorMax is by how much the start or the end of a scarce time may be off.
	edgeErrorMax = 5 * time.Minute
)

// rowPeak is when a class of hosts, or a pool of devices, has least free for new clusters.
type rowPeak struct {
	// From and Until are the time around the peak in which the row is scarce. Otherwise they are the peak's step.
	From, Until time.Time
	row         api.OverviewRow
	least       api.OverviewStep
}

func (p rowPeak) freeShare() float64 {
	least, _ := p.row.Share(p.least)
	return least
}

// Scarce reports whether little is left.
func (p rowPeak) Scarce() bool { return p.freeShare() < scarceShare }

// Percent returns how much of the scarcest resource is booked.
func (p rowPeak) Percent() float64 { return 100 * (1 - p.freeShare()) }

// At returns when the step begins in which least is free.
func (p rowPeak) At() time.Time { return p.least.From }

// Words says when a scarce row is nearly full, and what is free at its peak.
func (p rowPeak) Words(zone *time.Location, now time.Time) string {
	hasBegun, hasNoEnd := !p.From.After(now), p.Until.Sub(now) > scarceAhead-scarceStep
	var when string
	switch {
	case hasBegun && hasNoEnd:
		when = "for " + wording.Span(scarceAhead) + " or more"
	case hasBegun:
		when = "until " + wording.Clock(p.Until, zone, now)
	case hasNoEnd:
		when = "from " + wording.Clock(p.From, zone, now) + " on"
	default:
		when = "from " + wording.Clock(p.From, zone, now) + " for " + wording.Span(p.length())
	}
	return rowTitle(p.row) + " are nearly full " + when + ". Free at the peak: " + amounts(p.row, p.least) + "."
}

// CalendarURL returns the address of the calendar that shows the peak.
func (p rowPeak) CalendarURL(zone *time.Location) string {
	all := measuresOf(api.Overview{Rows: []api.OverviewRow{p.row}})
	scarcest := slices.MinFunc(all, func(a, b measure) int {
		return cmp.Compare(b.usedPercent(b.free(p.least)), a.usedPercent(a.free(p.least)))
	})
	return calendarFrom(p.At(), zone, measureField, scarcest.Key)
}

func (p rowPeak) length() time.Duration { return p.Until.Sub(p.From) }

// peaksAhead returns the peak of each row that has hosts.
func peaksAhead(ctx context.Context, v *visit, basis capacityBasis) (peaks []rowPeak, err error) {
	from := v.Now.Truncate(scarceStep)
	o, err := v.Overview(ctx, api.OverviewRequest{From: from, Until: from.Add(scarceAhead), Steps: int(scarceAhead / scarceStep), Slots: 1, Load: basis == wholeSite})
	if err != nil {
		return nil, err
	}
	looks := closerLooks{basis, map[api.OverviewRequest]api.Overview{}}
	for _, row := range o.Rows {
		if row.Hosts == 0 {
			continue
		}
		peak, err := looks.worstOf(ctx, v, peaksIn(row, scarceStep, v.Now))
		if err != nil {
			return nil, err
		}
		peaks = append(peaks, peak)
	}
	return peaks, nil
}

// closerLooks has the overviews of short times that were asked for. Rows are often scarce at the same time.
type closerLooks struct {
	basis   capacityBasis
	answers map[api.OverviewRequest]api.Overview
}

// peaks returns the peaks of a row within a time, in steps of some length.
func (looks closerLooks) peaks(ctx context.Context, v *visit, row string, from, until time.Time, step time.Duration) (_ []rowPeak, err error) {
	q := api.OverviewRequest{From: from, Until: until, Steps: int(until.Sub(from) / step), Slots: 1, Load: looks.basis == wholeSite}
	if _, ok := looks.answers[q]; !ok {
		looks.answers[q], err = v.Overview(ctx, q)
	}
	return peaksIn(rowNamed(looks.answers[q], row), step, v.Now), err
}

// worstOf returns the worst of a row's peaks. A long step adds up each host's own peak, so it can look worse than any
// instant in it. The worst peaks are therefore looked at in shorter steps, until no other can be worse.
func (looks closerLooks) worstOf(ctx context.Context, v *visit, rough []rowPeak) (rowPeak, error) {
	worst, worstStep := rough[0], scarceStep
	for i, p := range rough[:min(len(rough), closerLooksMax)] {
		if !p.Scarce() || i > 0 && p.freeShare() >= worst.freeShare() {
			break
		}
		step := p.length() / closerSteps
		closer, err := looks.peaks(ctx, v, p.row.Name, p.From, p.Until, step)
		if err != nil {
			return worst, err
		}
		if len(closer) > 0 && (i == 0 || closer[0].freeShare() < worst.freeShare()) {
			worst, worstStep = closer[0], step
		}
	}
	if !worst.Scarce() || worstStep <= edgeErrorMax {
		return worst, nil
	}
	return looks.withExactEdges(ctx, v, worst, worstStep)
}

// withExactEdges finds the minutes at which a scarce time begins and ends, within its first and its last step.
func (looks closerLooks) withExactEdges(ctx context.Context, v *visit, p rowPeak, step time.Duration) (rowPeak, error) {
	var scarce []rowPeak
	for _, from := range []time.Time{p.From, p.Until.Add(-step)} {
		edge, err := looks.peaks(ctx, v, p.row.Name, from, from.Add(step), time.Minute)
		if err != nil {
			return p, err
		}
		if edge = slices.DeleteFunc(edge, func(e rowPeak) bool { return !e.Scarce() }); len(edge) == 0 {
			edge = []rowPeak{{From: from, Until: from.Add(step)}} // it is scarce only for a booking of the whole step
		}
		scarce = append(scarce, edge...)
	}
	p.From = slices.MinFunc(scarce, func(a, b rowPeak) int { return a.From.Compare(b.From) }).From
	p.Until = slices.MaxFunc(scarce, func(a, b rowPeak) int { return a.Until.Compare(b.Until) }).Until
	return p, nil
}

// peaksIn returns a row's steps that are not over, the worst first. Scarce steps that follow each other are one peak.
func peaksIn(row api.OverviewRow, step time.Duration, now time.Time) (peaks []rowPeak) {
	for _, s := range row.Steps {
		p := rowPeak{s.From, s.From.Add(step), row, s}
		if !p.Until.After(now) {
			continue
		}
		if len(peaks) == 0 || !p.Scarce() || !peaks[len(peaks)-1].Scarce() {
			peaks = append(peaks, p)
			continue
		}
		last := &peaks[len(peaks)-1]
		last.Until = p.Until
		if p.freeShare() < last.freeShare() {
			last.least = s
		}
	}
	slices.SortStableFunc(peaks, func(a, b rowPeak) int { return cmp.Compare(a.freeShare(), b.freeShare()) })
	return peaks
}
