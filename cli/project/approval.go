package project

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

const approvalLong = `A cluster that the project's quota or budget refuses can be asked for with
vcnctl reserve --ask-approval REASON. The request keeps its place on the hosts
until an operator decides, for three days at most. A request is named by its id,
or by the name of its cluster.`

const oneRequest = "the ID of a request, or the NAME of its cluster"

func ApprovalCommand(a *app.App) *cobra.Command {
	return app.Group("approval", "Look at requests beyond a project's limits, and decide them", approvalLong,
		app.Examples("What waits for a decision?", "vcnctl approval list", "Book it", "vcnctl approval approve big"),
		approvalListCommand(a),
		approvalStep(a, "show", "Show a request for approval", "Shows a request, and the decision with its reason.", "vcnctl approval show big", (*client.Client).Approval),
		approvalDecision(a, "approve", "Book what a request asks for", "Books the cluster without a look at quota and budget. It counts against both, as any\nother does. This needs an operator's token.",
			"vcnctl approval approve big --reason 'once, for the deadline'", (*client.Client).Approve),
		approvalDecision(a, "deny", "Refuse a request for approval", "Refuses a request, and frees its place. This needs an operator's token, and a reason.",
			"vcnctl approval deny big --reason 'ask again after the exams'", (*client.Client).Deny),
		approvalStep(a, "withdraw", "Take a request for approval back", "Takes a request back, and frees its place.", "vcnctl approval withdraw big", (*client.Client).WithdrawApproval))
}

func approvalListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the requests for approval",
		Long:    "Lists the pending requests, the oldest first, and then the others of the last 30 days.",
		Example: app.Examples("What waits for a decision?", "vcnctl approval list"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			ask := func(c *client.Client) ([]api.Approval, error) { return c.Approvals(ctx) }
			return app.ShowList(ctx, a, "the list", ask, []string{"ID", "NAME", "PROJECT", "STATE", "START", "LENGTH", "WORKERS", "REASON", "ANSWER"}, func(r api.Approval) []string {
				return []string{r.ID, r.Name, r.Project, string(r.State), a.ClockTime(r.Start), wording.Elapsed(r.End.Sub(r.Start)), strconv.Itoa(r.Workers), r.Reason, r.Answer}
			})
		}),
	}
}

// approvalStep returns a command that makes one call about a request, and shows the request.
func approvalStep(a *app.App, verb, short, long, example string, call func(*client.Client, context.Context, string) (api.Approval, error)) *cobra.Command {
	return &cobra.Command{
		Use: verb + " ID|NAME", Short: short, Long: long, Example: app.Examples(short, example), Args: app.ExactArgs(1, oneRequest),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			ask := func(c *client.Client) (api.Approval, error) { return call(c, ctx, args[0]) }
			return app.Show(ctx, a, "the request", ask, func(r api.Approval) { ShowApproval(a, r) })
		}),
	}
}

// approvalDecision does the same for a call with a reason.
func approvalDecision(a *app.App, verb, short, long, example string, call func(*client.Client, context.Context, string, api.Decision) (api.Approval, error)) *cobra.Command {
	var d api.Decision
	cmd := approvalStep(a, verb, short, long, example, func(c *client.Client, ctx context.Context, ref string) (api.Approval, error) {
		r, err := call(c, ctx, ref, d)
		return r, ReasonFlag(err, "--reason")
	})
	cmd.Flags().StringVar(&d.Reason, "reason", "", "one line for the person who asked")
	return cmd
}

// ReasonFlag names the flag that a wrong reason came from.
func ReasonFlag(err error, flag string) error {
	if p, ok := errors.AsType[*api.Problem](err); ok && len(p.Errors) == 1 && p.Errors[0].Field == "reason" {
		p.Errors[0].Field = flag
	}
	return err
}

func ShowApproval(a *app.App, r api.Approval) {
	say := func(format string, args ...any) { fmt.Fprintln(a.Stdout, app.OneLine(fmt.Sprintf(format, args...))) }
	say("The request for %s of project %s (%s) is %s.", r.Name, r.Project, r.ID, r.State)
	say("  Cluster:  %s of %s, %s to %s", wording.Count(r.Workers, "worker"), app.ShapeText(r.Shape, r.Devices), a.ClockTime(r.Start), a.ClockTime(r.End))
	if r.Series != nil {
		say("  Series:   such a cluster for %s", a.Reader().Format(r.Series.Text()))
	}
	say("  Asked by: %s: %s", r.By, r.Reason)
	for _, why := range r.Beyond {
		say("  Beyond:   %s", a.InReaderZone(why))
	}
	if r.Answer != "" {
		say("  Decided:  by %s: %s", r.DecidedBy, r.Answer)
	} else if r.DecidedBy != "" {
		say("  Decided:  by %s", r.DecidedBy)
	}
	switch {
	case r.State == api.ApprovalApproved && r.Series != nil:
		say("See its dates: vcnctl series show %s", r.Name)
	case r.State == api.ApprovalApproved:
		say("Watch it come up: vcnctl watch %s", r.Reservation)
	case r.State != api.ApprovalPending:
	case r.Series != nil:
		say("It waits for an operator until %s. No hosts are kept for a series.", a.ClockTime(r.Expires))
	case r.Held:
		say("It keeps its place until an operator decides, or until %s. See the decision: vcnctl approval show %s", a.ClockTime(r.Expires), r.Name)
	default:
		say("It waits for an operator until %s. No hosts are kept for it: requests may hold half of the site at most.", a.ClockTime(r.Expires))
	}
}
