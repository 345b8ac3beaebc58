package project

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

const limitsLong = `The quota is what the project may hold at one instant. With --period, the amounts
are for that time only. A budget is what the project may spend; --budget replaces all
budgets. The value "unlimited" removes a limit. In a period, "usual" gives an amount
the limit of all other times again.`

func limitFlags(c *cobra.Command, t *api.LimitsText) {
	fl := c.Flags()
	c.PreRunE = func(*cobra.Command, []string) error {
		return cmp.Or(app.RefuseEmpty(fl, "a limit, or "+api.Unlimited, "cores", "memory", "storage", "clusters", "longest", "ahead"),
			app.RefuseEmpty(fl, "a value", "period", "from", "until", "remove-period"))
	}
	fl.StringVar(&t.Cores, "cores", "", "cores of all nodes together")
	fl.StringVar(&t.Memory, "memory", "", "memory of all nodes together, such as 256GiB")
	fl.StringVar(&t.Storage, "storage", "", "disks, parked disks and data volumes together, such as 2TiB")
	fl.StringVar(&t.Clusters, "clusters", "", "clusters at one time")
	fl.Var((*app.DeviceLimitsValue)(&t.Devices), "devices", "devices by pool, such as a100=4,h100=0; may be repeated; a pool that is not named has no limit")
	app.LengthVar(fl, &t.Longest, "longest", "", "length of one slot, such as 30d")
	app.LengthVar(fl, &t.Ahead, "ahead", "", "how far ahead a slot may start, such as 180d")
	fl.StringVar(&t.Period, "period", "", "name of the period that the amounts are for")
	fl.StringVar(&t.From, "from", "", "with --period: its first date (UTC)")
	fl.StringVar(&t.Until, "until", "", "with --period: the first date after it (UTC)")
	fl.StringVar(&t.RemovePeriod, "remove-period", "", "name of a period to remove")
	fl.StringArrayVar(&t.Budgets, "budget", nil, "hours in a period, such as 5000h/month or device:a100=500h/month; repeat it for several budgets")
	app.GroupFlags(c, app.CommonFlags("cores", "memory", "storage", "clusters", "devices", "budget", "longest", "ahead", "weight", "description"),
		app.FlagGroup{Title: "Other limits for a period", Flags: []string{"period", "from", "until", "remove-period"}},
		app.FlagGroup{Title: "Network and data", Flags: []string{"reach", "reach-from", "shares", "site-backups"}}, app.DryRunFlags)
}

// withFlags returns limits as the flags change them.
func withFlags(l api.Limits, t api.LimitsText) (api.Limits, error) {
	l, errs := l.With(t)
	for i := range errs {
		errs[i].Field = "--" + errs[i].Field
	}
	return l, app.UsageIf("invalid limits", errs)
}

// noteReplaced names the limits that go because a flag replaces their whole list.
func noteReplaced(a *app.App, was, now api.Limits) {
	for pool, n := range was.Quota.Devices.All() {
		if _, stays := now.Quota.Devices.Of(pool); !stays && now.Quota.Devices != "" {
			a.Note("--devices replaces the limits of all pools, so %s=%d is removed", pool, n)
		}
	}
	for _, b := range was.Budgets {
		if len(now.Budgets) > 0 && !slices.ContainsFunc(now.Budgets, func(o api.Budget) bool { return o.Of() == b.Of() && o.Per == b.Per }) {
			a.Note("--budget replaces all budgets, so %s is removed", b)
		}
	}
}

// projectAnswer runs a request that answers with a project, and shows it.
func projectAnswer(ctx context.Context, a *app.App, ask func(*client.Client) (api.ProjectDetail, error)) error {
	p, err := app.Ask(ctx, a, "the project", ask)
	if err != nil {
		return err
	}
	return a.Print(p, func() { showProject(a, p) })
}

func projectCreateCommand(a *app.App) *cobra.Command {
	var text api.LimitsText
	var description string
	var access api.ProjectSpec
	c := &cobra.Command{
		Use: "create NAME", Short: "Create a project (operators)",
		Long: "Creates a project. It gets the default (vcnctl project default) for each limit that is\nleft out.\n\n" + accessLong + limitsLong,
		Example: app.Examples("With a quota", "vcnctl project create physics --cores 64 --memory 256GiB --storage 2TiB --clusters 4 --longest 30d --ahead 180d",
			"With a budget", "vcnctl project create course --budget 5000h/month"),
		Args: app.ExactArgs(1, "the project's name"),
	}
	limitFlags(c, &text)
	c.Flags().StringVar(&description, "description", "", "one line for people, such as the number of a grant")
	accessFlags(c.Flags(), &access)
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		return projectAnswer(ctx, a, func(c *client.Client) (none api.ProjectDetail, err error) {
			limits, err := c.ProjectDefault(ctx)
			if err != nil {
				return none, err
			}
			if limits, err = withFlags(limits, text); err != nil {
				return none, err
			}
			return c.CreateProject(ctx, withAccess(access, api.ProjectSpec{Name: args[0], Description: description, Quota: &limits.Quota, Budgets: limits.Budgets}))
		})
	})
	return c
}

func projectChangeCommand(a *app.App) *cobra.Command {
	var text api.LimitsText
	var description string
	var access api.ProjectSpec
	c := &cobra.Command{
		Use: "change NAME", Short: "Change the limits of a project (operators)",
		Long: "Changes a project. What is left out stays. What the project has booked stays too, also\nabove a lower limit.\n\n" + accessLong + limitsLong,
		Example: app.Examples("More cores, and no limit of length", "vcnctl project change physics --cores 128 --longest unlimited",
			"Only a licence server, and only from the campus", "vcnctl project change physics --reach 192.0.2.7:27000 --reach-from 198.51.100.0/24",
			"Twice as many extra workers as others", "vcnctl project change physics --weight 2",
			"Grant two shares", "vcnctl project change physics --shares genomes,software",
			"More cores in March", "vcnctl project change physics --period exams --from 2031-03-01 --until 2031-04-01 --cores 256"),
		Args: app.ExactArgs(1, "the project's name"),
	}
	fl := c.Flags()
	limitFlags(c, &text)
	fl.StringVar(&description, "description", "", "one line for people, such as the number of a grant")
	accessFlags(fl, &access)
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if reflect.ValueOf(text).IsZero() && reflect.ValueOf(access).IsZero() && !fl.Changed("description") {
			return app.Usage("nothing is to be changed", "Say what: vcnctl project change --help")
		}
		return projectAnswer(ctx, a, app.Updating(ctx, func(ctx context.Context, c *client.Client) (api.ProjectDetail, error) {
			p, err := c.Project(ctx, args[0])
			if err != nil {
				return p, err
			}
			limits, err := withFlags(p.Limits(), text)
			if err != nil {
				return p, err
			}
			if fl.Changed("description") {
				p.Description = description
			}
			noteReplaced(a, p.Limits(), limits)
			return c.ApplyProject(ctx, withAccess(access, api.ProjectSpec{Name: p.Name, Description: p.Description, Quota: &limits.Quota, Budgets: limits.Budgets}))
		}))
	})
	return c
}

func projectDefaultCommand(a *app.App) *cobra.Command {
	var text api.LimitsText
	var reach, reachFrom []string
	c := &cobra.Command{
		Use: "default", Short: "Show or change the limits that new projects get (operators)",
		Long: `Shows the limits that new projects get, or changes them. A project is also new when a
token names it for the first time. Projects that exist keep their limits.
--reach and --reach-from close the clusters of new projects.

` + limitsLong,
		Example: app.Examples("Show them", "vcnctl project default", "Small, until the operator gives more", "vcnctl project default --cores 16 --clusters 2 --longest 7d",
			"Closed, until the operator opens them", "vcnctl project default --reach none --reach-from 198.51.100.0/24"),
		Args: app.ExactArgs(0, "no arguments"),
	}
	limitFlags(c, &text)
	app.ReachFlags(c.Flags(), &reach, &reachFrom, "their clusters")
	c.RunE = a.Run(func(ctx context.Context, _ []string) error {
		onlyShows := reflect.ValueOf(text).IsZero() && reach == nil && reachFrom == nil
		return app.Show(ctx, a, "the limits", app.Updating(ctx, func(ctx context.Context, c *client.Client) (api.Limits, error) {
			limits, err := c.ProjectDefault(ctx)
			if err != nil || onlyShows {
				return limits, err
			}
			next, err := withFlags(limits, text)
			if err != nil {
				return limits, err
			}
			noteReplaced(a, limits, next)
			next.Reach, next.ReachFrom = reach, reachFrom
			return c.SetProjectDefault(ctx, next)
		}), func(limits api.Limits) {
			a.Pairs(append(limitPairs(limits), reachPairs(limits.Reach, limits.ReachFrom)...)...)
		})
	})
	return c
}

func projectApplyCommand(a *app.App) *cobra.Command {
	var path string
	c := &cobra.Command{
		Use: "apply -f FILE", Short: "Create a project from a file, or change it to that (operators)",
		Long: `Makes a project what a file says (YAML or JSON, - for stdin). Run twice, it changes
nothing the second time. Each field is replaced as a whole if the file has it, and stays
if the file leaves it out. The file may be what vcnctl project show -o yaml prints.

  name: physics
  description: grant 4711
  quota: {cores: 64, memory: 256GiB, longest: 30d}
  budgets: [{hours: 5000, per: month}]
  reach: [192.0.2.7:27000]
  reachFrom: all
  shares: [genomes]
  members: [{subject: ana, role: manager}]
  groups: [{group: physics-staff, role: member}]`,
		Example: app.Examples("From a centre's portal", "vcnctl project apply -f physics.yaml"),
		Args:    app.ExactArgs(0, "no arguments: the name is the file's"),
	}
	c.Flags().StringVarP(&path, "file", "f", "", "the project, YAML or JSON; - for stdin")
	c.RunE = a.Run(func(ctx context.Context, _ []string) error {
		file, err := readProjectFile(a, path)
		if err != nil {
			return err
		}
		return projectAnswer(ctx, a, app.Updating(ctx, func(ctx context.Context, c *client.Client) (api.ProjectDetail, error) {
			now, err := c.Project(ctx, file.Spec.Name)
			if err != nil && !app.IsNotFound(err) {
				return now, err
			}
			if !file.HasDescription {
				file.Spec.Description = now.Description
				if now.Description != "" {
					a.NoteOnce(`the file has no description, so the project keeps its own; description: "" removes it`)
				}
			}
			if file.Suspended && now.Suspended == "" {
				a.Note("the field suspended is not applied; to suspend the project: vcnctl project suspend %s --reason TEXT", file.Spec.Name)
			}
			return c.ApplyProject(ctx, file.Spec)
		}))
	})
	return c
}

func readProjectFile(a *app.App, path string) (f api.ProjectFile, err error) {
	if path == "" {
		return f, app.Usage("there is no file", "Give one with --file; an example is in: vcnctl project apply --help")
	}
	in := a.Stdin
	if path != "-" {
		file, err := os.Open(path)
		if err != nil {
			return f, app.Usage("cannot read the project: "+err.Error(), "Check the path after --file")
		}
		defer file.Close()
		in = file
	}
	if f, err = api.ReadProjectFile(in); err == nil {
		err = app.UsageIf("invalid project", f.Spec.Validate())
	}
	if p, ok := errors.AsType[*api.Problem](err); ok {
		p.Detail, p.Next = app.FileName(path)+": "+p.Detail, "Nothing was changed. An example is in: vcnctl project apply --help"
	}
	return f, err
}

func projectSuspendCommand(a *app.App) *cobra.Command {
	var req api.SuspendRequest
	c := &cobra.Command{
		Use: "suspend NAME --reason TEXT", Short: "Let a project only read and release (operators)",
		Long: `Suspends a project: its people and tokens may only read and release, and see the reason.
Its waitlisted reservations are not booked. What it has booked stays, and its clusters
go on: end them with vcnctl release or vcnctl park.`,
		Example: app.Examples("The grant has ended", `vcnctl project suspend physics --reason "the grant has ended"`),
		Args:    app.ExactArgs(1, "the project's name"),
	}
	c.Flags().StringVar(&req.Reason, "reason", "", "why, for the project's people")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if errs := req.Validate(); len(errs) > 0 {
			errs[0].Field = "--reason"
			return app.UsageIf("the project is not suspended", errs)
		}
		return projectAnswer(ctx, a, func(c *client.Client) (api.ProjectDetail, error) { return c.SuspendProject(ctx, args[0], req) })
	})
	return c
}

func projectResumeCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "resume NAME", Short: "End the suspension of a project (operators)", Long: "Gives a suspended project its rights back.",
		Example: app.Examples("The grant was renewed", "vcnctl project resume physics"),
		Args:    app.ExactArgs(1, "the project's name"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return projectAnswer(ctx, a, func(c *client.Client) (api.ProjectDetail, error) { return c.ResumeProject(ctx, args[0]) })
		}),
	}
}

func projectRemoveCommand(a *app.App) *cobra.Command {
	var consent app.Consent
	c := &cobra.Command{
		Use: "remove NAME", Short: "Remove a project with its members and tokens (operators)",
		Long: `Removes a project that has no reservations, volumes or rolls. Its members leave, and its
tokens and requests for approval end. Operators find its usage and its past clusters under
the project NAME~1. A later project of the same name gets nothing of it. Its deleted volumes
and homes are purged, and cannot be taken back. At a terminal it names them and asks first.`,
		Example: app.Examples("The course is over", "vcnctl project remove course"),
		Args:    app.ExactArgs(1, "the project's name"),
	}
	consent.Register(c.Flags())
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		name := args[0]
		p, err := app.Ask(ctx, a, "the project", func(c *client.Client) (api.ProjectDetail, error) { return c.Project(ctx, name) })
		if err != nil {
			return err
		}
		remove := func(ctx context.Context, c *client.Client) error { return c.RemoveProject(ctx, name) }
		if err := consent.Obtain(ctx, a, p, "Remove project "+name+"? Its members leave, and its tokens end."+purgeNote(p), name+" was not removed", remove); err != nil {
			return err
		}
		return app.Show(ctx, a, "the removal", func(c *client.Client) (api.ProjectDetail, error) {
			return p, remove(ctx, c)
		}, func(p api.ProjectDetail) { fmt.Fprintf(a.Stdout, "Project %s is removed.%s\n", p.Name, purgeNote(p)) })
	})
	return c
}

// purgeNote returns a sentence that names the deleted volumes which go with a project, or "".
func purgeNote(p api.ProjectDetail) string {
	if len(p.DeletedVolumes) == 0 {
		return ""
	}
	return " These deleted volumes are purged, and cannot be taken back: " + strings.Join(p.DeletedVolumes, ", ") + "."
}
