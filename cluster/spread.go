package cluster

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"vcn/internal/pause"
)

const (
	// gossipIdle is memberlist's own pace of telling news. It wakes up at this pace
	// even when there is nothing to tell.
	gossipIdle = 500 * time.Millisecond
	// spreadEvery is the pace of telling news while there is any.
	spreadEvery = 100 * time.Millisecond
	// spreadTo is how many hosts are told each time, as many as memberlist tells.
	spreadTo = 3
)

// tell queues a part of an advert for all hosts.
func (g *gossip) tell(c chunk) {
	g.queue.QueueBroadcast(&queued{c, c.encode()})
	g.stir()
}

// stir says that there is news to spread. It never blocks.
func (g *gossip) stir() {
	pause.Wake(g.news)
}

// spread sends news to a few hosts at a time until nothing is queued, and sleeps until
// there is more. It pings them: memberlist puts what is queued, its own news too, into
// the packet of each ping.
func (g *gossip) spread(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.news:
		}
		// One entry of the queue is its ballast.
		for more := true; more; more = pause.For(ctx, spreadEvery) && g.queue.NumQueued() > 1 && g.alive.Load() > 1 {
			for id, addr := range g.someOthers(spreadTo) {
				g.n.spawn(func() { _, _ = g.list.Ping(id, net.UDPAddrFromAddrPort(addr)) })
			}
		}
	}
}

// someOthers returns up to n hosts that gossip finds alive, with their addresses. (Rows of
// memberlist's own list change while they are read.)
func (g *gossip) someOthers(n int) map[string]netip.AddrPort {
	g.mu.Lock()
	defer g.mu.Unlock()
	out := map[string]netip.AddrPort{}
	ids := slices.Collect(maps.Keys(g.hosts))
	rand.Shuffle(len(ids), func(i, j int) { ids[i], ids[j] = ids[j], ids[i] })
	for _, id := range ids {
		h := g.hosts[id]
		addr, err := netip.ParseAddrPort(h.addr)
		if id != g.n.cfg.HostID && h.inGossip && err == nil && len(out) < n {
			out[id] = addr
		}
	}
	return out
}
