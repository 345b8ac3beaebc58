package site

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

// siteDownMax is how long --wait goes on while no host answers. A small site has no leader while its voter reboots.
const siteDownMax = 30 * time.Minute

// rebootFlags are those of vcnctl host reboot.
type rebootFlags struct {
	by, start, hours, zone, disks string
	all, dryRun, wait, cancel     bool
}

func rebootCommand(a *app.App) *cobra.Command {
	var f rebootFlags
	c := &cobra.Command{
		Use: "reboot [HOST...]", Short: "Reboot hosts one at a time, while clusters go on",
		Long: `Books a maintenance for each host. vcn empties the host by live migration, reboots it,
checks it, and goes on with the next. The first failure stops the rest. The hosts carry the
plan out by themselves, so this command need not keep running.

A host whose nodes cannot migrate reboots between two slots. If it has no such gap before
--by, these nodes restart: a worker when no job runs on it, a frontend after those workers.
Their owners are told a day before, or half way to the deadline, and Slurm keeps the time
free. --start chooses that time instead, and --hours keeps all reboots to a part of the day.
Without --by no node restarts: a migration that fails stops the plan.

Disks that are in use move to other stores first. With --disks pause they stay, and their
nodes stand still until the host is back.

Without hosts the command shows the progress of the latest plan. --wait ends with status 1
if that fails or is cancelled.`,
		Example: app.Examples("When would each host be done, and who would notice?", "vcnctl host reboot --all --dry-run",
			"All hosts, before the 1st of December", "vcnctl host reboot --all --by 2030-12-01",
			"At night, from the 28th on", "vcnctl host reboot --all --by 2030-12-01 --start 2030-11-28 --hours 22:00-06:00",
			"A storage host, without copying its disks", "vcnctl host reboot s1 --disks pause --wait",
			"How far is it?", "vcnctl host reboot", "Stop after the host that is rebooting", "vcnctl host reboot --cancel"),
		Args: cobra.ArbitraryArgs, ValidArgsFunction: completeHost(a),
		RunE: a.Run(func(ctx context.Context, hosts []string) error { return runReboot(ctx, a, hosts, f) }),
	}
	fl := c.Flags()
	fl.BoolVar(&f.all, "all", false, "reboot all living hosts")
	fl.StringVar(&f.by, "by", "", "when all hosts must be done, such as 2030-12-01T18:00 in your zone; a date means its beginning")
	fl.StringVar(&f.start, "start", "", "when the first host may begin: now, or a time as for --by (default: at once, but restarts after a notice)")
	fl.StringVar(&f.hours, "hours", "", "the hours of each day in which hosts reboot, such as 22:00-06:00")
	fl.StringVar(&f.zone, "zone", "", "the zone of these times, such as Europe/Berlin (default: yours)")
	fl.StringVar(&f.disks, "disks", "", "move or pause: disks in use move to other stores, or their nodes stand still (default move)")
	fl.BoolVar(&f.dryRun, "dry-run", false, "show what would happen, and change nothing")
	fl.BoolVar(&f.wait, "wait", false, "wait until all hosts are done, with progress")
	fl.BoolVar(&f.cancel, "cancel", false, "cancel the reboots that have not begun, or dismiss a failure")
	c.MarkFlagsMutuallyExclusive("dry-run", "cancel", "wait")
	return c
}

func runReboot(ctx context.Context, a *app.App, hosts []string, f rebootFlags) error {
	plans := f.all || len(hosts) > 0
	needsHosts := cmp.Or(f.by, f.start, f.hours, f.disks) != "" || f.dryRun
	switch {
	case f.all && len(hosts) > 0:
		return app.Usage("--all and names of hosts exclude each other", "Give one of them")
	case f.cancel && len(hosts) > 0:
		return app.Usage("--cancel ends the whole plan, and takes no hosts", "Try: vcnctl host reboot --cancel")
	case needsHosts && !plans:
		return app.Usage("which hosts?", "Name them, or give --all")
	}
	ask := func(c *client.Client) (api.RebootPlan, error) { return c.Reboots(ctx) }
	if f.cancel {
		if err := a.WithClient(ctx, func(c *client.Client) error { return c.CancelReboots(ctx) }); err != nil {
			return err
		}
	} else if plans {
		req, err := f.request(a, hosts)
		if err != nil {
			return err
		}
		ask = func(c *client.Client) (api.RebootPlan, error) { return c.PlanReboots(ctx, req, f.dryRun) }
	}
	plan, err := app.Ask(ctx, a, "the hosts", ask)
	if err != nil {
		return err
	}
	for _, warning := range a.Warnings(plan.WarningList) {
		a.Note("%s", app.Printable(warning))
	}
	if f.wait {
		if plan, err = awaitReboots(ctx, a); err != nil {
			return err
		}
	}
	if err := a.Print(plan, func() { printReboots(a, plan, f.dryRun) }); err != nil || !f.wait {
		return err
	}
	return rebootOutcome(plan)
}

func (f rebootFlags) request(a *app.App, hosts []string) (req api.RebootRequest, err error) {
	req = api.RebootRequest{Hosts: hosts, All: f.all, Disks: api.RebootDisks(f.disks), Start: f.start, Hours: api.DailyHours(f.hours)}
	zone, err := a.NamedZone(f.zone)
	if err != nil {
		return req, err
	}
	if req.Deadline, err = momentText("--by", f.by, zone); err != nil {
		return req, err
	}
	if f.start != api.RebootStartNow {
		if req.Start, err = momentText("--start", f.start, zone); err != nil {
			return req, err
		}
	}
	if f.hours != "" {
		if req.Zone = cmp.Or(f.zone, a.ZoneName()); req.Zone == "" {
			return req, app.Usage("--hours needs a time zone, and yours has no name", "Add --zone, such as --zone Europe/Berlin")
		}
	}
	return req, app.FlagErrors(req.Validate())
}

// momentText returns the time of a flag with its offset, or "".
func momentText(flag, text string, zone *time.Location) (string, error) {
	at, err := app.Moment(flag, text, zone)
	if err != nil || at.IsZero() {
		return "", err
	}
	return at.Format(time.RFC3339), nil
}

// awaitReboots waits until the plan is over, and says what changes.
func awaitReboots(ctx context.Context, a *app.App) (api.RebootPlan, error) {
	a.ExpectsAbsentHosts = true
	c, err := a.Connect(ctx)
	if err != nil {
		return api.RebootPlan{}, err
	}
	defer c.Close()
	note, answered := a.NoteChanges(), time.Now()
	for range app.Poll(ctx, a.PollEvery) {
		plan, err := c.Reboots(ctx)
		switch {
		case ctx.Err() != nil:
		case app.IsUnavailable(err) && time.Since(answered) < siteDownMax:
			note("no host leads; waiting for the site to come back")
		case err != nil || !plan.Pending():
			return plan, err
		default:
			answered = time.Now()
			note("%s", a.InReaderZone(rebootProgress(plan)))
		}
	}
	a.Note("the reboots go on; vcnctl host reboot --cancel ends them")
	return api.RebootPlan{}, context.Cause(ctx)
}

// rebootProgress describes the first pending host of a plan that has one.
func rebootProgress(plan api.RebootPlan) string {
	i := slices.IndexFunc(plan.Hosts, func(h api.HostReboot) bool { return h.State.Pending() })
	h := plan.Hosts[i]
	if h.State == api.RebootWaiting && h.Message == "" && time.Until(h.Start) > time.Minute {
		h.Message = "its turn is at " + h.Start.UTC().Format(time.RFC3339)
	}
	return strings.TrimSuffix(fmt.Sprintf("%s (%d of %d) is %s: %s", h.Host, i+1, len(plan.Hosts), h.State, h.Message), ": ")
}

// rebootOutcome returns an error unless all hosts of a plan are done.
func rebootOutcome(plan api.RebootPlan) error {
	if failed := plan.Failure(); failed != nil {
		return app.Conflict("the reboot of "+failed.Host+" has failed: "+failed.Message, "vcnctl doctor says how to go on")
	}
	for _, h := range plan.Hosts {
		if h.State != api.RebootDone {
			return app.Conflict("the reboot of "+h.Host+" is cancelled: "+h.Message, "")
		}
	}
	return nil
}

func printReboots(a *app.App, plan api.RebootPlan, dryRun bool) {
	if len(plan.Hosts) == 0 {
		fmt.Fprintln(a.Stdout, "No reboot is planned.")
		return
	}
	var rows [][]string
	var last time.Time
	for _, h := range plan.Hosts {
		start, end := a.ClockTime(h.Start), a.ClockTime(h.End)
		if h.State == api.RebootCancelled {
			start, end = "", ""
		} else if h.End.After(last) {
			last = h.End
		}
		rows = append(rows, []string{h.Host, string(h.State), start, end, a.InReaderZone(wording.RebootNotes(h))})
	}
	fmt.Fprint(a.Stdout, app.RenderTable([]string{"HOST", "STATE", "START", "DONE", "NOTES"}, rows))
	switch {
	case dryRun:
		fmt.Fprintf(a.Stdout, "The last host would be done at about %s. Nothing was changed.\n", a.ClockTime(last))
	case plan.Pending():
		fmt.Fprintf(a.Stdout, "The last host will be done at about %s. To follow: vcnctl host reboot --wait\n", a.ClockTime(last))
	}
}
