package simulate

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
)

// sharedCluster is a cluster that jobs of one project share, with its scheduler.
type sharedCluster struct {
	req     Request
	id      string // of its reservation; empty until it is asked for
	refused string // the class of its refusal
	left    int    // jobs that have not ended
	queue   []*queuedJob
	running []*runningJob
	free    map[string]time.Time // since when each worker has had no job
	told    string               // its queue, as its frontend reports it
}

// newSharedCluster returns a cluster that will be asked for with one group of workers.
func newSharedCluster(req Request) *sharedCluster {
	req.More = make([]api.WorkerGroup, 1)
	return &sharedCluster{req: req}
}

// admit counts a job that will come, and makes the workers large enough for it.
func (c *sharedCluster) admit(j *Request) {
	g := &c.req.More[0]
	g.CPUs, g.Memory = max(g.CPUs, j.Shape.CPUs), max(g.Memory, j.Shape.Memory)
	c.left++
}

// queuedJob is a job as its scheduler sees it. It takes whole workers.
type queuedJob struct {
	req         *Request
	workers     int
	limit, runs time.Duration
}

func queued(r *Request) *queuedJob {
	return &queuedJob{req: r, workers: r.Workers, limit: cmp.Or(r.Limit, r.Length), runs: r.runTime()}
}

// runTime returns how long a job runs in a shared cluster that has all the workers that it asks for.
func (r *Request) runTime() time.Duration { return max(r.Runs.Truncate(time.Second), time.Second) }

// coresOfJob returns the cores that a job asks for.
func (r *Request) coresOfJob() float64 { return float64(r.Workers * max(r.Shape.CPUs, 1)) }

type runningJob struct {
	workers []string
	end     time.Time
	endsBy  time.Time // by its time limit, which is all that the scheduler knows
}

// window is the time in which the scheduler may give a worker to a job.
type window struct {
	worker      string
	from, until time.Time
}

func (w window) holds(start time.Time, limit time.Duration) bool {
	return !w.from.After(start) && !start.Add(limit).After(w.until)
}

// windows returns those of the workers that take jobs, fixed workers first. One that boots or is drained has none.
func (c *sharedCluster) windows(r *model.Reservation, now time.Time) (out []window) {
	busyUntil := map[string]time.Time{}
	for _, j := range c.running {
		for _, name := range j.workers {
			busyUntil[name] = j.endsBy
		}
	}
	for i := range r.Nodes[1:] {
		n := &r.Nodes[1+i]
		if n.State == model.NodeReady && !n.Leaving {
			out = append(out, window{n.Name, later(now, busyUntil[n.Name]), sooner(n.Until, r.End)})
		}
	}
	return out
}

// startJobs starts waiting jobs in their order, with EASY backfilling: the first job that has to wait for running
// ones keeps its workers, and later jobs get those only if they end before. It returns the jobs that have started.
func (c *sharedCluster) startJobs(r *model.Reservation, now time.Time) (started []*queuedJob) {
	if len(c.free) == 0 || len(c.queue) == 0 {
		return nil
	}
	windows, reserved := c.windows(r, now), false
	c.queue = slices.DeleteFunc(c.queue, func(j *queuedJob) bool {
		if len(c.free) == 0 {
			return false
		}
		chosen := choose(windows, j, now)
		if chosen == nil {
			reserved = reserved || reserve(windows, j)
			return false
		}
		run := &runningJob{end: now.Add(j.runs), endsBy: now.Add(max(j.limit, j.runs))}
		for _, w := range chosen {
			w.from, run.workers = run.endsBy, append(run.workers, w.worker)
			delete(c.free, w.worker)
		}
		c.running, started = append(c.running, run), append(started, j)
		return true
	})
	return started
}

// choose returns the windows in which a job can start at a time, or nil if there are too few.
func choose(windows []window, j *queuedJob, start time.Time) []*window {
	chosen := []*window{}
	for i := 0; i < len(windows) && len(chosen) < j.workers; i++ {
		if windows[i].holds(start, j.limit) {
			chosen = append(chosen, &windows[i])
		}
	}
	if len(chosen) < j.workers {
		return nil
	}
	return chosen
}

// reserve closes the windows of a job's workers at its earliest start. It returns false if the job has none, because
// too few workers last long enough.
func reserve(windows []window, j *queuedJob) bool {
	var starts []time.Time
	for _, w := range windows {
		if w.holds(w.from, j.limit) {
			starts = append(starts, w.from)
		}
	}
	slices.SortFunc(starts, time.Time.Compare)
	for _, start := range slices.CompactFunc(starts[min(j.workers-1, len(starts)):], time.Time.Equal) {
		if chosen := choose(windows, j, start); chosen != nil {
			for _, w := range chosen {
				w.until = start
			}
			return true
		}
	}
	return false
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
		q.Add(jobqueue.Jobs{Count: 1, Need: jobqueue.Need{Workers: j.workers, Seconds: int(j.limit / time.Second)}})
	}
	for i := range r.Nodes[1:] {
		n := &r.Nodes[1+i]
		switch since, free := c.free[n.Name]; {
		case !free || n.Leaving:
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
