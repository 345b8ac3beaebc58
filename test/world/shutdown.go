package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
)

// shutsDown reports whether the operators of a world shut its site down.
func shutsDown(seed uint64) bool { return seed%7 == 3 }

// planSiteShutdowns has an operator or a UPS shut the site down now and then.
func (w *World) planSiteShutdowns() {
	wait := time.Duration(w.rng.Int64N(int64(3 * time.Hour)))
	if time.Since(w.began)+wait > busyFor {
		return
	}
	w.sched.after(wait, "plan a shutdown", func() {
		w.askForShutdown()
		w.planSiteShutdowns()
	})
}

func (w *World) askForShutdown() {
	req := api.ShutdownRequest{Slot: api.Slot{Start: api.StartAsap, For: fmt.Sprintf("%dm", 1+w.rng.IntN(60))}, Reason: "work on the mains", Anyway: true}
	if w.rng.IntN(2) == 0 {
		req.Slot.Start = time.Now().Add(time.Duration(2+w.rng.IntN(60)) * time.Minute).UTC().Format(time.RFC3339)
	}
	for range 1 + w.rng.IntN(2) { // each host of a UPS asks
		w.operator("shut the site down", func(ctx context.Context, c *control.Control) error {
			_, err := c.PlanShutdown(ctx, operator(), req, false)
			return err
		})
	}
	if w.rng.IntN(4) == 0 {
		w.sched.spawn(w.people.life.ctx, w.people.life, w.some(20*time.Minute), "end the shutdowns", w.endShutdowns)
	}
}

func (w *World) endShutdowns(ctx context.Context) {
	for _, s := range w.log.view.Shutdowns() {
		if w.leader != nil {
			_ = w.leader.proc.control.EndShutdown(ctx, operator(), s.ID)
		}
	}
}

// shutdownStage returns the stage of the shutdown under way, or "".
func shutdownStage(v *fsm.View) api.ShutdownStage {
	if s := v.Shutdown(); s != nil {
		return s.Stage
	}
	return ""
}

// shutdownGrew reports whether a shutdown has begun between two states, or has got a later end.
func shutdownGrew(before, v *fsm.View) bool {
	was, is := before.Shutdown(), v.Shutdown()
	return is != nil && (was == nil || is.End.After(was.End))
}

// followShutdown checks an entry against the shutdown under way. Mostly the power goes once it may.
func (w *World) followShutdown(before, v *fsm.View) {
	s := v.Shutdown()
	if s == nil {
		return
	}
	if before.Shutdown() == nil {
		w.downtimes = append(w.downtimes, downtime{time.Now(), time.Now()})
	} else {
		w.must("a shutdown", checkNodesStay(before, v))
	}
	if s.Stage != api.ShutdownOff || shutdownStage(before) == api.ShutdownOff {
		return
	}
	w.must("the word that the power may go", w.checkGuestsOff(v))
	if !w.calm && w.rng.IntN(4) > 0 {
		for _, h := range w.hosts {
			w.cyclePower(h, max(time.Until(s.End), 0))
		}
	}
}

// cyclePower switches a host off soon, and on again in about a time.
func (w *World) cyclePower(h *host, lasts time.Duration) {
	w.sched.after(w.some(time.Minute), "switch off "+h.id, func() {
		if w.healed || h.dark {
			return
		}
		w.stir()
		h.powerOff()
		w.sched.after(max(lasts+w.some(20*time.Minute)-2*time.Minute, 0), "switch on "+h.id, func() {
			w.stir()
			h.powerOn(false)
		})
	})
}

// checkNodesStay returns an error if a node of a running cluster has got another host.
func checkNodesStay(before, v *fsm.View) error {
	for r := range v.EachReservation() {
		old, _ := before.Reservation(r.ID)
		if !old.Running() || !r.Running() {
			continue
		}
		for _, n := range r.Nodes {
			if slices.ContainsFunc(old.Nodes, func(o model.Node) bool { return o.Volume == n.Volume && o.Host != n.Host }) {
				return fmt.Errorf("%s of %s moves to %s while the site is shut down", n.Name, r.Name, n.Host)
			}
		}
	}
	return nil
}

// checkGuestsOff returns an error if a node runs on its host, unless an operator has said that this host is off.
func (w *World) checkGuestsOff(v *fsm.View) error {
	for _, h := range w.hosts {
		if h.wasCalledOff(v) {
			continue
		}
		for d := range h.machine.Active {
			r, _ := v.Reservation(d.Reservation)
			hasDisk := r.MayHaveGuests() && slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.Name == d.Node && n.Host == h.id })
			if hasDisk && d.State == hostops.DomainRunning {
				return fmt.Errorf("%s of %s runs on %s", d.Node, r.Name, h.id)
			}
		}
	}
	return nil
}

// shutdownDebts lists the shutdowns that should have begun or ended.
func shutdownDebts(v *fsm.View, now time.Time) (out []debt) {
	for _, s := range v.Shutdowns() {
		if s.Stage == api.ShutdownPlanned && now.After(s.Start) {
			out = append(out, debt{"a shutdown does not begin", examineEvery})
		}
		if now.After(s.End) {
			out = append(out, debt{"the shutdown " + s.Span() + " does not end", model.HostsReturnMax + examineEvery})
		}
	}
	return out
}

// shutdownPassed reports whether the whole time of a planned shutdown is between two states, because nobody led.
func shutdownPassed(before, v *fsm.View) bool {
	return slices.ContainsFunc(before.Shutdowns(), func(s model.Shutdown) bool {
		isGone := !slices.ContainsFunc(v.Shutdowns(), func(left model.Shutdown) bool { return left.ID == s.ID })
		return s.Stage == api.ShutdownPlanned && isGone && !s.End.After(v.Clock())
	})
}
