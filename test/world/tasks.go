package world

import (
	"context"
	"path/filepath"
	"time"

	"vcn/fsm/model"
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
	rests time.Time // no look begins before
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
	in = max(in, time.Until(t.rests))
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
		next = t.backOff()
	}
	if t.again {
		t.idle, next = 0, 0
	}
	t.plan(next + t.w.some(10*time.Millisecond))
}

// backOff returns the pause after one more look that found nothing new.
func (t *task) backOff() time.Duration {
	t.idle = min(max(4*t.idle, idleFirst), t.w.idleMax)
	return t.idle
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
	if w.calm {
		can = can[:1]
	}
	w.leader = can[w.rng.IntN(len(can))]
	w.term++
	w.noteOutage()
	term := newLife()
	w.termLife = term
	p := w.leader.proc
	w.sched.spawn(term.ctx, term, 0, "term of "+w.leader.id, func(ctx context.Context) {
		w.duties = w.dutiesOf(term, p.control.Begin(ctx))
		if w.store != nil && !term.over {
			delete(w.store.files.data, filepath.Join(w.store.dir, "assignment.json.stamp")) // the store keeps none
			w.store.room = model.StoreRoom{}                                                // each leader registers it anew
			w.store.start()
		}
	})
}

// loseLeader ends the leader's term. What it had under way is or is not in the log.
func (w *World) loseLeader() {
	if w.leader == nil {
		return
	}
	if w.store != nil {
		w.store.crash()
	}
	w.leader, w.duties, w.ledUntil = nil, nil, time.Now()
	w.term++
	w.termLife.end()
	w.log.change()
	w.sched.after(w.some(3*time.Second), "elect", w.elect)
}
