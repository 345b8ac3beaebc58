package simulate

import (
	"cmp"
	"context"
	"slices"
	"time"

	"vcn/api"
	"vcn/internal/caller"
)

// A group's part grows by one worker at a time, and by one more for each stepPer that it has. So large sites are
// split in few steps.
const stepPer = 16

// growth is the next step by which a group's part could grow.
type growth struct {
	group   *group
	workers int
	gain    float64 // seconds of waiting that each of them saves
}

func (g *group) growth(workers int) growth {
	return growth{g, workers, (g.estimateWait(g.part) - g.estimateWait(g.part+workers)) / float64(workers)}
}

// splitSite gives the workers of the site to the groups, each of which has one. The next worker goes to the group
// whose jobs it saves the most waiting, until the planner finds no room or nobody would gain. No operator could split
// so well, because this knows the whole trace.
func (c *sharing) splitSite(ctx context.Context) error {
	var steps []growth
	for _, g := range largestFirst(c.groups) {
		if c.of[g.jobs[0]].id != "" {
			g.part = 1
			steps = append(steps, g.growth(1))
		}
	}
	for {
		if steps = slices.DeleteFunc(steps, func(s growth) bool { return s.gain <= 0 }); len(steps) == 0 {
			return nil
		}
		slices.SortStableFunc(steps, func(a, b growth) int { return cmp.Compare(b.gain, a.gain) })
		g, more := steps[0].group, steps[0].workers
		cl := c.of[g.jobs[0]]
		_, err := c.rig.control.Change(ctx, caller.Caller{}, cl.id, api.Change{Workers: map[string]int{cl.req.groups()[0].Name: g.part + more}}, "")
		switch _, refused := classify(err); {
		case err == nil:
			g.part += more
			steps[0] = g.growth(1 + g.part/stepPer)
		case !refused:
			return err
		case more > 1:
			steps[0] = g.growth(1)
		default:
			steps = steps[1:]
		}
	}
}

// estimateWait returns the seconds that all jobs of a group would wait on so many workers, without backfilling.
func (g *group) estimateWait(workers int) (seconds float64) {
	free := make([]time.Time, workers) // when each is free, the earliest first
	var start time.Time
	for _, r := range g.jobs {
		j := queued(r).within(workers)
		if j.workers == 0 {
			continue
		}
		start = later(later(start, r.At), free[j.workers-1])
		end := start.Add(j.runs)
		seconds += (end.Sub(r.At) - r.runTime()).Seconds()
		free = slices.Delete(free, 0, j.workers)
		at, _ := slices.BinarySearchFunc(free, end, time.Time.Compare)
		free = slices.Insert(free, at, slices.Repeat([]time.Time{end}, j.workers)...)
	}
	return seconds
}

// within returns the job as it runs in a part of a split, or unchanged if part is 0. A job that is wider does the same
// work on that part, and takes longer.
func (j *queuedJob) within(part int) *queuedJob {
	if part == 0 || j.workers <= part {
		return j
	}
	stretch := func(d time.Duration) time.Duration {
		return min(seconds(d.Seconds()*float64(j.workers)/float64(part)), api.SlotLengthMax)
	}
	return &queuedJob{req: j.req, workers: part, limit: stretch(j.limit), runs: stretch(j.runs)}
}
