package plan

import (
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/placement"
)

// Allocate is an Ask with which another package books capacity for a running cluster. It is called with the planner's
// lock held, so it must not call the Planner's methods that plan.
type Allocate func(c *Capacity) (Allocation, error)

// Allocation is what an Allocate has decided.
type Allocation struct {
	Cluster  *model.Reservation // as it was planned on
	Bookings []calendar.Booking // that the cluster will hold in addition
	NewNodes []model.Node
	// Command returns the command to commit. It gets the disks and secrets of NewNodes.
	Command func(fsm.Binding) fsm.Command
}

func (allocate Allocate) propose(r *round) (*Proposal, error) {
	var a Allocation
	var p *Proposal
	var err error
	r.Inspect(r.now, func(c *Capacity) {
		if a, err = allocate(c); err == nil {
			p = r.keep(nil, changePending(a.Cluster, a.Bookings))
		}
	})
	if err != nil {
		return nil, err
	}
	var binding fsm.Binding
	if len(a.NewNodes) > 0 {
		binding, err = r.binding(a.Cluster, a.NewNodes)
	}
	return r.finish(p, a.Command(binding), err)
}

// Capacity is the latest state together with the pending plans. It is valid only during the call that receives it.
type Capacity struct {
	View *fsm.View
	Now  time.Time

	p     *Planner
	ahead waitlist // nil until DelaysWaitlist needs it
}

// Inspect calls read with the planner's lock held.
func (p *Planner) Inspect(now time.Time, read func(*Capacity)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	read(&Capacity{View: p.state.View(), Now: now, p: p})
}

// Inventory returns what each host holds over time. Callers must clone it before they change or keep it.
func (c *Capacity) Inventory() *placement.Inventory { return c.p.inv.sync(c.View) }

// Allowance returns what quota and budgets leave for a cluster's whole share. It is nil if no limit binds the cluster.
func (c *Capacity) Allowance(r *model.Reservation) *fsm.Allowance {
	q := c.p.inv.besidePending(c.View, r.Project, quotaOf(c.View, r.Project, r.Owner, r.ID, r.Zone, c.Now))
	if q == nil {
		return nil
	}
	return &q.left
}

// DelaysWaitlist reports whether a request overlaps the window of a waitlisted reservation that must go first.
func (c *Capacity) DelaysWaitlist(q placement.Request) bool {
	if c.ahead == nil {
		c.ahead = waitlist(c.View.Waitlist()).starving().contenders(c.View)
	}
	return c.ahead.before(slotTimes{provision: q.From, end: q.Until.Add(-model.Turnaround)}) != nil
}

// BootTime returns how long a new worker of a cluster needs until it takes jobs.
func (c *Capacity) BootTime(r *model.Reservation) time.Duration {
	return c.p.lead.of(c.View, &draft{recipes: digests(r.Recipes), nodes: r.Nodes[:1]}, c.Now)
}

// WorkersRequest returns what some workers of a running cluster need from one time until their end, on any hosts.
func WorkersRequest(r *model.Reservation, workers []*model.Node, from, end time.Time) placement.Request {
	var wants []placement.NodeRequest
	for _, n := range workers {
		wants = append(wants, nodeRequest(n))
	}
	q := placeRequest(wants, slotTimes{provision: from, end: end, pack: packs(&r.Spec), paravirtual: mayBeParavirtual(r.Rolls)})
	q.Clusters = 0
	return q
}
