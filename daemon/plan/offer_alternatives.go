package plan

import (
	"errors"
	"slices"
	"time"

	"vcn/api"
	"vcn/placement"
)

// later offers the first start after the one asked for, which was tried already.
func (a *offerSearch) later() error {
	d := a.within(a.d)
	if subnetFits(a.v, size(d)) != nil {
		return nil
	}
	if times, plan, ok := findLater(a.inv, d, a.lead, a.now, a.ahead); ok {
		a.offer(api.OfferLater, d, []slotTimes{times}, []placement.Plan{plan})
	}
	return nil
}

// fewer offers as many workers as fit. It takes workers from the groups in proportion.
func (a *offerSearch) fewer() error {
	all, least := workers(a.d.spec), a.req.WorkersMin
	if least == 0 || least >= all {
		return nil
	}
	lo, hi := least, all-1
	if m, ok := a.v.Meta(); ok { // the subnet has addresses for so many, beside the nodes that run no jobs
		hi = min(hi, m.Pools.NodesFit()-(size(a.d)-all))
	}
	var best candidate
	guess, guesses := fitted(all, a.why), 0
	for lo <= hi {
		n := (lo + hi + 1) / 2
		if guess > 0 && guesses < guessesMax {
			n = min(max(guess, lo), hi)
			guesses++
		}
		d := a.withWorkers(n)
		t, p, err := a.find(a.inv, d)
		if err == nil {
			best, lo = candidate{draft: d, times: []slotTimes{t}, plans: []placement.Plan{p}}, n+1
			if guess > 0 {
				guess = lo // one worker more should not fit
			}
			continue
		}
		var no *placement.NoFit
		errors.As(err, &no)
		hi, guess = n-1, fitted(n, no)
	}
	if best.draft != nil {
		a.offer(api.OfferFewer, best.draft, best.times, best.plans)
	}
	return nil
}

// guessesMax bounds the guesses at the number of workers. After them the rest is bisected.
const guessesMax = 4

// fitted guesses how many workers would fit, from how many had no place when all were tried. It
// returns 0 if that is unknown. A right guess saves the bisection.
func fitted(all int, why *placement.NoFit) int {
	if why == nil {
		return 0
	}
	missing := 0
	for _, s := range why.Shortages {
		if s.Class == string(api.ClassCompute) || s.Class == string(api.ClassStorage) {
			missing = max(missing, s.Missing)
		}
	}
	return max(all-missing, 0)
}

// withWorkers returns the draft with n workers. A frontend of the default size gets the cores and memory for so many.
// It keeps its disk, which sets the default size of the homes. A cluster that is booked keeps its frontend in a change.
func (a *offerSearch) withWorkers(n int) *draft {
	_, booked := a.v.Reservation(a.d.id)
	return a.variant(func(s *api.Spec) {
		had := s.DefaultFrontend()
		scaleWorkers(s, n)
		if !booked && withGuestOf(s.Frontend, had) == s.Frontend {
			s.Frontend = withGuestOf(s.Frontend, s.DefaultFrontend())
		}
	})
}

// scaleWorkers leaves n workers, spread over the groups in proportion. Empty groups go. Login
// and data nodes stay as they are.
func scaleWorkers(s *api.Spec, n int) {
	all, left, had := workers(*s), n, slices.Clone(s.Workers)
	for i := range s.Workers {
		if !s.Workers[i].RunsJobs() {
			continue
		}
		share := s.Workers[i].Count * n / all
		left -= share
		s.Workers[i].Count = share
	}
	for i := 0; left > 0; i = (i + 1) % len(s.Workers) {
		if g := s.Workers[i]; g.RunsJobs() && (g.UpTo == 0 || g.Count < had[i].Count) {
			s.Workers[i].Count++
			left--
		}
	}
	s.Workers = slices.DeleteFunc(s.Workers, func(g api.WorkerGroup) bool { return g.Most() == 0 })
}

// shapes offers other worker shapes, at the time asked for or else later.
func (a *offerSearch) shapes() error {
	for n, shape := range a.req.Shapes {
		d := a.variant(func(s *api.Spec) {
			for i := range s.Workers {
				if s.Workers[i].RunsJobs() {
					limits := shape.Limits.Or(s.Workers[i].Limits)
					s.Workers[i].NodeShape, s.Workers[i].Limits = shape, limits
				}
			}
		})
		if a.written[n].Disk != 0 || a.d.written.Workers[0].Disk != 0 { // the shape has that disk
			d.written.Workers = d.spec.Workers
		}
		times, plan, err := a.find(a.inv, a.within(d))
		if err == nil {
			a.offer(api.OfferShape, d, []slotTimes{times}, []placement.Plan{plan})
		}
	}
	return nil
}

// shorter offers the longest slot at the time asked for, if it has at least LengthMin.
func (a *offerSearch) shorter() error {
	if a.req.LengthMin == "" {
		return nil
	}
	times, plan, err := a.longest(a.d, a.req.Shortest(a.d.window.EndOf(a.d.window.Earliest).Sub(a.d.window.Earliest)))
	if err != nil {
		return err
	}
	if !times.end.Before(a.d.window.EndOf(times.start)) {
		return nil
	}
	a.offer(api.OfferShorter, a.d, []slotTimes{times}, []placement.Plan{plan})
	return nil
}

// longest returns the longest slot at the draft's own start, and its seats. A slot shorter than
// least is refused.
func (a *offerSearch) longest(d *draft, least time.Duration) (slotTimes, placement.Plan, error) {
	at, first := slots(d, a.lead, a.now)
	times := at(first)
	around := times.until().Sub(times.end)
	shortest := times
	shortest.end = times.start.Add(least)
	if err := a.ahead.before(shortest); err != nil {
		return times, placement.Plan{}, err
	}
	for i := range a.ahead { // the slot ends before the window of a reservation that goes first
		if w := waitSpan(&a.ahead[i]); w.overlaps(times.provision, times.until()) {
			times.end = w.from.Add(-around)
		}
	}
	times.end = d.quota.lastEnd(d.demand(times))
	if err := subnetFits(a.v, size(d)); err != nil || times.end.Before(shortest.end) {
		return times, placement.Plan{}, &placement.NoFit{}
	}
	if a.latestEnd.IsZero() || a.latestEnd.Before(shortest.until()) {
		q := d.request(times)
		q.Brief = true
		until, plan, err := a.inv.Longest(q, shortest.until().Sub(times.provision))
		if err != nil {
			return times, plan, err
		}
		a.latestEnd, a.seats = until, plan // whatever least is
	}
	times.end = a.latestEnd.Add(-around)
	if cut := times.end.Truncate(grain); !cut.Before(shortest.end) && times.end.Before(d.window.EndOf(first)) {
		times.end = cut
	}
	return times, a.seats, nil
}

// split offers the longest slot at the time asked for, and the rest as soon as it fits.
func (a *offerSearch) split() error {
	if !a.req.Split || len(a.d.spec.Mounts()) > 0 { // both would need the data volumes while the second is provisioned
		return nil
	}
	whole := a.d.window.EndOf(a.d.window.Earliest).Sub(a.d.window.Earliest)
	first, plan1, err := a.longest(a.d, api.SlotLengthMin)
	if err != nil {
		return err
	}
	rest := whole - first.end.Sub(first.start)
	if rest < api.SlotLengthMin {
		return nil
	}
	d := a.within(a.d)
	d.window.Earliest, d.window.Asap, d.window.Length, d.window.End = first.end, false, rest, time.Time{}
	if d.window.Latest.Before(d.window.Earliest) {
		return nil
	}
	d.quota = a.d.quotaAfter(first)
	second, plan2, err := a.beside(d, first, plan1)
	if err != nil {
		return err
	}
	a.offer(api.OfferSplit, a.d, []slotTimes{first, second}, []placement.Plan{plan1, plan2})
	return nil
}

// beside finds a slot for d while the slot held keeps its seats. They are in the way only until
// held is over. So only that part of the timelines gets them, and a search for later starts goes
// on without them.
func (a *offerSearch) beside(d *draft, held slotTimes, seats placement.Plan) (slotTimes, placement.Plan, error) {
	near := *d
	over := held.until().Add(held.parkFor + held.undeletePeriod + a.lead) // the first start that held does not disturb
	if last := over.Truncate(grain).Add(grain); last.Before(d.window.Latest) {
		near.window.Latest = last // a whole minute: starts are rounded as in the whole window
	}
	at, first := slots(&near, a.lead, a.now)
	end := at(near.window.Latest)
	inv := a.inv.Clone()
	inv.AddDuring(at(first).provision, end.until().Add(end.parkFor+end.undeletePeriod), seats.Bookings(a.d.request(held))...)
	times, plan, err := a.find(inv, &near)
	if err == nil || !near.window.Latest.Before(d.window.Latest) {
		return times, plan, err
	}
	far := *d
	far.window.Earliest = near.window.Latest
	if times, plan, ok := findLater(a.inv, &far, a.lead, a.now, a.ahead); ok {
		return times, plan, nil
	}
	return times, plan, err
}
