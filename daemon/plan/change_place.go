package plan

import (
	"maps"
	"slices"
	"sync"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// place finds seats for the nodes that need new ones.
func (w *changePlan) place() error {
	switch {
	case len(w.fields) == 0:
		return nil
	case w.r.State == api.StateWaitlisted:
		return w.placeWaiting()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.v = w.state.View()
	load := sync.OnceValues(func() (site, error) { return w.siteAt(w.v, w.r.ID, w.moves) })
	if err := checkUnchanged(w.v, &w.r); err != nil {
		return err
	}
	if err := w.homesFit(load); err != nil {
		return err
	}
	if w.r.State == api.StateBooked {
		return w.placePromise(load)
	}
	switch s, err := load(); {
	case err != nil:
		return err
	case w.r.State == api.StateParked:
		return w.placeParked(s)
	default:
		return w.placeRunning(s)
	}
}

// siteLoader returns the site of a change. Its first call copies the timelines that have changed, and a change that needs no
// more capacity saves that.
type siteLoader func() (site, error)

// placeWaiting changes a reservation in the waitlist. The new version must fit on empty hosts, or it
// would wait in vain and keep others out.
func (w *changePlan) placeWaiting() error {
	for i := range w.cmd.Nodes {
		w.cmd.Nodes[i].Sit(model.Seat{})
	}
	wait, shift := *w.r.Wait, w.times.start.Sub(w.r.Start)
	differs := shift != 0 || wait.Length != w.times.end.Sub(w.times.start) || w.nodesDiffer()
	wait.Earliest, wait.Length = wait.Earliest.Add(shift), w.times.end.Sub(w.times.start)
	wait.Latest = earliest(wait.Latest.Add(max(shift, 0)), wait.Earliest.Add(waitForMax))
	w.cmd.Wait = &wait
	if !differs {
		return nil
	}
	if err := subnetFits(w.v, len(w.cmd.Nodes)); err != nil {
		return err
	}
	return w.couldFit(&draft{spec: w.cmd.Spec, owner: w.r.Owner, nodes: w.cmd.Nodes, grace: w.times.grace, parkFor: w.times.parkFor, undeletePeriod: w.times.undeletePeriod, rolls: w.cmd.Rolls, recipes: digests(w.cmd.Recipes),
		window: api.Window{Earliest: wait.Earliest, Latest: wait.Latest, Length: wait.Length}})
}

// searchLater prepares the search for promises to move, which runs without the lock. It returns err
// as a refusal.
func (w *changePlan) searchLater(s site, err error, requests ...placement.Request) error {
	s.inv.Add(s.held...)
	w.search = newMoveSearch(s.v, s.inv, wanted{id: w.r.ID, held: s.held, requests: requests}, w.now)
	return noFit(err)
}

// keepBeyond keeps the room that the change needs beyond the reservation's present bookings.
func (w *changePlan) keepBeyond(booked []calendar.Booking, s site) {
	var p *pending
	if more := calendar.Beyond(booked, s.held); len(more) > 0 {
		p = changePending(&w.r, more)
	}
	w.proposal = w.keep(w.moves, p)
}

// placePromise places all nodes anew. Nodes keep their seats where possible. A promise that is only
// renamed, shortened or prolonged keeps its lead time.
func (w *changePlan) placePromise(load siteLoader) error {
	if !w.times.start.Equal(w.r.Start) || w.nodesDiffer() {
		d := &draft{spec: w.cmd.Spec, rolls: w.cmd.Rolls, recipes: digests(w.cmd.Recipes), nodes: w.cmd.Nodes, pinStorage: w.r.Kept}
		w.times.lead = w.lead.of(w.v, d, w.now)
		w.times.provision = latest(w.times.start.Add(-w.times.lead), earliest(w.now, w.times.start))
	}
	w.cmd.Provision, w.cmd.Lead = w.times.provision, w.times.lead
	if err := volumesTaken(w.v, w.changed(), w.times); err != nil {
		return err
	}
	q := placeRequest(nodeRequests(w.cmd.Nodes, true), w.times)
	q.HomeStore = homeStore(w.v, &w.cmd.Spec)
	overQuota := w.checkQuota(w.demand(w.cmd.Nodes, w.times.end))
	if overQuota == nil && w.holdsAll(q) {
		return nil
	}
	s, err := load()
	if err != nil {
		return err
	}
	if overQuota != nil {
		return w.searchLater(s, overQuota, q)
	}
	plan, err := s.inv.Plan(q)
	if err != nil {
		plan, err = s.inv.Plan(unpinned(q, w.r.Kept))
	}
	if err != nil {
		return w.searchLater(s, err, q, unpinned(q, w.r.Kept))
	}
	sit(w.cmd.Nodes, plan)
	w.keepBeyond(plan.Bookings(q), s)
	return nil
}

// holdsAll reports whether the nodes can keep their hosts, and the reservation has booked all that they need there.
func (w *changePlan) holdsAll(q placement.Request) bool {
	if !seatsGood(w.v, w.r.ID, w.cmd.Nodes) {
		return false
	}
	return len(calendar.Beyond(sameSeats(q.Nodes).Bookings(q), heldWithoutExtras(w.v, w.r.ID))) == 0
}

// placeParked changes how long the disks of a parked cluster are kept. They stay where they are.
func (w *changePlan) placeParked(s site) error {
	parkFor := w.cmd.Spec.ParkFor()
	if parkFor == w.r.Spec.ParkFor() && !w.nodesDiffer() {
		return nil
	}
	if parkFor == w.r.Spec.ParkFor() { // new workers count from now on, although they have no disks yet
		if err := w.quota().check(disksDemand(model.SizeOf(w.cmd.Nodes), w.now, w.r.ParkedUntil)); err != nil {
			return noFit(err)
		}
		return nil
	}
	until := w.r.ParkedAt.Add(parkFor)
	if !until.After(w.now) {
		return invalid("", []api.FieldError{{Field: "atEnd.parkFor", Value: api.FormatDuration(parkFor),
			Want: "more than the time since it was parked, " + w.clock(w.r.ParkedAt)}})
	}
	if err := w.quota().check(disksDemand(model.SizeOf(w.cmd.Nodes), w.now, until)); err != nil {
		return noFit(err)
	}
	s.inv.Add(s.held...)
	until = until.Add(model.Turnaround)
	free, blocks := s.inv.Extend(s.held, until)
	if homesFree, more := s.inv.Extend(w.retained(s.held), until.Add(w.r.UndeletePeriod)); homesFree.Add(-w.r.UndeletePeriod).Before(free) {
		free, blocks = homesFree.Add(-w.r.UndeletePeriod), more
	}
	if free.Before(until) && until.After(w.r.ParkedUntil.Add(model.Turnaround)) {
		return &Refusal{Code: api.CodeNoFit, Detail: "its disks cannot be kept for so long", Causes: w.blockers(reach{blocks: blocks}),
			Until: w.clock(free.Add(-model.Turnaround)), Remedies: advice{wording.Do("keep them until " + w.clock(free.Add(-model.Turnaround)) + " at most")}}
	}
	longer := slices.Clone(s.held)
	for i := range longer {
		longer[i].Until = longer[i].Until.Add(until.Sub(w.r.ParkedUntil.Add(model.Turnaround)))
	}
	w.keepBeyond(longer, s)
	return nil
}

// nodesDiffer reports whether the change needs other nodes or images.
func (w *changePlan) nodesDiffer() bool {
	return !maps.Equal(w.cmd.Recipes, w.r.Recipes) || !slices.EqualFunc(w.cmd.Nodes, w.r.Nodes, func(a, b model.Node) bool {
		return a.Name == b.Name && a.SameShape(&b) && a.Limits == b.Limits
	})
}

// sameSeats returns the plan that leaves all nodes where they are pinned to.
func sameSeats(nodes []placement.NodeRequest) placement.Plan {
	var p placement.Plan
	for _, n := range nodes {
		p.Nodes = append(p.Nodes, placement.Assigned{Node: n.Name, Host: n.Host, Storage: n.Storage})
	}
	return p
}
