package autoscale

import (
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// What cannot be divided goes back and forth: one GPU, a large worker, the room of a wide job. Recent use is counted in
// hours at a party's full share, so that parties of any weight can be compared.
const (
	// turnLead is for how long a holder keeps a piece after it has drawn level. A turn lasts twice as long, so that
	// draining and booting take only a small part of it.
	turnLead = 90 * time.Minute
	// turnLeadMax bounds that lead in hours at the full share. Nobody could gain a much larger one within a day.
	turnLeadMax = 6 * time.Hour
	// Use is remembered for recentJobs times the longest time limit, at least for a day and at most for recentDaysMax.
	recentJobs    = 4
	recentDaysMax = 14
	ledgerDay     = 24 * time.Hour
)

// turnKey is a piece of the room that a rival holds.
type turnKey struct {
	holder *rival
	pool   string
	piece  float64
}

// isTurn reports whether a holder has had a piece for long enough. A claim that borrows need only not be ahead.
func (d *divider) isTurn(cl *claim, k turnKey) bool {
	taker, holder := parties(cl.by, k.holder)
	longest := cl.by.limit(cl.need)
	for _, j := range k.holder.queue.Jobs {
		longest = max(longest, k.holder.limit(j.Need))
	}
	days := int(min((recentJobs*longest+ledgerDay-1)/ledgerDay, recentDaysMax))
	m := measure{pool: k.pool}
	takerWants, holderWants := d.room.total.part(cl.addedTo(taker.has).plus(cl.like, cl.more), m), d.room.total.part(holder.has, m)
	if holder.isShort(k.pool) {
		holderWants = 1
	}
	takerDue, holderDue := d.due(taker, holder, k.pool), d.due(holder, taker, k.pool)
	pace := func(due, wants float64) float64 { return min(k.piece, wants) / min(due, wants) }
	lead := min(turnLead.Hours()*min(pace(takerDue, takerWants), pace(holderDue, holderWants)), turnLeadMax.Hours())
	if cl.borrows {
		lead /= -4
	} else if cl.hasBegun() { // a handover that is given up has drained workers for nothing
		lead = 0
	}
	return d.served(holder, k.pool, days, holderDue, holderWants)-d.served(taker, k.pool, days, takerDue, takerWants) > lead
}

// due returns the part of a pool that a party's weight gives it among those that have or want some. other is one of them.
func (d *divider) due(p, other *party, pool string) float64 {
	competes := func(o *party) bool {
		named := o.project == p.project || o.project == other.project
		return pool == "" || named || o.has.devices[pool] > 0 || o.isShort(pool)
	}
	var weights float64
	for _, o := range d.projects {
		if competes(&o.party) {
			weights += o.weight
		}
	}
	project := d.projectOf(p.project)
	if p.cluster == "" {
		return project.weight / weights
	}
	return project.weight / weights / float64(len(project.rivals))
}

// served returns for how many of the last hours a party has had its due, or all that it wants if that is less.
func (d *divider) served(p *party, pool string, days int, due, wants float64) (hours float64) {
	elapsed := d.now.Sub(d.now.Truncate(ledgerDay)).Hours()
	for back, use := range d.recentUse(p, days) {
		used, length, counts := d.partHours(use, pool), ledgerDay.Hours(), 1.0
		switch back {
		case 0:
			length = elapsed
		case days: // the ledger has no hours
			counts = 1 - elapsed/ledgerDay.Hours()
		}
		hours += counts * max(used/due, min(used/wants, length))
	}
	return hours
}

// usedLately returns the hours of all the room that a party has had in the last day, for each unit of its weight.
func (d *divider) usedLately(p *party, pool string) float64 {
	return d.served(p, pool, 1, p.weight, p.weight)
}

func (d *divider) partHours(use dayUse, pool string) (hours float64) {
	room := &d.room.total
	if pool != "" {
		return float64(use.devices[pool]) / float64(max(room.devices[pool], 1)) / time.Hour.Seconds()
	}
	hour := fsm.SumOf(room.all, int64(time.Hour/time.Second))
	for _, r := range sharedResources {
		hours = max(hours, float64(use.sum.Of(r))/float64(max(hour.Of(r), 1)))
	}
	return hours
}

// dayUse is what extra workers were booked for in one day, in seconds.
type dayUse struct {
	sum     fsm.Sum
	devices map[string]int64
}

// recentUse has today, and then the days before it.
type recentUse []dayUse

type recentKey struct {
	party *party
	days  int
}

// recentUse reads a party's extra workers from the ledger. That has whole clusters, so their other nodes are taken off
// at their present size.
func (d *divider) recentUse(p *party, days int) recentUse {
	if use, known := d.recent[recentKey{p, days}]; known {
		return use
	}
	today, use := d.now.Truncate(ledgerDay), make(recentUse, days+1)
	for i := range use {
		use[i].devices = map[string]int64{}
	}
	fixed := map[string]*holding{} // by cluster; nil for one without upTo
	for a, span := range d.v.Ledger(p.project, today.Add(-time.Duration(days)*ledgerDay), today.Add(ledgerDay), d.now) {
		if a.Volume || p.cluster != "" && a.ID != p.cluster {
			continue
		}
		if _, known := fixed[a.ID]; !known {
			fixed[a.ID] = d.fixedNodes(a.ID)
		}
		if fixed[a.ID] == nil {
			continue
		}
		for day, tally := range span.Days() {
			use[today.Sub(day)/ledgerDay].add(a.Pool, tally.Booked, fixed[a.ID])
		}
	}
	d.recent[recentKey{p, days}] = use
	return use
}

func (d *divider) fixedNodes(id string) *holding {
	r, ok := d.v.Reservation(id)
	if !ok || !r.Spec.Elastic() {
		return nil
	}
	var fixed holding
	for _, n := range model.Fixed(r.Nodes) {
		fixed = fixed.plus(&n, 1)
	}
	return &fixed
}

// add counts what one account of a cluster has booked.
func (u *dayUse) add(pool string, booked fsm.Sum, fixed *holding) {
	if pool != "" {
		u.devices[pool] += booked.Of(calendar.Units)
		return
	}
	seconds := booked[fsm.SumClusters]
	if seconds == 0 { // its disks were parked
		return
	}
	u.sum = u.sum.Plus(booked, 1).Plus(fsm.SumOf(fixed.all, seconds), -1)
	for pool, n := range fixed.devices {
		u.devices[pool] -= n * seconds
	}
}
