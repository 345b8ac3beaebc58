package cluster

import (
	"context"
	"maps"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/memberlist"

	"vcn/internal/pause"
)

const (
	// gossipIdle is memberlist's own pace of telling news. It wakes up at this pace
	// even when there is nothing to tell.
	gossipIdle = 500 * time.Millisecond
	// spreadEvery is the pace of telling news while there is any.
	spreadEvery = 100 * time.Millisecond
	// spreadTo is how many hosts are told each time.
	spreadTo = 3
	// gossipTo is how many hosts memberlist tells each time. That goes on under congestion, too.
	gossipTo = 2
	// spreadSaved is how many rounds a host can save up. One piece of news takes up to four.
	spreadSaved = 6
	// turnPerHost times the number of hosts is the time in which a host earns one round.
	turnPerHost = 15 * time.Millisecond
)

// tell queues a part of an advert for all hosts.
func (g *gossip) tell(c chunk) { g.broadcast(&queued{c, c.encode()}) }

// broadcast queues a message for all hosts.
func (g *gossip) broadcast(b memberlist.Broadcast) {
	g.queue.QueueBroadcast(b)
	g.unsent.Store(true)
	g.stir()
}

// stir says that there is news to spread. It never blocks.
func (g *gossip) stir() {
	pause.Wake(g.news)
}

// spread sends news to a few hosts at a time until nothing is queued, and sleeps until
// there is more. It pings them: memberlist puts what is queued, its own news too, into
// the packet of each ping.
//
// In a burst, and when its rounds are used up, it leaves the news to memberlist's slower pace. Under
// congestion suspicions fill the packets and the queue never drains, so more pings would only feed it.
func (g *gossip) spread(ctx context.Context) {
	var earned time.Time // when all rounds so far will have been earned
	for {
		select {
		case <-ctx.Done():
			return
		case <-g.news:
		}
		// One entry of the queue is its ballast.
		for more := true; more && !g.inBurst(); more = pause.For(ctx, spreadEvery) && g.queue.NumQueued() > 1 && g.alive.Load() > 1 {
			turn, debt := time.Duration(g.aliveCount())*turnPerHost, max(time.Until(earned), 0)
			if debt > (spreadSaved-1)*turn {
				break
			}
			earned = time.Now().Add(debt + turn)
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
	ids := slices.AppendSeq(make([]string, 0, len(g.hosts)), maps.Keys(g.hosts))
	for ; len(ids) > 0 && len(out) < n; ids = ids[1:] {
		i := rand.IntN(len(ids))
		id, h := ids[i], g.hosts[ids[i]]
		ids[i] = ids[0]
		if addr, err := netip.ParseAddrPort(h.addr); id != g.n.cfg.HostID && h.inGossip && err == nil {
			out[id] = addr
		}
	}
	return out
}
