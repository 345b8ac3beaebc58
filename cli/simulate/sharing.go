package simulate

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/caller"
)

// sharing plays jobs that share clusters. Unlike the player's, its hosts run nodes: each is ready a lead time after
// its start. Each cluster has a scheduler.
type sharing struct {
	*player
	of       map[*Request]*sharedCluster
	live     []*sharedCluster     // in the order in which they were asked for
	readyAt  map[string]time.Time // by a node's volume
	reported map[string]uint64    // version of the assignment that a host has reported on; 0: it has news
	news     map[string]time.Time // when a node of a host will be ready
	due      time.Time            // of the next event but a job's coming
	clusters int

	lastComes     time.Time         // when the last job comes
	lastWork      time.Time         // the latest end of the jobs that have started, or lastComes
	groups        map[string]*group // by project
	usedNodeHours float64
}

const (
	// bootDefault is how long a node boots if the scenario has no lead time.
	bootDefault = 2 * time.Minute
	// retryEvery is how often waiting jobs are planned while nothing happens.
	retryEvery = 10 * time.Minute
	// longWait is the wait after which those tries become rarer, so that years pass quickly.
	longWait = 30 * day
	// roundsMax bounds the rounds of hosts, leader and schedulers at one instant.
	roundsMax = 100
)

func newSharing(p *player) *sharing {
	last := p.comes(len(p.coming) - 1)
	return &sharing{player: p, readyAt: map[string]time.Time{}, reported: map[string]uint64{}, news: map[string]time.Time{},
		lastComes: last, lastWork: last, groups: groupsOf(p.s.Requests, p.coming)}
}

func (c *sharing) play(ctx context.Context, progress func(Progress)) error {
	if !c.s.Mode.Stand() {
		c.of = daysOf(c.s.Requests, c.coming, c.s.Mode)
	} else if err := c.bookStanding(ctx); err != nil {
		return err
	}
	for done := 0; done < len(c.coming) || len(c.live) > 0; {
		if err := ctx.Err(); err != nil {
			return err
		}
		if done < len(c.coming) {
			c.due = sooner(c.due, c.comes(done))
		}
		c.rig.now = later(c.rig.now, ceil(c.due))
		for ; done < len(c.coming) && !c.comes(done).After(c.rig.now); done++ {
			if progress != nil {
				progress(Progress{Done: done, Total: len(c.coming), At: c.rig.now})
			}
			if err := c.submit(ctx, &c.s.Requests[c.coming[done]]); err != nil {
				return err
			}
		}
		if err := c.settle(ctx); err != nil {
			return err
		}
		c.due = later(c.due, c.rig.now.Add(time.Second))
	}
	c.sum()
	return nil
}

// settle plays rounds until nothing changes any more at this instant.
func (c *sharing) settle(ctx context.Context) error {
	for round, index := 0, uint64(0); index != c.rig.index; round++ {
		if index = c.rig.index; round == roundsMax {
			return fmt.Errorf("the state does not come to rest in %d rounds", roundsMax)
		}
		if err := c.round(ctx); err != nil {
			return err
		}
	}
	return nil
}

// submit puts a job into the queue of its cluster. The first one reserves that.
func (c *sharing) submit(ctx context.Context, j *Request) error {
	c.tally.asked(j)
	cl := c.of[j]
	if cl.id == "" && cl.refused == "" {
		if err := c.bookCluster(ctx, cl); err != nil {
			return err
		}
	}
	if cl.refused != "" {
		c.tally.refuse(cl.refused)
		return nil
	}
	cl.queue = append(cl.queue, queued(j).within(c.groups[j.project()].part))
	c.tally.happened(event{kind: evQueue}, c.rig.now)
	return nil
}

// bookCluster asks for a cluster, and notes its id or the class of its refusal.
func (c *sharing) bookCluster(ctx context.Context, cl *sharedCluster) error {
	c.clusters++
	r, err := c.book(ctx, c.clusters, &cl.req)
	if err == nil {
		cl.id, c.live = r.ID, append(c.live, cl)
		return nil
	}
	class, known := classify(err)
	if !known || ctx.Err() != nil {
		return err
	}
	cl.refused = class
	return nil
}

// round lets schedulers, hosts and the leader each do their due work once.
func (c *sharing) round(ctx context.Context) error {
	c.due = time.Time{}
	over := c.s.Mode.Stand() && c.endStanding()
	var held amounts
	live := c.live[:0]
	for _, cl := range c.live {
		r, _ := c.rig.fsm.View().Reservation(cl.id)
		if !r.Live() {
			c.closed(cl, &r)
			continue
		}
		if live = append(live, cl); r.Placed() {
			size := model.SizeOf(r.Nodes)
			held = held.plus(amounts{int(size[calendar.Cores]), size[calendar.Memory], size[calendar.Storage]})
		}
		if r.State == api.StateActive {
			if err := c.schedule(ctx, cl, &r, over); err != nil {
				return err
			}
		}
	}
	c.live = live
	c.tally.change(later(c.rig.now, c.tally.rep.From), held) // standing clusters begin before the trace
	if err := c.runHosts(ctx); err != nil {
		return err
	}
	next, err := c.rig.control.Step(ctx)
	c.due = sooner(c.due, next)
	return err
}

// schedule ends and starts the jobs of a cluster, and releases it after the last one. A standing cluster stays until
// the work of all is over.
func (c *sharing) schedule(ctx context.Context, cl *sharedCluster, r *model.Reservation, over bool) error {
	now, had := c.rig.now, len(cl.running)
	cl.running = slices.DeleteFunc(cl.running, func(j *runningJob) bool { return !j.end.After(now) })
	c.tally.rep.Cut += cl.follow(r, now)
	cl.left -= had - len(cl.running)
	waited := len(cl.queue)
	cl.queue = slices.DeleteFunc(cl.queue, func(j *queuedJob) bool { return c.tooLate(cl, r, j) })
	for _, j := range cl.startJobs(r, now) {
		c.countStart(j)
	}
	if over || cl.left == 0 && !c.s.Mode.Stand() {
		_, err := c.rig.control.Release(ctx, caller.Caller{}, cl.id)
		return err
	}
	for _, j := range cl.running {
		c.due = sooner(c.due, j.end)
	}
	if n := len(cl.queue); n > 0 {
		c.due = sooner(c.due, now.Add(max(retryEvery, (now.Sub(cl.queue[n-1].req.At)-longWait)/100)))
	}
	if r.Spec.Elastic() {
		text, next := cl.report(r, now)
		if c.due = sooner(c.due, next); text != cl.told || had != len(cl.running) || waited != len(cl.queue) {
			cl.told, c.reported[r.Nodes[0].Host] = text, 0
		}
	}
	return nil
}

// tooLate refuses a job whose time limit is longer than the rest of the slot, if it would keep its cluster for months.
func (c *sharing) tooLate(cl *sharedCluster, r *model.Reservation, j *queuedJob) bool {
	late := j.limit > longWait && c.rig.now.Add(j.limit).After(r.End)
	if late {
		c.drop(cl, j, ClassSlot)
	}
	return late
}

// drop counts a waiting job as refused. The caller takes it out of the queue.
func (c *sharing) drop(cl *sharedCluster, j *queuedJob, class string) {
	cl.left--
	c.tally.leave(c.rig.now)
	c.tally.refuse(class)
}

// countStart counts a job that starts now.
func (c *sharing) countStart(j *queuedJob) {
	now, asked := c.rig.now, j.req.runTime()
	wait := now.Sub(j.req.At.Truncate(time.Second)) + j.runs - asked
	c.tally.leave(now)
	c.tally.accept(&job{req: j.req, usable: now, end: now.Add(asked)}, wait, 0, false)
	if j.workers < j.req.Workers {
		c.tally.rep.Narrowed++
	}
	c.usedNodeHours += float64(j.req.Workers) * asked.Hours()
	c.lastWork = later(c.lastWork, now.Add(j.runs))

	g, used := c.groups[j.req.project()], j.req.coresOfJob()*asked.Hours()
	inTrace := min(max(c.lastComes.Sub(now), 0), j.runs)
	g.waits = append(g.waits, wait.Seconds())
	g.used += used
	g.usedInTrace += used * inTrace.Seconds() / j.runs.Seconds()
}

// closed counts the jobs that a cluster has not run, and whether it was ready later than promised.
func (c *sharing) closed(cl *sharedCluster, r *model.Reservation) {
	if cl.refused = ClassSlot; r.ReadyAt.IsZero() {
		cl.refused = ClassWaited
	} else if r.ReadyAt.Sub(r.Due()) >= time.Second {
		c.tally.rep.Broken++
	}
	for _, j := range cl.queue {
		c.drop(cl, j, cl.refused)
	}
}

func (c *sharing) boot() time.Duration {
	if c.s.Lead > 0 {
		return c.s.Lead
	}
	return bootDefault
}

// runHosts lets each host report whose assignment or nodes have changed.
func (c *sharing) runHosts(ctx context.Context) error {
	for _, h := range c.rig.fsm.View().Hosts() {
		v := c.rig.fsm.View()
		ready, boots := c.news[h.ID]
		if version := v.AssignmentVersion(h.ID); version != c.reported[h.ID] || boots && !ready.After(c.rig.now) {
			c.reported[h.ID] = version
			if err := c.rig.apply(ctx, c.hold(v.AssignmentFor(h.ID))); err != nil {
				return fmt.Errorf("report of %s: %w", h.ID, err)
			}
		}
		c.due = sooner(c.due, c.news[h.ID])
	}
	return nil
}

// hold returns the report of a host that holds its assignment.
func (c *sharing) hold(as model.Assignment) fsm.HostReport {
	rep := c.rig.emptyReport(as.Host)
	add := func(o model.Object) { rep.Objects = append(rep.Objects, o) }
	for _, n := range as.Networks {
		add(model.Object{Kind: model.KindNetwork, ID: strconv.Itoa(n.VLAN), Reservation: n.Reservation, State: model.ObjReady})
	}
	for _, v := range as.Volumes {
		add(model.Object{Kind: model.KindVolume, ID: v.ID, Reservation: v.Reservation, Node: v.Node, Generation: v.Generation, SizeBytes: v.SizeBytes, State: model.ObjReady})
	}
	delete(c.news, as.Host)
	for _, n := range as.Nodes {
		o := model.Object{Kind: model.KindNode, ID: n.Reservation + "/" + n.Node, Reservation: n.Reservation, Node: n.Node, Generation: n.Generation, State: c.nodeState(as.Host, n)}
		if i := slices.IndexFunc(c.live, func(cl *sharedCluster) bool { return n.Frontend && cl.id == n.Reservation }); i >= 0 {
			o.Queue = c.live[i].told
			for _, d := range as.Clusters[n.Reservation].Drain {
				add(model.Object{Kind: model.KindDrain, ID: n.Reservation + "/" + d.Node, Reservation: n.Reservation, Node: d.Node, State: c.live[i].drainState(d.Node)})
			}
		}
		add(o)
	}
	return rep
}

func (c *sharing) nodeState(host string, n model.NodeWork) string {
	ready, started := c.readyAt[n.Volume]
	switch {
	case n.Stop || n.Off:
		return model.ObjOff
	case !n.Run:
		return model.ObjWaiting
	case !started:
		ready = c.rig.now.Add(c.boot())
		c.readyAt[n.Volume] = ready
	}
	if !ready.After(c.rig.now) {
		return model.ObjReady
	}
	c.news[host] = sooner(c.news[host], ready)
	return model.ObjBooting
}

// sum adds up the hours that jobs have used, and reads the booked ones from the ledger.
func (c *sharing) sum() {
	v, booked := c.rig.fsm.View(), fsm.Sum{}
	for _, project := range v.LedgerProjects() {
		for _, span := range v.Ledger(project, c.tally.rep.From.AddDate(-1, 0, 0), c.rig.now.AddDate(1, 0, 0), c.rig.now) {
			booked = booked.Plus(span.Booked, 1)
		}
	}
	hours := float64(booked.Of(calendar.Cores)) / 3600
	var used, inTrace float64
	for _, g := range largestFirst(c.groups) {
		used, inTrace = used+g.used, inTrace+g.usedInTrace
		c.tally.rep.Groups = append(c.tally.rep.Groups, g.report())
	}
	c.tally.rep.CoreHours = &CoreHours{Booked: round(hours, 2), Used: round(used, 2), Idle: round(hours-used, 2), UsedInTrace: round(inTrace, 2)}
	c.tally.rep.NodeHours.Used, c.tally.rep.NodeHours.Held = c.usedNodeHours, float64(booked[fsm.SumNodes])/3600
}
