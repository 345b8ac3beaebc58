package reservation

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/internal/hostlist"
)

// shownAdditionsMax bounds the additions in one line of show.
const shownAdditionsMax = 5

// PatchCommand returns the command that shows and moves the restart for updates.
func PatchCommand(a *app.App) *cobra.Command {
	var at string
	c := &cobra.Command{
		Use: "patch NAME", Short: "Show or move a cluster's restart for updates",
		Long: `Shows what vcn does to give a cluster its updates, if the operator has set
--patch-within: when the frontend and login nodes restart, which workers get
new disks, and all that these disks will lack.

With --at it moves the announced restart: earlier, or up to its deadline.
Logins end then, and batch jobs go on.`,
		Example: app.Examples("When does it restart, and what is lost?", "vcnctl patch mine",
			"On Saturday morning instead", "vcnctl patch mine --at 2030-12-07T06:00", "At once", "vcnctl patch mine --at now"),
		Args: app.ExactArgs(1, "a NAME"), ValidArgsFunction: a.CompleteReservationIf(app.MayPower),
	}
	c.Flags().StringVar(&at, "at", "", "the new time of the restart, or now")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		when, err := app.Absolute("--at", at, a.Zone)
		if err != nil {
			return err
		}
		ask := func(cl *client.Client) (r api.Reservation, err error) {
			if c.Flags().Changed("at") {
				if r, err = cl.MovePatch(ctx, args[0], api.PatchMoveRequest{At: when}); err != nil {
					return r, err
				}
			}
			r, _, err = cl.Reservation(ctx, args[0], 0, 0) // the answer to a move names no additions
			return r, err
		}
		return app.Show(ctx, a, "the updates", ask, func(r api.Reservation) { showPatching(a, r) })
	})
	return c
}

func showPatching(a *app.App, r api.Reservation) {
	pairs := patchPairs(a, r)
	if len(pairs) == 0 {
		fmt.Fprintf(a.Stdout, "No restart of %s is announced, and no node is being renewed for updates.\n", r.Name)
		return
	}
	a.Pairs(pairs...)
	for _, d := range r.Patching.Drops {
		fmt.Fprintln(a.Stdout)
		for _, line := range d.Lines(r.Name) {
			fmt.Fprintln(a.Stdout, line)
		}
	}
}

// patchPairs says what vcn does to give a cluster its updates.
func patchPairs(a *app.App, r api.Reservation) (pairs []string) {
	p := r.Patching
	if p == nil {
		return nil
	}
	switch restart := p.Restart; {
	case restart == nil:
	case restart.Begun:
		pairs = append(pairs, "Restart for updates", hostlist.Fold(restart.Nodes)+", under way")
	default:
		pairs = append(pairs, "Restart for updates", fmt.Sprintf("%s at %s. To move it, up to %s: vcnctl patch %s --at TIME",
			hostlist.Fold(restart.Nodes), a.ClockTime(restart.At), a.ClockTime(restart.Latest), r.Name))
	}
	if len(p.Renewing) > 0 {
		pairs = append(pairs, "Renewed for updates", hostlist.Fold(p.Renewing)+"; a worker first finishes its jobs")
	}
	for _, d := range p.Drops {
		lost := api.NodeAdditions{Items: d.Items, More: d.More}.Summary(shownAdditionsMax)
		if d.Withheld {
			lost = "changes that only those see who may open consoles there"
		} else if d.Unknown {
			lost = "all that was added; vcn cannot tell what that is"
		}
		pairs = append(pairs, "New disks drop", fmt.Sprintf("on %s, not before %s: %s", hostlist.Fold(d.Nodes), a.ClockTime(d.From), lost))
	}
	for _, w := range p.Warnings {
		pairs = append(pairs, "Not patched", a.InReaderZone(w.Message))
	}
	return pairs
}
