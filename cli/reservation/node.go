package reservation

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
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/cli/remote"
)

func NodeCommand(a *app.App) *cobra.Command {
	return app.Group("node", "Restart, stop and reinstall nodes, and use their consoles",
		`Looks at the nodes of a running cluster, restarts, stops and reinstalls them, and
shows their consoles, where one can also type.`,
		app.Examples("See them", "vcnctl node list mine", "Restart one", "vcnctl node restart mine compute-1 --wait", "Why does it not come up?", "vcnctl node console mine compute-1"),
		nodeListCommand(a), nodeRestartCommand(a), nodeStopCommand(a), nodeStartCommand(a), nodeReinstallCommand(a), remote.NodeConsoleCommand(a))
}

func nodeListCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "list CLUSTER", Short: "List a cluster's nodes", Long: "Lists a cluster's nodes: state and since when, the host that carries each, its addresses.",
		Example: app.Examples("See them", "vcnctl node list mine", "Those that are not ready, for a script", `vcnctl node list mine -o json | jq -r '.items[] | select(.state != "ready").name'`),
		Args:    app.ExactArgs(1, "a CLUSTER"), ValidArgsFunction: a.CompleteReservation(),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			r, err := a.Reservation(ctx, args[0])
			if err != nil {
				return err
			}
			return app.PrintList(a, r.Nodes, []string{"NODE", "STATE", "SINCE", "HOST", "PRIVATE", "PUBLIC", "MESSAGE"}, func(n api.Node) []string {
				return []string{n.Name, wording.NodeState(n), a.ClockTime(n.Since), n.Host, n.PrivateIP, n.PublicIP, progress.NodeNotes(n)}
			})
		}),
	}
}

// powerFlags are those of restart, stop and start.
type powerFlags struct {
	now, yes, wait bool
	waitMax        app.SpanValue
}

// powerWords name an action before, during and after it, and the state that it leaves a
// node in.
type powerWords struct{ will, does, did, state string }

var powerText = map[string]powerWords{
	api.PowerRestart: {"Restart", "Restarting", "Restarted", "ready"},
	api.PowerStop:    {"Stop", "Stopping", "Stopped", "stopped"},
	api.PowerStart:   {"Start", "Starting", "Started", "ready"},
}

func nodeRestartCommand(a *app.App) *cobra.Command {
	return powerCommand(a, api.PowerRestart, &cobra.Command{
		Short: "Restart nodes",
		Long: `Powers nodes off and starts them again, with the same disks. Each is asked to power
off, and is cut off if it has not done so after a minute. While it still writes, it
gets up to five minutes. Jobs that run on a worker
end with it. A node that was stopped is started.

Without its frontend a cluster cannot be logged in to, and its workers have neither
their home nor the scheduler. At a terminal that is asked about first.`,
		Example: app.Examples("Restart it", "vcnctl node restart mine compute-1 --wait", "It hangs: cut it off", "vcnctl node restart mine compute-1 --now",
			"Several, one command", "vcnctl node restart mine compute-0 'compute-[3-7]'"),
	})
}

func nodeStopCommand(a *app.App) *cobra.Command {
	return powerCommand(a, api.PowerStop, &cobra.Command{
		Short: "Power nodes off",
		Long: `Powers nodes off. They stay off until vcnctl node start, or until their cluster is
parked and resumed. They keep their disks and their place on their hosts. Meanwhile
the reservation is degraded and says who stopped them.

A worker's jobs end with it; vcnctl shrink gives workers back once their jobs are
done. Without its frontend a cluster cannot be logged in to, and its workers have
neither their home nor the scheduler. At a terminal that is asked about first.`,
		Example: app.Examples("Stop it", "vcnctl node stop mine compute-1", "And bring it back", "vcnctl node start mine compute-1 --wait"),
	})
}

func nodeStartCommand(a *app.App) *cobra.Command {
	return powerCommand(a, api.PowerStart, &cobra.Command{
		Short: "Start nodes that were stopped", Long: "Starts nodes that were stopped. One that runs is left alone.",
		Example: app.Examples("Start it", "vcnctl node start mine compute-1 --wait"),
	})
}

// powerCommand adds the flags, arguments and action that restart, stop and start share.
func powerCommand(a *app.App, action string, c *cobra.Command) *cobra.Command {
	var f powerFlags
	c.Use = action + " CLUSTER NODE..."
	c.Args, c.ValidArgsFunction = app.MinArgs(2, "a CLUSTER and one or more NODEs"), a.CompleteNode(0)
	fl := c.Flags()
	if action != api.PowerStart {
		fl.BoolVar(&f.now, "now", false, "cut the power, without asking the node; what it has not written is lost")
		app.YesFlag(fl, &f.yes, "do not ask before the frontend goes off")
	}
	fl.BoolVar(&f.wait, "wait", false, "wait until the nodes are "+powerText[action].state+", with progress")
	fl.Var(&f.waitMax, "wait-timeout", "stop waiting after this long, such as 30m (default: wait as long as it takes)")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if err := progress.CheckWait(fl, f.wait, false); err != nil {
			return err
		}
		nodes, err := progress.ExpandNodes("NODE", args[1:])
		if err != nil {
			return err
		}
		return power(ctx, a, f, args[0], api.PowerRequest{Action: action, Nodes: nodes, Now: f.now})
	})
	return c
}

func power(ctx context.Context, a *app.App, f powerFlags, ref string, req api.PowerRequest) error {
	words := powerText[req.Action]
	if errs := req.Validate(); len(errs) > 0 {
		return app.Usage("invalid request", "Try: vcnctl node "+req.Action+" --help", ofNodes(errs)...)
	}
	send := app.Request[api.Reservation](func(ctx context.Context, c *client.Client) (api.Reservation, error) {
		return c.Power(ctx, ref, req, client.NewKey())
	})
	if slices.Contains(req.Nodes, api.FrontendName) && req.Action != api.PowerStart && !f.yes && a.AtTerminal() {
		if err := a.ConfirmChange(ctx, frontendQuestion(ref, req.Action), "nothing was done", send.Change); err != nil {
			return err
		}
	}
	return sendToNodes(ctx, a, f, ref, nodeRequest{
		nodes: req.Nodes, does: words.does, did: words.did, mayLeave: req.Action == api.PowerStop,
		send: send,
		done: func(n api.Node) bool { return wording.NodeState(n) == words.state },
	})
}

// nodeRequest is something that nodes of a cluster are asked to do.
type nodeRequest struct {
	nodes     []string
	does, did string // "Stopping", "Stopped"
	when      string // ends the sentence with does, if they do not begin at once
	mayLeave  bool   // a node that leaves its cluster meanwhile is done
	send      app.Request[api.Reservation]
	done      func(api.Node) bool
	failure   func(api.Reservation) error // judges the cluster once all are done; may be nil
}

// sendToNodes sends a request, waits for the nodes if the flags say so, and prints the answer.
func sendToNodes(ctx context.Context, a *app.App, f powerFlags, ref string, req nodeRequest) error {
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	done := a.Patience("the request to be taken")
	r, err := req.send(ctx, c)
	done()
	if err != nil {
		if ctx.Err() != nil {
			a.Note("whether that was begun is not known; see: vcnctl node list %s", ref)
		}
		if p := (*api.Problem)(nil); errors.As(err, &p) {
			p.Errors = ofNodes(p.Errors)
		}
		return err
	}
	nodes := progress.SomeNodes(req.nodes)
	if !f.wait {
		return a.Print(r, func() {
			fmt.Fprintf(a.Stdout, "%s %s of %s (%s)%s.\nSee how it goes: vcnctl node list %s\n", req.does, nodes, r.Name, r.ID, req.when, r.Name)
		})
	}
	r, err = waitNodes(ctx, a, c, r, time.Duration(f.waitMax), req, "done with "+strings.ToLower(req.does)+" "+nodes)
	if err == nil && req.failure != nil {
		err = req.failure(r)
	}
	if err != nil {
		return err
	}
	return a.Print(r, func() { fmt.Fprintf(a.Stdout, "%s %s of %s (%s).\n", req.did, nodes, r.Name, r.ID) })
}

// ofNodes renames errors in a request's fields to the command's arguments and flags.
func ofNodes(errs []api.FieldError) []api.FieldError {
	for i, e := range errs {
		switch {
		case strings.HasPrefix(e.Field, "nodes["):
			errs[i].Field = "NODE"
		case e.Field == "deadline":
			errs[i].Field = "--deadline"
		case e.Field == "atOnce":
			errs[i].Field = "--at-once"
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
	return fmt.Sprintf("The frontend is the way into %s. Until %s, nobody can log in, and the workers\nhave neither their home nor the scheduler. %s it?", app.OneLine(ref), until, powerText[action].will)
}

// waitNodes shows the nodes of a request until each is done, or their cluster is over.
func waitNodes(ctx context.Context, a *app.App, c *client.Client, r api.Reservation, waitMax time.Duration, req nodeRequest, what string) (api.Reservation, error) {
	names := req.nodes
	only := func(r api.Reservation) api.Reservation {
		r.Nodes = slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return !slices.Contains(names, n.Name) })
		r.Phases, r.ReadyAt = nil, nil
		return r
	}
	ended := func(r api.Reservation) bool { return app.IsOver(r.State) || r.State == api.StateParked }
	r, err := progress.WaitIn(ctx, a, c, r, waitMax, progress.PartView{View: progress.NewView(a, a.Stderr), Shown: only}, func(r api.Reservation) bool {
		return ended(r) || !slices.ContainsFunc(only(r).Nodes, func(n api.Node) bool { return !req.done(n) })
	}, what)
	if err == nil && ended(r) {
		err = &api.Problem{Status: 409, Code: api.CodeConflict, Detail: fmt.Sprintf("%s is %s meanwhile%s", r.Name, r.State, app.Dash(r.Message))}
	} else if err == nil && !req.mayLeave && len(only(r).Nodes) < len(names) {
		err = &api.Problem{Status: 409, Code: api.CodeConflict, Detail: fmt.Sprintf("not all of %s are nodes of %s any more", progress.SomeNodes(names), r.Name)}
	}
	return r, err
}
