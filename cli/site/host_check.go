package site

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/api/wording"
	"vcn/cli/app"
)

// stopTimeMax bounds the wait for the cluster of a stopped check to go.
const stopTimeMax = time.Minute

func checkCommand(a *app.App) *cobra.Command {
	var req api.HostCheckRequest
	var all, cancel bool
	c := &cobra.Command{
		Use: "check HOST...|--all", Short: "Try the networks, stores and speed of hosts",
		Long: `Sends a frame of full size over each free VLAN to two other hosts, asks for the public router,
and writes to each store. Then it books a small cluster with a worker on each compute host,
with that host's devices, and runs a job. It prints the speeds of the worker beside those of
its host, and names hosts that reach less than half of what comparable ones do.

It also measures latency and bandwidth from each worker to the next, and between their hosts.
A single host gets a second worker on another one that has room. Each core of a worker sends
one stream, up to 16, so a fast network needs --cpus.

The check cordons nothing, and removes its cluster, also after Ctrl-C. The doctor repeats a
host's problems until its next check. The exit status is 1 unless all hosts have passed.`,
		Example: app.Examples("A new site", "vcnctl host check --all", "After a change at a switch", "vcnctl host check h3 --quick",
			"A network of 100 Gbit/s", "vcnctl host check --all --cpus 16",
			"A large worker with its GPUs", "vcnctl host check g1 --cpus 16 --dedicated --rolls nvidia"),
		ValidArgsFunction: completeHost(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if req.Hosts = args; cancel && len(args) > 0 {
				return app.Usage("--cancel takes no HOST", "It stops the running check, with all its hosts")
			} else if !cancel && all == (len(args) > 0) {
				return app.Usage("want either a HOST or --all", "vcnctl host list shows the hosts")
			}
			return a.WithClient(ctx, func(c *client.Client) error {
				checks, err := c.HostChecks(ctx)
				switch {
				case err != nil:
				case cancel:
					return cancelCheck(ctx, a, c, checks)
				default:
					checks, err = runCheck(ctx, a, c, req)
				}
				if err != nil {
					return err
				}
				return showChecks(a, checks)
			})
		}),
	}
	fl := c.Flags()
	fl.BoolVar(&all, "all", false, "check all hosts")
	fl.BoolVar(&req.Quick, "quick", false, "check only networks, stores and images, and book no cluster")
	fl.IntVar(&req.CPUs, "cpus", 0, "cores of each worker (default 1, or 2 with --dedicated)")
	fl.Var((*app.QuantityValue)(&req.Memory), "memory", "memory of each worker (default: 512MiB for each core, and 2GiB more for each device)")
	fl.BoolVar(&req.Dedicated, "dedicated", false, "give each worker whole cores to itself, and huge pages")
	fl.StringSliceVar(&req.Rolls, "rolls", nil, "rolls beside slurm, such as nvidia, with commas")
	fl.BoolVar(&cancel, "cancel", false, "stop the running check")
	for _, name := range []string{"quick", "cpus", "memory", "dedicated", "rolls"} {
		c.MarkFlagsMutuallyExclusive("cancel", name)
	}
	return c
}

func runCheck(ctx context.Context, a *app.App, c *client.Client, req api.HostCheckRequest) ([]api.HostCheck, error) {
	done := a.Patience("the check")
	started, err := c.CheckHosts(context.WithoutCancel(ctx), req) // without its id it could not be stopped
	if done(); err != nil {
		return nil, err
	}
	checks, err := awaitCheck(ctx, a, c, started[0].ID)
	switch {
	case ctx.Err() != nil:
		if err := cancelCheck(context.WithoutCancel(ctx), a, c, started); err != nil {
			return nil, app.Interrupted("interrupted; the check may not have ended yet", "vcnctl host check --cancel stops it")
		}
		return nil, context.Cause(ctx)
	case err == nil && len(checks) < len(started):
		return nil, app.Conflict("the check has ended without a result: somebody stopped it, or another host took the lead", "Run it again")
	}
	return checks, err
}

// awaitCheck returns the results of a check once it has ended, and says its steps.
func awaitCheck(ctx context.Context, a *app.App, c *client.Client, id string) ([]api.HostCheck, error) {
	note := a.NoteChanges()
	for range app.Poll(ctx, a.PollEvery) {
		checks, err := c.HostChecks(ctx)
		checks = slices.DeleteFunc(checks, func(c api.HostCheck) bool { return c.ID != id })
		if err != nil || len(checks) == 0 || checks[0].State != api.CheckRunning {
			return checks, err
		}
		note("%s", checks[0].Step)
	}
	return nil, context.Cause(ctx)
}

func cancelCheck(ctx context.Context, a *app.App, c *client.Client, checks []api.HostCheck) error {
	i := slices.IndexFunc(checks, func(c api.HostCheck) bool { return c.State == api.CheckRunning })
	if i < 0 {
		a.Note("no check is running")
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, stopTimeMax)
	defer cancel()
	err := c.StopHostCheck(ctx, checks[i].ID)
	if err == nil || app.IsNotFound(err) { // it may have ended meanwhile
		_, err = awaitCheck(ctx, a, c, checks[i].ID)
	}
	if err == nil {
		a.Note("the check is stopped")
	}
	return err
}

// showChecks prints them, and is the exit status 1 unless all have passed.
func showChecks(a *app.App, checks []api.HostCheck) error {
	hosts := map[string][]string{} // by verdict
	for _, c := range checks {
		if hosts[string(c.State)] = append(hosts[string(c.State)], c.Host); len(c.Slow) > 0 {
			hosts["slow"] = append(hosts["slow"], c.Host)
		}
	}
	err := a.Print(api.List[api.HostCheck]{Items: checks}, func() {
		for _, c := range checks {
			fmt.Fprintln(a.Stdout, app.Printable(fmt.Sprintf("%s: %s (%s)\n%s", c.Host, c.State, a.ClockTime(c.Time), checkText(c))))
		}
		for _, verdict := range slices.Sorted(maps.Keys(hosts)) {
			fmt.Fprintln(a.Stdout, app.Printable(wording.Capital(verdict)+": "+strings.Join(hosts[verdict], ", ")))
		}
	})
	if err == nil && len(hosts[string(api.CheckPassed)]) < len(checks) {
		return &app.SilentExit{Code: 1}
	}
	return err
}

func checkText(c api.HostCheck) string {
	var b strings.Builder
	list := func(label string, lines ...string) {
		for _, line := range lines {
			fmt.Fprintf(&b, "  %-8s %s\n", label, line)
		}
	}
	list("ok", c.Passed...)
	for _, p := range c.Problems {
		list("FAILED", p.Problem+": "+p.Remedy)
	}
	list("skipped", c.Skipped...)
	list("SLOW", c.Slow...)
	list("note", c.Notes...)
	var rows [][]string
	for _, f := range c.FigureRows() {
		rows = append(rows, []string{f.Label, f.Node, f.Host, f.Ratio})
	}
	if len(rows) > 0 {
		for line := range strings.Lines(app.RenderTable([]string{"FIGURE", "NODE", "HOST", "RATIO"}, rows)) {
			b.WriteString("  " + line)
		}
	}
	return b.String()
}
