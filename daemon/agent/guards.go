package agent

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

// bindCards lets the frontends of the newest assignment use their public addresses. A failure stops nothing else: a
// frontend that starts without its guard is cut off from the public network, and the next look tries again.
func (a *Agent) bindCards(ctx context.Context) {
	a.binding.Lock() // or older rules could replace newer ones
	defer a.binding.Unlock()
	a.mu.Lock()
	as, outdated := a.assign, a.restored && !a.live
	a.mu.Unlock()
	if a.cfg.Guards == nil || as.Host == "" || outdated { // running frontends stay as they are
		return
	}
	var cards []hostops.PublicCard
	for _, n := range as.Nodes {
		if n.PublicMAC == "" {
			continue
		}
		c := as.Clusters[n.Reservation]
		for _, row := range c.Nodes {
			if row.Name == n.Node && row.PublicIP != "" {
				cards = append(cards, hostops.PublicCard{Node: leasedNode(n), MAC: n.PublicMAC, Address: row.PublicIP, Closed: perimeterOf(c.Closed), NAT: a.natOf(c, as.OffLimits)})
			}
		}
	}
	if err := a.cfg.Guards.Bind(ctx, cards); err != nil && ctx.Err() == nil {
		a.log.Error("a frontend's public card may be unguarded or cut off", "err", err)
	}
}

// publicBridge returns the bridge for the public NIC of a cluster's frontend. It is empty if this host lacks that bridge.
func (a *Agent) publicBridge(c model.ClusterWork) string {
	if c.BehindNAT {
		return hostops.NATBridge
	}
	return a.cfg.PublicBridge
}

// natOf describes the network of a frontend behind NAT. It returns nil for other frontends.
func (a *Agent) natOf(c model.ClusterWork, offLimits []model.AddressRange) *hostops.NAT {
	if !c.BehindNAT {
		return nil
	}
	router, _ := netip.ParseAddr(c.PublicGateway) // Bind refuses an invalid one
	nat := &hostops.NAT{Router: netip.PrefixFrom(router, c.PublicBits)}
	for _, r := range offLimits {
		first, _ := netip.ParseAddr(r.First)
		last, _ := netip.ParseAddr(r.Last)
		if first.Is4() { // frontends have no IPv6
			nat.OffLimits = append(nat.OffLimits, hostops.AddressRange{First: first, Last: last})
		}
	}
	for _, server := range a.cfg.Site.Resolvers {
		if address, _ := netip.ParseAddr(server); address.Is4() {
			nat.Resolvers = append(nat.Resolvers, address)
		}
	}
	return nat
}

func perimeterOf(p *api.Perimeter) *hostops.Perimeter {
	if p == nil {
		return nil
	}
	rules := func(all []api.Rule) (out []hostops.Rule) {
		for _, r := range all {
			out = append(out, hostops.Rule{Net: r.Net, Ports: hostops.Ports(r.Ports)})
		}
		return out
	}
	return &hostops.Perimeter{Reach: rules(p.Reach), From: rules(p.From)}
}

// reachableResolvers leaves out the name servers that a cluster cannot reach, so that its lookups fail at once.
func reachableResolvers(all []string, closed *api.Perimeter) []string {
	return slices.DeleteFunc(slices.Clone(all), func(server string) bool {
		address, _ := netip.ParseAddr(server) // no rule has the zero address
		return !perimeterOf(closed).Reaches("udp", netip.AddrPortFrom(address, 53))
	})
}

const clocksEvery = time.Minute

// setClocks gives this host's time to frontends that may reach no time server. Workers follow their frontend.
func (a *Agent) setClocks(ctx context.Context) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, clocksEvery/4)
	defer cancel()
	a.mu.Lock()
	as := a.assign
	a.mu.Unlock()
	var setting sync.WaitGroup
	defer setting.Wait()
	for _, n := range as.Nodes {
		if c := as.Clusters[n.Reservation]; n.Frontend && askable(n) && c.Closed != nil && !slices.Contains(c.Closed.Reach, api.Everywhere) {
			setting.Go(func() {
				if err := a.cfg.Clocks.SetClock(ctx, leasedNode(n)); err != nil && !errors.Is(err, hostops.ErrNotFound) && !errors.Is(err, hostops.ErrNoAgent) {
					a.log.Warn("cannot set the clock of a closed cluster", "cluster", c.Name, "err", err)
				}
			})
		}
	}
	return clocksEvery
}
