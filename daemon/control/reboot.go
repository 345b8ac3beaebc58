package control

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"
	"uuid"

	"vcn/api"
	"vcn/api/warning"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// PlanReboots has hosts rebooted one at a time, or with dryRun only says what that would do.
func (c *Control) PlanReboots(ctx context.Context, who caller.Caller, req api.RebootRequest, dryRun bool) (api.RebootPlan, error) {
	v, now := c.cfg.State.View(), c.now()
	if err := c.checkRebootRequest(v, req, now); err != nil {
		return api.RebootPlan{}, err
	}
	hosts, warnings, err := hostsToReboot(v, req)
	if err != nil {
		return api.RebootPlan{}, err
	}
	cmd := fsm.RebootsPlan{Deadline: req.DeadlineTime(), Disks: cmp.Or(req.Disks, api.RebootDisksMove), By: who.Name}
	cmd.RebootTimes = rebootTimes(req, now)
	outlooks := c.scheduleWithNotice(hosts, &cmd, now)
	out := api.RebootPlan{Deadline: cmd.Deadline, Disks: cmd.Disks, By: cmd.By, Start: cmd.NotBefore, Hours: cmd.Hours, Zone: cmd.Zone}
	out.Warn(slices.Concat(warnings, c.majorityWarnings(hosts), restartWarnings(hosts, outlooks, now))...)
	for i, outlook := range outlooks {
		h := &hosts[i]
		if err := c.checkRebootPossible(v, h, outlook); err != nil {
			return api.RebootPlan{}, err
		}
		id := uuid.NewV7().String()
		planned := fsm.PlannedReboot{Host: h.ID, ID: id, Turn: outlook.Turn}
		if cmd.Announces {
			planned.Announced = outlook.Announce
		}
		cmd.Hosts = append(cmd.Hosts, planned)
		out.Hosts = append(out.Hosts, showOutlook(h, outlook))
	}
	sortByStart(out.Hosts)
	out.Warn(c.cephWarnings(ctx, hosts)...)
	if dryRun {
		c, _ = c.OnCopy()
	}
	_, err = c.apply(ctx, cmd)
	return out, problem(err)
}

// CancelReboots cancels the reboots that have not been ordered, and dismisses a failure.
func (c *Control) CancelReboots(ctx context.Context, who caller.Caller) error {
	_, err := c.apply(ctx, fsm.RebootsCancel{By: who.Name})
	return problem(err)
}

// Reboots returns the latest plan, with new estimates for the hosts that wait.
func (c *Control) Reboots() api.RebootPlan {
	v, now := c.cfg.State.View(), c.now()
	out := api.RebootPlan{Hosts: []api.HostReboot{}}
	var waiting []model.Host
	var cancelled []api.HostReboot
	from, underWay := now, false
	for _, h := range v.RebootHosts() {
		r := h.Reboot
		out.Deadline, out.Disks, out.By = r.Deadline, r.Disks, r.By
		out.Start, out.Hours, out.Zone = r.NotBefore, r.Hours, r.Zone
		row := api.HostReboot{Host: h.Name, State: r.State, Start: r.Turn.Start, End: r.Turn.End, Message: r.Message}
		if why := c.cephAnswers.last(&h).warning; why != "" && len(out.Warnings) == 0 {
			out.Warn(warning.CephNotAsked(why))
		}
		switch {
		case r.State == api.RebootWaiting:
			waiting = append(waiting, h)
		case r.State == api.RebootCancelled:
			cancelled = append(cancelled, row)
		case r.State.UnderWay():
			row.End, row.Message = expectedEnd(v, &h, now), cmp.Or(c.cephAnswers.last(&h).refusal, c.rebootWaitsFor(v, &h))
			from, underWay = row.End, true
			out.Hosts = append(out.Hosts, row)
		default:
			out.Hosts = append(out.Hosts, row)
		}
	}
	for i, outlook := range c.scheduleReboots(waiting, c.rebootImpacts(waiting, now), from) {
		row := showOutlook(&waiting[i], outlook)
		if !underWay {
			row.Message = cmp.Or(c.whyUnsafe(v, &waiting[i]), c.cephAnswers.last(&waiting[i]).refusal, row.Message)
		}
		out.Hosts = append(out.Hosts, row)
	}
	sortByStart(out.Hosts)
	out.Hosts = append(out.Hosts, cancelled...)
	return out
}

func (c *Control) checkRebootRequest(v *fsm.View, req api.RebootRequest, now time.Time) error {
	errs := req.Validate()
	if deadline := req.DeadlineTime(); !deadline.IsZero() && !deadline.After(now) {
		errs = append(errs, api.FieldError{Field: "deadline", Value: req.Deadline, Want: "a time in the future"})
	}
	// A mistyped date must not take the owners' notice away.
	if start, err := api.ParseTime(req.Start); err == nil && now.Sub(start) > 5*time.Minute {
		errs = append(errs, api.FieldError{Field: "start", Value: req.Start, Want: "a time in the future, or now"})
	}
	if deadline := req.DeadlineTime(); deadline.After(now) && !req.StartTime(now).Before(deadline) {
		errs = append(errs, api.FieldError{Field: "start", Value: req.Start, Want: "a time before the deadline"})
	}
	if len(errs) > 0 {
		return api.Invalid("", errs)
	}
	for _, h := range v.RebootHosts() {
		if h.Reboot.State.Pending() {
			return advise(api.CodeConflict, fmt.Sprintf("an earlier plan of reboots is not over: %s is %s", h.Name, h.Reboot.State),
				wording.See("host reboot", "shows it"), wording.Run("to end that plan", "host reboot --cancel"))
		}
	}
	return nil
}

// hostsToReboot returns the hosts of a request, and a warning for each that "all" leaves out.
func hostsToReboot(v *fsm.View, req api.RebootRequest) (hosts []model.Host, warnings []api.Warning, err error) {
	known := map[string]bool{}
	for _, h := range v.Machines() {
		if h.Status == model.HostForgotten {
			continue
		}
		known[h.ID], known[h.Name] = true, true
		switch {
		case req.All && h.Status != model.HostAlive:
			warnings = append(warnings, warning.RebootSkips(h.Name, h.Status))
		case req.All, slices.Contains(req.Hosts, h.ID), slices.Contains(req.Hosts, h.Name):
			hosts = append(hosts, h)
		}
	}
	for _, name := range req.Hosts {
		if !known[name] {
			return nil, nil, noHost(fmt.Sprintf("%.100s", name))
		}
	}
	return hosts, warnings, nil
}

// checkRebootPossible refuses a plan that would fail at a host.
func (c *Control) checkRebootPossible(v *fsm.View, h *model.Host, outlook plan.RebootOutlook) error {
	if !h.Boot.CanReboot {
		return advise(api.CodeConflict, "host "+h.Name+" has no command to reboot itself",
			api.Step("set the reboot command in its vcnd.yaml%s, and restart vcnd there. Only the systemd unit vcnd.service has a default", api.Hint("rebootCommand")))
	}
	if why := c.whyUnsafe(v, h); why != "" {
		return advise(api.CodeConflict, "host "+h.Name+" cannot reboot now: "+why,
			api.Step("bring back the hosts that are away, and repair those with a fault%s", api.Hint("vcnctl doctor names them")))
	}
	if !missesDeadline(h, outlook.Turn) {
		return nil
	}
	detail := fmt.Sprintf("host %s would not be done before %s", h.Name, outlook.Turn.End.Format(time.RFC3339))
	if outlook.StuckDisks {
		return advise(api.CodeNoFit, detail+": disks that are in use cannot move to another store",
			api.Step("let their nodes pause%s, or choose a later deadline", api.Hint("--disks pause")))
	}
	return refuse(api.CodeNoFit, detail, "choose a later deadline, or fewer hosts")
}

func missesDeadline(h *model.Host, turn model.RebootTurn) bool {
	return !h.Reboot.Deadline.IsZero() && turn.End.After(h.Reboot.Deadline)
}

// majorityWarnings names the hosts without which a small site has no leader.
func (c *Control) majorityWarnings(hosts []model.Host) (warnings []api.Warning) {
	voters, members := c.cfg.Members.Voters(), c.membersByID()
	for _, h := range hosts {
		if voters < votersToSpareOne && members[h.ID].Votes {
			warnings = append(warnings, warning.RebootOfVoter(h.Name, voters))
		}
	}
	return warnings
}

func showOutlook(h *model.Host, o plan.RebootOutlook) api.HostReboot {
	row := api.HostReboot{Host: h.Name, State: api.RebootWaiting, Start: o.Turn.Start, End: o.End(), Message: o.Unsettled,
		Migrates: o.Migrates, Pauses: o.Pauses, Restarts: o.Restarts}
	if o.Turn.Reserved {
		row.Message = "between two slots: " + o.Waits
	}
	if !o.JobsUntil.IsZero() {
		row.Message = "it waits for jobs, which may run until " + o.JobsUntil.UTC().Format(time.RFC3339)
	}
	return row
}

func sortByStart(rows []api.HostReboot) {
	slices.SortStableFunc(rows, func(a, b api.HostReboot) int { return a.Start.Compare(b.Start) })
}
