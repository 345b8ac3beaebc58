package control

import (
	"context"
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/vitals"
)

const (
	// deadAfter is how long gossip must say that a host is dead, suspect or unknown before the
	// state says so. A restart takes a few seconds, and is no reason to call the host's nodes
	// lost and their clusters degraded.
	deadAfter = 15 * time.Second
	// bootWaitMax is the longest wait for the next host while a site starts.
	bootWaitMax = 5 * time.Minute
	// unseen is gossip's status of a host that it has not seen since this vcnd started.
	unseen = "unknown"
	// poweredDown replaces gossip's status of a host that has stopped its nodes for a reboot or power-off.
	// Such a host is dead as soon as its lease is over.
	poweredDown = "powered down"
	// aliveAfter is how long a dead host must be alive again before the state says so.
	aliveAfter = time.Second
	// hostWatchEvery is how often the leader looks while a host's status is in doubt, or gossip
	// cannot tell of changes.
	hostWatchEvery = time.Second
)

// hostSight is what the leader has seen of one host lately.
type hostSight struct {
	status string // of gossip, normalized
	since  time.Time
}

// hostWatch decides which statuses of hosts the state should have. Its memory begins with the
// term, so a new leader waits the full time before it calls a host dead.
type hostWatch struct {
	c         *Control
	seen      map[string]hostSight
	copies    []vitals.Copy   // that have their event
	shutdowns map[string]bool // hosts whose shutdown has its events

	awaited int       // unseen hosts that the state has as alive
	arrival time.Time // when they last became fewer, or the wait began
}

// booting reports whether unseen hosts may still be starting. After a power cut the leader is among the first to
// be up. Many missing hosts are more likely late than dead, so each adds deadAfter to the wait for the next one.
func (w *hostWatch) booting(hosts []model.Host, gossip map[string]string, now time.Time) bool {
	awaited := 0
	for _, h := range hosts {
		if h.Status == model.HostAlive && gossip[h.ID] == unseen {
			awaited++
		}
	}
	if awaited < w.awaited || w.awaited == 0 {
		w.arrival = now
	}
	w.awaited = awaited
	return now.Sub(w.arrival) < min(time.Duration(awaited)*deadAfter, bootWaitMax)
}

// look returns the statuses to set, in the order of hosts.
func (w *hostWatch) look(hosts []model.Host, members []Member, now time.Time) []fsm.HostStatusSet {
	gossip := map[string]string{}
	for _, m := range members {
		gossip[m.HostID] = m.Status
		if m.Shutdown == vitals.NodesStopped {
			gossip[m.HostID] = poweredDown
		}
	}
	known, booting := map[string]bool{}, w.booting(hosts, gossip, now)
	var out []fsm.HostStatusSet
	for _, h := range hosts {
		if h.Status == model.HostForgotten {
			continue
		}
		known[h.ID] = true
		s := normal(gossip[h.ID])
		old, ok := w.seen[h.ID]
		if !ok || old.status != s {
			old = hostSight{s, now}
			w.seen[h.ID] = old
		}
		switch {
		case s == h.Status && s == model.HostAlive:
			w.c.leases.allow(h.ID)
		case s == h.Status || now.Sub(old.since) < patience(gossip[h.ID]):
		case booting && gossip[h.ID] == unseen:
		case s == model.HostAlive || w.c.leases.bar(h.ID, time.Now()):
			out = append(out, fsm.HostStatusSet{Host: h.ID, Status: s, Away: h.Away})
		}
	}
	for id := range w.seen {
		if !known[id] {
			delete(w.seen, id)
		}
	}
	return out
}

// normal turns a status of gossip into one of the state's three. A host counts as dead if gossip
// does not know it, or if it says itself that it cannot see what it runs.
func normal(gossip string) string {
	switch gossip {
	case model.HostAlive, model.HostLeft:
		return gossip
	}
	return model.HostDead
}

func patience(status string) time.Duration {
	switch status {
	case model.HostLeft, poweredDown:
		return 0
	case model.HostAlive:
		return aliveAfter
	}
	return deadAfter
}

// wakes lets changes of hosts wake the task once per hostWatchEvery. Many hosts may register together.
// The beginning of a rotation wakes it, too.
func (w *hostWatch) wakes(v *fsm.View, last lastRound) time.Duration {
	return max(min(onHosts(v, last), nowIf(!last.polls && v.Keyring().Phase != "")), time.Until(last.ended.Add(hostWatchEvery)))
}

// round keeps the statuses of hosts, records when the cluster of hosts has formed, raises the
// log's format, and takes the steps of a rotation.
func (w *hostWatch) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	c := w.c
	// Patience is a length of time, so a wall clock that jumps must not change it.
	members := c.cfg.Members.Members()
	w.announceShutdowns(ctx, v, members)
	for _, cmd := range w.look(v.Machines(), withoutOldHosts(v, members), time.Now()) {
		if _, err := c.apply(ctx, cmd); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("cannot set host status", "peer", cmd.Host, "status", cmd.Status, "err", err)
		} else if cmd.Status == model.HostAlive {
			c.leases.allow(cmd.Host)
		}
	}
	if m, ok := v.Meta(); ok && !m.Formed && c.cfg.Members.Voters() >= m.Expect {
		if _, err := c.apply(ctx, fsm.Formed{}); err != nil && ctx.Err() == nil {
			c.cfg.Log.Warn("say that the cluster has formed", "err", err)
		}
	}
	c.raiseFormat(ctx, c.cfg.State.View()) // with the hosts that have just returned
	c.tellCopies(ctx, w, members)
	err = c.advanceRotation(ctx, c.cfg.State.View())
	v = c.cfg.State.View()
	if m, ok := v.Meta(); !ok || !m.Formed || w.inDoubt(v.Machines()) || v.Format() < fsm.FormatReads || v.Keyring().Phase != "" {
		next.Poll = hostWatchEvery
	}
	return next, err
}

// tellCopies writes one event for each refused copy that living hosts gossip.
func (c *Control) tellCopies(ctx context.Context, w *hostWatch, members []Member) {
	var told []vitals.Copy
	for _, m := range members {
		for _, cp := range m.Copies {
			if m.Status != model.HostAlive || slices.Contains(told, cp) {
				continue
			}
			if _, known := c.cfg.State.View().Host(cp.Host); known && !slices.Contains(w.copies, cp) {
				if _, err := c.apply(ctx, fsm.HostCopyRefused{Host: cp.Host, Address: cp.Address}); err != nil {
					c.cfg.Log.Debug("cannot tell of a refused copy", "peer", cp.Host, "err", err)
					continue // the next look tries again
				}
			}
			told = append(told, cp)
		}
	}
	w.copies = told
}

// inDoubt reports whether gossip and the state differ about a host.
func (w *hostWatch) inDoubt(hosts []model.Host) bool {
	return slices.ContainsFunc(hosts, func(h model.Host) bool { return h.Status != model.HostForgotten && w.seen[h.ID].status != h.Status })
}
