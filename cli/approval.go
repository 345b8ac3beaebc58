package cli

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

const approvalLong = `A cluster that the project's quota or budget refuses can be asked for with
vcnctl reserve --ask-approval REASON. The request keeps its place on the hosts
until an operator decides, for three days at most. A request is named by its id,
or by the name of its cluster.`

const oneRequest = "the ID of a request, or the NAME of its cluster"

func (a *app) approvalCommand() *cobra.Command {
	return group("approval", "Look at requests beyond a project's limits, and decide them", approvalLong,
		examples("What waits for a decision?", "vcnctl approval list", "Book it", "vcnctl approval approve big"),
		a.approvalListCommand(),
		a.approvalStep("show", "Show a request for approval", "Shows a request, and the decision with its reason.", "vcnctl approval show big", (*client.Client).Approval),
		a.approvalDecision("approve", "Book what a request asks for", "Books the cluster without a look at quota and budget. It counts against both, as any\nother does. This needs an operator's token.",
			"vcnctl approval approve big --reason 'once, for the deadline'", (*client.Client).Approve),
		a.approvalDecision("deny", "Refuse a request for approval", "Refuses a request, and frees its place. This needs an operator's token, and a reason.",
			"vcnctl approval deny big --reason 'ask again after the exams'", (*client.Client).Deny),
		a.approvalStep("withdraw", "Take a request for approval back", "Takes a request back, and frees its place.", "vcnctl approval withdraw big", (*client.Client).WithdrawApproval))
}

func (a *app) approvalListCommand() *cobra.Command {
	return &cobra.Command{
		Use: "list", Short: "List the requests for approval",
		Long:    "Lists the pending requests, the oldest first, and then the others of the last 30 days.",
		Example: examples("What waits for a decision?", "vcnctl approval list"),
		Args:    exactly(0, "no arguments"),
		RunE: a.run(func(ctx context.Context, _ []string) error {
			list, err := asking(ctx, a, "the list", func(c *client.Client) ([]api.Approval, error) { return c.Approvals(ctx) })
			if err != nil {
				return err
			}
			return printList(a, list, []string{"ID", "NAME", "PROJECT", "STATE", "START", "LENGTH", "WORKERS", "REASON", "ANSWER"}, func(r api.Approval) []string {
				return []string{r.ID, r.Name, r.Project, string(r.State), a.clockTime(r.Start), span(r.End.Sub(r.Start)), strconv.Itoa(r.Workers), r.Reason, r.Answer}
			})
		}),
	}
}

// approvalStep returns a command that makes one call about a request, and shows the request.
func (a *app) approvalStep(verb, short, long, example string, call func(*client.Client, context.Context, string) (api.Approval, error)) *cobra.Command {
	return &cobra.Command{
		Use: verb + " ID|NAME", Short: short, Long: long, Example: examples(short, example), Args: exactly(1, oneRequest),
		RunE: a.run(func(ctx context.Context, args []string) error {
			r, err := asking(ctx, a, "the request", func(c *client.Client) (api.Approval, error) { return call(c, ctx, args[0]) })
			if err != nil {
				return err
			}
			return a.print(r, func() { a.showApproval(r) })
		}),
	}
}

// approvalDecision does the same for a call with a reason.
func (a *app) approvalDecision(verb, short, long, example string, call func(*client.Client, context.Context, string, api.Decision) (api.Approval, error)) *cobra.Command {
	var d api.Decision
	cmd := a.approvalStep(verb, short, long, example, func(c *client.Client, ctx context.Context, ref string) (api.Approval, error) {
		r, err := call(c, ctx, ref, d)
		return r, reasonFlag(err, "--reason")
	})
	cmd.Flags().StringVar(&d.Reason, "reason", "", "one line for the person who asked")
	return cmd
}

// reasonFlag names the flag that a wrong reason came from.
func reasonFlag(err error, flag string) error {
	if p, ok := errors.AsType[*api.Problem](err); ok && len(p.Errors) == 1 && p.Errors[0].Field == "reason" {
		p.Errors[0].Field = flag
	}
	return err
}

func (a *app) showApproval(r api.Approval) {
	say := func(format string, args ...any) { fmt.Fprintln(a.stdout, oneLine(fmt.Sprintf(format, args...))) }
	say("The request for %s of project %s (%s) is %s.", r.Name, r.Project, r.ID, r.State)
	say("  Cluster:  %s of %s, %s to %s", counted(r.Workers, "worker"), shapeText(r.Shape, r.Devices), a.clockTime(r.Start), a.clockTime(r.End))
	say("  Asked by: %s: %s", r.By, r.Reason)
	for _, why := range r.Beyond {
		say("  Beyond:   %s", a.inReaderZone(why))
	}
	if r.Answer != "" {
		say("  Decided:  by %s: %s", r.DecidedBy, r.Answer)
	} else if r.DecidedBy != "" {
		say("  Decided:  by %s", r.DecidedBy)
	}
	switch {
	case r.State == api.ApprovalApproved:
		say("Watch it come up: vcnctl watch %s", r.Reservation)
	case r.State != api.ApprovalPending:
	case r.Held:
		say("It keeps its place until an operator decides, or until %s. See the decision: vcnctl approval show %s", a.clockTime(r.Expires), r.Name)
	default:
		say("It waits for an operator until %s. No hosts are kept for it: requests may hold half of the site at most.", a.clockTime(r.Expires))
	}
}

// reserveOrAsk books a cluster, or asks for approval if only the project's limits refuse it.
func (a *app) reserveOrAsk(ctx context.Context, f reserveFlags, spec api.Spec) error {
	req := api.ApprovalRequest{Spec: spec, Reason: f.askApproval}
	switch errs := req.Validate(); {
	case spec.Several() || f.codes || f.waitFor != "" || f.wait || f.dryRun:
		return usage("--ask-approval is for one cluster in one slot", "Leave out --repeat, --each, --codes, --wait-for, --wait and --dry-run")
	case len(errs) > 0:
		return reasonFlag(usage("a flag's value is not right", "Try: vcnctl reserve --help", errs...), "--ask-approval")
	}
	err := a.book(ctx, f, spec.Name, func(ctx context.Context, c *client.Client, key string) (api.Reservation, error) {
		r, err := c.Reserve(ctx, spec, key)
		return r, a.howToChange(ctx, c, spec, err)
	})
	if p, ok := errors.AsType[*api.Problem](err); !ok || p.Limit == "" {
		return err
	}
	r, err := asking(ctx, a, "the request", func(c *client.Client) (api.Approval, error) { return c.AskApproval(ctx, req, "") })
	if err != nil {
		if unknownEnd(ctx, err) {
			a.note("whether the request was made is not known; see: vcnctl approval list")
		}
		return err
	}
	return a.print(r, func() { a.showApproval(r) })
}
