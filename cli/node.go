package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
)

func (a *app) nodeCommand() *cobra.Command {
	return group("node", "Restart, stop and reinstall nodes, and use their consoles",
		`Looks at the nodes of a running cluster, restarts, stops and reinstalls them, and
shows their consoles, where one can also type.`,
		examples("See them", "vcnctl node list mine", "Restart one", "vcnctl node restart mine compute-1 --wait", "Why does it not come up?", "vcnctl node console mine compute-1"),
		a.nodeListCommand(), a.nodeRestartCommand(), a.nodeStopCommand(), a.nodeStartCommand(), a.nodeReinstallCommand(), a.nodeConsoleCommand())
}

// completeNode offers a reservation first, and then its nodes, as many as may be given.
func (a *app) completeNode(most int) func(*cobra.Command, []string, string) ([]string, cobra.ShellCompDirective) {
	return func(cmd *cobra.Command, args []string, part string) ([]string, cobra.ShellCompDirective) {
		switch {
		case len(args) == 0:
			return a.completeReservation()(cmd, args, part)
		case most > 0 && len(args) > most:
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return a.completeBy(cmd, func(ctx context.Context, c *client.Client) (names []string, err error) {
			r, _, err := c.Reservation(ctx, args[0], 0, 0)
			for _, n := range r.Nodes {
				if !slices.Contains(args[1:], n.Name) {
					names = append(names, n.Name)
				}
			}
			return names, err
		})
	}
}

func (a *app) nodeListCommand() *cobra.Command {
	return &cobra.Command{
		Use: "list CLUSTER", Short: "List a cluster's nodes", Long: "Lists a cluster's nodes: state and since when, the host that carries each, its addresses.",
		Example: examples("See them", "vcnctl node list mine", "Those that are not ready, for a script", `vcnctl node list mine -o json | jq -r '.items[] | select(.state != "ready").name'`),
		Args:    exactly(1, "a CLUSTER"), ValidArgsFunction: a.completeReservation(),
		RunE: a.run(func(ctx context.Context, args []string) error {
			r, err := a.reservation(ctx, args[0])
			if err != nil {
				return err
			}
			return printList(a, r.Nodes, []string{"NODE", "STATE", "SINCE", "HOST", "PRIVATE", "PUBLIC", "MESSAGE"}, func(n api.Node) []string {
				return []string{n.Name, nodeState(n), a.clockTime(n.Since), n.Host, n.PrivateIP, n.PublicIP, nodeNotes(n)}
			})
		}),
	}
}

// powerFlags are those of restart, stop and start.
type powerFlags struct {
	now, yes, wait bool
	waitMax        spanValue
}

// powerWords name an action before, during and after it, and the state that it leaves a
// node in.
type powerWords struct{ will, does, did, state string }

var powerText = map[string]powerWords{
	api.PowerRestart: {"Restart", "Restarting", "Restarted", "ready"},
	api.PowerStop:    {"Stop", "Stopping", "Stopped", "stopped"},
	api.PowerStart:   {"Start", "Starting", "Started", "ready"},
}

func (a *app) nodeRestartCommand() *cobra.Command {
	return a.powerCommand(api.PowerRestart, &cobra.Command{
		Short: "Restart nodes",
		Long: `Powers nodes off and starts them again, with the same disks. Each is asked to power
off, and is cut off if it has not done so after a minute. Jobs that run on a worker
end with it. A node that was stopped is started.

Without its frontend a cluster cannot be logged in to, and its workers have neither
their home nor the scheduler. At a terminal that is asked about first.`,
		Example: examples("Restart it", "vcnctl node restart mine compute-1 --wait", "It hangs: cut it off", "vcnctl node restart mine compute-1 --now",
			"Several, one command", "vcnctl node restart mine compute-0 'compute-[3-7]'"),
	})
}

func (a *app) nodeStopCommand() *cobra.Command {
	return a.powerCommand(api.PowerStop, &cobra.Command{
		Short: "Power nodes off",
		Long: `Powers nodes off. They stay off until vcnctl node start, or until their cluster is
parked and resumed. They keep their disks and their place on their hosts. Meanwhile
the reservation is degraded and says who stopped them.

A worker's jobs end with it; vcnctl shrink gives workers back once their jobs are
done. Without its frontend a cluster cannot be logged in to, and its workers have
neither their home nor the scheduler. At a terminal that is asked about first.`,
		Example: examples("Stop it", "vcnctl node stop mine compute-1", "And bring it back", "vcnctl node start mine compute-1 --wait"),
	})
}

func (a *app) nodeStartCommand() *cobra.Command {
	return a.powerCommand(api.PowerStart, &cobra.Command{
		Short: "Start nodes that were stopped", Long: "Starts nodes that were stopped. One that runs is left alone.",
		Example: examples("Start it", "vcnctl node start mine compute-1 --wait"),
	})
}

// powerCommand adds the flags, arguments and action that restart, stop and start share.
func (a *app) powerCommand(action string, c *cobra.Command) *cobra.Command {
	var f powerFlags
	c.Use = action + " CLUSTER NODE..."
	c.Args, c.ValidArgsFunction = atLeast(2, "a CLUSTER and one or more NODEs"), a.completeNode(0)
	fl := c.Flags()
	if action != api.PowerStart {
		fl.BoolVar(&f.now, "now", false, "cut the power, without asking the node; what it has not written is lost")
		fl.BoolVar(&f.yes, "yes", false, "do not ask before the frontend goes off")
	}
	fl.BoolVar(&f.wait, "wait", false, "wait until the nodes are "+powerText[action].state+", with progress")
	fl.Var(&f.waitMax, "wait-timeout", "stop waiting after this long, such as 30m (default: wait as long as it takes)")
	c.RunE = a.run(func(ctx context.Context, args []string) error {
		if err := checkWait(fl, f.wait, false); err != nil {
			return err
		}
		nodes, err := expandNodes("NODE", args[1:])
		if err != nil {
			return err
		}
		return a.power(ctx, f, args[0], api.PowerRequest{Action: action, Nodes: nodes, Now: f.now})
	})
	return c
}

func (a *app) power(ctx context.Context, f powerFlags, ref string, req api.PowerRequest) error {
	words := powerText[req.Action]
	if errs := req.Validate(); len(errs) > 0 {
		return usage("the request is not right", "Try: vcnctl node "+req.Action+" --help", ofNodes(errs)...)
	}
	if slices.Contains(req.Nodes, api.FrontendName) && req.Action != api.PowerStart && !f.yes && a.atTerminal() {
		if err := a.confirm(ctx, frontendQuestion(ref, req.Action), "nothing was done"); err != nil {
			return err
		}
	}
	c, err := a.connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	done := a.patience("the request to be taken")
	r, err := c.Power(ctx, ref, req, client.NewKey())
	done()
	if err != nil {
		if ctx.Err() != nil {
			a.note("whether that was begun is not known; see: vcnctl node list %s", ref)
		}
		if p := (*api.Problem)(nil); errors.As(err, &p) {
			p.Errors = ofNodes(p.Errors)
		}
		return err
	}
	if !f.wait {
		return a.print(r, func() {
			fmt.Fprintf(a.stdout, "%s %s of %s (%s).\nSee how it goes: vcnctl node list %s\n", words.does, someNodes(req.Nodes), r.Name, r.ID, r.Name)
		})
	}
	if r, err = a.waitPower(ctx, c, r, time.Duration(f.waitMax), req); err != nil {
		return err
	}
	return a.print(r, func() { fmt.Fprintf(a.stdout, "%s %s of %s (%s).\n", words.did, someNodes(req.Nodes), r.Name, r.ID) })
}

// ofNodes renames errors in the request's nodes to the command's argument NODE.
func ofNodes(errs []api.FieldError) []api.FieldError {
	for i := range errs {
		if strings.HasPrefix(errs[i].Field, "nodes[") {
			errs[i].Field = "NODE"
		}
	}
	return errs
}

// frontendQuestion asks whether a frontend shall go off, and says what its cluster loses.
func frontendQuestion(ref, action string) string {
	until := "it is back"
	if action == api.PowerStop {
		until = "it is started again"
	}
	return fmt.Sprintf("The frontend is the way into %s. Until %s, nobody can log in, and the workers\nhave neither their home nor the scheduler. %s it?", oneLine(ref), until, powerText[action].will)
}

// waitPower shows the nodes until all are in the state that the request asked for.
func (a *app) waitPower(ctx context.Context, c *client.Client, r api.Reservation, waitMax time.Duration, req api.PowerRequest) (api.Reservation, error) {
	words := powerText[req.Action]
	return a.waitNodes(ctx, c, r, waitMax, req.Nodes, func(n api.Node) bool { return nodeState(n) == words.state },
		"done with "+strings.ToLower(words.does)+" "+someNodes(req.Nodes))
}

// waitNodes shows the named nodes until there is true of each, or their cluster is over.
func (a *app) waitNodes(ctx context.Context, c *client.Client, r api.Reservation, waitMax time.Duration, names []string, there func(api.Node) bool, what string) (api.Reservation, error) {
	only := func(r api.Reservation) api.Reservation {
		r.Nodes = slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return !slices.Contains(names, n.Name) })
		r.Phases, r.ReadyAt = nil, nil
		return r
	}
	ended := func(r api.Reservation) bool { return over(r.State) || r.State == api.StateParked }
	r, err := a.waitIn(ctx, c, r, waitMax, partView{a.newView(a.stderr), only}, func(r api.Reservation) bool {
		return ended(r) || !slices.ContainsFunc(only(r).Nodes, func(n api.Node) bool { return !there(n) })
	}, what)
	if err == nil && ended(r) {
		err = &api.Problem{Status: 409, Code: api.CodeConflict, Detail: fmt.Sprintf("%s is %s meanwhile%s", r.Name, r.State, dash(r.Message))}
	} else if err == nil && len(only(r).Nodes) < len(names) {
		err = &api.Problem{Status: 409, Code: api.CodeConflict, Detail: fmt.Sprintf("not all of %s are nodes of %s any more", someNodes(names), r.Name)}
	}
	return r, err
}
