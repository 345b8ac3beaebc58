package site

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
	"vcn/api/wording"
	"vcn/cli/app"
)

func drainCommand(a *app.App) *cobra.Command {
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
drains what has come since. --cancel leaves the rest where it is. The host stays out of
service until vcnctl host uncordon, also if a maintenance or a reboot ends meanwhile.`,
		Example: app.Examples("What would happen?", "vcnctl host drain h3 --dry-run", "Do it, and see it through", "vcnctl host drain h3 --reason 'new memory' --wait",
			"Not today", "vcnctl host drain h3 --cancel"),
		Args: app.ExactArgs(1, "a HOST"), ValidArgsFunction: completeHost(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if cancel {
				if err := a.WithClient(ctx, func(c *client.Client) error { return c.EndDrain(ctx, args[0]) }); err != nil {
					return err
				}
			}
			if !cancel {
				if err := beginDrain(ctx, a, args[0], req, dryRun); err != nil {
					return err
				}
			}
			d, err := awaitDrain(ctx, a, args[0], wait)
			if err == nil {
				err = a.Print(d, func() { drainTable(a, d); diskTable(a, d.Disks) })
			}
			if err == nil && wait && d.Blocked {
				return &api.Problem{Status: http.StatusConflict, Code: api.CodeConflict, Detail: "host " + d.Host + " is not drained: disks stay on it",
					Next: "Their clusters stand still while it is off. Make room in another store of its class, or move data volumes with vcnctl volume move."}
			}
			return err
		}),
	}
	c.Flags().StringVar(&req.Reason, "reason", "", "why, for everybody whom it concerns")
	c.Flags().Var((*app.RateValue)(&req.Rate), "rate", "bytes a second for each disk that moves, such as 100MiB (default: no bound)")
	c.Flags().BoolVar(&dryRun, "dry-run", false, "show what would happen, or how far it is, and change nothing")
	c.Flags().BoolVar(&cancel, "cancel", false, "leave the nodes that are still there where they are")
	c.Flags().BoolVar(&wait, "wait", false, "wait until nothing is left that can move, with progress")
	c.MarkFlagsMutuallyExclusive("dry-run", "cancel", "wait")
	return c
}

// beginDrain begins a drain. A dry run only has the leader try it. A dry run without a reason just looks at the
// host, so nothing is tried.
func beginDrain(ctx context.Context, a *app.App, host string, req api.DrainRequest, dryRun bool) error {
	if dryRun && req.Reason == "" {
		return nil
	}
	if err := app.FlagErrors(req.Validate()); err != nil {
		return err
	}
	drain := func(ctx context.Context, c *client.Client) error {
		_, err := c.Drain(ctx, host, req)
		return err
	}
	if dryRun {
		return a.Precheck(ctx, drain)
	}
	return a.WithClient(ctx, func(c *client.Client) error { return drain(ctx, c) })
}

// awaitDrain returns how far a drain is. With wait it waits until it is over, and says what changes.
func awaitDrain(ctx context.Context, a *app.App, host string, wait bool) (d api.Drain, err error) {
	noteNodes, noteDisks := a.NoteChanges(), a.NoteChanges()
	for range app.Poll(ctx, a.PollEvery) {
		if d, err = app.Ask(ctx, a, "the hosts", func(c *client.Client) (api.Drain, error) { return c.DrainOf(ctx, host) }); err != nil || !wait {
			return d, err
		}
		noteNodes("%s: %s still to move", d.Host, wording.Count(len(d.Nodes)-d.Stay, "node"))
		if disks := movingDisks(d.Disks); disks != "" {
			noteDisks("%s: %s", d.Host, disks)
		}
		if d.State != api.DrainRunning || d.Blocked {
			return d, nil
		}
	}
	a.Note("the drain goes on; vcnctl host drain %s --cancel ends it", app.Printable(host))
	return d, context.Cause(ctx)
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

func drainTable(a *app.App, d api.Drain) {
	state := d.State
	switch {
	case d.State == api.DrainNone:
		state = "not drained"
	case d.Blocked:
		state = "not drained: nothing is left that can move, and it still has disks"
	case d.State == api.DrainDone && d.Stay > 0:
		state = "drained but for " + wording.Count(d.Stay, "node")
	}
	fmt.Fprintf(a.Stdout, "Host %s is %s.\n", app.Printable(d.Host), state)
	nodeTable(a, d.Nodes)
}

// nodeTable lists the nodes of a host, and what a drain does to them.
func nodeTable(a *app.App, nodes []api.DrainNode) {
	if len(nodes) == 0 {
		return
	}
	var rows [][]string
	for _, n := range nodes {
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
	fmt.Fprint(a.Stdout, app.RenderTable([]string{"CLUSTER", "NODE", "WHAT HAPPENS", "TAKES", "WHY"}, rows))
}

// disksNamed is how many nodes of one cluster a row names.
const disksNamed = 4

// diskTable lists the disks and data volumes of a host, and what a drain does to them.
func diskTable(a *app.App, list []api.DrainDisks) {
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
			until = a.ClockTime(*d.Until)
		}
		fate := cmp.Or(d.Why, "moves")
		if d.Stays != "" || !d.Moves {
			fate = strings.TrimSuffix("stays: "+d.Stays, ": ")
		}
		rows = append(rows, []string{d.Project, what, d.Size.Short(), until, fate})
	}
	if len(rows) > 0 {
		fmt.Fprint(a.Stdout, "\n"+app.RenderTable([]string{"PROJECT", "DISKS", "SIZE", "UNTIL", "WHAT HAPPENS"}, rows))
	}
}
