package project

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func SearchCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "search TEXT...", Short: "Find a person, a cluster or a project",
		Long: `Finds people by mail address, name or account, and clusters and projects by name. Parts of
names are enough, and capitals and accents do not count. Operators and the helpdesk search the
whole site, and others their projects.

For packages, see vcnctl package search.`,
		Example: app.Examples("Who has written this mail?", "vcnctl search ana@example.org", "By parts of a name", "vcnctl search lind ana"),
		Args:    app.MinArgs(1, "the TEXT to find"), ValidArgsFunction: cobra.NoFileCompletions,
		RunE: a.Run(func(ctx context.Context, args []string) error {
			ask := func(c *client.Client) (api.SearchResult, error) { return c.Search(ctx, strings.Join(args, " ")) }
			return app.Show(ctx, a, "the search", ask, func(found api.SearchResult) { showHits(a, found) })
		}),
	}
}

func showHits(a *app.App, found api.SearchResult) {
	if len(found.Items) == 0 {
		a.Note("nothing was found; try a part of a name")
		return
	}
	var rows [][]string
	for _, h := range found.Items {
		rows = append(rows, []string{string(h.Kind), h.Name, strings.Join(h.Projects, ", "), string(h.State), a.Zoned(h.Detail), h.ID})
	}
	fmt.Fprint(a.Stdout, app.RenderTable([]string{"KIND", "NAME", "PROJECT", "STATE", "DETAIL", "ID"}, rows))
	if found.More > 0 {
		a.Note("%d more are left out; give more of the name", found.More)
	}
}
