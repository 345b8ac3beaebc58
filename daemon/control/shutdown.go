package control

import (
	"context"
	"slices"
	"strings"
	"uuid"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// shutdownWaitsMax bounds api.Shutdown.WaitsFor.
const shutdownWaitsMax = 50

// PlanShutdown plans or begins a shutdown of the site, or with dryRun only says what it would do. It is refused if
// bookings were to begin in its time, unless that is wanted.
func (c *Control) PlanShutdown(ctx context.Context, who caller.Caller, req api.ShutdownRequest, dryRun bool) (api.Shutdown, error) {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Shutdown{}, api.Invalid("", errs)
	}
	now := c.now()
	start, end, err := req.Window(now)
	if err != nil {
		return api.Shutdown{}, problem(plan.SlotRefusal(err))
	}
	id := uuid.NewV7().String()
	if req.Slot.Start == api.StartAsap {
		start = model.Earliest(start, now)
	}
	m := model.Maintenance{ID: id, Start: start, End: end, Reason: req.Reason, By: who.Name}
	cmd := fsm.ShutdownSet{Maintenance: m, Within: req.StopTime()}
	v := c.cfg.State.View()
	out := describeShutdown(v, &model.Shutdown{Maintenance: m, Stage: api.ShutdownPlanned})
	if dryRun {
		return out, problem(v.DryRun().Apply(cmd, now))
	}
	if hit := slices.Concat(out.Delays, out.Lapses); len(hit) > 0 && !req.Anyway {
		return out, advise(api.CodeNoFit, "these bookings were to begin in that time: "+strings.Join(hit, ", "),
			api.Step("choose another time, or plan it anyway%s: they begin late or not at all, and their owners are told", api.Hint("--anyway")))
	}
	if _, err := c.apply(ctx, cmd); err != nil {
		return out, problem(err)
	}
	for _, s := range slices.Backward(c.Shutdowns()) { // it may have joined or repeated another one
		if s.Start.Equal(start) || s.Stage != api.ShutdownPlanned {
			return s, nil
		}
	}
	return out, nil
}

// EndShutdown takes a shutdown of the site back, or ends it early.
func (c *Control) EndShutdown(ctx context.Context, who caller.Caller, id string) error {
	if !slices.ContainsFunc(c.cfg.State.View().Shutdowns(), func(s model.Shutdown) bool { return s.ID == id }) {
		return advise(api.CodeNotFound, "there is no such shutdown", wording.Listed("host maintenance --all"))
	}
	_, err := c.apply(ctx, fsm.ShutdownEnd{ID: id, By: who.Name})
	return problem(err)
}

// Shutdowns returns the shutdown of the site that is under way, and then the planned ones by start.
func (c *Control) Shutdowns() []api.Shutdown {
	v := c.cfg.State.View()
	out := []api.Shutdown{}
	for _, s := range v.Shutdowns() {
		out = append(out, describeShutdown(v, &s))
	}
	return out
}

func describeShutdown(v *fsm.View, s *model.Shutdown) api.Shutdown {
	out := api.Shutdown{ID: s.ID, Start: s.Start, End: s.End, Reason: s.Reason, By: s.By, Stage: s.Stage,
		WaitsFor: []string{}, Stops: []string{}, Ends: []string{}, Delays: []string{}, Lapses: []string{}}
	if s.Stage == api.ShutdownStarting {
		out.GoesOnAt = s.WaitUntil
	}
	for text := range v.ShutdownWaits(s) {
		if len(out.WaitsFor) == shutdownWaitsMax {
			break
		}
		out.WaitsFor = append(out.WaitsFor, text)
	}
	for _, r := range v.MetByShutdown(s) {
		ref := r.Project + "/" + r.Name
		switch outlasts := r.End.After(s.End); {
		case s.Delays(r) && outlasts:
			out.Delays = append(out.Delays, ref)
		case s.Delays(r):
			out.Lapses = append(out.Lapses, ref)
		case outlasts:
			out.Stops = append(out.Stops, ref)
		default:
			out.Ends = append(out.Ends, ref)
		}
	}
	return out
}
