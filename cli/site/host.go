package site

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

func HostCommand(a *app.App) *cobra.Command {
	return app.Group("host", "Look at the hosts, add some, and take them out of service", "Looks at the hosts of the cluster, adds some, and takes them out of service and back.",
		app.Examples("List the hosts", "vcnctl host list", "Keep new clusters away from one", "vcnctl host cordon h3 --reason 'a fan is loud'"),
		app.ListOf(a, "List the hosts", "Lists the hosts: class, state, free and whole capacity. The memory is what a host offers\nto nodes. Each node takes its own memory of it, and some 140MiB or more of overhead.", "vcnctl host list",
			func(ctx context.Context, c *client.Client) ([]api.Host, error) { return c.ListHosts(ctx) },
			[]string{"NAME", "CLASSES", "STATUS", "RAFT", "CPUS(FREE/ALL)", "MEMORY(FREE/ALL)", "STORAGE(FREE/ALL)", "ACCEL", "NETWORK", "API", "VERSION", "SYSTEM", "DEVICES(FREE/ALL)", "LABELS", "SHARES", "PEER"}, hostRow),
		showHostCommand(a), guestsCommand(a), checkCommand(a), cordonCommand(a), uncordonCommand(a), peerCommand(a), forgetCommand(a), maintenanceCommand(a), drainCommand(a), rebootCommand(a), installCommand(a), pprofCommand(a))
}

// aliveStatus is the Status of a host that answers.
const aliveStatus = "alive"

func hostClasses(h api.Host) string {
	var classes []string
	for _, c := range h.Classes {
		classes = append(classes, string(c))
	}
	return strings.Join(classes, ",")
}

func hostRow(h api.Host) []string {
	status := h.Status
	if h.Cordon != nil {
		status += ",cordoned"
	}
	peer := ""
	if h.PeerBar != nil {
		peer = "barred"
	}
	return []string{h.Name, hostClasses(h), status, h.Raft, fmt.Sprintf("%d/%d", h.FreeCPUs, h.CPUs),
		h.FreeMemory.Short() + "/" + h.Memory.Short(), h.FreeStorage.Short() + "/" + h.Storage.Short(),
		cmp.Or(h.Hypervisor, h.Accel), h.Network, h.APIAddress, versionOf(h), h.System, hostDevices(h), strings.Join(h.Labels, ","), strings.Join(h.Shares, ","), peer}
}

func guestsCommand(a *app.App) *cobra.Command {
	return &cobra.Command{
		Use: "guests HOST", Short: "List the nodes that a host carries",
		Long:    "Lists the nodes on a host, with their clusters and sizes. CPU% is the mean since the node\nstarted, in percent of its cores. vcnctl top shows what a cluster uses now.",
		Example: app.Examples("Who is on it?", "vcnctl host guests h3"),
		Args:    app.ExactArgs(1, "a HOST"), ValidArgsFunction: completeHost(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			ask := func(c *client.Client) ([]api.Guest, error) { return c.Guests(ctx, args[0]) }
			return app.ShowList(ctx, a, "the host", ask, []string{"PROJECT", "CLUSTER", "NODE", "STATE", "CPUS", "MEMORY", "DISK", "CPU%"}, guestRow)
		}),
	}
}

func guestRow(g api.Guest) []string {
	state, load := g.State, ""
	if g.Stopped {
		state = "stopped"
	}
	if c := g.Counters; c != nil {
		if r := c.Since(api.Counters{Time: c.Started, Started: c.Started}); r != nil {
			load = fmt.Sprintf("%.0f", r.CPUPercent)
		}
	}
	return []string{g.Project, g.Cluster, g.Name, state, fmt.Sprint(g.CPUs), api.Quantity(g.MemoryBytes).Short(), api.Quantity(g.DiskBytes).Short(), load}
}

func cordonCommand(a *app.App) *cobra.Command {
	var req api.CordonRequest
	c := &cobra.Command{
		Use: "cordon HOST --reason TEXT", Short: "Keep new clusters away from a host",
		Long: `Keeps everything new away from a host. What runs on it goes on. Reservations that have
not begun move to other hosts within seconds, if these have room; those that cannot
move say so, and keep their place.

Your cordon stays until you lift it, whatever maintenances and reboots do meanwhile.
vcnctl host show lists a host's cordons. To cordon a host that has fallen silent says
that it is switched off: a shutdown of the site then does not wait for its nodes.`,
		Example: app.Examples("A disk is failing", "vcnctl host cordon h3 --reason 'a disk fails'", "Take it back into service", "vcnctl host uncordon h3"),
		Args:    app.ExactArgs(1, "a HOST"), ValidArgsFunction: completeHost(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			return toHost(ctx, a, req.Validate(), func(c *client.Client) (api.Host, error) { return c.Cordon(ctx, args[0], req) },
				func(h api.Host) {
					then := "What runs there goes on."
					if h.KnownOff {
						then = "It counts as switched off, until it is heard again."
					} else if slices.ContainsFunc(h.Cordons, func(c api.HostCordon) bool { return c.Drains }) {
						then = "Its drain goes on."
					}
					fmt.Fprintf(a.Stdout, "Host %s takes no new clusters. %s\n", app.Printable(h.Name), then)
				})
		}),
	}
	c.Flags().StringVar(&req.Reason, "reason", "", "why, for everybody who looks at the hosts")
	return c
}

func uncordonCommand(a *app.App) *cobra.Command {
	var req api.UncordonRequest
	c := &cobra.Command{
		Use: "uncordon HOST", Short: "Let a host take new clusters again",
		Long: `Lifts the operator's cordon of a host, with its drain. The cordons of maintenances and
reboots stay, and the command lists them.

If the operator has no cordon there, it calls off the maintenance or the reboot that has
begun, and says so. It also takes a host back whose reboot has failed.`,
		Example: app.Examples("Its disk was replaced", "vcnctl host uncordon h3 --reason 'new disk'"),
		Args:    app.ExactArgs(1, "a HOST"), ValidArgsFunction: completeHost(a),
		RunE: a.Run(func(ctx context.Context, args []string) error {
			if err := app.FlagErrors(req.Validate()); err != nil {
				return err
			}
			before, err := findHost(ctx, a, args[0])
			if err != nil {
				return err
			}
			if len(before.Cordons) > 1 { // the client may have to repeat the request
				req.Owner = before.Cordons[0].Owner
			}
			uncordon := func(c *client.Client) (api.Host, error) { return c.Uncordon(ctx, args[0], req) }
			return app.Show(ctx, a, "the hosts", uncordon, func(h api.Host) { printUncordoned(a, before, h) })
		}),
	}
	c.Flags().StringVar(&req.Reason, "reason", "", "what has changed, for the events")
	return c
}

// toHost has something done to a host. wrong are the mistakes in its request, by field.
func toHost(ctx context.Context, a *app.App, wrong []api.FieldError, do func(*client.Client) (api.Host, error), say func(api.Host)) error {
	if err := app.FlagErrors(wrong); err != nil {
		return err
	}
	h, err := app.Ask(ctx, a, "the hosts", do)
	if err != nil {
		return err
	}
	return a.Print(h, func() { say(h) })
}

// completeHost completes the name of a host.
func completeHost(a *app.App) cobra.CompletionFunc {
	return app.Complete(a, (*client.Client).ListHosts, func(h api.Host) string { return h.Name })
}

// hostDevices returns the free devices and all devices of each pool of a host.
func hostDevices(h api.Host) string {
	var parts []string
	for pool, free := range h.FreeDevices.All() {
		parts = append(parts, fmt.Sprintf("%s:%d/%d", pool, free, h.InService(pool)))
	}
	return strings.Join(parts, ",")
}
