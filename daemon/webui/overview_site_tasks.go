package webui

import (
	"cmp"
	"context"
	"net/url"
	"slices"

	"vcn/api"
	"vcn/api/wording"
)

// tasksOfAKindMax bounds the lines that one kind of thing takes in the list of things to do.
const tasksOfAKindMax = 3

// siteTask is a line in the operator's list of things to do.
type siteTask struct {
	Kind, Tone  string // a word, and the class of its colour
	Text        string
	Action, URL string
}

// sitePlans is what waits, and what is planned for hosts.
type sitePlans struct {
	waitlist    []api.Reservation
	orphans     []api.Orphan
	reboots     []api.HostReboot  // that are not over
	maintenance []api.Maintenance // but for reboots
}

func (p *sitePlans) load(ctx context.Context, v *visit) (err error) {
	if p.waitlist, err = v.Waitlist(ctx); err != nil {
		return err
	}
	if v.Operator() {
		if p.orphans, err = v.Orphans(ctx, ""); err != nil {
			return err
		}
	}
	plan, err := v.Reboots(ctx)
	p.reboots = slices.DeleteFunc(plan.Hosts, func(h api.HostReboot) bool { return !h.State.Pending() })
	return err
}

// siteTasks returns the things to do, the most urgent kinds first.
func siteTasks(v *visit, health hostsBody, plans sitePlans, projects []projectUse) []siteTask {
	var faults, impaired, approvals, scarce, waiting, limits, planned []siteTask
	for _, t := range health.Troubles {
		text := say(t.Problem, v.Zone, v.Now)
		if t.Host != "" {
			text = t.Host + ": " + text
		}
		faults = append(faults, siteTask{"Fault", "bad", text, cmp.Or(t.LinkText, "Show the remedy"), cmp.Or(t.Link, "/hosts")})
	}
	for _, t := range health.Impaired {
		impaired = append(impaired, siteTask{"Cluster", "warn", say(t.Problem, v.Zone, v.Now), t.LinkText, t.Link})
	}
	if n := pendingOf(v); n > 0 {
		approvals = append(approvals, siteTask{"Approval", "warn", count(n, "request") + " to decide", "Show the requests", "/approvals"})
	}
	for _, p := range health.Scarce() {
		scarce = append(scarce, siteTask{"Peak", "warn", p.Words(v.Zone, v.Now), "Show the calendar", p.CalendarURL(v.Zone)})
	}
	for _, r := range plans.waitlist {
		text := r.Project + "/" + r.Name + " waits for room since " + wording.Clock(r.Created, v.Zone, v.Now)
		waiting = append(waiting, siteTask{"Waitlist", "", text, "Show the cluster", "/clusters/" + r.ID})
	}
	for _, p := range projects {
		if kind, text := limitWarning(p); text != "" {
			limits = append(limits, siteTask{kind, "", text, "Show the project", "/projects/" + url.PathEscape(p.Name)})
		}
	}
	for _, h := range health.Hosts {
		if h.Status == "alive" && (hostBody{Host: h}).OperatorsCordon() {
			planned = append(planned, siteTask{"Cordoned", "", h.Name + " takes no new nodes until you uncordon it", "Show the host", "/hosts/" + url.PathEscape(h.Name)})
		}
	}
	if len(plans.reboots) > 0 {
		first := plans.reboots[0]
		text := count(len(plans.reboots), "host") + " to reboot; " + first.Host + " is " + string(first.State) + ", from " + wording.Clock(first.Start, v.Zone, v.Now)
		task := siteTask{"Planned", "", text, "Show the reboots", "/reboots"}
		if !v.Operator() {
			task.Action, task.URL = "Show the hosts", "/hosts"
		}
		planned = append(planned, task)
	}
	for _, m := range plans.maintenance {
		text := "Maintenance of " + m.Host + ", " + slotText(m.Start, m.End, v) + ": " + m.Reason
		planned = append(planned, siteTask{"Planned", "", text, "Show the calendar", calendarFrom(m.Start, v.Zone, "by", api.OverviewByHost)})
	}
	return slices.Concat(fewTasks(faults, "/hosts"), fewTasks(impaired, "/hosts"), approvals, scarce, fewTasks(waiting, "/clusters"),
		fewTasks(limits, "/projects"), fewTasks(orphanTasks(plans.orphans), "/projects"), fewTasks(planned, "/calendar?span=month"))
}

// pendingOf returns the number of requests that the visitor could decide.
func pendingOf(v *visit) int {
	if v.Pending == nil {
		return 0
	}
	return v.Pending()
}

// limitWarning says which limit of a project is in its way. The text is empty if none is.
func limitWarning(p projectUse) (kind, text string) {
	if p.OverQuota != "" {
		return "Quota", p.Name + " holds more than its quota"
	}
	for _, b := range p.OwnBalances() {
		if b.Low() {
			return "Budget", p.Name + " has " + number(max(b.Left, 0)) + " of " + number(b.Hours) + " " + b.Unit() + " left"
		}
	}
	return "", ""
}

// fewTasks returns the first tasks of a kind, and a line that leads to the page with all.
func fewTasks(tasks []siteTask, page string) []siteTask {
	if len(tasks) <= tasksOfAKindMax+1 {
		return tasks
	}
	rest := tasks[tasksOfAKindMax:]
	return append(tasks[:tasksOfAKindMax], siteTask{rest[0].Kind, rest[0].Tone, number(len(rest)) + " more", "Show all", page})
}
