package site

import (
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
)

var (
	poolHeader = []string{"POOL", "SIZE", "FREE NOW", "MOST BOOKED", "RANGES"}
	poolFlags  = strings.NewReplacer("publicPool", "public-pool", "publicGateway", "public-gateway")
)

func poolRow(p api.Pool) []string {
	var ranges []string
	for _, r := range p.Ranges {
		ranges = append(ranges, r.String())
	}
	for _, r := range p.Retiring {
		ranges = append(ranges, r.String())
	}
	return []string{p.Name, strconv.Itoa(p.Size), strconv.Itoa(p.Free), strconv.Itoa(p.Booked), strings.Join(ranges, ", ")}
}

func PoolCommand(a *app.App) *cobra.Command {
	add := poolChangeCommand(a, (*client.Client).AddToPools, &cobra.Command{
		Use: "add", Short: "Add ranges to the pools (operators)",
		Long: `Adds ranges to the pools: all of them, or none. Clusters can have them at once, so prepare
the network first: switches carry new VLANs on the ports of all hosts, and a new public
network is on the public bridge of all gateways.`,
		Example: app.Examples("More addresses of the same network", "vcnctl pool add --public-pool 192.0.2.100-192.0.2.199/24",
			"Addresses of another network", "vcnctl pool add --public-pool 198.51.100.10-198.51.100.250/24 --public-gateway 198.51.100.1",
			"More VLANs and subnets", "vcnctl pool add --vlans 2000-2999 --subnets 10.128.0.0/10"),
	})
	remove := poolChangeCommand(a, (*client.Client).RemoveFromPools, &cobra.Command{
		Use: "remove", Short: "Take added ranges back (operators)",
		Long: `Takes ranges back that vcnctl pool add has added. It refuses while a cluster has an
identifier of one, or if more clusters are booked than the rest would allow. For other
ranges, and for those in use, see vcnctl pool retire.`,
		Example: app.Examples("They were not ours", "vcnctl pool remove --vlans 2000-2999"),
	})
	return app.Group("pool", "Look at the pools of addresses and VLANs, and change them",
		"Each cluster needs a VLAN, a private subnet and a public address. As many clusters can overlap as the smallest pool has.",
		app.Examples("Which pool is short?", "vcnctl pool list"),
		app.ListOf(a, "List the pools (operators)", "Lists the pools. MOST BOOKED is the most clusters that are booked for one instant, from now on.", "vcnctl pool list",
			func(ctx context.Context, c *client.Client) ([]api.Pool, error) { return c.ListPools(ctx) }, poolHeader, poolRow),
		add, remove, poolRetireCommand(a), poolSetCommand(a))
}

func poolRetireCommand(a *app.App) *cobra.Command {
	retire := func(c *client.Client, ctx context.Context, req api.PoolRequest) ([]api.Pool, error) {
		before, err := c.ListPools(ctx)
		if err != nil {
			return nil, err
		}
		after, err := c.RetireFromPools(ctx, req)
		if err == nil && slices.EqualFunc(before, after, func(p, q api.Pool) bool { return p.Size == q.Size }) {
			a.Note("nothing has changed: the pools give out none of these")
		}
		return after, err
	}
	return poolChangeCommand(a, retire, &cobra.Command{
		Use: "retire", Short: "Take ranges, or parts of them, out of use (operators)",
		Long: `Retires any part of the pools, also of the ranges of vcnd init. It gives out nothing new, and
goes when it is free. Clusters keep what they have, and addresses that were promised to them.
It refuses if more clusters are booked than the rest would allow. vcnctl pool add undoes it.

A flag may also name one VLAN, one address, or a network.`,
		Example: app.Examples("All addresses of a network", "vcnctl pool retire --public-pool 192.0.2.0/24",
			"One VLAN", "vcnctl pool retire --vlans 105"),
	})
}

func poolSetCommand(a *app.App) *cobra.Command {
	var req api.PoolGatewayRequest
	cmd := &cobra.Command{
		Use: "set", Short: "Change the router of a public network (operators)",
		Long: `Sets the gateway of the public network that the address is in. A frontend that runs keeps
the old one until vcnctl node restart, so let both work until then.`,
		Example: app.Examples("The router has a new address", "vcnctl pool set --public-gateway 192.0.2.254"),
		Args:    app.ExactArgs(0, "no arguments"),
	}
	cmd.Flags().StringVar(&req.PublicGateway, "public-gateway", "", "address of the new router")
	cmd.RunE = a.Run(func(ctx context.Context, _ []string) error {
		if req.PublicGateway == "" {
			return app.Usage("no router is named", "Give --public-gateway.")
		}
		err := changePools(ctx, a, func(c *client.Client) ([]api.Pool, error) { return c.SetPoolGateway(ctx, req) })
		if err == nil {
			a.Note("frontends that run keep their gateway until vcnctl node restart; vcnctl events names them")
		}
		return err
	})
	return cmd
}

func poolChangeCommand(a *app.App, change func(*client.Client, context.Context, api.PoolRequest) ([]api.Pool, error), c *cobra.Command) *cobra.Command {
	var req api.PoolRequest
	c.Args = app.ExactArgs(0, "no arguments")
	c.Flags().StringVar(&req.PublicPool, "public-pool", "", "public addresses for frontends, FIRST-LAST/BITS")
	c.Flags().StringVar(&req.VLANs, "vlans", "", "VLAN IDs, FIRST-LAST")
	c.Flags().StringVar(&req.Subnets, "subnets", "", "network that the clusters' private networks are cut from")
	if c.Use == "add" {
		c.Flags().StringVar(&req.PublicGateway, "public-gateway", "", "gateway of the public addresses, if their network is a new one")
	}
	c.RunE = a.Run(func(ctx context.Context, _ []string) error {
		if req == (api.PoolRequest{}) {
			return app.Usage("no range is named", "Give --public-pool, --vlans or --subnets.")
		}
		return changePools(ctx, a, func(c *client.Client) ([]api.Pool, error) { return change(c, ctx, req) })
	})
	return c
}

// changePools makes a change, and prints the pools.
func changePools(ctx context.Context, a *app.App, change func(*client.Client) ([]api.Pool, error)) error {
	pools, err := app.Ask(ctx, a, "the pools", change)
	if p, ok := errors.AsType[*api.Problem](err); ok {
		for i := range p.Errors {
			p.Errors[i].Field = "--" + poolFlags.Replace(p.Errors[i].Field)
		}
	}
	if err != nil {
		return err
	}
	return app.PrintList(a, pools, poolHeader, poolRow)
}

func LeaseCommand(a *app.App) *cobra.Command {
	return app.Group("lease", "Look at leased identifiers", "Looks at the VLANs, subnets and addresses that reservations hold.", app.Examples("List the leases", "vcnctl lease list"),
		app.ListOf(a, "List the leases", "Lists the VLANs, subnets and addresses that reservations hold, and the public\naddresses that are kept for them (vcnctl reserve --keep-address).", "vcnctl lease list",
			func(ctx context.Context, c *client.Client) ([]api.Lease, error) { return c.ListLeases(ctx) },
			[]string{"KIND", "VALUE", "RESERVATION", "NODE", "KEPT UNTIL"},
			func(l api.Lease) []string {
				until := ""
				if !l.KeptUntil.IsZero() {
					until = a.ClockTime(l.KeptUntil)
				}
				return []string{l.Kind, l.Value, l.Reservation, l.Node, until}
			}))
}
