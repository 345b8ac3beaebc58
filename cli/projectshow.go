package cli

import (
	"context"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

func (a *app) projectShowCommand() *cobra.Command {
	return &cobra.Command{
		Use: "show [NAME]", Short: "Show a project with its limits",
		Long:    "Shows a project: its limits, and how much of them is left. The name may be left out if\nyou see only one project.",
		Example: examples("Your own", "vcnctl project show", "For a script", "vcnctl project show physics -o json"),
		Args:    atMost(1, "the project's name"),
		RunE: a.run(func(ctx context.Context, args []string) error {
			return a.projectAnswer(ctx, func(c *client.Client) (none api.ProjectDetail, err error) {
				if len(args) == 1 {
					return c.Project(ctx, args[0])
				}
				list, err := c.ListProjects(ctx)
				if err != nil {
					return none, err
				}
				if len(list) != 1 {
					return none, usage("the project is not named", "Give its name; vcnctl project list shows those there are")
				}
				return c.Project(ctx, list[0].Name)
			})
		}),
	}
}

func (a *app) showProject(p api.ProjectDetail) {
	pairs := []string{"Project", p.Name}
	if p.Description != "" {
		pairs = append(pairs, "Description", p.Description)
	}
	if p.Suspended != "" {
		pairs = append(pairs, "Suspended", p.Suspended)
	}
	pairs = append(pairs, memberPairs(p)...)
	a.pairs(append(pairs, limitPairs(p.Limits())...)...)
	a.showHeld(p)
	a.showBalances(p.Balances)
}

func limitPairs(l api.Limits) []string {
	t := l.Text()
	pairs := []string{"Cores", t.Cores, "Memory", t.Memory, "Storage", t.Storage, "Clusters", t.Clusters, "Devices", l.Quota.Devices.Text(), "Longest slot", t.Longest, "Start ahead", t.Ahead}
	for _, p := range l.Quota.Periods {
		pairs = append(pairs, "Period "+p.Name, p.From+" until "+p.Until+": "+p.Summary())
	}
	return append(pairs, "Budget", strings.Join(t.Budgets, ", "))
}
