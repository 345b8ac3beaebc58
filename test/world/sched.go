package world

import (
	"container/heap"
	"context"
	"math/rand/v2"
	"runtime"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"
)

// event is something that happens at a time. Of those of one time, chance decides.
type event struct {
	at   time.Time
	tie  uint32
	seq  int
	name string
	run  func()
	of   *actor // that goes on then, if any
	void bool   // it was called off
}

type queue []*event

func (q queue) Len() int { return len(q) }
func (q queue) Less(i, j int) bool {
	a, b := q[i], q[j]
	if !a.at.Equal(b.at) {
		return a.at.Before(b.at)
	}
	if a.tie != b.tie {
		return a.tie < b.tie
	}
	return a.seq < b.seq
}
func (q queue) Swap(i, j int) { q[i], q[j] = q[j], q[i] }
func (q *queue) Push(x any)   { *q = append(*q, x.(*event)) }
func (q *queue) Pop() any {
	old := *q
	last := old[len(old)-1]
	old[len(old)-1] = nil
	*q = old[:len(old)-1]
	return last
}

// sched lets one thing happen at a time. Everything that runs beside something else is an actor:
// a goroutine that stands still until an event lets it go on, up to its next wait.
type sched struct {
	rng   *rand.Rand
	queue queue
	seq   int
	steps int
	tell  func(name string) // told of each event before it happens
	jobs  chan func()
	turn  atomic.Pointer[actor] // whom the schedule lets run, if anybody

	mu    sync.Mutex
	woken []*actor // by something else than the schedule
}

// after has run called once d has passed.
func (s *sched) after(d time.Duration, name string, run func()) *event {
	e := &event{name: name, run: run}
	s.add(d, e)
	return e
}

func (s *sched) add(d time.Duration, e *event) {
	s.seq++
	e.at, e.tie, e.seq = time.Now().Add(d), s.rng.Uint32(), s.seq
	heap.Push(&s.queue, e)
}

// next lets the next event happen, unless it is later than until.
func (s *sched) next(until time.Time) bool {
	s.settle()
	for len(s.queue) > 0 && s.queue[0].void {
		heap.Pop(&s.queue)
	}
	if len(s.queue) == 0 || s.queue[0].at.After(until) {
		return false
	}
	e := heap.Pop(&s.queue).(*event)
	if d := time.Until(e.at); d > 0 {
		time.Sleep(d)
		synctest.Wait() // timers of that time, such as those of guests that boot
	}
	s.steps++
	s.tell(e.name)
	e.run()
	return true
}

// skipTime lets time pass in which nothing happens. All that was to come comes so much later.
func (s *sched) skipTime(d time.Duration) {
	for _, e := range s.queue {
		e.at = e.at.Add(d)
	}
	time.Sleep(d)
	synctest.Wait()
}

// life is what actors belong to, such as a process. Its end is theirs.
type life struct {
	over   bool
	ctx    context.Context
	cancel context.CancelFunc
}

func newLife() *life {
	l := &life{}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	return l
}

// actor is a goroutine of which the schedule decides when it goes on.
type actor struct {
	s    *sched
	name string
	life *life
	wake chan struct{}
}

type actorKey struct{}

// actorOf returns the actor that a context belongs to.
func actorOf(ctx context.Context) *actor { return ctx.Value(actorKey{}).(*actor) }

// spawn has f run as an actor once d has passed, unless its life is over by then. ctx is the
// actor's and may end earlier.
func (s *sched) spawn(ctx context.Context, l *life, d time.Duration, name string, f func(context.Context)) {
	s.after(d, name, func() { s.begin(ctx, l, name, f) })
}

// begin runs f as an actor up to its first wait.
func (s *sched) begin(ctx context.Context, l *life, name string, f func(context.Context)) {
	if l.over {
		return
	}
	a := &actor{s: s, name: name, life: l, wake: make(chan struct{})}
	s.turn.Store(a)
	job := func() { f(context.WithValue(ctx, actorKey{}, a)) }
	select {
	case s.jobs <- job: // to a goroutine that has nothing to do, whose stack has grown already
	default:
		go s.work(job)
	}
	synctest.Wait()
	s.turn.Store(nil)
}

// work runs one job after the other.
func (s *sched) work(job func()) {
	for ok := true; ok; job, ok = <-s.jobs {
		job()
	}
}

// goOn lets the actor run until it stands still again.
func (a *actor) goOn() {
	a.s.turn.Store(a)
	a.wake <- struct{}{}
	synctest.Wait()
	a.s.turn.Store(nil)
}

// inTurn returns when the schedule lets the actor run. Something else may have woken it, such as a
// timer, the end of its context, or an actor that has given back what both need and runs still.
func (a *actor) inTurn() {
	if a.s.turn.Load() == a {
		return
	}
	a.s.mu.Lock()
	a.s.woken = append(a.s.woken, a)
	a.s.mu.Unlock()
	a.stand()
}

// settle gives a turn to actors that something else has woken.
func (s *sched) settle() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, a := range s.woken {
		s.add(0, &event{name: a.name, run: a.goOn, of: a})
	}
	s.woken = nil
}

// stand lets others go on until it is the actor's turn. If its life ends meanwhile, so does the
// actor: it does nothing more.
func (a *actor) stand() {
	<-a.wake
	if a.life.over {
		runtime.Goexit()
	}
}

// wait lets others go on for a while.
func (a *actor) wait(d time.Duration, name string) {
	a.inTurn()
	if a.life.over {
		runtime.Goexit()
	}
	a.s.add(d, &event{name: name, run: a.goOn, of: a})
	a.stand()
}

// end ends a life. Its actors end where they stand, without doing anything more.
func (l *life) end() {
	l.over = true
	l.cancel()
	synctest.Wait()
}

// close lets all actors end. Their lives are over.
func (s *sched) close() {
	for s.settle(); len(s.queue) > 0; s.settle() {
		if e := heap.Pop(&s.queue).(*event); e.of != nil {
			e.run()
		}
	}
	close(s.jobs)
}
