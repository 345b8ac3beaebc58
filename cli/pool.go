package cli

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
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
	return []string{p.Name, strconv.Itoa(p.Size), strconv.Itoa(p.Free), strconv.Itoa(p.Booked), strings.Join(ranges, ", ")}
}

func (a *app) poolCommand() *cobra.Command {
	add := a.poolChangeCommand((*client.Client).AddToPools, &cobra.Command{
		Use: "add", Short: "Add ranges to the pools (operators)",
		Long: `Adds ranges to the pools: all of them, or none. Clusters can have them at once, so prepare
the network first: switches carry new VLANs on the ports of all hosts, and a new public
network is on the public bridge of all gateways.`,
		Example: examples("More addresses of the same network", "vcnctl pool add --public-pool 192.0.2.100-192.0.2.199/24",
			"Addresses of another network", "vcnctl pool add --public-pool 198.51.100.10-198.51.100.250/24 --public-gateway 198.51.100.1",
			"More VLANs and subnets", "vcnctl pool add --vlans 2000-2999 --subnets 10.128.0.0/10"),
	})
	remove := a.poolChangeCommand((*client.Client).RemoveFromPools, &cobra.Command{
		Use: "remove", Short: "Take added ranges back (operators)",
		Long: `Takes ranges back that vcnctl pool add has added. It refuses while a cluster has an
identifier of one, or if more clusters are booked than the rest would allow.`,
		Example: examples("They were not ours", "vcnctl pool remove --vlans 2000-2999"),
	})
	return group("pool", "Look at the pools of addresses and VLANs, and enlarge them",
		"Each cluster needs a VLAN, a private subnet and a public address. As many clusters can overlap as the smallest pool has.",
		examples("Which pool is short?", "vcnctl pool list"),
		listOf(a, "List the pools (operators)", "Lists the pools. MOST BOOKED is the most clusters that are booked for one instant, from now on.", "vcnctl pool list",
			func(ctx context.Context, c *client.Client) ([]api.Pool, error) { return c.ListPools(ctx) }, poolHeader, poolRow),
		add, remove)
}

func (a *app) poolChangeCommand(change func(*client.Client, context.Context, api.PoolRequest) ([]api.Pool, error), c *cobra.Command) *cobra.Command {
	var req api.PoolRequest
	c.Args = exactly(0, "no arguments")
	c.Flags().StringVar(&req.PublicPool, "public-pool", "", "public addresses for frontends, FIRST-LAST/BITS")
	c.Flags().StringVar(&req.VLANs, "vlans", "", "VLAN IDs, FIRST-LAST")
	c.Flags().StringVar(&req.Subnets, "subnets", "", "network that the clusters' private networks are cut from")
	if c.Use == "add" {
		c.Flags().StringVar(&req.PublicGateway, "public-gateway", "", "gateway of the public addresses, if their network is a new one")
	}
	c.RunE = a.run(func(ctx context.Context, _ []string) error {
		if req == (api.PoolRequest{}) {
			return usage("no range is named", "Give --public-pool, --vlans or --subnets.")
		}
		pools, err := asking(ctx, a, "the pools", func(c *client.Client) ([]api.Pool, error) { return change(c, ctx, req) })
		if p, ok := errors.AsType[*api.Problem](err); ok {
			for i := range p.Errors {
				p.Errors[i].Field = "--" + poolFlags.Replace(p.Errors[i].Field)
			}
		}
		if err != nil {
			return err
		}
		return printList(a, pools, poolHeader, poolRow)
	})
	return c
}
