package world

import (
	"context"
	"maps"
	"slices"
	"time"
)

const (
	// outageMin is the longest time without a leader that still counts as usable.
	outageMin = time.Hour
	// graceLasts is how long no data expires after an outage or a restore.
	graceLasts = 7 * oneDay
)

// downtime is a time that nobody could use: an outage of the site, or a restore until its end.
type downtime struct{ from, until time.Time }

// noteOutage is called when a term begins.
func (w *World) noteOutage() {
	if time.Since(w.ledUntil) > outageMin+early {
		w.downtimes = append(w.downtimes, downtime{w.ledUntil, time.Now()})
	}
}

// expired reports whether data that is there since a time has reached its expiry, and no downtime protects it.
func (w *World) expired(since, expiry time.Time) bool {
	if expiry.IsZero() || time.Until(expiry) >= early {
		return false
	}
	return !slices.ContainsFunc(w.downtimes, func(d downtime) bool {
		existed := since.Before(d.from) && expiry.After(d.from.Add(early))
		return existed && time.Since(d.until)+early < graceLasts
	})
}

// cutPower switches all hosts off for a time, in which nobody does anything. Then they start one by one.
func (w *World) cutPower(lasts time.Duration) {
	w.stir()
	for _, h := range w.hosts {
		h.losePower()
	}
	w.sched.skipTime(lasts)
	w.stir()
	for _, h := range w.hosts {
		w.sched.after(w.some(2*time.Minute), "switch on "+h.id, func() {
			w.stir()
			h.powerOn(false)
		})
	}
}

// quietStepsMax bounds the cost of quiet days. A host that tries something in vain does so every minute.
const quietStepsMax = 2500

// passDays lets the site run without people for up to d.
func (w *World) passDays(d time.Duration) {
	w.idleMax = oneDay
	until, last := time.Now().Add(d), w.sched.steps+quietStepsMax
	for w.failure == "" && time.Now().Before(until) && w.sched.steps < last {
		w.run(min(time.Until(until), time.Hour))
	}
	w.idleMax, w.owing, w.workedBefore = idleMax, nil, maps.Clone(w.worked)
	w.wakeAll()
}

// stopCleanly ends vcnd as SIGTERM does: it asks for a long lease first. It returns a function that starts vcnd again.
func (h *host) stopCleanly() (restart func()) {
	p := h.proc
	if p != nil && !p.over {
		p.end()
		p.leaving = newLife()
		h.w.sched.spawn(p.leaving.ctx, p.leaving, 0, "stop "+h.id, func(ctx context.Context) {
			p.agent.LeaveLeases(ctx)
			h.w.sched.after(0, h.id+" has stopped", p.exit)
		})
	}
	return func() {
		p.exit()
		h.start()
	}
}

// exit ends a process, unless it has ended. p may be nil.
func (p *process) exit() {
	if p != nil && p.h.proc == p {
		p.h.w.stir()
		p.h.crash()
	}
}
