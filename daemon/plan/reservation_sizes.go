package plan

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/placement"
)

// Whether and when a cluster fits is decided with the least default sizes. Once it has its slot, the sizes that its
// specification leaves out grow towards the preferred ones, in that slot and without moving anybody. So they cause no
// refusal and no later start. They grow only if the increase would fit twice: they take at most half of the room,
// quota and budget that the cluster leaves to later bookings. They never cost the project a further cluster like it.

// furtherMax is the number of further clusters for which a quota or a budget counts as ample.
const furtherMax = 100

// largerFrontends returns s with each larger frontend that the draft may get, best first.
func (d *draft) largerFrontends(s api.Spec) (out []api.Spec) {
	least := s.Frontend
	for _, shape := range s.PreferredFrontends() {
		s.Frontend = grownShape(d.written.Frontend, least, shape)
		if s.Frontend != least {
			out = append(out, s)
		}
	}
	return out
}

// largerDisks returns s with the preferred disks of its workers, then with half of these, and so on.
func (d *draft) largerDisks(s api.Spec) (out []api.Spec) {
	least := s.Workers
	for part := api.Quantity(1); ; part *= 2 {
		s.Workers = slices.Clone(least)
		for i, g := range least {
			// An offer of fewer workers may lack a group.
			at := slices.IndexFunc(d.written.Workers, func(w api.WorkerGroup) bool { return w.Name == g.Name })
			s.Workers[i].Disk = grown(d.written.Workers[at].Disk, g.Disk, s.PreferredDisk(g)/part)
		}
		if slices.Equal(s.Workers, least) {
			return out
		}
		out = append(out, s)
	}
}

// grown returns the larger of two sizes, unless the user has written one.
func grown[T int | api.Quantity](written, least, preferred T) T {
	if written != 0 {
		return least
	}
	return max(least, preferred)
}

func (d *draft) mayGrow() bool {
	return len(d.largerFrontends(d.spec))+len(d.largerDisks(d.spec)) > 0
}

// doubleIncrease returns s with twice what it has beyond the sizes of least.
func doubleIncrease(least, s api.Spec) api.Spec {
	s.Frontend = withTwiceTheIncrease(least.Frontend, s.Frontend)
	s.Workers = slices.Clone(s.Workers)
	for i := range s.Workers {
		s.Workers[i].NodeShape = withTwiceTheIncrease(least.Workers[i].NodeShape, s.Workers[i].NodeShape)
	}
	return s
}

// withSizes returns the draft with the nodes of another specification.
func (d *draft) withSizes(s api.Spec) *draft {
	out := *d
	out.spec.Frontend, out.spec.Workers = s.Frontend, s.Workers
	out.nodes, out.wants = out.layOut(), nil
	return &out
}

// largestSizes returns the draft's specification with the largest default sizes for which there is room to spare. The
// frontend comes first. fits reports whether the draft could be booked in its slots with some sizes. ok is false if none grows.
func (r *round) largestSizes(d *draft, slots []slotTimes, fits func(api.Spec) bool) (best api.Spec, ok bool) {
	best = d.spec
	hasSpareRoom := func(s api.Spec) bool {
		if d.quota != nil && !d.quota.leavesAsMany(d.share(slots), d.withSizes(s).share(slots)) {
			return false
		}
		s = doubleIncrease(d.spec, s)
		return fits(s) && r.couldAutoscale(d, s)
	}
	// Usually the best frontend and the best disks fit together, which saves trying the frontend alone.
	if frontends := d.largerFrontends(best); len(frontends) > 0 {
		if both := d.largerDisks(frontends[0]); len(both) > 0 && hasSpareRoom(both[0]) {
			return both[0], true
		}
	}
	for _, larger := range []func(api.Spec) []api.Spec{d.largerFrontends, d.largerDisks} {
		options := larger(best)
		if i := slices.IndexFunc(options, hasSpareRoom); i >= 0 {
			best, ok = options[i], true
		}
	}
	return best, ok
}

// share returns what the draft holds of its project's quota in some slots.
func (d *draft) share(slots []slotTimes) (sum model.Share) {
	for _, s := range slots {
		sum = sum.Plus(d.demand(s).Share())
	}
	return sum
}

// leavesAsMany reports whether a grown share leaves room for as many further least ones as a least one would: side by
// side, and one after another.
func (q *quota) leavesAsMany(least, grown model.Share) bool {
	further := func(first model.Share, book func(*quota, model.Share) *quota) (n int) {
		for left := book(q, first); n < furtherMax && left.checkShare(least) == nil; left = book(left, least) {
			n++
		}
		return n
	}
	beside, after := (*quota).beside, (*quota).after
	return further(grown, beside) >= further(least, beside) && further(grown, after) >= further(least, after)
}

// after returns what is left once a share has been paid for and has ended.
func (q *quota) after(s model.Share) *quota { return &quota{q.left.Beside(s).Without(s), q.now} }

// couldAutoscale reports whether hosts and quota could hold all extra workers of a draft with some sizes, for a moment
// and with nothing else booked. Otherwise these sizes might keep a worker from ever starting.
func (r *round) couldAutoscale(d *draft, s api.Spec) bool {
	if !s.Elastic() {
		return true
	}
	s.Workers = slices.Clone(s.Workers)
	for i, g := range s.Workers {
		s.Workers[i].Count = g.Most()
	}
	full := d.withSizes(s)
	full.window.Length, full.window.End = api.SlotLengthMin, time.Time{}
	return r.couldFit(full) == nil
}

// placeLargest is place with the largest default sizes. s is the series of the drafts, or nil.
func (r *round) placeLargest(drafts []*draft, s *model.Series) (placed, error) {
	if !drafts[0].mayGrow() {
		return r.place(drafts)
	}
	dry := *r
	dry.dry = true
	least, err := dry.place(drafts)
	if err != nil {
		return least, err
	}
	var slots []slotTimes
	for _, x := range least.seated {
		slots = append(slots, x.times)
	}
	sizes, ok := r.largestSizes(drafts[0], slots, func(sizes api.Spec) bool {
		b, err := dry.placeDrafts(least.withSizes(sizes), nil)
		if err != nil || drafts[0].onlyHostsLimitSizes() {
			return err == nil
		}
		return r.state.View().DryRun().Apply(b.command(s), r.now) == nil
	})
	if ok {
		if b, err := r.placeDrafts(least.withSizes(sizes), nil); err == nil {
			b.proposal.Sizes = &api.GrownSizes{Frontend: sizes.Frontend}
			for _, g := range sizes.Workers {
				b.proposal.Sizes.Disks = append(b.proposal.Sizes.Disks, g.Disk)
			}
			return b, nil
		}
	}
	return r.place(drafts)
}

// onlyHostsLimitSizes reports whether the state accepts all sizes of a placed draft that fit on the hosts. Otherwise it
// has limits that placement does not know: those of the project, of parked disks, or of the volume that keeps the homes.
func (d *draft) onlyHostsLimitSizes() bool {
	projectHasNoLimits := d.quota == nil && !d.exempt
	return projectHasNoLimits && d.parkFor == 0 && d.spec.KeptHomes() == ""
}

// withSizes returns the drafts with other sizes, each bound to the slot that it has got.
func (b placed) withSizes(sizes api.Spec) (out []*draft) {
	for _, x := range b.seated {
		d := x.draft.withSizes(sizes)
		d.slot = &x.times
		out = append(out, d)
	}
	return out
}

// enlargeOffers gives each candidate the largest default sizes.
func (a *offerSearch) enlargeOffers(r *round) {
	least := a.out
	a.out = nil
	for _, c := range least {
		sizes, ok := r.largestSizes(c.draft, c.times, func(sizes api.Spec) bool {
			_, fits := a.withSizes(r, c, sizes)
			return fits
		})
		if ok {
			c, _ = a.withSizes(r, c, sizes)
		}
		a.offer(c.offer.Kind, c.draft, c.times, c.plans)
	}
}

// withSizes returns a candidate with other sizes in its own slots. If that could not be booked, it returns c and false.
func (a *offerSearch) withSizes(r *round, c candidate, sizes api.Spec) (candidate, bool) {
	out, inv := c, a.inv.Clone()
	out.draft, out.plans = c.draft.withSizes(sizes), make([]placement.Plan, len(c.times))
	for i, times := range c.times {
		q := out.draft.request(times)
		var err error
		if out.plans[i], err = inv.Plan(q); err != nil {
			return c, false
		}
		inv.Add(out.plans[i].Bookings(q)...)
	}
	if r.tryBooking(a, &out) != nil {
		return c, false
	}
	return out, true
}
