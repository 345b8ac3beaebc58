package site

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/reservation"
)

// maintenanceFlags are those of vcnctl host maintenance.
type maintenanceFlags struct {
	slot           reservation.SlotFlags
	req            api.MaintenanceRequest
	cancel, dryRun bool
	all, now, wait bool
	noWait, yes    bool
	within         string
}

// plans reports whether the flags describe a new maintenance.
func (f *maintenanceFlags) plans() bool {
	return cmp.Or(f.slot.Start, f.slot.End, f.slot.Length, f.req.Reason, f.within) != "" || f.dryRun || f.req.Anyway
}

func maintenanceCommand(a *app.App) *cobra.Command {
	var f maintenanceFlags
	c := &cobra.Command{
		Use: "maintenance [HOST]", Short: "Plan when a host, or the whole site, is not to be used",
		Long: `Plans a maintenance of a host: a time for which nothing new is booked there. Reservations
that are booked then move to other hosts. If some have no room there, the command names
them and changes nothing; --anyway plans it all the same. The owners of clusters that run
on the host now, and will then, are told. The host is drained half an hour before, or
earlier if its nodes need longer to migrate. The command shows the plan of that drain, with
the nodes that cannot move. Afterwards the host takes new clusters again.

Without a time it lists what is planned, of one host or of each.

--all plans a shutdown of the whole site instead, or shows how far it is. Owners are told.
A new slot may meet its time only if it starts before, and is ten times as long. At its
start workers stop, and then frontends. --wait returns when the power may go. After its end
the clusters go on, once the hosts are back. At a terminal it asks before, unless --yes is
given; a script is not asked.

--all --now is for a UPS. It stops the clusters at once for 15 minutes, and returns when the
power may go, or fails after 3 minutes. Several hosts may run it at the same time.`,
		Example: app.Examples("New memory on Sunday", "vcnctl host maintenance h3 --start 2030-12-01T08:00 --for 4h --reason 'new memory'",
			"What would that do?", "vcnctl host maintenance h3 --start 2030-12-01T08:00 --for 4h --reason 'new memory' --dry-run",
			"What is planned?", "vcnctl host maintenance", "It is not needed, or it is over early", "vcnctl host maintenance h3 --cancel",
			"The building has no power on Sunday", "vcnctl host maintenance --all --start 2030-12-01T08:00 --for 6h --reason 'work on the mains'",
			"May the power go?", "vcnctl host maintenance --all --wait", "The battery is low", "vcnctl host maintenance --all --now"),
		Args: app.MaxArgs(1, "at most a HOST"), ValidArgsFunction: completeHost(a),
	}
	fl := c.Flags()
	fl.StringVar(&f.slot.Start, "start", "", "asap, or a time, such as 2030-12-01T09:00+09:00, or 2030-12-01T09:00 in your zone; with --cancel: of the one that is meant")
	fl.StringVar(&f.slot.Zone, "zone", "", "IANA time zone of times without an offset, such as Europe/Berlin (default: TZ, or this machine's)")
	f.slot.RegisterEnd(fl)
	fl.StringVar(&f.req.Reason, "reason", "", "why, for everybody whom it concerns")
	fl.BoolVar(&f.req.Anyway, "anyway", false, "plan it although booked reservations have no room on other hosts, or with --all begin late")
	fl.BoolVar(&f.cancel, "cancel", false, "take it back, or end it early")
	fl.BoolVar(&f.dryRun, "dry-run", false, "show what would happen, and change nothing")
	fl.BoolVar(&f.all, "all", false, "shut the whole site down")
	fl.BoolVar(&f.now, "now", false, "with --all: begin at once whatever is booked, and wait until the power may go")
	fl.BoolVar(&f.wait, "wait", false, "with --all: wait until the power may go; with --cancel, until the clusters go on")
	fl.BoolVar(&f.noWait, "no-wait", false, "with --now: return as soon as the shutdown has begun")
	app.YesFlag(fl, &f.yes, "with --all: do not ask")
	app.LengthVar(fl, &f.within, "within", "", "with --all: the time for stopping, of which workers get half (default: 10m, with --now 3m)")
	c.MarkFlagsMutuallyExclusive("now", "start")
	c.MarkFlagsMutuallyExclusive("now", "cancel")
	c.MarkFlagsMutuallyExclusive("wait", "dry-run")
	c.MarkFlagsMutuallyExclusive("wait", "no-wait")
	app.GroupFlags(c, app.CommonFlags("start", "for", "end", "zone", "reason", "anyway", "cancel", "dry-run"),
		app.FlagGroup{Title: "A shutdown of the site", Flags: []string{"all", "now", "within", "wait", "no-wait", "yes"}})
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		plans := f.plans()
		switch {
		case f.all && len(args) > 0:
			return app.Usage("--all is for the whole site, and takes no HOST", "Leave out one of them.")
		case f.all:
			return runShutdown(ctx, a, &f)
		case f.now || f.wait || f.within != "":
			return app.Usage("--now, --wait and --within need --all", "Try: vcnctl host maintenance --help")
		case len(args) == 0 && (f.cancel || plans):
			return app.Usage("which host?", "Try: vcnctl host maintenance --help")
		case f.cancel:
			return endMaintenance(ctx, a, args[0], f.slot, f.dryRun)
		case plans:
			return planMaintenance(ctx, a, args[0], &f)
		}
		return listMaintenance(ctx, a, args)
	})
	return c
}

func planMaintenance(ctx context.Context, a *app.App, host string, f *maintenanceFlags) error {
	f.req.Slot.Start = api.StartAsap
	if err := f.slot.Apply(a, &f.req.Slot); err != nil {
		return err
	}
	if err := slotFlagErrors(f.req.Validate()); err != nil {
		return err
	}
	p, err := app.Ask(ctx, a, "the hosts", func(c *client.Client) (api.MaintenancePlan, error) { return c.Maintain(ctx, host, f.req, f.dryRun) })
	if err != nil {
		return err
	}
	return cmp.Or(a.Print(p, func() { printMaintenance(a, p, f.dryRun) }), p.Refusal(f.req))
}

func printMaintenance(a *app.App, p api.MaintenancePlan, dryRun bool) {
	verb := "is"
	if dryRun {
		verb = "would be"
	}
	fmt.Fprintf(a.Stdout, "Host %s %s under maintenance from %s to %s.\n", app.Printable(p.Maintenance.Host), verb, a.ClockTime(p.Maintenance.Start), a.ClockTime(p.Maintenance.End))
	a.Pairs("Move to other hosts", strings.Join(p.Moves, ", "), "Have no room elsewhere", strings.Join(p.Stays, ", "), "Run there then", strings.Join(p.Runs, ", "))
	if p.DisplacesReboot {
		fmt.Fprintln(a.Stdout, "Its planned reboot has to wait, and fails if that takes it past its deadline: see vcnctl host reboot.")
	}
	if p.Drain == nil || len(p.Drain.Nodes)+len(p.Drain.Disks) == 0 {
		return
	}
	fmt.Fprintln(a.Stdout, "\nThe host is drained before. With the capacity that is free now, the drain would do this:")
	nodeTable(a, p.Drain.Nodes)
	diskTable(a, p.Drain.Disks)
	if p.Drain.Stay > 0 {
		fmt.Fprintf(a.Stdout, "\n%s cannot move, and would still be on the host when the maintenance begins.\n", wording.Count(p.Drain.Stay, "node"))
	}
}

// slotFlagErrors reports the wrong fields of a request with a slot by their flags.
func slotFlagErrors(wrong []api.FieldError) error {
	for i := range wrong {
		if flag := reservation.FlagOfField(wrong[i].Field); flag != "" {
			wrong[i].Field = strings.TrimPrefix(flag, "--")
		}
	}
	return app.FlagErrors(wrong)
}

func listMaintenance(ctx context.Context, a *app.App, of []string) error {
	list, err := plannedMaintenance(ctx, a, of)
	if err != nil {
		return err
	}
	return app.PrintList(a, list, []string{"HOST", "START", "END", "REASON", "BY"}, func(m api.Maintenance) []string {
		return []string{m.Host, a.ClockTime(m.Start), a.ClockTime(m.End), m.Reason, m.By}
	})
}

// plannedMaintenance returns what is planned for one host, or for all.
func plannedMaintenance(ctx context.Context, a *app.App, of []string) ([]api.Maintenance, error) {
	hosts, err := app.Ask(ctx, a, "the hosts", func(c *client.Client) ([]api.Host, error) { return c.ListHosts(ctx) })
	if err != nil {
		return nil, err
	}
	var out []api.Maintenance
	found := len(of) == 0
	for _, h := range hosts {
		if len(of) == 0 || h.Name == of[0] || h.ID == of[0] {
			out, found = append(out, h.Maintenance...), true
		}
	}
	if !found {
		return nil, &api.Problem{Status: 404, Code: api.CodeNotFound, Detail: "there is no host " + of[0], Next: "vcnctl host list shows those there are"}
	}
	return out, nil
}

func endMaintenance(ctx context.Context, a *app.App, host string, slot reservation.SlotFlags, dryRun bool) error {
	list, err := plannedMaintenance(ctx, a, []string{host})
	if err != nil {
		return err
	}
	if slot.Start != "" {
		at, err := api.ParseTimeIn(slot.Start, a.Zone)
		if err != nil {
			return app.Usage("invalid flag value", "", api.FieldError{Field: "--start", Value: slot.Start, Want: "the start of a maintenance, as vcnctl host maintenance shows it"})
		}
		var meant []api.Maintenance
		for _, m := range list {
			if m.Start.Equal(at) {
				meant = append(meant, m)
			}
		}
		list = meant
	}
	switch len(list) {
	case 0:
		return &api.Problem{Status: 404, Code: api.CodeNotFound, Detail: "no such maintenance of " + host + " is planned", Next: "vcnctl host maintenance shows those there are"}
	case 1:
	default:
		return app.Usage(fmt.Sprintf("%d maintenances of %s are planned", len(list), host), "Say which with --start: vcnctl host maintenance "+host+" shows them.")
	}
	m, verb := list[0], "is"
	end := func(ctx context.Context, c *client.Client) error { return c.EndMaintenance(ctx, host, m.ID) }
	if dryRun {
		verb, err = "would be", a.Precheck(ctx, end)
	} else {
		err = a.WithClient(ctx, func(c *client.Client) error { return end(ctx, c) })
	}
	if err != nil {
		return err
	}
	return a.Print(m, func() {
		fmt.Fprintf(a.Stdout, "The maintenance of %s from %s to %s %s cancelled.\n", app.Printable(m.Host), a.ClockTime(m.Start), a.ClockTime(m.End), verb)
	})
}
