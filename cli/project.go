package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

func (a *app) projectCommand() *cobra.Command {
	return group("project", "Look at projects, and set their limits", "Looks at projects. Operators create them, and set their quotas and budgets.",
		examples("Who uses how much", "vcnctl project list", "A new project", "vcnctl project create physics --cores 64 --budget 5000h/month"),
		a.projectListCommand(), a.projectShowCommand(), a.projectCreateCommand(), a.projectChangeCommand(), a.projectApplyCommand(),
		a.projectSuspendCommand(), a.projectResumeCommand(), a.projectRemoveCommand(), a.projectDefaultCommand())
}

func (a *app) projectListCommand() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List projects with what they have used",
		Long: `Lists the projects that the token may see: their clusters that run, their reservations
that are not over, and the hours that nodes and cores ran for them in all years. vcnctl usage
has the hours of certain days.`,
		Example: examples("Who uses how much", "vcnctl project list", "For a script", "vcnctl project list -o json"),
		Args:    exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			list, err := asking(ctx, a, "the projects", func(c *client.Client) ([]api.Project, error) { return c.ListProjects(ctx) })
			if err != nil {
				return err
			}
			return printList(a, list, []string{"PROJECT", "RUNNING", "RESERVATIONS", "NODE HOURS", "CORE HOURS"}, func(p api.Project) []string {
				if p.Suspended != "" {
					p.Name += " (suspended)"
				}
				return []string{p.Name, fmt.Sprint(p.Running), fmt.Sprint(p.Reservations), hours(p.NodeSeconds), hours(p.CPUSeconds)}
			})
		}),
	}
}

func hours(seconds int64) string { return fmt.Sprintf("%.1f", float64(seconds)/3600) }
