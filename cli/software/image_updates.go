package software

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/internal/hostlist"
)

// answerPatience is how long a command waits for nodes to say what was added to them.
const answerPatience = 30 * time.Second

func imageUpdatesCommand(a *app.App) *cobra.Command {
	var ask bool
	c := &cobra.Command{
		Use: "updates CLUSTER", Short: "List the updates that nodes lack, and what new disks would drop",
		Long: `Shows how old the image is that each node runs, and the packages of which its latest edition
has newer versions. Updates that a node has installed are left out, but for the kernel: that
comes only with a new disk. It also lists what people have installed, edited or added in the
nodes. A new disk has none of that. Hosts ask their nodes every ten minutes.`,
		Example: app.Examples("Is OpenSSH up to date?", "vcnctl image updates mine | grep ssh",
			"With what was changed a moment ago", "vcnctl image updates mine --ask"),
		Args: app.ExactArgs(1, "one CLUSTER"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			updates, err := app.Ask(ctx, a, "the updates", func(c *client.Client) (api.ClusterUpdates, error) {
				if ask {
					return c.AskNodes(ctx, args[0], api.AskNodesRequest{}, answerPatience)
				}
				return c.ClusterUpdates(ctx, args[0])
			})
			if err != nil {
				return err
			}
			return a.Print(updates, func() { showUpdates(a, updates) })
		}),
	}
	c.Flags().BoolVar(&ask, "ask", false, "ask the nodes now, and wait up to 30 seconds for their answers")
	return c
}

// AskNodes returns what some nodes say now of their additions.
func AskNodes(ctx context.Context, a *app.App, ref string, nodes []string) (api.ClusterUpdates, error) {
	return app.Ask(ctx, a, "the nodes' additions", func(c *client.Client) (api.ClusterUpdates, error) {
		return c.AskNodes(ctx, ref, api.AskNodesRequest{Nodes: nodes}, answerPatience)
	})
}

func showUpdates(a *app.App, c api.ClusterUpdates) {
	switch {
	case c.Imported != "":
		fmt.Fprintln(a.Stdout, app.OneLine(wording.Sentence(wording.UpdateLines(c, a.Now())[0])))
	case len(c.Groups) == 0:
		fmt.Fprintf(a.Stdout, "%s is %s, and its nodes have no disks.\n", app.OneLine(c.Name), c.State)
	case c.State == api.StateParked:
		fmt.Fprintf(a.Stdout, "%s is parked. It gets no updates, and resumes with these disks.\n\n", app.OneLine(c.Name))
	}
	for i, g := range c.Groups {
		if i > 0 {
			fmt.Fprintln(a.Stdout)
		}
		showGroup(a, g)
	}
}

func showGroup(a *app.App, g api.UpdateGroup) {
	pairs := []string{"Nodes", hostlist.Fold(g.Nodes), "Run", wording.ImageAge(g, a.Now()), "Build", g.BuildFailure, "Additions", wording.AdditionsState(g.Additions)}
	a.Pairs(pairs...)
	var rows [][]string
	for _, p := range g.Updates.Packages {
		rows = append(rows, []string{p.Name, p.From, p.To, a.ClockTime(p.Since)})
	}
	if len(rows) > 0 {
		fmt.Fprint(a.Stdout, "\n"+app.RenderTable([]string{"UPDATE", "FROM", "TO", "KNOWN SINCE"}, rows))
	}
	rows = nil
	for _, item := range g.Additions.Items {
		rows = append(rows, []string{string(item.Kind), item.Name, item.Version})
	}
	if len(rows) > 0 {
		fmt.Fprint(a.Stdout, "\n"+app.RenderTable([]string{"ADDITION", "NAME", "VERSION"}, rows))
	}
}

// UpdatePairs returns the lines of "vcnctl show" about what a cluster's nodes run.
func UpdatePairs(a *app.App, c api.ClusterUpdates) (pairs []string) {
	for _, line := range wording.UpdateLines(c, a.Now()) {
		pairs = append(pairs, "Runs", line)
	}
	for _, line := range wording.AdditionLines(c) {
		pairs = append(pairs, "Additions", line)
	}
	if slices.ContainsFunc(c.Groups, func(g api.UpdateGroup) bool { return g.Updates.Count()+g.Additions.Count() > 0 }) {
		pairs = append(pairs, "In full", "vcnctl image updates "+c.Name)
	}
	return pairs
}
