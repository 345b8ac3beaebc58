package world

import (
	"context"
	"slices"
	"time"

	"vcn/daemon/control"
	"vcn/fsm"
)

const (
	idleFirst = 15 * time.Second
	idleMax   = time.Hour
)

// task is something that a process of vcn looks at again and again. A look that found nothing new
// is repeated less and less often, or a world would consist of these.
type task struct {
	w     *World
	life  *life
	name  string
	look  func(context.Context) time.Duration // returns when something is due; 0: nothing is
	next  *event                              // the look that is planned, if any
	busy  bool
	again bool // something happened during the look
	idle  time.Duration
}

// soon plans a look, because something has happened.
func (t *task) soon(in time.Duration) {
	t.idle = 0
	t.plan(in)
}

func (t *task) plan(in time.Duration) {
	if t.busy {
		t.again = true
		return
	}
	if t.next != nil {
		if time.Until(t.next.at) <= in {
			return
		}
		t.next.void = true
	}
	t.next = t.w.sched.after(in, t.name, func() {
		if !t.life.over {
			t.busy, t.again = true, false
			t.w.sched.begin(t.life.ctx, t.life, t.name, t.now)
		}
	})
}

func (t *task) now(ctx context.Context) {
	next := t.look(ctx)
	t.busy, t.next = false, nil
	if next == 0 {
		t.idle = min(max(4*t.idle, idleFirst), t.w.idleMax)
		next = t.idle
	}
	if t.again {
		t.idle, next = 0, 0
	}
	t.plan(next + t.w.some(10*time.Millisecond))
}

// elect begins a term of a host that runs, if there is one.
func (w *World) elect() {
	var can []*host
	for _, h := range w.hosts {
		if h.proc != nil && !h.mute && !h.deaf {
			can = append(can, h)
		}
	}
	if w.leader != nil || 2*len(can) <= len(w.hosts) {
		if w.leader == nil {
			w.sched.after(5*time.Second, "elect", w.elect)
		}
		return
	}
	w.leader = can[w.rng.IntN(len(can))]
	w.term++
	term := newLife()
	w.termLife = term
	p := w.leader.proc
	w.sched.spawn(term.ctx, term, 0, "term of "+w.leader.id, func(ctx context.Context) {
		l := p.control.Begin(ctx)
		w.duties = w.dutiesOf(term, l)
	})
}

// loseLeader ends the leader's term. What it had under way is or is not in the log.
func (w *World) loseLeader() {
	if w.leader == nil {
		return
	}
	w.leader, w.duties = nil, nil
	w.term++
	w.termLife.end()
	w.log.change()
	w.sched.after(w.some(3*time.Second), "elect", w.elect)
}

// duties are the leader's tasks.
type duties struct {
	w                                                          *World
	clock, bind, hosts, images, reseat, rehost, drain, waiting *task
	hostsAt                                                    uint64 // index of the last change of hosts that they know
	draining                                                   bool   // a host was being drained then
	called                                                     bool
}

func (w *World) dutiesOf(l *life, do *control.Looks) *duties {
	until := func(at time.Time, ok bool) time.Duration {
		if !ok || l.over {
			return 0
		}
		return max(at.Sub(w.leader.wall()), 200*time.Millisecond)
	}
	duty := func(name string, look func(context.Context), next func() time.Duration) *task {
		t := &task{w: w, life: l, name: name, look: func(ctx context.Context) time.Duration {
			look(ctx)
			return next()
		}}
		t.soon(w.some(time.Second))
		return t
	}
	none := func() time.Duration { return 0 }
	return &duties{w: w,
		clock:   duty("clock", do.Clock, func() time.Duration { return until(w.log.view.NextDeadline()) }),
		bind:    duty("bind", do.Bind, func() time.Duration { return until(w.log.view.NextBind(time.Now())) }),
		hosts:   duty("watch hosts", do.Hosts, none),
		images:  duty("watch images", do.Images, none),
		reseat:  duty("reseat", do.Reseat, none),
		rehost:  duty("rehost", do.Rehost, none),
		drain:   duty("drain", do.Drain, none),
		waiting: duty("waitlist", do.Waitlist, none),
	}
}

// news has those tasks look soon that the state's last change may concern.
func (d *duties) news() {
	if d.called {
		return
	}
	d.called = true
	d.w.sched.after(d.w.some(200*time.Millisecond), "duties", func() {
		d.called = false
		if d.clock.life.over {
			return
		}
		v, now, soon := d.w.log.view, d.w.leader.wall(), d.w.some(100*time.Millisecond)
		if at, ok := v.NextDeadline(); ok {
			d.clock.soon(max(at.Sub(now), 0))
		}
		if at, ok := v.NextBind(now.Add(-time.Minute)); ok {
			d.bind.soon(max(at.Sub(now), 0))
		}
		if len(v.Waitlist()) > 0 {
			d.waiting.soon(soon)
		}
		if v.HostsIndex() != d.hostsAt {
			d.hostsAt = v.HostsIndex()
			d.draining = slices.ContainsFunc(v.Hosts(), func(h fsm.Host) bool { return !h.Drained.IsZero() })
			d.hosts.soon(soon)
			d.reseat.soon(soon)
			d.rehost.soon(soon)
			d.images.soon(soon)
		}
		if d.draining {
			d.drain.soon(soon)
		}
		for _, i := range v.Images() {
			if i.State != fsm.ImageReady {
				d.images.soon(soon)
			}
		}
	})
}
