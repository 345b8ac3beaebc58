package monitor

import (
	"context"
	"fmt"
	"strings"

	"github.com/jedib0t/go-pretty/v6/text"
	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func ExplainCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "explain NAME", Short: "Say why a reservation is where it is",
		Long: `Says why each node of a reservation is on its host and which hosts were passed
over, or why there is no place for it; how long the slot could be, and what
stands in the way of a longer one.`,
		Example: app.Examples("Why is it there?", "vcnctl explain mine", "How long could it be?", "vcnctl explain mine -o json | jq -r .until"),
		Args:    app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			ask := func(c *client.Client) (api.Explanation, error) { return c.Explain(ctx, args[0]) }
			return app.Show(ctx, a, "the explanation", ask, func(e api.Explanation) { showExplanation(a, e) })
		}),
	}
}

func showExplanation(a *app.App, e api.Explanation) {
	fmt.Fprintf(a.Stdout, "%s (%s) is %s.\n", app.OneLine(e.Name), e.ID, e.State)
	for _, l := range e.Lines {
		fmt.Fprintln(a.Stdout, app.OneLine(l))
	}
	if len(e.Nodes) > 0 {
		fmt.Fprintln(a.Stdout)
	}
	for _, n := range e.Nodes {
		why := n.Why
		if len(n.Passed) > 0 {
			why += ". Passed over: " + strings.Join(n.Passed, "; ")
		}
		indent := ""
		for line := range strings.SplitSeq(text.WrapSoft(app.OneLine(why), width(a)-2), "\n") {
			fmt.Fprintln(a.Stdout, strings.TrimRight(indent+line, " "))
			indent = "  "
		}
	}
	if len(e.Nodes) > 0 {
		fmt.Fprintln(a.Stdout)
	}
	if e.Until != nil {
		fmt.Fprintf(a.Stdout, "The longest end that is possible now: %s\n", a.ClockTime(*e.Until))
	}
	for i, b := range e.Blocked {
		if i == 0 {
			fmt.Fprintln(a.Stdout, "In the way of a longer slot:")
		}
		fmt.Fprintln(a.Stdout, "  "+app.OneLine(b))
	}
}
