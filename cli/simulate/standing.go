package simulate

import (
	"context"
	"slices"

	"vcn/api"
)

// giveUpAfter is how long jobs wait on an idle site, after the last one has come, until they count as refused.
const giveUpAfter = day

// bookStanding books one cluster for each group, so that it is ready when the trace begins. Its workers are as large
// as the largest that a job of the group asks for.
func (c *sharing) bookStanding(ctx context.Context) error {
	siteCores := 0
	for _, h := range c.rig.fsm.View().Hosts() {
		siteCores += h.CPUs
	}
	c.rig.now = later(c.rig.now, c.comes(0).Add(-2*c.boot()))
	c.of = map[*Request]*sharedCluster{}
	for _, g := range largestFirst(c.groups) {
		cl := newSharedCluster(Request{At: c.rig.now, Length: api.SlotLengthMax, Project: g.name})
		for _, j := range g.jobs {
			cl.admit(j)
			c.of[j] = cl
		}
		if workers := &cl.req.More[0]; c.s.Mode == ClustersSplit {
			workers.Count = 1
		} else {
			workers.UpTo = min(max(siteCores/max(workers.CPUs, 1), 1), api.WorkersMax)
		}
		if err := c.bookCluster(ctx, cl); err != nil {
			return err
		}
	}
	if err := c.settle(ctx); err != nil || c.s.Mode != ClustersSplit {
		return err
	}
	c.rig.now = c.rig.now.Add(c.boot()) // a cluster cannot grow while it is provisioned
	if err := c.settle(ctx); err != nil {
		return err
	}
	c.due = c.rig.now
	return c.splitSite(ctx)
}

// endStanding reports whether the work of all standing clusters is over. It refuses the jobs that an idle site does
// not start, because they would wait for years.
func (c *sharing) endStanding() (over bool) {
	if c.rig.now.Before(c.lastWork) {
		return false
	}
	if c.rig.now.Sub(c.lastWork) < giveUpAfter+2*c.boot() {
		return !slices.ContainsFunc(c.live, func(cl *sharedCluster) bool { return len(cl.queue) > 0 })
	}
	for _, cl := range c.live {
		for _, j := range cl.queue {
			if c.s.ExtraFor > 0 && j.limit > c.s.ExtraFor {
				c.drop(cl, j, ClassExtraFor)
			} else {
				c.drop(cl, j, ClassNoWorkers)
			}
		}
		cl.queue = nil
	}
	return true
}
