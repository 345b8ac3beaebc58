package reservation

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/cli/software"
)

func nodeReinstallCommand(a *app.App) *cobra.Command {
	var req api.ReinstallRequest
	var f powerFlags
	var consent app.Consent
	c := &cobra.Command{
		Use: "reinstall CLUSTER [NODE...]", Short: "Give workers or the frontend new disks",
		Long: `Gives nodes a new disk, from the latest image of the cluster's rolls and packages: nodes
whose system is damaged, or that are to get newer packages. Each keeps its name, addresses
and keys. The question and --dry-run name the packages and files that people have added.

The old disk of a plain worker is deleted. That of the frontend, of a login node or of a
worker with kept disks becomes the deleted volume CLUSTER.NODE: vcnctl volume undelete
takes it back. If its store cannot keep it, or if files of /scratch would be lost, the
command needs --allow-data-loss and the cluster's name.

The frontend takes along what its rolls keep, such as the queue and the accounting. The
homes stay. Logins end, and jobs on workers wait for their files until it is back. A
frontend that has the homes on its own disk is refused. One that is not ready cannot take
anything along: with --allow-data-loss it starts without queue, accounting and kept paths.

A worker is drained in the scheduler first. One that still runs jobs is waited for, for
ever or until --deadline; one whose jobs are not known is never stopped. One that was
stopped by vcnctl node stop gets its new disk at once.

--all takes all workers, one after the other, so that the cluster goes on meanwhile. With
--at-once 4 four are away at a time. If one does not come back, the others keep their disks.
The only data node of /scratch is skipped, unless --allow-data-loss is given.`,
		Example: app.Examples("Make it anew, and wait until it is back", "vcnctl node reinstall mine compute-1 --wait",
			"Bring the whole cluster up to date while it works", "vcnctl node reinstall mine --all",
			"What would the frontend lose?", "vcnctl node reinstall mine frontend --dry-run",
			"Renew the frontend, with its queue", "vcnctl node reinstall mine frontend --wait",
			"Jobs may take another hour", "vcnctl node reinstall mine compute-1 compute-2 --deadline 1h",
			"It hangs, and its jobs are lost anyway", "vcnctl node stop mine compute-1 --now && vcnctl node reinstall mine compute-1"),
		Args: app.MinArgs(1, "a CLUSTER, and one or more NODEs or --all"), ValidArgsFunction: a.CompleteNode(0),
	}
	all := false
	fl := c.Flags()
	fl.BoolVar(&all, "all", false, "all workers")
	fl.IntVar(&req.AtOnce, "at-once", 0, "how many workers may be away at the same time (default: 1 with --all, else all that are named)")
	app.LengthVar(fl, &req.Deadline, "deadline", "", "go on after this long even if jobs run; never if that is not known (default: wait for ever)")
	fl.StringVar(&req.AllowDataLoss, "allow-data-loss", "", "the cluster's name: do it even if files of /scratch or the frontend's queue are lost, or an old disk cannot be kept")
	consent.Register(fl)
	fl.BoolVar(&f.wait, "wait", false, "wait until the nodes are ready again, with progress")
	fl.Var(&f.waitMax, "wait-timeout", "stop waiting after this long, such as 30m (default: wait as long as it takes)")
	c.RunE = a.Run(func(ctx context.Context, args []string) error {
		if err := progress.CheckWait(fl, f.wait, false); err != nil {
			return err
		}
		if all == (len(args) > 1) {
			return app.Usage("want the names of workers, or --all", "Try: vcnctl node reinstall --help")
		}
		var err error
		if req.Nodes, err = progress.ExpandNodes("NODE", args[1:]); err != nil {
			return err
		}
		if all {
			r, err := askCluster(ctx, a, args[0])
			if err != nil {
				return err
			}
			req.Nodes = allWorkers(a, r, req.AllowDataLoss != "")
			if !fl.Changed("at-once") {
				req.AtOnce = 1
			}
		}
		return reinstall(ctx, a, f, consent, args[0], req)
	})
	return c
}

// allWorkers returns the workers that --all means. Without consent it skips the only data node of /scratch, and says so.
func allWorkers(a *app.App, r api.Reservation, mayLoseData bool) (names []string) {
	for _, n := range r.Nodes {
		switch {
		case n.Role != api.RoleWorker:
		case n.OnlyScratch && !mayLoseData:
			fmt.Fprintln(a.Stderr, app.OneLine(fmt.Sprintf("%s is skipped, because it has the only copy of /scratch. If that may be lost: "+
				"vcnctl node reinstall %s %[1]s --allow-data-loss %[2]s", n.Name, r.Name)))
		default:
			names = append(names, n.Name)
		}
	}
	return names
}

func reinstall(ctx context.Context, a *app.App, f powerFlags, consent app.Consent, ref string, req api.ReinstallRequest) error {
	if errs := req.Validate(); len(errs) > 0 {
		return app.Usage("invalid request", "Try: vcnctl node reinstall --help", ofNodes(errs)...)
	}
	frontend := slices.Contains(req.Nodes, api.FrontendName)
	send := app.Request[api.Reservation](func(ctx context.Context, c *client.Client) (api.Reservation, error) {
		return c.Reinstall(ctx, ref, req, client.NewKey())
	})
	if err := confirmReinstall(ctx, a, consent, ref, req, send.Change); err != nil {
		return err
	}
	when := ", once no job runs there"
	if frontend {
		when = ""
	}
	return sendToNodes(ctx, a, f, ref, nodeRequest{
		nodes: req.Nodes, does: "Reinstalling", did: "Reinstalled", when: when,
		send: send,
		done: func(n api.Node) bool { return n.State == "ready" && !n.Renewing || n.NotRenewed != "" },
		failure: func(r api.Reservation) error {
			if why := r.Nodes[0].NotRenewed; frontend && why != "" {
				return app.Conflict("the frontend of "+r.Name+" keeps its disk: "+why, "mend that, and ask again")
			}
			return nil
		},
	})
}

// confirmReinstall asks before disks are deleted, and names what people have added to them.
func confirmReinstall(ctx context.Context, a *app.App, consent app.Consent, ref string, req api.ReinstallRequest, reinstall app.Change) error {
	nodes, asks := req.Nodes, !consent.Yes && a.AtTerminal()
	if !asks && !consent.DryRun {
		return nil
	}
	r, err := askCluster(ctx, a, ref)
	if err != nil {
		return err
	}
	var lines []string
	switch {
	case !slices.Contains(nodes, api.FrontendName):
	case slices.ContainsFunc(r.Nodes, api.Node.MissesHandover):
		lines = append(lines, "The frontend is not ready, so it loses the queue, the accounting and the kept paths. The homes stay.")
	default:
		lines = append(lines, "The frontend keeps the state of its rolls, such as the queue. Whoever is logged in is cut off.")
	}
	lines = append(lines, fateOfDisks(r, nodes)...)
	if req.AllowDataLoss != "" {
		lines = append(lines, "With --allow-data-loss, an old disk that its store cannot keep is lost, and so may be files of /scratch.")
	}
	updates, err := software.AskNodes(ctx, a, ref, nodes)
	switch {
	case err == nil:
		lines = append(lines, wording.DroppedLines(updates)...)
	case consent.DryRun, ctx.Err() != nil:
		return err
	default: // if the hosts refuse the reinstall too, Obtain reports that
		lines = append(lines, "What people have added to them is not known.")
	}
	for i := range lines {
		lines[i] = app.OneLine(lines[i])
	}
	return consent.Obtain(ctx, a, updates, strings.Join(lines, "\n")+"\nGive them new disks?", "nothing was done", reinstall)
}

// fateOfDisks says which of the nodes' present disks are lost, and which can be taken back.
func fateOfDisks(r api.Reservation, nodes []string) (lines []string) {
	lost := slices.Clone(nodes)
	for _, n := range r.Nodes {
		if i := slices.Index(lost, n.Name); i >= 0 && n.KeepsOldDisk {
			lost = slices.Delete(lost, i, i+1)
			lines = append(lines, "The old disk of "+n.Name+" becomes a deleted volume, which vcnctl volume list --deleted shows and vcnctl volume undelete takes back.")
		}
	}
	if len(lost) > 0 {
		lines = append(lines, fmt.Sprintf("All that is on the disks of %s of %s is deleted, but no home.", progress.SomeNodes(lost), r.Name))
	}
	return lines
}

func askCluster(ctx context.Context, a *app.App, ref string) (api.Reservation, error) {
	return app.Ask(ctx, a, "the cluster", func(c *client.Client) (api.Reservation, error) {
		r, _, err := c.Reservation(ctx, ref, 0, 0)
		return r, err
	})
}
