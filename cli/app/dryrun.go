package app

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"vcn/api/client"
)

const wouldBeAccepted = "The hosts would accept it."

// Change makes one changing call, with the context that it gets.
type Change func(context.Context, *client.Client) error

// Request is a Change with an answer.
type Request[T any] func(context.Context, *client.Client) (T, error)

// Change makes the request and drops its answer.
func (r Request[T]) Change(ctx context.Context, c *client.Client) error {
	_, err := r(ctx, c)
	return err
}

// Send makes the request as [Ask] does.
func (r Request[T]) Send(ctx context.Context, a *App, what string) (T, error) {
	return Ask(ctx, a, what, func(c *client.Client) (T, error) { return r(ctx, c) })
}

// try has the leader try each change on the present state. It returns the first refusal, or [client.ErrNoDryRun].
func (a *App) try(ctx context.Context, changes []Change) error {
	return a.WithClient(ctx, func(c *client.Client) error {
		defer a.Patience("the dry run")()
		for _, change := range changes {
			if err := change(client.WithDryRun(ctx), c); err != nil && !errors.Is(err, client.ErrWouldChange) {
				return err
			}
		}
		return nil
	})
}

// Precheck returns the refusal that one of the changes would get. It returns nil if the leader cannot try them.
func (a *App) Precheck(ctx context.Context, changes ...Change) error {
	if err := a.try(ctx, changes); !errors.Is(err, client.ErrNoDryRun) {
		return err
	}
	return nil
}

// dryRunResult is what programs get from the dry run of a command that has no plan to show.
type dryRunResult struct {
	DryRun bool `json:"dryRun"`
}

// DryRunFlags is the group for the flag of [App.AddDryRun], in the help of a command with many flags.
var DryRunFlags = FlagGroup{Title: "Trying it first", Flags: []string{"dry-run"}}

// AddDryRun gives a command the flag --dry-run. With it the command runs as usual, but the leader only tries its change,
// and the command ends there. So later changes must not be refused for reasons of their own, and no file may be
// written before the first. [client.Each] tries several changes.
func (a *App) AddDryRun(c *cobra.Command) {
	dryRun, run := c.Flags().Bool("dry-run", false, "check that the hosts would accept it, and change nothing"), c.RunE
	c.RunE = func(cmd *cobra.Command, args []string) error {
		if !*dryRun {
			return run(cmd, args)
		}
		if wait := cmd.Flags().Lookup("wait"); wait != nil && wait.Changed && wait.Value.String() == "true" {
			return Usage("--wait and --dry-run exclude each other", "A dry run starts nothing that could be waited for")
		}
		cmd.SetContext(client.WithDryRun(cmd.Context()))
		if err := run(cmd, args); !errors.Is(err, client.ErrWouldChange) {
			return err
		}
		return a.Print(dryRunResult{DryRun: true}, func() {
			fmt.Fprintln(a.Stdout, "This is a dry run: nothing was changed.", wouldBeAccepted)
		})
	}
}

// Preview returns the answer that the request would get. ok is false if it would be refused, or cannot be tried: the
// request itself will say why.
func (r Request[T]) Preview(ctx context.Context, a *App) (answer T, ok bool) {
	answer, err := r.Send(client.WithAnswer(client.WithDryRun(ctx)), a, "the dry run")
	return answer, errors.Is(err, client.ErrWouldChange)
}
