package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"vcn/internal/pause"
	"vcn/internal/vitals"
)

const (
	// vitalsEvery is how often a host looks at its disk, and the leader at the log of each peer.
	vitalsEvery = 5 * time.Second
	// stalledAfter is how long entries may wait while none is applied.
	stalledAfter = 15 * time.Second
	// laggingAfter is how long a living peer may not follow. Raft pauses for up to ten seconds before it
	// tries a peer again that was away.
	laggingAfter = 30 * time.Second
)

// SetVitals changes what this host gossips about its own work. The lists in it are shared: replace them,
// and do not write to them.
func (n *Node) SetVitals(change func(v *vitals.Vitals)) {
	if err := n.gossip.update(true, func(a *Advert) { change(&a.Vitals) }); err != nil {
		n.log.Warn("advert not updated", "err", err)
	}
}

// watchVitals observes this host's clock and disk and, while it leads, the progress of the log.
func (n *Node) watchVitals(ctx context.Context) {
	disk := diskWatch{dir: n.cfg.DataDir}
	var log logWatch
	for more := true; more; more = pause.For(ctx, vitalsEvery) {
		n.gossip.renewReading()
		g := n.group.Load()
		var fault error
		if g != nil {
			fault = g.disk.failing()
		}
		was := disk.unwritable
		room := disk.look(fault)
		if was == "" && disk.unwritable != "" {
			n.log.Error("this host cannot write to its data directory", "err", disk.unwritable)
		}
		n.SetVitals(func(v *vitals.Vitals) {
			v.Unwritable, v.Room, v.Copies = disk.unwritable, room, n.refused.recent()
		})
		var stalled bool
		var lagging []string
		if g != nil && g.raft.State() == raft.Leader {
			stalled, lagging = log.look(ctx, g)
		} else {
			log = logWatch{}
		}
		n.SetVitals(func(v *vitals.Vitals) { v.Stalled, v.Lagging = stalled, lagging })
	}
}

// logWatch is what the leader saw of the log at its last look.
type logWatch struct {
	last, applied uint64    // indexes
	moved         time.Time // when an entry was last applied, or none waited
	peers         map[string]peerLog
}

type peerLog struct {
	last     uint64
	followed time.Time
}

// look returns whether the log has long stood still with entries waiting, and the peers that do not follow it.
func (w *logWatch) look(ctx context.Context, g *group) (stalled bool, lagging []string) {
	now, last, applied := time.Now(), g.raft.LastIndex(), g.raft.AppliedIndex()
	if w.moved.IsZero() || applied != w.applied || w.last <= applied {
		w.moved = now
	}
	ctx, cancel := context.WithTimeout(ctx, vitalsEvery)
	defer cancel()
	peers := map[string]peerLog{}
	var mu sync.Mutex
	var wg sync.WaitGroup
	for _, s := range g.servers() {
		id := string(s.ID)
		if _, alive := g.n.gossip.addrOf(id); !alive || id == g.n.cfg.HostID {
			continue
		}
		wg.Go(func() {
			p, known := w.peers[id]
			st, err := g.n.fetchStats(ctx, id)
			hears := err == nil && st.LastContactMS >= 0 && st.LastContactMS < vitalsEvery.Milliseconds()
			if !known || hears && (st.LastIndex >= w.last || st.LastIndex > p.last) {
				p = peerLog{st.LastIndex, now}
			}
			mu.Lock()
			defer mu.Unlock()
			if peers[id] = p; now.Sub(p.followed) >= laggingAfter {
				lagging = append(lagging, id)
			}
		})
	}
	wg.Wait()
	w.last, w.applied, w.peers = last, applied, peers
	slices.Sort(lagging)
	return now.Sub(w.moved) >= stalledAfter, lagging
}
