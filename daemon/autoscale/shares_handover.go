package autoscale

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// incumbent is an extra worker that would stay without a handover.
type incumbent struct {
	*model.Node
	of    *rival
	size  workerSize
	busy  bool
	open  bool      // a job on it has no time limit, or one beyond its end
	empty time.Time // when its jobs end at the latest
	goes  bool
}

// countWorkers sorts the workers of a rival into those that stay and those whose room is about to be free. One that is
// drained under a job without a limit counts as staying, so that a claim does not wait for it alone.
func (d *divider) countWorkers(c *rival) {
	var leaving []model.Node
	said := d.v.Workers(c.r)
	busy := slices.Sorted(slices.Values(c.queue.Busy))
	for i := range c.r.Nodes {
		n := &c.r.Nodes[i]
		_, isBusy := slices.BinarySearch(busy, n.Name)
		open := n.LeftIndex == 0 && (slices.Contains(c.queue.Open, n.Name) || c.queue.Until[n.Name].After(n.Until))
		switch {
		case !n.Extra():
			c.workers[n.Group]++
		case n.Leaving && !open:
			leaving = append(leaving, *n)
		default:
			c.count(n, 1)
			w := &incumbent{Node: n, of: c, size: sizeOfWorker(n), busy: isBusy, open: open}
			if isBusy {
				w.empty = cmp.Or(said.Until[n.Name], n.Until)
			}
			c.extras = append(c.extras, w)
		}
	}
	slices.SortStableFunc(c.extras, compareIncumbents)
	d.release(c, leaving...)
}

// compareIncumbents puts the worker first that is the better one to drain.
func compareIncumbents(a, b *incumbent) int {
	order := func(x, y bool) int {
		if x == y {
			return 0
		} else if y {
			return -1
		}
		return 1
	}
	return cmp.Or(order(a.Devices != "", b.Devices != ""), order(a.open, b.open), order(a.Leaving, b.Leaving), a.empty.Compare(b.empty))
}

// bookingsOf returns what some extra workers of the rival hold from now on.
func (c *rival) bookingsOf(nodes ...model.Node) []calendar.Booking {
	return fromNow(fsm.ExtraBookings(&model.Reservation{ID: c.r.ID, Provision: c.r.Provision, End: c.r.End, Nodes: nodes}), c.now)
}

// release notes that workers go, and returns their bookings.
func (d *divider) release(c *rival, nodes ...model.Node) []calendar.Booking {
	if len(nodes) == 0 {
		return nil
	}
	bookings := c.bookingsOf(nodes...)
	d.released, c.of.freed = append(d.released, bookings...), c.of.freed.Plus(c.r.ExtraShare(nodes))
	return bookings
}

// handover is the workers that go for one claim, and the room that the claim then has.
type handover struct {
	d        *divider
	cl       *claim
	from     []*rival // that may have to give up a worker
	taken    []*incumbent
	inv      *placement.Inventory // without those, and with the claim's workers that have a seat
	hosts    []string
	bookings []calendar.Booking
	turns    map[turnKey]bool
}

// findHandover seats a claim in the room that is coming free, and takes as few workers from others as it needs beside
// that. ok is false if they may keep too many.
func (d *divider) findHandover(cl *claim) (h *handover, ok bool) {
	h = &handover{d: d, cl: cl, inv: d.future, turns: map[turnKey]bool{}}
	if !h.freeQuota() {
		return nil, false
	}
	if h.seatAgain() || h.seat(cl.request(cl.nodes()...)) {
		return h, true
	}
	if cl.spare || !h.couldSuffice() {
		return nil, false
	}
	for _, n := range cl.nodes() {
		if !h.seat(cl.request(n)) && !h.freeHost(n) {
			return nil, false
		}
	}
	return h, true
}

// seatAgain places a held claim on the hosts that are being freed for it. Elsewhere it could be in the way of another.
func (h *handover) seatAgain() bool {
	if !h.cl.hasBegun() {
		return false
	}
	q := h.cl.request(h.cl.nodes()...)
	for i, host := range h.cl.hosts {
		q.Nodes[i].Host = host
	}
	return h.seat(q)
}

// seat places some of the claim's workers, if they fit.
func (h *handover) seat(q placement.Request) bool {
	seats, err := h.inv.Plan(q)
	if err != nil {
		return false
	}
	h.inv = h.inv.Clone()
	h.inv.Add(seats.Bookings(q)...)
	h.hosts, h.bookings = append(h.hosts, seatHosts(seats)...), append(h.bookings, seats.Bookings(q)...)
	return true
}

// without returns the inventory in which some more workers have gone.
func (h *handover) without(workers []*incumbent) *placement.Inventory {
	inv := h.inv.Clone()
	for _, w := range workers {
		inv.Remove(w.of.bookingsOf(*w.Node)...)
	}
	return inv
}

func (h *handover) take(workers ...*incumbent) {
	h.inv, h.taken = h.without(workers), append(h.taken, workers...)
}

// freeQuota takes workers from the project's other clusters until its quota has room for the claim.
func (h *handover) freeQuota() bool {
	project := h.cl.by.of
	for freed := project.freed; ; {
		if quota, budget := h.cl.checkLimits(freed); quota {
			return budget
		}
		var siblings []*incumbent
		for _, c := range project.rivals {
			siblings = append(siblings, c.extras...)
		}
		w := h.next(siblings, h.taken)
		if w == nil || h.cl.spare {
			return false
		}
		h.take(w)
		freed = freed.Plus(w.of.r.ExtraShare([]model.Node{*w.Node}))
	}
}

// couldSuffice finds the rivals that may have to give up a worker. It reports whether all that they could give up would
// be enough, wherever it lies. Most claims of a full site end here.
func (h *handover) couldSuffice() bool {
	var most calendar.Amounts
	for _, c := range h.d.rivals {
		var groups []string
		for _, w := range c.extras {
			if w.goes || slices.Contains(groups, w.Group) {
				continue
			}
			groups = append(groups, w.Group)
			for like := []*incumbent(nil); len(like) < c.workers[w.Group] && h.mayTake(w, like); like = append(like, w) {
				if most.Add(new(w.Needs())); !slices.Contains(h.from, c) {
					h.from = append(h.from, c)
				}
			}
		}
	}
	if len(h.from) == 0 {
		return false
	}
	free := h.inv.RoomOver(h.d.now, h.d.now.Add(time.Second), 1, func(host placement.Host) bool { return host.Compute })
	most.Add(&free[0].Least)
	var needs calendar.Amounts
	for _, n := range h.cl.nodes() {
		needs.Add(new(n.Needs()))
	}
	return calendar.Fits(needs, most)
}

// freeHost takes the workers of one host that are in the way of the claim's worker n, and seats n.
func (h *handover) freeHost(n *model.Node) bool {
	byHost := map[string][]*incumbent{}
	for _, c := range h.from {
		for _, w := range c.extras {
			byHost[w.Host] = append(byHost[w.Host], w)
		}
	}
	var options [][]*incumbent
	for _, host := range slices.Sorted(maps.Keys(byHost)) {
		if workers := h.inTheWay(n, host, byHost[host], nil); workers != nil {
			options = append(options, workers)
		}
	}
	slices.SortStableFunc(options, h.compareOptions)
	q := h.cl.request(n)
	fits := func(workers []*incumbent) bool {
		_, err := h.without(workers).Plan(q)
		return err == nil
	}
	for _, workers := range options {
		// The sums know nothing of labels, disks and later promises.
		for workers != nil && !fits(workers) {
			workers = h.inTheWay(n, workers[0].Host, byHost[workers[0].Host], workers)
		}
		for i := len(workers) - 2; i >= 0; i-- {
			if fewer := slices.Delete(slices.Clone(workers), i, i+1); fits(fewer) {
				workers = fewer
			}
		}
		if workers != nil {
			h.take(workers...)
			return h.seat(q)
		}
	}
	return false
}

// inTheWay returns chosen with one or more further workers of a host, so that the host's sums have room for the worker n of
// the claim. It returns nil if too few may be taken.
func (h *handover) inTheWay(n *model.Node, host string, workers, chosen []*incumbent) []*incumbent {
	free := func(holder string) calendar.Amounts {
		a, _ := h.inv.Free(holder, h.d.now, h.d.now.Add(time.Second))
		return a
	}
	for h.inv.Usable(host) {
		w := h.next(workers, slices.Concat(h.taken, chosen))
		if w == nil {
			break
		}
		chosen = append(chosen, w)
		room, gone := free(host), holding{}
		for _, w := range chosen {
			room, gone = room.Plus(w.Needs()), gone.plus(w.Node, 1)
		}
		enough := calendar.Fits(n.Needs(), room)
		for pool, count := range n.Devices.All() {
			enough = enough && free(calendar.Kind(pool).StockOf(host))[calendar.Units]+gone.devices[pool] >= int64(count)
		}
		if enough {
			return chosen
		}
	}
	return nil
}

// compareOptions prefers the workers of whoever has most, then the smaller loss, then those that are empty soonest.
func (h *handover) compareOptions(a, b []*incumbent) int {
	size := func(workers []*incumbent) float64 {
		var sum holding
		for _, w := range workers {
			sum = sum.plus(w.Node, 1)
		}
		return h.d.room.total.part(sum, measure{})
	}
	return cmp.Or(h.compareHolders(a[len(a)-1], b[len(b)-1], h.taken), compareLevels(size(a), size(b)),
		compareIncumbents(slices.MaxFunc(a, compareIncumbents), slices.MaxFunc(b, compareIncumbents)))
}

// next returns the one among some workers that is taken next, or nil if none may be.
func (h *handover) next(workers, taken []*incumbent) (best *incumbent) {
	for _, w := range workers {
		if w.goes || slices.Contains(taken, w) {
			continue
		}
		better := best == nil || cmp.Or(h.compareHolders(w, best, taken), compareIncumbents(w, best)) < 0
		if better && h.mayTake(w, taken) {
			best = w
		}
	}
	return best
}

// compareHolders puts the worker of the party first that has more, or else has had more lately.
func (h *handover) compareHolders(a, b *incumbent, taken []*incumbent) int {
	if a.of == b.of {
		return 0
	}
	p, q := parties(a.of, b.of)
	_, ofP := h.measures(a)
	_, ofQ := h.measures(b)
	level := func(p *party, m measure) float64 { return h.d.room.total.part(p.less(taken), m) / p.weight }
	if c := compareLevels(level(q, ofQ), level(p, ofP)); c != 0 {
		return c
	}
	return compareLevels(h.d.usedLately(q, ofQ.pool), h.d.usedLately(p, ofP.pool))
}

// less returns what a party has without its own among some workers.
func (p *party) less(workers []*incumbent) holding {
	has := p.has
	for _, w := range workers {
		if p == &w.of.party || p == &w.of.of.party {
			has = has.plus(w.Node, -1)
		}
	}
	return has
}

// measures returns what counts of the claimant and of the holder of a worker. If both want devices of one pool, only
// these count. Otherwise a party's workers with devices count first: its other workers cost it no device.
func (h *handover) measures(w *incumbent) (claimant, holder measure) {
	for pool := range h.cl.like.Devices.All() {
		if n, _ := w.Devices.Of(pool); n > 0 {
			return measure{pool: pool}, measure{pool: pool}
		}
	}
	return measure{gpuWorkers: h.cl.like.Devices != ""}, measure{gpuWorkers: w.Devices != ""}
}

// mayTake reports whether the claim may have a worker, beside some others. It may if the claimant then has no more than
// the holder, so that the holder cannot take it back. If they would change places, the claimant must wait for its turn.
func (h *handover) mayTake(w *incumbent, taken []*incumbent) bool {
	cl, room := h.cl, &h.d.room.total
	if w.of == cl.by { // devices must not idle because the cluster's other workers fill their hosts
		return cl.like.Devices != "" && w.Devices == ""
	}
	taker, holder := parties(cl.by, w.of)
	ofTaker, ofHolder := h.measures(w)
	takerHas, holderHas := room.part(taker.has, ofTaker), room.part(holder.has, ofHolder)
	behind := compareLevels(takerHas/taker.weight, holderHas/holder.weight) < 0
	if mayPass := cl.borrows || cl.hasBegun(); !behind && !mayPass {
		return false
	}
	holderKeeps := room.part(holder.less(taken).plus(w.Node, -w.loss(taken)), ofHolder)
	// What the holder loses beyond the claim is free for the claimant's next job.
	piece := max(room.part(cl.addedTo(taker.has), ofTaker)-takerHas, holderHas-holderKeeps)
	if compareLevels((takerHas+piece)/taker.weight, holderKeeps/holder.weight) <= 0 {
		return true
	}
	if !cl.first {
		return false
	}
	k := turnKey{w.of, ofHolder.pool, piece}
	if _, known := h.turns[k]; !known {
		h.turns[k] = h.d.isTurn(cl, k)
	}
	return h.turns[k]
}

// loss returns of how many workers a cluster has no use once this one goes, beside some others: all of a wide job, if
// it is one of the last that the job would have.
func (w *incumbent) loss(taken []*incumbent) int {
	left := w.of.workers[w.Group]
	width := w.width(left)
	for _, o := range taken {
		if o.of == w.of && o.Group == w.Group {
			left--
		}
	}
	if left%width == 0 {
		return width
	}
	return 1
}

// width returns the workers of the widest waiting job that some workers like this one could run.
func (w *incumbent) width(workers int) int {
	width := 1
	for _, j := range w.of.queue.Jobs {
		if d := w.of.demand(j.Need); d.workers <= workers && d.fits(w.Name, w.size) != 0 {
			width = max(width, d.workers)
		}
	}
	return width
}

// dismiss makes the workers of a handover go. They are drained only once the state holds the claim's room, or their
// own cluster would take it back. None is drained while it boots, so no mistake here can make workers come
// and go without end. One that was just started for a turn or a wide job first gets that job.
func (d *divider) dismiss(h *handover) {
	for _, w := range h.taken {
		c := w.of
		fresh := !w.busy && d.now.Sub(w.Since) < model.StallAfter
		forTurn := len(h.turns) > 0 || w.width(c.workers[w.Group]) > 1
		waits := w.Joining || fresh && forTurn
		c.verdict.yields[w.Name] = h.cl.by.r.Contest.Holds(h.cl.need) && !waits && !w.Leaving
	}
	for _, w := range h.taken {
		w.goes = true
		w.of.count(w.Node, -1)
		d.future.Remove(d.release(w.of, *w.Node)...)
	}
}
