package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/jobqueue"
)

const (
	autoscalePace = 200 * time.Millisecond
	// autoscaleAgain is how often a queue is planned while neither it nor its cluster changes: room may have come free.
	autoscaleAgain = 15 * time.Second
	// Jobs that have waited beside idle extra workers for stuckAfter need something that vcn does not know of. They get
	// no workers for stuckFor.
	stuckAfter = 10 * time.Minute
	stuckFor   = time.Hour
)

// autoscaleTask scales the workers of clusters by their queues.
type autoscaleTask struct {
	c    *Control
	seen map[string]queueSeen // by reservation
}

// queueSeen is what the task has last seen of one cluster.
type queueSeen struct {
	at         time.Time // of the last plan
	modified   uint64
	text       string
	jobs       []jobqueue.Jobs
	spurned    time.Time // since when these jobs wait beside idle extra workers
	stuckUntil time.Time
}

func (*autoscaleTask) wakes(v *fsm.View, last lastRound) time.Duration {
	for range v.Elastic() {
		return onAnyChange(v, last)
	}
	return Never
}

func (t *autoscaleTask) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	seen, planned := map[string]queueSeen{}, false
	for r := range v.Elastic() {
		if r.State != api.StateActive {
			continue
		}
		f, now, text := t.seen[r.ID], t.c.now(), v.QueueText(r)
		if next.Rest = autoscalePace; text != "" {
			next.Poll = autoscaleAgain
		}
		if f.modified != r.Modified || f.text != text || text != "" && now.Sub(f.at).Abs() >= autoscaleAgain {
			stuck := f.stuck(r, jobqueue.Parse(text), now)
			f.at, f.modified, f.text, planned = now, r.Modified, text, true
			if failed := t.scale(ctx, r.ID, stuck); failed != nil {
				f.modified, next.Poll, err = 0, autoscaleAgain, errors.Join(err, fmt.Errorf("%s: %w", r.Name, failed))
			}
		}
		seen[r.ID] = f
	}
	if t.seen = seen; planned {
		err = errors.Join(err, t.handOver(ctx))
	}
	return next, err
}

// handOver plans the clusters whose shares the plans of others have changed. It takes two passes, because workers are
// drained only for a job whose room the state holds.
func (t *autoscaleTask) handOver(ctx context.Context) (err error) {
	for range 2 {
		for _, id := range t.c.scaler.DueForShares(t.c.now()) {
			if failed := t.scale(ctx, id, t.c.now().Before(t.seen[id].stuckUntil)); failed != nil {
				err = errors.Join(err, fmt.Errorf("%s: %w", id, failed))
			}
		}
	}
	return err
}

// FairShares returns the shares of the projects that have an active cluster with upTo. Callers must not change them.
func (c *Control) FairShares() map[string]api.FairShare { return c.scaler.FairShares(c.now()) }

func (t *autoscaleTask) scale(ctx context.Context, id string, stuck bool) error {
	if _, err := t.c.commitAsk(ctx, request{}, t.c.scaler.Ask(id, stuck)); !errors.Is(err, plan.ErrNothingToDo) {
		return err
	}
	return nil
}

// stuck reports whether the scheduler has not used the workers that these very jobs have got.
func (f *queueSeen) stuck(r *model.Reservation, q jobqueue.Queue, now time.Time) bool {
	if !slices.Equal(f.jobs, q.Jobs) {
		f.jobs, f.spurned, f.stuckUntil = q.Jobs, time.Time{}, time.Time{}
	}
	switch {
	case len(q.Jobs) == 0 || len(q.Idle) == 0 || slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.Joining }), gathers(r, q):
		f.spurned = time.Time{}
	case f.spurned.IsZero(), now.Sub(f.at).Abs() > stuckAfter/2: // nobody saw them wait while the cluster's time jumped
		f.spurned = now
	case now.Sub(f.spurned) >= stuckAfter:
		f.stuckUntil = now.Add(stuckFor)
	}
	return now.Before(f.stuckUntil)
}

// gathers reports whether a scheduler has a reason to keep workers idle: a wide job waits for more of them, and the
// cluster can get no others now.
func gathers(r *model.Reservation, q jobqueue.Queue) bool {
	wide := slices.ContainsFunc(q.Jobs, func(j jobqueue.Jobs) bool { return j.AllWorkers() > len(q.Idle) })
	competes := len(r.Contest.Short) > 0
	return wide && competes && len(q.Busy)+len(r.Contest.Held) > 0
}
