package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
	"uuid"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Maintain plans a maintenance of a host, or with dryRun only says what it would do. It is refused if
// booked reservations have no room on other hosts, unless that is wanted.
func (c *Control) Maintain(ctx context.Context, who caller.Caller, host string, req api.MaintenanceRequest, dryRun bool) (api.MaintenancePlan, error) {
	var out api.MaintenancePlan
	if errs := req.Validate(); len(errs) > 0 {
		return out, api.Invalid("", errs)
	}
	h, ok := c.cfg.State.View().Host(host)
	if !ok {
		return out, advise(api.CodeNotFound, "there is no host "+host, wording.Listed("host list"))
	}
	start, end, err := req.Window(c.now())
	if err != nil {
		return out, problem(plan.SlotRefusal(err))
	}
	id := uuid.NewV7().String()
	m := model.Maintenance{ID: id, Start: start, End: end, Reason: req.Reason, By: who.Name, SparesLater: true}
	out.Maintenance = api.Maintenance{ID: m.ID, Host: h.Name, Start: start, End: end, Reason: m.Reason, By: m.By}
	moves, stays, runs := c.planner.Maintenance(h, start, end, c.now())
	out.Moves, out.Stays, out.Runs = append([]string{}, moves...), append([]string{}, stays...), append([]string{}, runs...)
	out.DisplacesReboot = h.RebootState() == api.RebootWaiting && h.Reboot.Turn.Overlaps(model.RebootTurn{Start: start.Add(-maintenanceDrainMin), End: end})
	out.Drain = new(drainAt(c.DrainOf(h), runs, start))
	if dryRun {
		c, _ = c.OnCopy()
	} else if err := out.Refusal(req); err != nil {
		return out, err
	}
	_, err = c.apply(ctx, fsm.MaintenanceSet{Host: h.ID, Maintenance: m})
	return out, problem(err)
}

// drainAt removes from the plan of a drain the nodes and disks that are gone before a maintenance starts. runs are the
// clusters that still run then.
func drainAt(d api.Drain, runs []string, start time.Time) api.Drain {
	d.Nodes = slices.DeleteFunc(d.Nodes, func(n api.DrainNode) bool { return !slices.Contains(runs, n.Cluster) })
	d.Disks = slices.DeleteFunc(d.Disks, func(x api.DrainDisks) bool { return x.Until != nil && !x.Until.After(start) })
	d.Stay = 0
	for _, n := range d.Nodes {
		if !n.Moves {
			d.Stay++
		}
	}
	return d
}

// EndMaintenance takes a maintenance back, or ends it early.
func (c *Control) EndMaintenance(ctx context.Context, who caller.Caller, host, id string) error {
	h, ok := c.cfg.State.View().Host(host)
	if !ok || !slices.ContainsFunc(h.Maintenance, func(m model.Maintenance) bool { return m.ID == id }) {
		return advise(api.CodeNotFound, "there is no such maintenance", wording.Listed("host maintenance"))
	}
	_, err := c.apply(ctx, fsm.MaintenanceEnd{Host: host, ID: id, By: who.Name})
	return problem(err)
}

const (
	// A host is drained so early that its nodes can migrate until maintenanceMargin before its maintenance,
	// but within these bounds.
	maintenanceDrainMin = 30 * time.Minute
	maintenanceDrainMax = 24 * time.Hour
	maintenanceMargin   = 15 * time.Minute
	// maintenanceEvery is how often the leader looks while a maintenance is planned. The nodes of a host, and
	// so their time to migrate, change without a change of the host.
	maintenanceEvery = time.Minute
)

// drainTime returns when a host is to be drained for a maintenance. A drain that has begun goes on,
// although the estimate shrinks with each node that leaves.
func drainTime(v *fsm.View, h *model.Host, m *model.Maintenance, now time.Time) time.Time {
	earliest := m.Start.Add(-maintenanceDrainMax)
	if _, begun := h.CordonOf(m.ID); begun || now.Before(earliest) {
		return earliest
	}
	return m.Start.Add(-min(max(plan.CopyTime(v, h.ID)+maintenanceMargin, maintenanceDrainMin), maintenanceDrainMax))
}

// maintenancesNow returns the maintenances for which a host is not to be used now. Reboots have a task of their own.
func maintenancesNow(v *fsm.View, h *model.Host, now time.Time) []model.Maintenance {
	return slices.DeleteFunc(slices.Clone(h.Maintenance), func(m model.Maintenance) bool {
		return m.Reboot || !now.Before(m.End) || now.Before(drainTime(v, h, &m, now))
	})
}

// maintenanceTask drains the hosts whose maintenance is near, and lifts its cordon when it is over.
type maintenanceTask struct {
	c     *Control
	turns []time.Time // when drains begin and maintenances end, after the last round
}

func (t *maintenanceTask) wakes(v *fsm.View, last lastRound) time.Duration {
	if len(t.turns) == 0 {
		return onHosts(v, last)
	}
	return min(onHosts(v, last), slices.MinFunc(t.turns, time.Time.Compare).Sub(t.c.now()))
}

func (t *maintenanceTask) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	now := t.c.now()
	t.turns = nil
	for _, h := range v.Hosts() {
		for _, m := range h.Maintenance {
			if now.Before(m.End) {
				t.turns = append(t.turns, drainTime(v, &h, &m, now), m.End)
			}
		}
		for _, cmd := range t.c.keepMaintenance(v, &h, now) {
			if _, failed := t.c.apply(ctx, cmd); failed != nil {
				if !plan.Stale(failed) { // else an operator has changed the host, which wakes the task
					err = errors.Join(err, fmt.Errorf("host %s: %w", h.Name, failed))
				}
				break
			}
		}
	}
	t.turns = slices.DeleteFunc(t.turns, func(at time.Time) bool { return !at.After(now) })
	if len(t.turns) > 0 || err != nil {
		next.Poll = maintenanceEvery
	}
	return next, err
}

// keepMaintenance returns the commands that give a host one cordon for each maintenance that is due, and no other. New
// cordons come first, so that a host stays drained between two maintenances.
func (c *Control) keepMaintenance(v *fsm.View, h *model.Host, now time.Time) (cmds []fsm.Command) {
	due := maintenancesNow(v, h, now)
	for _, m := range due {
		if _, begun := h.CordonOf(m.ID); !begun && h.Status == model.HostAlive {
			cmds = append(cmds, fsm.HostDrain{Host: h.ID, Reason: m.CordonReason(), By: m.By, Maintenance: m.ID, Staying: c.planner.StayingOn(*h, now)})
		}
	}
	for _, cordon := range h.AllCordons() {
		isDue := slices.ContainsFunc(due, func(m model.Maintenance) bool { return m.ID == cordon.ID })
		if cordon.Owner == api.CordonByMaintenance && !isDue {
			cmds = append(cmds, fsm.HostCordon{Host: h.ID, Off: true, Reason: "its maintenance is over", Was: cordon.Reason, Maintenance: cordon.ID})
		}
	}
	return cmds
}
