package simulate

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
)

// sharedCluster is the cluster of one project's jobs of one day, with its scheduler.
type sharedCluster struct {
	req     Request
	id      string // of its reservation; empty until it is asked for
	refused string // the class of its refusal
	left    int    // jobs that have not ended
	queue   []*Request
	running []*runningJob
	free    map[string]time.Time // since when each worker has had no job
	told    string               // its queue, as its frontend reports it
}

type runningJob struct {
	workers []string
	end     time.Time
}

// daysOf returns the cluster of each job. Its owner knows the day's jobs in advance: the cluster comes with the first
// of them, is as large as the largest, and is released when the last has ended. Its slot would hold them one after
// the other, each with its whole time limit.
func daysOf(jobs []Request, order []int, mode Clusters) map[*Request]*sharedCluster {
	type projectDay struct {
		project string
		day     time.Time
	}
	days, of := map[projectDay]*sharedCluster{}, map[*Request]*sharedCluster{}
	for _, i := range order {
		j := &jobs[i]
		k := projectDay{j.project(), j.At.Truncate(day)}
		if days[k] == nil {
			days[k] = &sharedCluster{req: Request{At: j.At, Project: j.Project, Wait: j.Wait, More: make([]api.WorkerGroup, 1)}, free: map[string]time.Time{}}
		}
		c := days[k]
		c.req.Length = min(max(c.req.Length, j.At.Sub(c.req.At).Truncate(time.Minute))+j.Length+slotSlack, api.SlotLengthMax)
		g := &c.req.More[0]
		if g.CPUs, g.Memory = max(g.CPUs, j.Shape.CPUs), max(g.Memory, j.Shape.Memory); mode == ClustersFixed {
			g.Count = max(g.Count, j.Workers)
		} else {
			g.UpTo = max(g.UpTo, j.Workers)
		}
		c.left, of[j] = c.left+1, c
	}
	return of
}

// slotSlack is added to a slot for each job.
const slotSlack = 5 * time.Minute

// usable returns the workers that have no job and may get one that lasts until a time. Fixed ones come first.
func (c *sharedCluster) usable(r *model.Reservation, until time.Time) (names []string) {
	for i := range r.Nodes[1:] {
		n := &r.Nodes[1+i]
		if _, free := c.free[n.Name]; free && n.State == model.NodeReady && !n.Leaving && (!n.Extra() || !until.After(n.Until)) {
			names = append(names, n.Name)
		}
	}
	return names
}

// follow notes the workers that have come and gone. It returns the number of jobs that have lost a worker.
func (c *sharedCluster) follow(r *model.Reservation, now time.Time) (cut int) {
	busy, free := map[string]bool{}, map[string]time.Time{}
	for _, j := range c.running {
		for _, w := range j.workers {
			busy[w] = true
		}
	}
	for i := range r.Nodes[1:] {
		n := &r.Nodes[1+i]
		since, was := c.free[n.Name]
		switch {
		case n.LeftIndex != 0 || n.Power.Off:
		case busy[n.Name]:
			delete(busy, n.Name)
		case was:
			free[n.Name] = since
		default:
			free[n.Name] = now
		}
	}
	c.free = free
	had := len(c.running)
	c.running = slices.DeleteFunc(c.running, func(j *runningJob) bool {
		return slices.ContainsFunc(j.workers, func(w string) bool { return busy[w] })
	})
	return had - len(c.running)
}

// drainState returns the state of a drain: working while the worker has a job, and else ready.
func (c *sharedCluster) drainState(worker string) string {
	if slices.ContainsFunc(c.running, func(j *runningJob) bool { return slices.Contains(j.workers, worker) }) {
		return model.ObjWorking
	}
	return model.ObjReady
}

// report returns the queue as a host would report it, and when time alone changes that.
func (c *sharedCluster) report(r *model.Reservation, now time.Time) (text string, next time.Time) {
	var q jobqueue.Queue
	for _, j := range c.queue {
		q.Add(jobqueue.Jobs{Count: 1, Need: jobqueue.Need{Workers: j.Workers, Seconds: int(j.Length / time.Second)}})
	}
	for i := range r.Nodes[1:] {
		n := &r.Nodes[1+i]
		switch since, free := c.free[n.Name]; {
		case !free:
			q.Busy = append(q.Busy, n.Name)
		case !n.Extra():
		case now.Sub(since) >= jobqueue.IdleAfter:
			q.Idle = append(q.Idle, n.Name)
		default:
			next = sooner(next, since.Add(jobqueue.IdleAfter))
		}
	}
	return q.String(), next
}

// sooner returns the earlier of two times. The zero time stands for never.
func sooner(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}
