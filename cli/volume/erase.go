package volume

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

type eraseFlags struct {
	project     string
	yes, dryRun bool
}

func volumeEraseCommand(a *app.App) *cobra.Command {
	var f eraseFlags
	c := &cobra.Command{
		Use: "erase VOLUME", Short: "Remove a data volume with its snapshots and backups for good",
		Long: `Purges a data volume and its snapshots, and removes its backups from the repository. It also takes a
volume that is deleted or gone, by name or id. It shows what it will remove, and asks. A script needs --yes.
The exit code is 1 if something is left; run it again for the rest. Blocks are freed, and not overwritten.
The owner, the co-owners and managers can erase a volume. A token needs the role manager.`,
		Example: app.Examples("See what would go", "vcnctl volume erase study --dry-run", "The study is over, and its data must go", "vcnctl volume erase study",
			"The homes of a cluster that has ended", "vcnctl volume erase lab.homes"),
		Args: app.ExactArgs(1, "the name or id of a VOLUME"), ValidArgsFunction: completeVolume(a, mayErase),
		RunE: a.Run(func(ctx context.Context, args []string) error { return eraseVolume(ctx, a, f, args[0]) }),
	}
	c.Flags().StringVar(&f.project, "project", "", whoseVolume)
	app.YesFlag(c.Flags(), &f.yes, "do not ask")
	c.Flags().BoolVar(&f.dryRun, "dry-run", false, "say what would be removed, and change nothing")
	return c
}

func eraseVolume(ctx context.Context, a *app.App, f eraseFlags, ref string) error {
	if !f.yes && !f.dryRun && !a.AtTerminal() {
		return app.Usage("there is nobody to ask", "See what would go with --dry-run, and repeat with --yes")
	}
	planned, err := app.Ask(ctx, a, "the list of its copies", func(c *client.Client) (api.Erasure, error) { return c.PlanErasure(ctx, ref, f.project) })
	if err != nil {
		return err
	}
	if f.dryRun {
		return a.Print(planned, func() { showParts(a, a.Stdout, planned, "Would remove", "Would be left") })
	}
	if !f.yes {
		var question strings.Builder
		showParts(a, &question, planned, "This removes", "This cannot go now")
		fmt.Fprintf(&question, "Erase %s of project %s? Nothing of it can be taken back or restored.", planned.Name, planned.Project)
		if err := a.Confirm(ctx, question.String(), planned.Name+" was not erased"); err != nil {
			return err
		}
	}
	again := "vcnctl volume erase " + planned.ID + " --project " + planned.Project
	done, err := app.Ask(ctx, a, "the erasure", func(c *client.Client) (api.Erasure, error) { return c.EraseVolume(ctx, planned.ID, planned.Project) })
	if ctx.Err() != nil {
		return app.Interrupted("interrupted; the erasure of "+planned.Name+" may go on", "See what is left: "+again+" --dry-run")
	} else if err != nil {
		return err
	}
	if err := a.Print(done, func() { showErasure(a, done) }); err != nil || done.Complete {
		return err
	}
	a.Note("to erase the rest later: %s", app.Printable(again))
	return &app.SilentExit{Code: 1}
}

func showErasure(a *app.App, e api.Erasure) {
	showParts(a, a.Stdout, e, "Gone", "Left")
	if e.Complete {
		fmt.Fprintf(a.Stdout, "Erased %s.\n", app.Printable(e.Name))
		return
	}
	fmt.Fprintf(a.Stdout, "%s is not wholly erased: %s left.\n", app.Printable(e.Name), wording.Count(len(e.Left()), "part"))
}

// showParts lists what goes and what is left, each under its heading.
func showParts(a *app.App, w io.Writer, e api.Erasure, gone, left string) {
	list := func(heading string, parts []api.ErasurePart) {
		if len(parts) > 0 {
			fmt.Fprintln(w, heading+":")
		}
		for _, p := range parts {
			line := p.Text()
			if p.Time != nil {
				line += ", made " + a.ClockTime(*p.Time)
			}
			if p.Left != "" {
				line += ": " + p.Left
			}
			fmt.Fprintln(w, "  "+app.Printable(line))
		}
	}
	list(gone, e.Gone())
	list(left, e.Left())
}
