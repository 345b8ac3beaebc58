package cluster

import (
	"context"
	"time"

	"vcn/internal/pause"
)

// A broadcast costs every host about a dozen packets. When all hosts have news at once, as after a power cut, that
// is thousands of packets for each. Probes then time out, and the suspicions are more news. So in a burst a host
// stops passing adverts on, and exchanges its whole state with a few others instead.
const (
	// burstAdverts is how many recent adverts a host passes on one by one.
	burstAdverts = 8
	// burstExchanges is how many exchanges follow the last advert that a host has not passed on.
	burstExchanges = 3
)

// exchangeEvery returns the time between two exchanges. It grows as they do, so they take the same share of a
// processor at every size.
func exchangeEvery(hosts int) time.Duration {
	return max(gossipIdle, time.Duration(hosts)*turnPerHost)
}

// inBurst reports whether more adverts have come lately than broadcasts should carry.
func (g *gossip) inBurst() bool { return g.recent.Load() > burstAdverts }

// countAdvert notes that an advert was news.
func (g *gossip) countAdvert() {
	g.recent.Add(1)
	pause.Wake(g.counted)
}

// relay passes on a part of another host's advert. Raft peers name the leader, so theirs never wait for an exchange.
func (g *gossip) relay(c chunk, ofPeer bool) {
	if ofPeer || !g.inBurst() {
		g.tell(c)
		return
	}
	g.oweExchanges()
}

// oweExchanges has exchanges carry what broadcasts do not. It never blocks.
func (g *gossip) oweExchanges() {
	g.owed.Store(burstExchanges)
	pause.Wake(g.counted)
}

// exchange lets the count of recent adverts fade, and makes the exchanges that are owed, until ctx ends.
func (g *gossip) exchange(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.counted:
		}
		for g.recent.Load()+g.owed.Load() > 0 && pause.For(ctx, exchangeEvery(g.aliveCount())) {
			g.recent.Add(-(g.recent.Load() + 1) / 2)
			if g.owed.Load() == 0 {
				continue
			}
			g.owed.Add(-1)
			for id, addr := range g.someOthers(1) {
				if _, err := g.list.Join([]string{addr.String()}); err != nil {
					g.n.log.Debug("gossip state not exchanged", "with", id, "err", err)
				}
			}
		}
	}
}
