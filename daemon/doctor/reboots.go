package doctor

import (
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm/model"
)

// findFailedReboot finds the reboot that has stopped the latest plan.
//
// Findings of the kind reboot:
//   - "its reboot has failed": The failure has cancelled the remaining reboots of the plan. The finding ends when you
//     plan reboots again, or run `vcnctl host reboot --cancel`.
func (e *exam) findFailedReboot() {
	hosts := e.View.RebootHosts()
	var left []string
	for _, h := range hosts {
		hasRebooted := h.Reboot.BootID != "" && h.Reboot.BootID != h.Boot.ID
		if !hasRebooted {
			left = append(left, h.Name)
		}
	}
	for _, h := range hosts {
		if h.Reboot.State != api.RebootFailed {
			continue
		}
		remedy := api.Words("mend the cause")
		if h.IsCordoned() {
			remedy = api.Textf("%s, and run %s", remedy, api.Verbatim("vcnctl host uncordon %s", h.Name))
		}
		if len(left) > 0 {
			remedy = api.Textf("%s. To go on: %s", remedy, api.Verbatim("vcnctl host reboot %s", strings.Join(left, " ")))
		}
		e.find(api.Finding{Kind: api.FindingReboot, Host: h.Name, Problem: "its reboot has failed: " + h.Reboot.Message}.
			WithRemedy("%s. To dismiss this: %s", remedy, api.Verbatim("vcnctl host reboot --cancel")))
		e.summarize("the reboot of " + h.Name + " has failed")
	}
}

// findRebootsBehindJobs finds the hosts that may miss the deadline of their reboot, because a job may run longer.
//
// Findings of the kind reboot:
//   - "its reboot waits for a job of": A job on this host may run past the deadline of the reboot. vcn does not end
//     jobs for a reboot.
func (e *exam) findRebootsBehindJobs() {
	for _, h := range e.View.RebootHosts() {
		if until, cluster := e.View.JobsBeforeReboot(&h); until.After(h.Reboot.Deadline) {
			e.warn(api.Finding{Kind: api.FindingReboot, Host: h.Name,
				Problem: "its reboot waits for a job of " + cluster + ", which may run until " + utc(until) + "; the deadline is " + utc(h.Reboot.Deadline)}.
				WithRemedy("ask the cluster's owner to requeue or cancel the job, or end the plan: %s", api.Verbatim("vcnctl host reboot --cancel")))
		}
	}
}

// findPendingUpdates finds the hosts that need a reboot, unless one is planned.
//
// Findings of the kind reboot:
//   - "is not the running one on": The listed hosts have installed a newer kernel or microcode than they run. If the
//     finding stays after a reboot, check the default entry of the boot loader.
func (e *exam) findPendingUpdates() {
	var names, things []string
	var kernel, microcode bool
	for _, h := range e.hosts {
		if h.Status != model.HostAlive || h.RebootState().Pending() {
			continue
		}
		if h.Boot.HasUpdates() {
			names = append(names, h.Name)
		}
		if h.Boot.PendingKernel != "" {
			kernel, things = true, append(things, h.Name+" runs "+h.Boot.Kernel+", and has "+h.Boot.PendingKernel)
		}
		if h.Boot.PendingMicrocode != "" {
			microcode, things = true, append(things, h.Name+" has the newer microcode "+h.Boot.PendingMicrocode)
		}
	}
	if len(names) == 0 {
		return
	}
	which, what := strings.Join(names, " "), "kernel"
	if len(names) == len(e.hosts) {
		which = "--all"
	}
	if kernel && microcode {
		what = "kernel or microcode"
	} else if microcode {
		what = "microcode"
	}
	e.find(api.Finding{Kind: api.FindingReboot, Things: things,
		Problem: "the installed " + what + " is not the running one on " + wording.Count(len(names), "host")}.
		WithRemedy("%s", api.Verbatim("vcnctl host reboot %s", which)))
}
