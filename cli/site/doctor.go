package site

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

func DoctorCommand(a *app.App) *cobra.Command {
	var fix, yes bool
	var report string
	var c *cobra.Command
	c = &cobra.Command{
		Use: "doctor", Short: "Find what is not as it should be (operators)",
		Long: `Looks at all hosts and says what is not as it should be, each with its remedy: no leader,
changes that do not commit, hosts that are away, silent, full, old or late, a wrong MTU, copied
data directories, reservations that stand still, images, disks and networks that cannot be made,
things that no reservation names, stores that are nearly full, copies of the control state that
are too old.

The exit status is 0 if all is well, and 1 if not. Advice, such as a policy that autoscaling lacks,
does not change it. After a restore of the control state, the doctor
lists what the hosts know beyond that state, and --fix merges the two. Later, --fix removes the
disks of nodes that no reservation names. It never removes a data volume or homes: see
vcnctl volume list --unknown.

--report saves a zip archive for a bug report: versions, configuration, findings, the last host
checks, and recent events and logs. It has no secret, and no name of a person, project or cluster.`,
		Example: app.Examples("Is all well?", "vcnctl doctor", "After a restore: merge the control state with what the hosts know", "vcnctl doctor --fix",
			"Save an archive for a bug report", "vcnctl doctor --report report.zip"),
		Args: app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			if c.Flags().Changed("report") {
				return saveReport(ctx, a, report)
			}
			found, err := app.Ask(ctx, a, "what is wrong", func(c *client.Client) ([]api.Finding, error) { return c.Findings(ctx, client.DoctorQuery{}) })
			if err == nil && fix {
				return fixFindings(ctx, a, found, yes)
			}
			if err != nil {
				return err
			}
			return showFindings(a, found, askAdvice(ctx, a, found))
		}),
	}
	c.Flags().BoolVar(&fix, "fix", false, "end a recovery, or remove unknown disks of nodes; it asks first")
	app.YesFlag(c.Flags(), &yes, "with --fix: do not ask")
	c.Flags().StringVar(&report, "report", "", "save an archive for a bug report as `FILE`; - is stdout")
	c.MarkFlagsMutuallyExclusive("fix", "report")
	return c
}

// askAdvice returns nothing while no host leads, or if the leader is too old to advise.
func askAdvice(ctx context.Context, a *app.App, found []api.Finding) []api.Finding {
	if slices.ContainsFunc(found, func(f api.Finding) bool { return f.Kind == api.FindingLeader }) {
		return nil
	}
	advice, _ := app.Ask(ctx, a, "advice", func(c *client.Client) ([]api.Finding, error) {
		return c.Findings(ctx, client.DoctorQuery{Advice: true})
	})
	return advice
}

// diagnosis is what the doctor prints.
type diagnosis struct {
	Items  []api.Finding `json:"items"`
	Advice []api.Finding `json:"advice,omitempty"`
}

// showFindings prints them, and is the exit status 1 if there are any. Advice does not count.
func showFindings(a *app.App, found, advice []api.Finding) error {
	if found == nil {
		found = []api.Finding{}
	}
	err := a.Print(diagnosis{found, advice}, func() {
		if len(found) == 0 {
			fmt.Fprintln(a.Stdout, "All is well.")
		}
		all := slices.Concat(found, advice)
		for i, f := range all {
			fmt.Fprint(a.Stdout, app.Printable(findingText(a.Reader(), f)))
			if f.Manual != "" && !slices.ContainsFunc(all[:i], func(o api.Finding) bool { return o.Manual == f.Manual }) {
				fmt.Fprintln(a.Stdout, "  Manual: "+app.Printable(f.Manual))
			}
		}
	})
	if err == nil && len(found) > 0 {
		return &app.SilentExit{Code: 1}
	}
	return err
}

func findingText(r wording.Reader, f api.Finding) string {
	text := r.Format(f.ProblemText())
	if f.Host != "" {
		text = f.Host + ": " + text
	}
	if f.Kind == api.FindingAdvice {
		text = "Advice: " + text
	}
	text += "\n"
	for _, t := range f.ThingTexts() {
		text += "    " + r.Format(t) + "\n"
	}
	if f.Remedy != "" {
		text += "  Remedy: " + r.Format(f.RemedyText()) + "\n"
	}
	return text
}

func fixFindings(ctx context.Context, a *app.App, found []api.Finding, yes bool) error {
	can := slices.DeleteFunc(slices.Clone(found), func(f api.Finding) bool { return !f.Fixable })
	if len(can) == 0 {
		a.Note("there is nothing that --fix can do")
		return showFindings(a, found, nil)
	}
	if slices.ContainsFunc(found, func(f api.Finding) bool { return f.Kind == api.FindingRecovery }) {
		return fixRecovery(ctx, a, yes)
	}
	var question strings.Builder
	for _, f := range can {
		for _, t := range f.Things {
			fmt.Fprintf(&question, "    %s: %s\n", f.Host, t)
		}
	}
	ask := "Hosts go on to remove the nodes, networks and disks of nodes that no reservation names. They have nothing of that kind now. Go on?"
	if question.Len() > 0 {
		ask = "This is removed from the hosts, with all data on it:\n" + question.String() + "Data volumes and homes stay. Remove it?"
	}
	if err := confirmFix(ctx, a, yes, ask, "Nothing is removed"); err != nil {
		return err
	}
	done, err := app.Ask(ctx, a, "the removal", func(c *client.Client) ([]api.Finding, error) { return c.Fix(ctx) })
	if err != nil {
		return err
	}
	return a.Print(api.List[api.Finding]{Items: done}, func() {
		for _, f := range done {
			if len(f.Things) > 0 {
				fmt.Fprintf(a.Stdout, "%s removes %s now.\n", app.Printable(f.Host), wording.Count(len(f.Things), "thing"))
			}
		}
		fmt.Fprintln(a.Stdout, "Hosts remove again the nodes, networks and disks of nodes that no reservation names.")
		if slices.ContainsFunc(found, func(f api.Finding) bool { return f.Kind == api.FindingUnknown }) {
			fmt.Fprintln(a.Stdout, "Unknown data volumes and homes stay until you adopt or discard them: vcnctl volume list --unknown")
		}
	})
}

func confirmFix(ctx context.Context, a *app.App, yes bool, question, otherwise string) error {
	switch {
	case yes:
		return nil
	case !a.AtTerminal():
		return app.Usage("there is nobody to ask", "Look at vcnctl doctor, and repeat with --yes")
	}
	return a.Confirm(ctx, question, otherwise)
}
