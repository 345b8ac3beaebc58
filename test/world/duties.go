package world

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"vcn/daemon/control"
)

// duties are the leader's tasks in one term: all rows of control's table.
type duties struct {
	w      *World
	life   *life
	began  time.Time
	all    []*duty
	called bool // news is under way
}

// duty is one task of the leader with its place in the schedule.
type duty struct {
	*task
	of *control.Task
}

func (w *World) dutiesOf(l *life, tasks []*control.Task) *duties {
	d := &duties{w: w, life: l, began: time.Now()}
	for _, t := range tasks {
		w.worked[t.Name] += 0
		if slices.Contains(strings.Fields(w.tamper.asleep), t.Name) {
			continue
		}
		u := &duty{task: &task{w: w, life: l, name: t.Name}, of: t}
		u.look = u.round
		u.soon(w.some(time.Second))
		d.all = append(d.all, u)
	}
	return d
}

// round does one round, and returns the pause before the next. What the state makes due happens on time.
// Polls come less and less often, and a task without work in hand sleeps for an hour: so a change that
// fails to wake a task shows.
func (u *duty) round(ctx context.Context) time.Duration {
	next := u.of.Round(ctx)
	if f := u.w.tamper.overdo[u.name]; f != nil {
		f(ctx, u.w.leader.proc.control, u.w.log.view)
	}
	u.rests = time.Now().Add(next.Rest)
	poll := u.w.idleMax
	if u.name == "tell" && u.w.mail.used { // time alone makes reminders due, also in quiet days
		poll = idleMax
	}
	if next.Poll > 0 {
		poll = max(next.Poll, u.backOff())
		if u.name == "autoscale" && u.w.queues.hasOpenJob() { // time alone makes its worker due
			poll = min(poll, time.Minute)
		}
	}
	return max(min(u.of.Due(u.w.log.view), poll), 200*time.Millisecond)
}

// news asks each task soon what the state's last changes mean for it.
func (d *duties) news() {
	if d.called {
		return
	}
	d.called = true
	d.w.sched.after(d.w.some(200*time.Millisecond), "duties", func() {
		d.called = false
		for _, u := range d.all {
			if d.life.over || u.busy { // it is asked after its round
				continue
			}
			if due := u.of.Due(d.w.log.view); due < d.w.idleMax {
				u.soon(due + d.w.some(100*time.Millisecond))
			}
		}
	})
}

// gossip wakes the tasks that listen to gossip. d may be nil.
func (d *duties) gossip() {
	if d == nil {
		return
	}
	for _, u := range d.all {
		if u.of.Gossip {
			u.soon(d.w.some(time.Second))
		}
	}
}

// wake has all tasks do a round within that time. d may be nil.
func (d *duties) wake(in time.Duration) {
	if d == nil {
		return
	}
	for _, u := range d.all {
		u.soon(min(d.w.some(in), in))
	}
}

// commandsMax is more than a task has to commit between two examinations, unless it repeats itself.
const commandsMax = 100

// checkPace fails if a task fills the log with commands that settle nothing.
func (w *World) checkPace() {
	for _, task := range slices.Sorted(maps.Keys(w.worked)) {
		if n := w.worked[task] - w.workedBefore[task]; n > commandsMax {
			w.fail("the task %s has committed %d commands in %s", task, n, examineEvery)
		}
	}
	w.workedBefore = maps.Clone(w.worked)
}
