package project

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func Command(a *app.App) *cobra.Command {
	return app.Group("project", "Look at projects, and set their limits", "Looks at projects. Operators create them, and set their quotas and budgets.",
		app.Examples("Who uses how much", "vcnctl project list", "A new project", "vcnctl project create physics --cores 64 --budget 5000h/month"),
		projectListCommand(a), projectShowCommand(a), projectCreateCommand(a), projectChangeCommand(a), projectApplyCommand(a),
		projectSuspendCommand(a), projectResumeCommand(a), projectRemoveCommand(a), projectDefaultCommand(a))
}

func projectListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List projects with what they have used",
		Long: `Lists the projects that the token may see: their clusters that run, their reservations
that are not over, and the hours that nodes and cores ran for them in all years. vcnctl usage
has the hours of certain days.`,
		Example: app.Examples("Who uses how much", "vcnctl project list", "For a script", "vcnctl project list -o json"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) ([]api.Project, error) { return c.ListProjects(ctx) }
			return app.ShowList(ctx, a, "the projects", ask, []string{"PROJECT", "RUNNING", "RESERVATIONS", "NODE HOURS", "CORE HOURS"}, func(p api.Project) []string {
				if p.Suspended != "" {
					p.Name += " (suspended)"
				}
				return []string{p.Name, fmt.Sprint(p.Running), fmt.Sprint(p.Reservations), hours(p.NodeSeconds), hours(p.CPUSeconds)}
			})
		}),
	}
}

func hours(seconds int64) string { return fmt.Sprintf("%.1f", float64(seconds)/3600) }

func projectShowCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "show [NAME]", Short: "Show a project with its limits",
		Long:    "Shows a project: its limits, and how much of them is left. The name may be left out if\nyou see only one project.",
		Example: app.Examples("Your own", "vcnctl project show", "For a script", "vcnctl project show physics -o json"),
		Args:    app.MaxArgs(1, "the project's name"),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return projectAnswer(ctx, a, func(c *client.Client) (none api.ProjectDetail, err error) {
				if len(args) == 1 {
					return c.Project(ctx, args[0])
				}
				if own := cmp.Or(a.Project, a.LoggedIn(ctx).Session.Project); own != "" {
					return c.Project(ctx, own)
				}
				list, err := c.ListProjects(ctx)
				if err != nil {
					return none, err
				}
				if len(list) != 1 {
					return none, app.Usage("the project is not named", "Give its name; vcnctl project list shows those there are")
				}
				return c.Project(ctx, list[0].Name)
			})
		}),
	}
}

func showProject(a *app.App, p api.ProjectDetail) {
	pairs := []string{"Project", p.Name}
	if p.Description != "" {
		pairs = append(pairs, "Description", p.Description)
	}
	if p.Suspended != "" {
		pairs = append(pairs, "Suspended", p.Suspended)
	}
	pairs = append(pairs, "Warning", strings.Join(a.Warnings(p.WarningList), "; "))
	pairs = append(pairs, memberPairs(p)...)
	pairs = append(pairs, reachPairs(p.Reach, p.ReachFrom)...)
	pairs = append(pairs, "Shares", strings.Join(p.Shares, ", "), "Site backups", p.SiteBackups, "Weight", strconv.Itoa(p.Weight))
	if p.Records.Bytes > 0 {
		pairs = append(pairs, "Records", p.Records.String())
	}
	a.Pairs(append(pairs, limitPairs(p.Limits())...)...)
	showHeld(a, p)
	showBalances(a, "BUDGET", p.Balances)
	showBalances(a, "LATER PERIODS", p.Later)
}

func limitPairs(l api.Limits) []string {
	t := l.Text()
	pairs := []string{"Cores", t.Cores, "Memory", t.Memory, "Storage", t.Storage, "Clusters", t.Clusters, "Devices", l.Quota.Devices.Text(), "Longest slot", t.Longest, "Start ahead", t.Ahead}
	for _, p := range l.Quota.Periods {
		pairs = append(pairs, "Period "+p.Name, p.From+" until "+p.Until+": "+p.Summary().String())
	}
	return append(pairs, "Budget", strings.Join(t.Budgets, ", "))
}

// showHeld shows what a project holds of its quota, if it holds anything.
func showHeld(a *app.App, p api.ProjectDetail) {
	var rows [][]string
	for _, h := range p.Held {
		if h.Peak > 0 {
			rows = append(rows, []string{h.Resource, h.Text(h.Now, h.Limit).String(), h.Text(h.Peak, h.PeakLimit).String(), cmp.Or(a.ClockTime(h.PeakAt), "now")})
		}
	}
	if len(rows) > 0 {
		fmt.Fprint(a.Stdout, "\n"+app.RenderTable([]string{"HELD", "NOW", "PEAK AHEAD", "PEAK FROM"}, rows))
	}
	if p.OverQuota != "" {
		fmt.Fprintf(a.Stdout, "\nThe project is over its quota: %s.\nIt keeps what it holds, and gets no more of that resource at such times.\n", app.OneLine(a.Reader().Message(p.OverQuota, p.OverQuotaParts)))
	}
}

// showBalances is a table of what is left of each budget.
func showBalances(a *app.App, head string, list []api.Balance) {
	if len(list) == 0 {
		return
	}
	hours := func(h float64) string { return strconv.FormatFloat(h, 'f', 1, 64) }
	var rows [][]string
	for _, b := range list {
		rows = append(rows, []string{b.String(), cmp.Or(app.OneLine(b.Name), "the project"), hours(b.Used), hours(b.Booked), hours(b.Left), b.Unit(), b.Until.UTC().Format(time.DateOnly)})
	}
	fmt.Fprint(a.Stdout, "\n"+app.RenderTable([]string{head, "OF", "USED", "BOOKED", "LEFT", "UNIT", "RENEWED (UTC)"}, rows))
}

// reachPairs returns the lines for the rules of a closed project, and none for an open one.
func reachPairs(reach, from []string) []string {
	if len(reach)+len(from) == 0 {
		return nil
	}
	return []string{"May reach", cmp.Or(strings.Join(reach, ", "), api.ReachAll), "Reached from", cmp.Or(strings.Join(from, ", "), api.ReachAll)}
}
