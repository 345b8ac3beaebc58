package app

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/api/client"
)

// YesFlag makes --yes and -y.
func YesFlag(fl *pflag.FlagSet, yes *bool, usage string) { fl.BoolVarP(yes, "yes", "y", false, usage) }

// Consent has the flags of a command that looks up what it will end or delete, and asks first at a terminal.
type Consent struct{ Yes, DryRun bool }

// Register makes the flags.
func (c *Consent) Register(fl *pflag.FlagSet) {
	YesFlag(fl, &c.Yes, "do not ask")
	fl.BoolVar(&c.DryRun, "dry-run", false, "check that the hosts would accept it, show what would be lost, and change nothing")
}

// errDryRunDone ends a command early. [App.Run] takes it for success.
var errDryRunDone = errors.New("the dry run is done")

// Obtain returns nil if the command may go on to make its changes. It has the leader try them before it asks, and
// returns a refusal instead of asking. An empty question is not asked.
//
// A dry run prints the question, or for programs the object as it is, and ends the command as the leader would: with
// success, or with its refusal. So the caller must have changed nothing yet.
func (c Consent) Obtain(ctx context.Context, a *App, object any, question, declined string, changes ...Change) error {
	if !c.DryRun {
		if question == "" || c.Yes || !a.AtTerminal() {
			return nil
		}
		return a.ConfirmChange(ctx, question, declined, changes...)
	}
	outcome, verdict := errDryRunDone, wouldBeAccepted
	tried := a.try(ctx, changes)
	switch p, refused := errors.AsType[*api.Problem](tried); {
	case errors.Is(tried, client.ErrNoDryRun):
		verdict = "The leader's release cannot try it, so the hosts may still refuse."
	case refused && p.Code == api.CodeDataLoss: // the question helps to decide about that loss
		outcome, verdict = tried, "The hosts would refuse it."
	case tried != nil:
		return tried
	}
	err := a.Print(object, func() {
		if question != "" {
			fmt.Fprintln(a.Stdout, Printable(question))
		}
		fmt.Fprintf(a.Stdout, "This is a dry run: %s. %s\n", OneLine(declined), verdict)
	})
	return cmp.Or(err, outcome)
}

// ConfirmChange asks as [App.Confirm] does, unless the leader would refuse one of the changes. Then it returns the
// refusal. A dry run is not asked.
func (a *App) ConfirmChange(ctx context.Context, question, declined string, changes ...Change) error {
	if client.IsDryRun(ctx) {
		return nil
	}
	if err := a.Precheck(ctx, changes...); err != nil {
		return err
	}
	return a.Confirm(ctx, question, declined)
}
