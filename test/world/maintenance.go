package world

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

const (
	// drainAhead is how long before its maintenance a host is drained. The nodes of a world migrate quickly.
	drainAhead = 30 * time.Minute
	// underMaintenance begins the reason of a cordon for a maintenance.
	underMaintenance = "under maintenance until "
)

// planMaintenance has an operator announce a maintenance now and then, mostly of the same host.
func (w *World) planMaintenance(h *host) {
	if w.rng.IntN(3) == 0 {
		h = w.hosts[w.rng.IntN(len(w.hosts))]
	}
	w.announce(h)
	if wait := time.Duration(w.rng.Int64N(int64(4 * time.Hour))); time.Since(w.began)+wait < busyFor {
		w.sched.after(wait, "plan a maintenance", func() { w.planMaintenance(h) })
	}
}

// announce announces one maintenance, and decides what becomes of it.
func (w *World) announce(h *host) {
	w.operator("announce a maintenance of "+h.id, func(ctx context.Context, c *control.Control) error {
		start := time.Now().Add(time.Duration(2+w.rng.IntN(90)) * time.Minute).UTC()
		req := api.MaintenanceRequest{Slot: api.Slot{Start: start.Format(time.RFC3339), For: fmt.Sprintf("%dm", 10+w.rng.IntN(50))}, Reason: "new memory", Anyway: w.rng.IntN(3) > 0}
		era := w.gaps.era
		made, err := c.Maintain(ctx, operator(), h.id, req, false)
		if err == nil {
			w.announced = append(w.announced, &announcement{Maintenance: made.Maintenance, host: h, era: era})
			w.follow(h, made.Maintenance)
		}
		return err
	})
}

// follow plans what the operator does about a maintenance. The operator often acts at the very moment at which
// the leader does, because chance alone would seldom hit it.
func (w *World) follow(h *host, m api.Maintenance) {
	at := func(t time.Time, name string, f func()) {
		w.sched.after(max(time.Until(t), 0), name+" "+h.id, func() {
			if !w.healed {
				f()
			}
		})
	}
	cancel := func() {
		w.operator("cancel a maintenance of "+h.id, func(ctx context.Context, c *control.Control) error {
			return c.EndMaintenance(ctx, operator(), h.id, m.ID)
		})
	}
	drain := m.Start.Add(-drainAhead)
	when := []time.Time{drain, m.End, drain.Add(time.Duration(w.rng.Int64N(int64(m.End.Sub(drain)))))}[w.rng.IntN(3)].Add(w.some(20 * time.Millisecond))
	switch w.rng.IntN(8) {
	case 0:
		at(when, "cancel the maintenance of", cancel)
	case 1:
		at(when, "change the maintenance of", func() { cancel(); w.announce(h) })
	case 2:
		at(when, "cordon", func() {
			w.operator("cordon "+h.id, func(ctx context.Context, c *control.Control) error {
				return h.cordon(ctx, c, "it stays broken")
			})
		})
	case 3:
		at(when, "uncordon", func() {
			w.operator("uncordon "+h.id, func(ctx context.Context, c *control.Control) error {
				return c.Uncordon(ctx, operator(), h.id, api.UncordonRequest{})
			})
		})
	case 4:
		at(when, "end the term in the maintenance of", func() { w.stir(); w.loseLeader() })
	case 5:
		at(m.Start, "switch off", func() { w.stir(); h.powerOff() })
		at(m.End.Add(w.some(10*time.Minute)-5*time.Minute), "switch on", func() { w.stir(); h.powerOn(false) })
	}
}

// endMaintenances cancels every maintenance, and leaves their cordons to the leader.
func (w *World) endMaintenances(ctx context.Context) {
	w.endShutdowns(ctx)
	for _, h := range w.log.view.Hosts() {
		for _, m := range h.Maintenance {
			if w.leader != nil && !m.Reboot { // reboots have to end by themselves
				_ = w.leader.proc.control.EndMaintenance(ctx, operator(), h.ID, m.ID)
			}
		}
	}
}

// checkCordons returns an error if the entry e of the maintenance task has taken a host out of service
// without need, or has touched an operator's cordon. before is the state that e was applied to.
func checkCordons(before, v *fsm.View, e *entry) error {
	if e.by != "maintenance" {
		return nil
	}
	for _, h := range v.Hosts() {
		old, _ := before.Host(h.ID)
		ahead := drainAhead
		if before.Used(h.ID)[calendar.Storage] >= int64(largeVolume) { // that takes longer to leave
			ahead += plan.CopyTime(before, h.ID)
		}
		near := slices.ContainsFunc(h.Maintenance, func(m model.Maintenance) bool { return m.Start.Sub(v.Clock()) <= ahead })
		had, _ := old.CordonOf(model.OperatorsCordon)
		switch has, _ := h.CordonOf(model.OperatorsCordon); {
		case has.Reason != had.Reason:
			return fmt.Errorf("the operator's cordon of %s is %q, and the leader makes that %q", h.ID, had.Reason, has.Reason)
		case h.MustBeEmpty() && !old.MustBeEmpty() && !near:
			return fmt.Errorf("%s is drained, and no maintenance of it is near", h.ID)
		}
	}
	return nil
}

// checkClosed returns an error if a node has got a seat on a host for the time of a maintenance that was
// announced before. A cluster with nodes on a lost host may get one, since these would not run at all.
func checkClosed(before, v *fsm.View) error {
	for _, h := range before.Hosts() {
		for i := range h.Maintenance {
			m := &h.Maintenance[i]
			for _, id := range v.OwnersOn(h.ID) {
				if coresIn(v, id, h.ID, m) > coresIn(before, id, h.ID, m) && m.End.After(v.Clock()) && !hasLostNodes(before, id) {
					r, _ := v.Reservation(id)
					return fmt.Errorf("%s gets more of %s, which is under maintenance from %s on", r.Name, h.ID, m.Start)
				}
			}
		}
	}
	return nil
}

func hasLostNodes(v *fsm.View, id string) bool {
	r, _ := v.Reservation(id)
	return r.Running() && slices.ContainsFunc(r.Nodes, func(n model.Node) bool { return n.State == model.NodeLost })
}

// coresIn counts the cores that a reservation has booked on a host at some time of a maintenance. A resize counts from its
// booking on, not from the restart that applies it.
func coresIn(v *fsm.View, id, host string, m *model.Maintenance) (cores int) {
	r, ok := v.Reservation(id)
	if !ok || !r.Running() && r.State != api.StateBooked || !m.Meets(&r) {
		return 0
	}
	for _, n := range r.Nodes {
		if (n.Host == host || n.Destination() == host) && endOf(n, fsm.Forever).After(m.Start) {
			cores += n.BookedSize().CPUs
		}
	}
	return cores
}

// maintenanceDebts lists what the leader owes to the hosts that are to be maintained, or were. It goes by the reasons
// that operators read.
func maintenanceDebts(v *fsm.View, now time.Time) (out []debt) {
	for _, h := range v.Hosts() {
		var shown []string
		for _, c := range h.AllCordons() {
			if strings.HasPrefix(c.Reason, underMaintenance) {
				shown = append(shown, c.Reason)
			}
		}
		for _, m := range h.Maintenance {
			if !now.Before(m.End) || m.Reboot { // see rebootsLeft
				continue
			}
			i := slices.Index(shown, underMaintenance+m.End.Format(time.RFC3339)+": "+m.Reason)
			if i >= 0 {
				shown = slices.Delete(shown, i, i+1)
			} else if m.Start.Sub(now) <= drainAhead && h.Status == model.HostAlive {
				out = append(out, debt{h.ID + " is not drained, and its maintenance is near", examineEvery})
			}
		}
		if len(shown) > 0 && h.Status != model.HostForgotten {
			out = append(out, debt{fmt.Sprintf("%s is %s, and has no such maintenance to come", h.ID, shown[0]), examineEvery})
		}
	}
	return out
}
