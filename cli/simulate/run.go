package simulate

import (
	"container/heap"
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Progress says how far a run is.
type Progress struct {
	Done, Total int       // requests
	At          time.Time // the virtual clock
}

// Run plays a scenario to its end and returns its report. It calls progress, if that is not
// nil, before each request. A refused request is no error. Run returns ErrInvalid for a scenario
// that cannot be run, and the error of ctx soon after ctx has ended. Any other error is a bug.
func Run(ctx context.Context, s Scenario, progress func(Progress)) (Report, error) {
	began := time.Now()
	hosts, err := expand(s.Hosts)
	if err != nil {
		return Report{}, err
	}
	if err := s.check(hosts); err != nil {
		return Report{}, err
	}
	p, err := newPlayer(ctx, &s, hosts)
	if err != nil {
		return Report{}, err
	}
	play := p.play
	if s.Mode != "" && s.Mode != ClustersPerJob {
		play = newSharing(p).play
	}
	if err := play(ctx, progress); err != nil {
		return Report{}, fmt.Errorf("simulate, at %s: %w", p.rig.now.Format(time.RFC3339), err)
	}
	rep := p.tally.report(&s, hosts)
	rep.Took = time.Since(began)
	return rep, nil
}

// player plays one scenario. It moves the virtual clock.
type player struct {
	s       *Scenario
	rig     *rig
	tally   *tally
	coming  []int // indices of requests, by when they come
	events  events
	serial  uint64
	waiting []*job // in the waitlist
	next    time.Time
	kept    []closed // oldest first
	nodes   int      // that the state knows
}

// job is a request that was not refused.
type job struct {
	n      int
	req    *Request
	id     string
	demand amounts
	usable time.Time
	end    time.Time
}

// closed is a number of nodes, and the time when the state forgets them.
type closed struct {
	at    time.Time
	nodes int
}

const setupBefore = time.Hour

func newPlayer(ctx context.Context, s *Scenario, hosts []Host) (*player, error) {
	p := &player{s: s, coming: make([]int, len(s.Requests))}
	for i := range p.coming {
		p.coming[i] = i
	}
	slices.SortStableFunc(p.coming, func(a, b int) int {
		return s.Requests[a].At.Truncate(time.Second).Compare(s.Requests[b].At.Truncate(time.Second))
	})
	first := p.comes(0)
	var err error
	p.rig, err = newRig(ctx, s, hosts, first.Add(-setupBefore))
	p.tally = newTally(first)
	return p, err
}

// play moves the clock from event to event until no event is left.
func (p *player) play(ctx context.Context, progress func(Progress)) error {
	done := 0
	for {
		at, ok := p.soonest(done)
		if !ok {
			return nil
		}
		if at.After(p.rig.now) {
			p.rig.now = at
		}
		if err := p.elapse(ctx); err != nil {
			return err
		}
		for ; done < len(p.coming) && !p.comes(done).After(p.rig.now); done++ {
			if progress != nil {
				progress(Progress{Done: done, Total: len(p.coming), At: p.rig.now})
			}
			if err := p.ask(ctx, p.coming[done]); err != nil {
				return err
			}
		}
	}
}

// comes returns when the i-th request comes, in whole seconds.
func (p *player) comes(i int) time.Time {
	return p.s.Requests[p.coming[i]].At.Truncate(time.Second).UTC()
}

// soonest returns the time of the next event; false if there is none.
func (p *player) soonest(done int) (at time.Time, ok bool) {
	if done < len(p.coming) {
		at = p.comes(done)
	}
	if len(p.events) > 0 {
		at = sooner(at, p.events[0].at)
	}
	if !at.IsZero() || len(p.waiting) > 0 {
		at = sooner(at, p.next)
	}
	return at, !at.IsZero()
}

// elapse carries out the events that are due now.
func (p *player) elapse(ctx context.Context) error {
	var ended []*job
	for len(p.events) > 0 && !p.events[0].at.After(p.rig.now) {
		e := heap.Pop(&p.events).(event)
		if e.kind == evEnd {
			ended = append(ended, e.job)
		}
		p.tally.happened(e, p.rig.now)
	}
	if err := p.release(ctx, ended); err != nil {
		return err
	}
	if len(ended) == 0 && (p.next.IsZero() || p.next.After(p.rig.now)) {
		return nil
	}
	next, err := p.rig.control.Step(ctx)
	if err != nil {
		return err
	}
	if p.next = ceil(next); !next.IsZero() && !p.next.After(p.rig.now) {
		p.next = p.rig.now.Add(time.Second)
	}
	return p.claimed()
}

// release ends the clusters of jobs that have ended.
func (p *player) release(ctx context.Context, ended []*job) error {
	var hosts []string
	for _, j := range ended {
		r, err := p.rig.control.Release(ctx, caller.Caller{}, j.id)
		if err != nil {
			return fmt.Errorf("release request %d: %w", j.n+1, err)
		}
		hosts = append(hosts, hostsOf(r)...)
	}
	if err := p.rig.settle(ctx, hosts); err != nil {
		return err
	}
	v := p.rig.fsm.View()
	for _, j := range ended {
		r, ok := v.Reservation(j.id)
		if ok && r.Live() {
			return fmt.Errorf("request %d is released, and still %s: %s", j.n+1, r.State, r.Message)
		}
		if r.State == api.StateFailed {
			p.tally.rep.Broken++
		}
		p.close(j.req.nodes())
	}
	return nil
}

// close notes that the state forgets these nodes after a while.
func (p *player) close(nodes int) {
	p.kept = append(p.kept, closed{p.rig.now.Add(model.ClosedLife), nodes})
}

// claimed accepts or refuses the jobs that have left the waitlist.
func (p *player) claimed() error {
	v := p.rig.fsm.View()
	left := p.waiting[:0]
	for _, j := range p.waiting {
		r, ok := v.Reservation(j.id)
		switch {
		case ok && r.State == api.StateWaitlisted:
			left = append(left, j)
		case ok && r.Live():
			p.accept(j, &r, true)
		default:
			p.tally.leave(p.rig.now)
			p.tally.refuse(ClassWaited)
			p.close(j.req.nodes())
		}
	}
	clear(p.waiting[len(left):])
	p.waiting = left
	return nil
}

// ask plays the n-th request.
func (p *player) ask(ctx context.Context, n int) error {
	req := &p.s.Requests[n]
	for len(p.kept) > 0 && !p.kept[0].at.After(p.rig.now) {
		p.nodes -= p.kept[0].nodes
		p.kept = p.kept[1:]
	}
	if p.nodes+req.nodes() > NodesKeptMax {
		return invalid("more than %d nodes would have to be remembered at one time; play a shorter part", NodesKeptMax)
	}
	p.tally.asked(req)
	r, err := p.book(ctx, n, req)
	if ctx.Err() != nil {
		return ctx.Err()
	}
	if err != nil {
		class, known := classify(err)
		if !known {
			return fmt.Errorf("request %d: %w", n+1, err)
		}
		p.tally.refuse(class)
		return nil
	}
	p.nodes += req.nodes()
	j := &job{n: n, req: req, id: r.ID, demand: req.demand()}
	if r.State != api.StateWaitlisted {
		p.accept(j, r, false)
		return nil
	}
	p.waiting = append(p.waiting, j)
	p.enqueue(later(p.rig.now, r.Wait.Earliest))
	p.stepBy(r.Wait.Latest)
	return nil
}

// accept plans the events of a reservation that has its slot. waited says that it was in the
// waitlist before.
func (p *player) accept(j *job, r *model.Reservation, waited bool) {
	now := p.rig.now
	asked := j.req.At.Truncate(time.Second).UTC()
	provision := later(r.Provision.Truncate(time.Second), now)
	best := later(asked.Add(r.Lead), j.req.Earliest.Truncate(time.Second))
	j.usable = later(r.Start, r.Provision.Add(r.Lead)).Truncate(time.Second)
	j.end = r.End.Truncate(time.Second)
	cut := false
	if j.usable.After(j.end) { // the slot is shorter than its provisioning
		j.usable, cut = j.end, true
	}
	if runs := j.req.Runs.Truncate(time.Second); runs > 0 {
		over := j.usable.Add(runs)
		cut = cut || over.After(j.end)
		if over.Before(j.end) {
			j.end = over
		}
	}
	wait := max(j.usable.Sub(best), 0)
	p.tally.accept(j, wait, j.usable.Sub(provision), cut)
	queued := later(asked, j.req.Earliest.Truncate(time.Second))
	if waited {
		p.push(event{at: later(queued.Add(wait), now), kind: evLeave, job: j})
	} else if wait > 0 {
		p.enqueue(queued)
		p.push(event{at: queued.Add(wait), kind: evLeave, job: j})
	}
	p.push(event{at: provision, kind: evHold, job: j})
	p.push(event{at: later(j.end, now), kind: evEnd, job: j})
	if r.Provision.After(now) {
		p.stepBy(r.Provision)
	}
}

// enqueue counts one more request in the queue, from the given time on.
func (p *player) enqueue(at time.Time) {
	p.push(event{at: later(at, p.rig.now), kind: evQueue})
}

func (p *player) stepBy(at time.Time) {
	if at = ceil(at); p.next.IsZero() || at.Before(p.next) {
		p.next = at
	}
}

// push adds an event. If the event is due, it happens at once.
func (p *player) push(e event) {
	e.at = e.at.UTC()
	if e.kind != evEnd && !e.at.After(p.rig.now) {
		p.tally.happened(e, p.rig.now)
		return
	}
	p.serial++
	e.serial = p.serial
	heap.Push(&p.events, e)
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// sooner returns the earlier of two times. The zero time stands for never.
func sooner(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// ceil returns the first whole second that is not before t. A zero time stays zero.
func ceil(t time.Time) time.Time {
	if t.IsZero() {
		return t
	}
	if c := t.Truncate(time.Second); !c.Before(t) {
		return c.UTC()
	}
	return t.Truncate(time.Second).Add(time.Second).UTC()
}
