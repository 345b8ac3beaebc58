package control

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/warning"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

// rebootNotice is how long before a restart owners are told, unless the operator's start or deadline leaves less.
const rebootNotice = 24 * time.Hour

// rebootTimes returns the times of a valid request.
func rebootTimes(req api.RebootRequest, now time.Time) model.RebootTimes {
	times := model.RebootTimes{NotBefore: req.StartTime(now).UTC(), Hours: req.Hours, Announces: true, Notice: rebootNotice}
	if req.Hours != "" {
		times.Zone = req.Zone
	}
	if req.Start != "" {
		times.Notice = min(rebootNotice, times.NotBefore.Sub(now))
	}
	return times
}

// scheduleWithNotice sorts the hosts of a new plan, and returns their outlooks. It shortens the plan's notice until all
// turns end before the deadline, or nothing is left of it.
func (c *Control) scheduleWithNotice(hosts []model.Host, cmd *fsm.RebootsPlan, now time.Time) []plan.RebootOutlook {
	reboot := &model.Reboot{Deadline: cmd.Deadline, Disks: cmd.Disks, RebootTimes: cmd.RebootTimes, State: api.RebootWaiting}
	for i := range hosts {
		hosts[i].Reboot = reboot
	}
	impacts := c.rebootImpacts(hosts, now)
	c.sortForReboot(hosts, impacts, now)
	for {
		outlooks := c.scheduleReboots(hosts, impacts, now)
		tooLate := slices.ContainsFunc(outlooks, func(o plan.RebootOutlook) bool { return o.Turn.Restarts && o.Turn.End.After(cmd.Deadline) })
		if !tooLate || reboot.Notice == 0 {
			cmd.Notice = reboot.Notice
			return outlooks
		}
		reboot.Notice = (min(reboot.Notice, cmd.Deadline.Sub(now)/2) / 2).Truncate(time.Minute)
	}
}

// rebootImpacts returns the impact of each host's reboot, by the host's ID.
func (c *Control) rebootImpacts(hosts []model.Host, now time.Time) map[string]plan.RebootImpact {
	impacts := make(map[string]plan.RebootImpact, len(hosts))
	for _, h := range hosts {
		impacts[h.ID] = c.planner.RebootImpact(h, now)
	}
	return impacts
}

// sortForReboot puts storage hosts first, because a node that migrates to the host of its disk cannot leave without that
// disk. Hosts whose nodes restart come later, and last those that may wait for jobs, so that they hold up no other.
func (c *Control) sortForReboot(hosts []model.Host, impacts map[string]plan.RebootImpact, now time.Time) {
	const storage, other, restarts, waitsForJobs = 0, 1, 2, 3
	rank := map[string]int{}
	for _, h := range hosts {
		switch outlook := c.planner.RebootOutlook(h, impacts[h.ID], now, nil, now); {
		case !outlook.JobsUntil.IsZero():
			rank[h.ID] = waitsForJobs
		case outlook.Turn.Restarts:
			rank[h.ID] = restarts
		case slices.Contains(h.Classes, api.ClassStorage):
			rank[h.ID] = storage
		default:
			rank[h.ID] = other
		}
	}
	slices.SortFunc(hosts, func(a, b model.Host) int {
		return cmp.Or(cmp.Compare(rank[a.ID], rank[b.ID]), cmp.Compare(a.Name, b.Name))
	})
}

// scheduleReboots returns the outlook of each waiting host, if they take their turns in this order from a time on.
func (c *Control) scheduleReboots(hosts []model.Host, impacts map[string]plan.RebootImpact, from time.Time) (outlooks []plan.RebootOutlook) {
	var fixed []model.RebootTurn
	for _, h := range hosts {
		outlook := c.planner.RebootOutlook(h, impacts[h.ID], from, fixed, c.now())
		if outlook.Turn.Reserved || outlook.Turn.Restarts {
			fixed = append(fixed, outlook.Turn)
		} else {
			from = outlook.Turn.End
		}
		outlooks = append(outlooks, outlook)
	}
	return outlooks
}

// expectedEnd estimates when a host that is under way is done.
func expectedEnd(v *fsm.View, h *model.Host, now time.Time) time.Time {
	end := model.Latest(h.Reboot.Turn.End, now)
	if jobsEnd, _ := v.JobsBeforeReboot(h); !jobsEnd.IsZero() {
		end = model.Latest(end, jobsEnd.Add(plan.RebootExpected))
	}
	return end
}

// restartWarnings warns of a short notice, and of jobs that may outlast the deadline.
func restartWarnings(hosts []model.Host, outlooks []plan.RebootOutlook, now time.Time) (warnings []api.Warning) {
	notice := rebootNotice
	for i, o := range outlooks {
		if len(o.Announce) > 0 {
			notice = min(notice, o.Turn.Start.Sub(now))
		}
		if deadline := hosts[i].Reboot.Deadline; !o.JobsUntil.IsZero() && o.End().After(deadline) {
			warnings = append(warnings, warning.RebootBehindJobs(hosts[i].Name, o.JobsUntil))
		}
	}
	if notice = notice.Round(time.Minute); notice < rebootNotice {
		warnings = append(warnings, warning.RebootShortNotice(notice))
	}
	return warnings
}
