package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"
)

// YesFlag makes --yes and -y.
func YesFlag(fl *pflag.FlagSet, yes *bool, usage string) { fl.BoolVarP(yes, "yes", "y", false, usage) }

// Consent has the flags of a command that looks up what it will end or delete, and asks first at a terminal.
type Consent struct{ Yes, DryRun bool }

// Register makes the flags.
func (c *Consent) Register(fl *pflag.FlagSet) {
	YesFlag(fl, &c.Yes, "do not ask")
	fl.BoolVar(&c.DryRun, "dry-run", false, "show the question, which says what would be lost, and change nothing; it does not check whether the hosts allow it")
}

// errDryRunDone ends a command early. [App.Run] takes it for success.
var errDryRunDone = errors.New("the dry run is done")

// Obtain returns nil if the command may go on. An empty question is not asked. A dry run prints the question, or for
// programs the object as it is, and ends the command with success. So the caller must have changed nothing yet.
func (c Consent) Obtain(ctx context.Context, a *App, object any, question, declined string) error {
	if c.DryRun {
		err := a.Print(object, func() {
			if question != "" {
				fmt.Fprintln(a.Stdout, Printable(question))
			}
			fmt.Fprintf(a.Stdout, "This is a dry run: %s. The hosts were not asked to do it, and may still refuse.\n", OneLine(declined))
		})
		return cmp.Or(err, errDryRunDone)
	}
	if question == "" || c.Yes || !a.AtTerminal() {
		return nil
	}
	return a.Confirm(ctx, question, declined)
}
