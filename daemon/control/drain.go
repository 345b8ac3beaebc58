package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// drainEvery is the pause between two looks at hosts that are drained.
const drainEvery = time.Second

// Drain has the nodes and disks of a host move to other hosts.
func (c *Control) Drain(ctx context.Context, who caller.Caller, host string, req api.DrainRequest) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	drain := fsm.HostDrain{Host: host, Reason: req.Reason, Rate: int64(req.Rate), By: who.Name}
	if h, ok := c.cfg.State.View().Host(host); ok {
		drain.Staying = c.planner.StayingOn(h, c.now())
	}
	_, err := c.apply(ctx, drain)
	return problem(err)
}

// EndDrain ends the first drain of a host, which is the operator's if there is one. The host stays cordoned.
func (c *Control) EndDrain(ctx context.Context, who caller.Caller, host string) error {
	h, _ := c.cfg.State.View().Host(host)
	_, err := c.apply(ctx, fsm.HostDrain{Host: host, Off: true, By: who.Name, Maintenance: h.Drain().ID})
	return problem(err)
}

// DrainOf returns what is on a host, and what a drain does to it.
func (c *Control) DrainOf(h model.Host) api.Drain { return c.planner.DrainOf(h, c.now()) }

// moveEvicted finds other hosts for nodes that are ready to leave theirs, and for those that lack a device there.
func (c *Control) moveEvicted(ctx context.Context, v *fsm.View) (Next, error) {
	hosts := v.Hosts()
	next := Next{Rest: drainEvery, Poll: drainEvery}
	if !slices.ContainsFunc(hosts, func(h model.Host) bool { return h.MustBeEmpty() }) {
		next.Poll = rehostIdle // a host that is short may yet report a node without devices
	}
	if !slices.ContainsFunc(hosts, func(h model.Host) bool { return h.MustBeEmpty() || h.Short != "" }) {
		return Next{}, nil
	}
	move := func(clusters []plan.Lost, why string) {
		for _, l := range clusters {
			_, err := c.commitAsk(ctx, request{}, &plan.Elsewhere{ID: l.ID, Nodes: l.Nodes, Why: why})
			if err != nil && !errors.Is(err, plan.ErrNothingToDo) && ctx.Err() == nil {
				c.cfg.Log.Warn("move nodes; it is tried again", "why", why, "reservation", l.ID, "nodes", l.Nodes, "err", err)
			}
		}
	}
	move(plan.WithoutDevices(v, hosts), "its host lacks a device, a share or the support for closed clusters")
	move(plan.Evicted(v), "its host is drained")
	return next, nil
}
