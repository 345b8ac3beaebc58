package control

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/uuid"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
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
		return out, refuse(api.CodeNotFound, "there is no host "+host, "vcnctl host list shows those there are")
	}
	start, end, err := req.Window(c.now())
	if err != nil {
		return out, problem(plan.SlotRefusal(err))
	}
	id, err := uuid.NewV7()
	if err != nil {
		return out, fmt.Errorf("make id: %w", err)
	}
	m := fsm.Maintenance{ID: id.String(), Start: start, End: end, Reason: req.Reason, By: who.Name}
	out.Maintenance = api.Maintenance{ID: m.ID, Host: h.Name, Start: start, End: end, Reason: m.Reason, By: m.By}
	moves, stays, runs := c.planner.Maintenance(h, start, end, c.now())
	out.Moves, out.Stays, out.Runs = append([]string{}, moves...), append([]string{}, stays...), append([]string{}, runs...)
	switch {
	case dryRun:
		return out, nil
	case len(stays) > 0 && !req.Anyway:
		p := refuse(api.CodeNoFit, "reservations that are booked then have no room on other hosts: "+strings.Join(stays, ", "),
			"choose another time, or plan it anyway (--anyway): they keep their place on "+h.Name+", and say so")
		p.Reasons = stays
		return out, p
	}
	_, err = c.apply(ctx, fsm.MaintenanceSet{Host: h.ID, Maintenance: m})
	return out, problem(err)
}

// EndMaintenance takes a maintenance back, or ends it early.
func (c *Control) EndMaintenance(ctx context.Context, who caller.Caller, host, id string) error {
	h, ok := c.cfg.State.View().Host(host)
	if !ok || !slices.ContainsFunc(h.Maintenance, func(m fsm.Maintenance) bool { return m.ID == id }) {
		return &api.Problem{Status: http.StatusNotFound, Code: api.CodeNotFound, Title: "Not Found", Detail: "there is no such maintenance", Next: "vcnctl host maintenance shows those there are"}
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
	// maintenanceWord begins the reason for which a host is cordoned then.
	maintenanceWord = "under maintenance until "
)

func forMaintenance(h *fsm.Host) bool { return strings.HasPrefix(h.Cordoned, maintenanceWord) }

// maintenanceReason begins the reason for which a host is cordoned for this maintenance.
func maintenanceReason(m *fsm.Maintenance) string {
	return maintenanceWord + m.End.Format(time.RFC3339) + ": "
}

// maintenanceNow returns the maintenance for which a host is not to be used now, or nil. A drain that has
// begun goes on, although the estimate shrinks with each node that leaves.
func maintenanceNow(v *fsm.View, h *fsm.Host, now time.Time) *fsm.Maintenance {
	copyTime := sync.OnceValue(func() time.Duration { return plan.CopyTime(v, h.ID) })
	for i := range h.Maintenance {
		m := &h.Maintenance[i]
		switch left := m.Start.Sub(now); {
		case !now.Before(m.End) || left > maintenanceDrainMax:
		case left <= maintenanceDrainMin, strings.HasPrefix(h.Cordoned, maintenanceReason(m)), left <= copyTime()+maintenanceMargin:
			return m
		}
	}
	return nil
}

// keepMaintenance drains the hosts whose maintenance is near, and takes them back into service when it is
// over. A host that somebody has cordoned is left to them.
func (c *Control) keepMaintenance(ctx context.Context, planned []fsm.Host) {
	for i := range planned {
		h := &planned[i]
		var cmd fsm.Command
		switch m := maintenanceNow(c.cfg.State.View(), h, c.now()); {
		case m != nil && h.Cordoned == "" && h.Status == fsm.HostAlive:
			reason := maintenanceReason(m) + m.Reason
			cmd = fsm.HostDrain{Host: h.ID, Reason: strings.ToValidUTF8(reason[:min(len(reason), api.ReasonBytesMax)], ""), By: m.By}
		case m == nil && forMaintenance(h):
			cmd = fsm.HostCordon{Host: h.ID, Off: true, Reason: "its maintenance is over"}
		default:
			continue
		}
		if _, err := c.apply(ctx, cmd); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("keep the times of a maintenance; it is tried again", "host", h.Name, "err", err)
		}
	}
}
