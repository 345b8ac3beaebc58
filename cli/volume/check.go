package volume

import (
	"context"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func storageCheckCommand(a *app.App) *cobra.Command {
	var req api.BackupCheckRequest
	var last, noWait bool
	c := &cobra.Command{
		Use: "check", Short: "Check the repository of backups (operators)",
		Long: `Has restic read the next part of the repository of backups now, as vcn does each week, and names
the backups that need damaged data. Backups and restores go on meanwhile. The check goes on after
Ctrl-C. The command fails if the repository is damaged, or cannot be checked.`,
		Example: app.Examples("The next part", "vcnctl storage check", "All of it", "vcnctl storage check --all", "What the last check has found", "vcnctl storage check --last"),
		Args:    app.ExactArgs(0, "no arguments"),
		RunE: a.Run(func(ctx context.Context, _ []string) error {
			get := func(c *client.Client) (api.BackupCheck, error) { return c.BackupCheck(ctx) }
			begin := func(c *client.Client) (api.BackupCheck, error) { return c.CheckBackups(ctx, req) }
			if last {
				begin = get
			}
			check, err := app.Ask(ctx, a, "the check", begin)
			if err == nil && !last && !noWait {
				a.Note("restic reads the repository")
				for again := range app.Poll(ctx, a.PollEvery) {
					if again {
						check, err = app.Ask(ctx, a, "the check", get)
					}
					if err != nil || check.Asked == nil {
						break
					}
				}
			}
			if ctx.Err() != nil {
				a.Note("a check that has begun goes on; vcnctl storage check --last shows its result")
				return context.Cause(ctx)
			}
			if err == nil {
				err = a.Print(check, func() { showCheck(a, check) })
			}
			if err != nil || noWait {
				return err
			}
			return checkVerdict(check)
		}),
	}
	c.Flags().BoolVar(&req.All, "all", false, "read all data, and not only the next part")
	c.Flags().BoolVar(&last, "last", false, "begin no check, and show what is known")
	c.Flags().BoolVar(&noWait, "no-wait", false, "return once the check is asked for")
	c.MarkFlagsMutuallyExclusive("last", "all")
	c.MarkFlagsMutuallyExclusive("last", "no-wait")
	return c
}

func showCheck(a *app.App, c api.BackupCheck) {
	if c.Asked != nil {
		fmt.Fprintf(a.Stdout, "A check was asked for at %s, and has not ended yet.\n", a.ClockTime(*c.Asked))
	}
	if c.Read == nil {
		fmt.Fprintln(a.Stdout, "No part of the repository was read yet.")
	} else {
		fmt.Fprintf(a.Stdout, "Part %d of %d was read at %s.\n", c.Part, c.Parts, a.ClockTime(*c.Read))
	}
	if c.Damage == nil {
		fmt.Fprintln(a.Stdout, "No damage is known.")
		return
	}
	fmt.Fprintf(a.Stdout, "restic says: %s\n", app.Printable(c.Damage.Cause))
	for _, row := range []struct {
		name  string
		items []string
	}{{"Damaged packs", c.Damage.Packs}, {"Backups that are hit", c.Damage.Backups}, {"Their volumes", c.Damage.Volumes}} {
		if len(row.items) > 0 {
			fmt.Fprintf(a.Stdout, "%s: %s\n", row.name, app.Printable(strings.Join(row.items, " ")))
		}
	}
}

func checkVerdict(c api.BackupCheck) error {
	switch {
	case c.Failure != "":
		return app.Conflict("the repository of backups cannot be checked: "+c.Failure, "Try restic snapshots on a storage host.")
	case c.Damage != nil:
		return app.Conflict("the repository of backups is damaged; "+c.Damage.Summary, "To repair it, see docs/howto/backups.md#repair-the-repository.")
	}
	return nil
}
