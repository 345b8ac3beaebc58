package control

import (
	"context"
	"errors"
	"slices"
	"time"

	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// rehostEvery is the shortest time between two looks at the nodes of lost hosts, and how often the
	// leader looks while some of them wait for others to be back.
	rehostEvery = time.Second
	// rehostIdle is how long it sleeps while hosts are lost and the state does not change.
	rehostIdle = time.Minute
	// rehostAtOnce bounds the nodes that start on new hosts at the same time. One that takes longer than
	// rehostTakesMax is not counted any more.
	rehostAtOnce   = 32
	rehostTakesMax = 3 * time.Minute
	// rehostDoubtMax is how long nodes wait while it is not clear how many hosts are lost.
	rehostDoubtMax = 30 * time.Second
)

// rehost starts the nodes of lost hosts on other hosts. Clusters that have lost their frontend come
// first. Nodes that cannot move say why, and are tried again when the state has changed.
func (c *Control) rehost(ctx context.Context, v *fsm.View) (Next, error) {
	borrowers := v.Borrowers()
	if len(borrowers) == 0 && !slices.ContainsFunc(v.Hosts(), func(h model.Host) bool { return h.Status != model.HostAlive }) {
		return Next{}, nil
	}
	next := Next{Poll: rehostIdle}
	if c.confirmFences(ctx, v) {
		next.Poll = rehostEvery
	}
	c.rebuildFrontends(ctx, v)
	v = c.cfg.State.View()
	if lost := plan.LostNodes(v, c.now()); len(lost) > 0 {
		next.Rest = rehostEvery
		if c.moveLost(ctx, v, lost) {
			next.Poll = rehostEvery
		}
	}
	for _, r := range borrowers {
		next.Rest = rehostEvery
		c.returnRoom(ctx, r.ID)
	}
	return next, nil
}

// returnRoom looks for room for the workers that have lent theirs to their frontend.
func (c *Control) returnRoom(ctx context.Context, id string) {
	_, err := c.commitAsk(ctx, request{}, &plan.ReturnRoom{ID: id})
	if err != nil && !errors.Is(err, plan.ErrNothingToDo) && ctx.Err() == nil {
		c.cfg.Log.Warn("cannot give workers their room back; it is tried again", "reservation", id, "err", err)
	}
}

// confirmFences lets workers leave, and clusters be parked, without the reports of hosts that are fenced. It returns
// whether to look again soon, although nothing changes.
func (c *Control) confirmFences(ctx context.Context, v *fsm.View) (again bool) {
	inDoubt := func(id string) bool {
		h, _ := v.Host(id)
		return !h.Away.IsZero() && c.longLeaseInDoubt(h)
	}
	for _, r := range onLostHosts(v) {
		hosts := v.FencedHosts(&r, c.now())
		if len(hosts) == 0 {
			continue
		}
		if slices.ContainsFunc(hosts, inDoubt) {
			again = true
			continue
		}
		_, err := c.apply(ctx, fsm.FenceConfirm{Reservation: r.ID, Modified: r.Modified, Hosts: hosts})
		again = again || err != nil
	}
	return again
}

// onLostHosts returns the reservations that have a part on a lost host, by id.
func onLostHosts(v *fsm.View) (out []model.Reservation) {
	var ids []string
	for _, h := range v.Hosts() {
		if h.Status != model.HostAlive {
			ids = append(ids, v.OwnersOn(h.ID)...)
		}
	}
	slices.Sort(ids)
	for _, id := range slices.Compact(ids) {
		if r, ok := v.Reservation(id); ok {
			out = append(out, r)
		}
	}
	return out
}

// moveLost goes once through the clusters with nodes on lost hosts. It returns whether to look again
// soon, although nothing changes.
func (c *Control) moveLost(ctx context.Context, v *fsm.View, lost []plan.Lost) (again bool) {
	if c.moreMayBeLost(v) {
		return true
	}
	free := rehostAtOnce - rehosting(v, c.now())
	for _, l := range lost {
		if free <= 0 || ctx.Err() != nil {
			return true
		}
		nodes := c.withoutDoubtfulLeases(v, l)
		again = again || len(nodes) < len(l.Nodes)
		r, err := c.commitAsk(ctx, request{}, &plan.Elsewhere{ID: l.ID, Nodes: nodes, Why: "its host is lost", Unasked: true, Most: free})
		switch {
		case err == nil:
			for _, n := range r.Nodes {
				if old, ok := v.Reservation(l.ID); ok && slices.ContainsFunc(old.Nodes, func(o model.Node) bool { return o.Name == n.Name && o.Host != n.Host }) {
					free--
				}
			}
		case !errors.Is(err, plan.ErrNothingToDo) && ctx.Err() == nil:
			c.cfg.Log.Warn("cannot start nodes of lost hosts elsewhere; it is tried again", "reservation", l.ID, "err", err)
			again = true
		}
	}
	return again
}

// withoutDoubtfulLeases returns the lost nodes of a cluster, except those whose long lease may still last.
func (c *Control) withoutDoubtfulLeases(v *fsm.View, l plan.Lost) []string {
	r, _ := v.Reservation(l.ID)
	inDoubt := map[string]bool{}
	for i := range r.Nodes {
		h, _ := v.Host(r.Nodes[i].Host)
		inDoubt[r.Nodes[i].Name] = !h.Away.IsZero() && c.longLeaseInDoubt(h)
	}
	return slices.DeleteFunc(slices.Clone(l.Nodes), func(name string) bool { return inDoubt[name] })
}

// moreMayBeLost reports whether gossip doubts hosts that the state calls alive. Until that is clear it
// is not known whether too many hosts have vanished together. The doubt must not last for ever.
func (c *Control) moreMayBeLost(v *fsm.View) bool {
	gossip := map[string]string{}
	for _, m := range c.cfg.Members.Members() {
		if m.Shutdown == "" { // a host that shuts down is about to be lost
			gossip[m.HostID] = m.Status
		}
	}
	doubt, last := false, time.Time{}
	for _, h := range v.Machines() {
		if h.Status != model.HostAlive && h.StatusSince.After(last) {
			last = h.StatusSince
		}
		doubt = doubt || h.Status == model.HostAlive && normal(gossip[h.ID]) != model.HostAlive
	}
	return doubt && c.now().Sub(last) < rehostDoubtMax
}

// rehosting counts the nodes that are on their way to new hosts.
func rehosting(v *fsm.View, now time.Time) (n int) {
	for _, r := range v.Reservations(fsm.ReservationFilter{}) {
		for i := range r.Nodes {
			if m := &r.Nodes[i]; m.State != model.NodeReady && now.Sub(m.Rehosted[0]) < rehostTakesMax {
				n++
			}
		}
	}
	return n
}
