package cli

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/internal/pause"
)

func (a *app) drainCommand() *cobra.Command {
	var req api.DrainRequest
	var dryRun, cancel, wait bool
	c := &cobra.Command{
		Use: "drain HOST --reason TEXT", Short: "Have the nodes and disks of a host move to other hosts",
		Long: `Cordons a host, and has its nodes and disks move to other hosts. A
node migrates live: its memory is copied while it runs, and nothing in it ends.
Between hosts that differ it restarts instead: a worker when no job runs on it, a frontend
after its workers.

Disks and data volumes move to other stores of their class, two at a time, while their
clusters go on. A node whose disk is on its own host follows that disk. If disks find no
room, the host is not drained, and --wait ends with status 1.

--dry-run lists the nodes on the host and what becomes of each. Asked again, the command
drains what has come since. --cancel leaves the rest where it is; vcnctl host uncordon
takes the host back into service.`,
		Example: examples("What would happen?", "vcnctl host drain h3 --dry-run", "Do it, and see it through", "vcnctl host drain h3 --reason 'new memory' --wait",
			"Not today", "vcnctl host drain h3 --cancel"),
		Args: exactly(1, "a HOST"), ValidArgsFunction: a.completeHost(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			if cancel {
				if err := a.withClient(ctx, func(c *client.Client) error { return c.EndDrain(ctx, args[0]) }); err != nil {
					return err
				}
			}
			if !dryRun && !cancel {
				if err := flagErrors(req.Validate()); err != nil {
					return err
				}
				if err := a.withClient(ctx, func(c *client.Client) error { _, err := c.Drain(ctx, args[0], req); return err }); err != nil {
					return err
				}
			}
			d, err := a.awaitDrain(ctx, args[0], wait)
			if err == nil {
				err = a.print(d, func() { a.drainTable(d); a.diskTable(d.Disks) })
			}
			if err == nil && wait && d.Blocked {
				return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "host " + d.Host + " is not drained: disks stay on it",
					Next: "Their clusters stand still while it is off. Make room in another store of its class, or move data volumes with vcnctl volume move."}
			}
			return err
		}),
	}
	c.Flags().StringVar(&req.Reason, "reason", "", "why, for everybody whom it concerns")
	c.Flags().Var((*quantityValue)(&req.Rate), "rate", "bytes a second for each disk that moves, such as 100MiB (default: no bound)")
	c.Flags().BoolVar(&dryRun, "dry-run", false, "show what would happen, or how far it is, and change nothing")
	c.Flags().BoolVar(&cancel, "cancel", false, "leave the nodes that are still there where they are")
	c.Flags().BoolVar(&wait, "wait", false, "wait until nothing is left that can move, with progress")
	c.MarkFlagsMutuallyExclusive("dry-run", "cancel", "wait")
	return c
}

// awaitDrain returns how far a drain is. With wait it waits until it is over, and says what changes.
func (a *app) awaitDrain(ctx context.Context, host string, wait bool) (d api.Drain, err error) {
	told, toldDisks := -1, ""
	for {
		if d, err = asking(ctx, a, "the hosts", func(c *client.Client) (api.Drain, error) { return c.DrainOf(ctx, host) }); err != nil {
			return d, err
		}
		if left := len(d.Nodes) - d.Stay; wait && left != told {
			a.note("%s: %s still to move", printable(d.Host), counted(left, "node"))
			told = left
		}
		if disks := movingDisks(d.Disks); wait && disks != toldDisks && disks != "" {
			a.note("%s: %s", printable(d.Host), printable(disks))
			toldDisks = disks
		}
		if !wait || d.State != api.DrainRunning || d.Blocked {
			return d, nil
		}
		if !pause.For(ctx, a.pollEvery) {
			a.note("the drain goes on; vcnctl host drain %s --cancel ends it", printable(host))
			return d, context.Cause(ctx)
		}
	}
}

// movingDisks says how much has yet to leave a host, and how far the moves under way are.
func movingDisks(list []api.DrainDisks) string {
	var left api.Quantity
	var now []string
	for _, d := range list {
		if d.Moves {
			left += d.Size
		}
		if d.Why != "" {
			now = append(now, d.Name+": "+d.Why)
		}
	}
	if left == 0 {
		return ""
	}
	return strings.Join(append([]string{"disks of " + left.Short() + " are still to move"}, now[:min(len(now), disksNamed)]...), "; ")
}

func (a *app) drainTable(d api.Drain) {
	state := d.State
	switch {
	case d.State == api.DrainNone:
		state = "not drained"
	case d.Blocked:
		state = "not drained: nothing is left that can move, and it still has disks"
	case d.State == api.DrainDone && d.Stay > 0:
		state = "drained but for " + counted(d.Stay, "node")
	}
	fmt.Fprintf(a.stdout, "Host %s is %s.\n", printable(d.Host), state)
	if len(d.Nodes) == 0 {
		return
	}
	var rows [][]string
	for _, n := range d.Nodes {
		what, took := "stays", ""
		if n.Moves {
			what = "restarts elsewhere"
			if n.Live {
				what = "moves live"
			}
			if n.Seconds > 0 {
				took = strconv.Itoa(n.Seconds) + "s"
			}
		}
		rows = append(rows, []string{n.Cluster, n.Node, what, took, n.Why})
	}
	fmt.Fprint(a.stdout, renderTable([]string{"CLUSTER", "NODE", "WHAT HAPPENS", "TAKES", "WHY"}, rows))
}

// disksNamed is how many nodes of one cluster a row names.
const disksNamed = 4

// diskTable lists the disks and data volumes of a host, and what a drain does to them.
func (a *app) diskTable(list []api.DrainDisks) {
	var rows [][]string
	for _, d := range list {
		what, until := "data volume "+d.Name, "for ever"
		if n := len(d.Nodes); n > 0 {
			names := strings.Join(d.Nodes[:min(n, disksNamed)], ",")
			if n > disksNamed {
				names += fmt.Sprintf(" and %d more", n-disksNamed)
			}
			what = fmt.Sprintf("%s of %s (%s)", names, d.Name, d.State)
		}
		if d.Until != nil {
			until = a.clockTime(*d.Until)
		}
		fate := cmp.Or(d.Why, "moves")
		if d.Stays != "" || !d.Moves {
			fate = strings.TrimSuffix("stays: "+d.Stays, ": ")
		}
		rows = append(rows, []string{d.Project, what, d.Size.Short(), until, fate})
	}
	if len(rows) > 0 {
		fmt.Fprint(a.stdout, "\n"+renderTable([]string{"PROJECT", "DISKS", "SIZE", "UNTIL", "WHAT HAPPENS"}, rows))
	}
}
