package autoscale

import (
	"cmp"
	"errors"
	"iter"
	"math"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// divisionLife is how long a division counts while the state stays the same.
const divisionLife = time.Second

// division says which clusters get the room for extra workers, and whose workers must go for that.
type division struct {
	index uint64
	at    time.Time
	// unstuck is a cluster that counts as not stuck, whatever the state says.
	unstuck  string
	verdicts map[string]*verdict // by cluster; empty unless clusters compete
	empty    *placement.Inventory
	// owed is the room of held claims, beyond what the workers that go still hold.
	owed []calendar.Booking
}

// divider works out a division.
type divider struct {
	*round
	room     extraRoom
	rivals   []*rival
	projects []*rivalProject
	// present has all that is booked or promised. future lacks the workers that go.
	present, future *placement.Inventory
	released, held  []calendar.Booking
	recent          map[recentKey]recentUse
}

// divide returns the division for a state.
func (r *round) divide(unstuck string) *division {
	if d := r.division; d != nil && d.index == r.v.Index() {
		if d.unstuck == unstuck && r.now.Sub(d.at).Abs() < divisionLife {
			return d
		}
	}
	r.division = &division{index: r.v.Index(), at: r.now, unstuck: unstuck}
	d := &divider{round: r, recent: map[recentKey]recentUse{}}
	if d.findRivals(unstuck) {
		d.prepare()
		d.decideClaims()
		d.conclude(r.division)
	}
	return r.division
}

// findRivals reports whether several clusters have extra workers or waiting jobs, and one has such jobs.
func (d *divider) findRivals(unstuck string) (compete bool) {
	for r := range d.v.Elastic() {
		if r.State != api.StateActive || !r.End.After(d.now) {
			continue
		}
		queue := d.v.Queue(r)
		if len(queue.Jobs) == 0 && !r.HasExtras() {
			continue
		}
		c := &rival{autoscaler: d.newAutoscaler(r), queue: queue, party: party{project: r.Project, cluster: r.ID, weight: 1, short: r.Contest.Short}}
		if c.queue.Jobs = c.bounds.fit(c.queue.Jobs); r.Contest.Stuck && r.ID != unstuck || suspended(d.v, r.Project) {
			c.queue.Jobs = nil
		}
		if len(c.queue.Jobs) > 0 || r.HasExtras() {
			d.rivals, compete = append(d.rivals, c), compete || len(c.queue.Jobs) > 0
		}
	}
	return compete && len(d.rivals) > 1
}

// prepare counts what each rival has, and what will be free once the workers that are being drained have gone.
func (d *divider) prepare() {
	d.room = newExtraRoom(d.v, d.capacity.Inventory(), d.now)
	for _, c := range d.rivals {
		c.inv = d.room.inv
		c.roster, c.of = c.newRoster(c.queue), d.projectOf(c.r.Project)
		c.of.rivals, c.of.short = append(c.of.rivals, c), append(c.of.short, c.short...)
		c.workers, c.begun, c.verdict = map[string]int{}, map[jobKind]*claim{}, newVerdict()
		if len(c.queue.Jobs) > 0 {
			c.quota = d.allowance(c.r)
		}
		d.countWorkers(c)
	}
	d.present, d.future = d.room.inv.Clone(), d.room.inv.Clone()
	d.future.Remove(d.released...)
}

// allowance returns what quota and budgets leave beside all that a cluster has. It is nil if no limit binds the cluster.
func (d *divider) allowance(r *model.Reservation) *fsm.Allowance {
	left, bound := d.v.Limits(r.Project, r.Owner, d.now)
	if !bound {
		return nil
	}
	left.Zone = plan.Zone(r.Zone)
	return &left
}

func (d *divider) projectOf(name string) *rivalProject {
	i := slices.IndexFunc(d.projects, func(p *rivalProject) bool { return p.project == name })
	if i < 0 {
		i, d.projects = len(d.projects), append(d.projects, &rivalProject{party: *projectParty(d.v, name)})
	}
	return d.projects[i]
}

// count adds workers to what a rival and its project have.
func (c *rival) count(like *model.Node, workers int) {
	c.has, c.of.has = c.has.plus(like, workers), c.of.has.plus(like, workers)
	c.workers[like.Group] += workers
}

// decideClaims goes on with the handovers that have begun. Then the next claim is always that of whoever has least.
func (d *divider) decideClaims() {
	var begun []*claim
	for _, c := range d.rivals {
		begun = append(begun, c.heldClaims()...)
	}
	slices.SortStableFunc(begun, func(a, b *claim) int { return cmp.Or(a.since.Compare(b.since), b.workers-a.workers) })
	for _, cl := range begun {
		if d.decide(cl); cl.outcome >= held {
			cl.by.begun[cl.jobKind] = cl
		}
	}
	next := map[*rival]func() (*claim, bool){}
	var open []*claim
	advance := func(c *rival) {
		if cl, ok := next[c](); ok {
			open = append(open, cl)
		}
	}
	for _, c := range d.rivals {
		pull, stop := iter.Pull(c.claims)
		defer stop()
		next[c] = pull
		advance(c)
	}
	for len(open) > 0 {
		cl := slices.MinFunc(open, d.compareClaims)
		open = slices.DeleteFunc(open, func(o *claim) bool { return o == cl })
		d.decide(cl)
		advance(cl.by)
	}
}

// parties returns the two sides of a contest between clusters: their projects, or themselves if they have the same.
func parties(a, b *rival) (*party, *party) {
	if a.of == b.of {
		return &a.party, &b.party
	}
	return &a.of.party, &b.of.party
}

// level returns the part of the room that a party has for each unit of its weight.
func (d *divider) level(p *party, m measure) float64 { return d.room.total.part(p.has, m) / p.weight }

// compareClaims puts the claim of the party first that has less, or else has had less lately.
func (d *divider) compareClaims(a, b *claim) int {
	p, q := parties(a.by, b.by)
	ofP, ofQ := measure{pool: poolOf(a.like.Devices)}, measure{pool: poolOf(b.like.Devices)}
	if c := compareLevels(d.level(p, ofP), d.level(q, ofQ)); c != 0 {
		return c
	}
	return cmp.Or(compareLevels(d.usedLately(p, ofP.pool), d.usedLately(q, ofQ.pool)), cmp.Compare(p.project, q.project),
		cmp.Compare(a.by.r.Name, b.by.r.Name))
}

// decide sets the outcome of a claim, and promises it the room that it gets.
func (d *divider) decide(cl *claim) {
	q := cl.request(cl.nodes()...)
	fitsQuota, fitsBudget := cl.checkLimits(model.Share{})
	if cl.outcome = unfit; !fitsBudget || d.capacity.DelaysWaitlist(q) {
		return
	}
	if fitsQuota {
		if seats, err := d.present.Plan(q); err == nil {
			d.grant(cl, seatHosts(seats), seats.Bookings(q), granted)
			return
		}
	}
	if _, err := d.room.empty.Plan(q); err != nil {
		return
	}
	if canBeHeld := isPlain(cl.need) && cl.mixed == nil || d.v.Uses(fsm.ScalingNotes); !canBeHeld {
		return // hosts of the previous release could not record it
	}
	if h, ok := d.findHandover(cl); ok {
		d.dismiss(h)
		d.grant(cl, h.hosts, h.bookings, held)
	} else if fitsQuota {
		cl.outcome = denied
	}
}

func (cl *claim) end() time.Time {
	_, granted := cl.by.ends(cl.need)
	return granted
}

// request returns what some of the claim's workers need.
func (cl *claim) request(workers ...*model.Node) placement.Request {
	q := cl.by.request(workers, time.Time{}, cl.end())
	for i := range q.Nodes {
		q.Nodes[i].Name += "-" + strconv.Itoa(i)
	}
	q.Brief = true
	return q
}

// share returns what the claim takes of its project's quota.
func (cl *claim) share() model.Share {
	nodes, end := make([]model.Node, cl.workers), cl.end()
	for i, n := range cl.nodes() {
		nodes[i] = *n
		nodes[i].Until = end
	}
	return cl.by.r.ExtraShare(nodes)
}

// checkLimits reports whether quota and budgets have room for a claim, once the project has given up a share. While the
// quota has none, the budgets count as having some.
func (cl *claim) checkLimits(without model.Share) (quota, budget bool) {
	c := cl.by
	if c.quota == nil {
		return true, true
	}
	err := c.quota.Without(without).Beside(c.of.granted).Check(cl.share(), c.now)
	limit, refused := errors.AsType[*fsm.LimitError](err)
	overQuota := refused && limit.Limit == fsm.LimitQuota
	return !overQuota, !refused || overQuota
}

func seatHosts(seats placement.Plan) (hosts []string) {
	for _, n := range seats.Nodes {
		hosts = append(hosts, n.Host)
	}
	return hosts
}

// grant promises room to a claim.
func (d *divider) grant(cl *claim, hosts []string, bookings []calendar.Booking, o outcome) {
	c := cl.by
	cl.outcome, cl.hosts = o, hosts
	d.present.Add(bookings...)
	d.future.Add(bookings...)
	for _, n := range cl.nodes() {
		c.count(n, 1)
	}
	if c.quota != nil {
		c.of.granted = c.of.granted.Plus(cl.share())
	}
	if o == held {
		d.held = append(d.held, bookings...)
	} else {
		c.verdict.seats = append(c.verdict.seats, bookings...)
	}
}

// conclude fills in a division. It stays empty if each claim that could fit has got free room.
func (d *divider) conclude(out *division) {
	if !slices.ContainsFunc(d.rivals, func(c *rival) bool { return len(c.verdict.contest.Short)+len(c.verdict.yields) > 0 }) {
		return
	}
	out.verdicts, out.empty, out.owed = map[string]*verdict{}, d.room.empty, calendar.Beyond(d.held, d.released)
	for _, c := range d.rivals {
		for _, g := range c.r.Spec.Workers {
			if pool := poolOf(g.Devices); d.hasShare(c.of, pool) {
				c.verdict.hasShare = append(c.verdict.hasShare, pool)
			}
		}
		out.verdicts[c.r.ID] = c.verdict
	}
}

// hasShare reports whether a project has the share that its people are shown, which includes what others leave.
func (d *divider) hasShare(p *rivalProject, pool string) bool {
	all := map[string]*party{}
	for _, o := range d.projects {
		all[o.project] = &o.party
	}
	part := func(o *party) float64 { return d.room.total.part(o.has, measure{pool: pool}) }
	share := p.shareOf(all, 1, func(o *party) float64 {
		if o.isShort(pool) {
			return math.Inf(1)
		}
		return part(o)
	})
	return compareLevels(part(&p.party), share) >= 0
}
