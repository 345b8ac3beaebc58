package agent

import (
	"context"
	"maps"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/pause"
)

// Nodes whose disks are all on other hosts can be restarted elsewhere when this host is lost, and workers
// with local disks can be replaced. So they use their networks by a lease from the leader, and the kernel
// drops what they send when it has run out. The leader calls a host dead only after its last lease.
// docs/design/agent.md has the reasons.

const (
	// leaseEvery is the time between two questions to the leader, leaseRetry that after a failure.
	leaseEvery = 3 * time.Second
	leaseRetry = 500 * time.Millisecond
	// leaseAnswerMax bounds one question.
	leaseAnswerMax = 3 * time.Second
	// leasePatience is how long an agent that has just started leaves the kernel's leases alone while
	// it gets none of its own. Those that an earlier process got, when it was stopped, have run out by
	// then.
	leasePatience = 10 * time.Minute
)

// lease is what the leader last granted, and what was made of it.
type lease struct {
	wake      chan struct{}
	ask       time.Time                   // when to ask the leader again
	until     time.Time                   // counted from when the leader was asked
	version   uint64                      // of the oldest assignment that may be acted on
	seen      bool                        // this process has looked at the host
	running   []hostops.LeasedNode        // nodes that were last seen on this host
	held      map[hostops.LeasedNode]bool // the kernel has these leases, until the time below
	heldTo    time.Time
	limits    bool                        // the kernel may limit nodes
	vouched   map[hostops.LeasedNode]bool // nodes for which the hosts of their disks answer, until the time below
	vouchedTo time.Time
	renewed   bool   // this process has replaced the leases of earlier ones
	told      bool   // that the last lease has run out
	failed    string // what the kernel last said
}

// restartable reports whether a node may be started on another host when this one is lost. It is
// what fsm.View.MoveRefused says of a node's disks.
func restartable(n model.NodeWork) bool {
	return n.LocalDisk || !slices.ContainsFunc(n.Disks(), model.DiskWork.Local)
}

func leasedNode(n model.NodeWork) hostops.LeasedNode {
	return hostops.LeasedNode{Reservation: n.Reservation, Node: n.Node, Generation: n.Generation}
}

func leasedDomain(d hostops.Domain) hostops.LeasedNode {
	return hostops.LeasedNode{Reservation: d.Reservation, Node: d.Node, Generation: d.Generation}
}

// leaseWaits says what a node waits for that needs a lease and has none.
func (in diffInput) leaseWaits(n model.NodeWork) string {
	if in.leased == nil || !restartable(n) || in.leased[leasedNode(n)] {
		return ""
	}
	return "the leader has not confirmed yet that it may run on this host"
}

// leased returns the nodes that the kernel lets use their networks now; nil if this host knows no
// leases. The caller holds a.mu.
func (a *Agent) leased(now time.Time) map[hostops.LeasedNode]bool {
	switch {
	case a.cfg.Leases == nil:
		return nil
	case now.Before(a.lease.heldTo):
		return a.lease.held
	}
	return map[hostops.LeasedNode]bool{}
}

// sawNodes notes which nodes are on this host. The caller holds a.mu.
func (a *Agent) sawNodes(s seen) {
	var now []hostops.LeasedNode
	for _, d := range s.domains {
		now = append(now, leasedDomain(d))
	}
	slices.SortFunc(now, compareLeased)
	if !a.lease.seen || !slices.Equal(now, a.lease.running) {
		a.lease.seen, a.lease.running = true, now
		pause.Wake(a.lease.wake)
	}
}

func compareLeased(a, b hostops.LeasedNode) int {
	return slices.Compare([]string{a.Reservation, a.Node}, []string{b.Reservation, b.Node})
}

// limited returns the assigned nodes that need a lease, and the nodes on this host that are not
// assigned to it any more: those are silent until they are removed. The caller holds a.mu.
func (a *Agent) limited() (need, silent []hostops.LeasedNode) {
	assigned := map[hostops.LeasedNode]bool{}
	for _, n := range a.assign.Nodes {
		assigned[leasedNode(n)] = true
		if restartable(n) {
			need = append(need, leasedNode(n))
		}
	}
	for _, n := range a.lease.running {
		if !assigned[n] && farewellOf(a.assign, n) < 0 { // its users are to hear it, and it starts nowhere else
			silent = append(silent, n)
		}
	}
	return need, silent
}

// keepLeases looks after the leases of nodes until ctx ends.
func (a *Agent) keepLeases(ctx context.Context) {
	if a.cfg.Leases == nil {
		return
	}
	for ctx.Err() == nil {
		var due <-chan time.Time
		if next := a.LookAtLeases(ctx); next > 0 {
			due = time.After(next)
		}
		select {
		case <-ctx.Done():
		case <-a.lease.wake:
		case <-due:
		}
	}
}

// LookAtLeases asks the leader, if there are nodes that need it, and tells the kernel. It returns after
// how long the next look is due at the latest; 0: after a change of nodes. Whoever calls it instead of Run
// drives time, as with Look.
func (a *Agent) LookAtLeases(ctx context.Context) time.Duration {
	a.mu.Lock()
	need, silent := a.limited()
	limits, ask, seen := a.lease.limits, a.lease.ask, a.lease.seen
	stopped := a.shutdown.stopped
	a.mu.Unlock()
	if stopped { // each further lease or vouch would delay the failover
		return 0
	}
	// The kernel lets all nodes speak that are not named. Before the first look at the host nobody knows which
	// nodes run here and are to be silent, because they run elsewhere by now.
	if !seen || len(need)+len(silent) == 0 && !limits {
		return 0
	}
	if now := time.Now(); len(need) > 0 && !ask.After(now) {
		ask = now.Add(leaseRetry)
		if a.askLease(ctx, false) || a.askStorage(ctx) {
			ask = now.Add(leaseEvery)
		}
	}
	if !a.renewLeases(ctx, time.Since(a.began) > leasePatience) {
		ask = time.Now().Add(leaseRetry)
	}
	a.mu.Lock()
	a.lease.ask = ask
	a.mu.Unlock()
	if len(need) == 0 {
		return leaseEvery
	}
	return max(time.Until(ask), time.Millisecond)
}

// LeasesWait reports whether leases are to be looked at, because nodes have changed since the last time.
func (a *Agent) LeasesWait() bool {
	select {
	case <-a.lease.wake:
		return true
	default:
		return false
	}
}

// askLease asks the leader for a lease. away says that this process ends.
func (a *Agent) askLease(ctx context.Context, away bool) bool {
	a.mu.Lock()
	req := model.LeaseRequest{Away: away, Inherited: !a.lease.renewed}
	a.mu.Unlock()
	asked := time.Now()
	actx, cancel := context.WithTimeout(ctx, leaseAnswerMax)
	defer cancel()
	lasts, version, err := a.cfg.Source.Lease(actx, req)
	a.mu.Lock()
	defer a.mu.Unlock()
	if err == nil {
		a.lease.until, a.lease.version = asked.Add(lasts), version
		if a.lease.told {
			a.log.Info("the leader answers again: nodes get their networks back")
		}
		a.lease.told = false
		return true
	}
	if now := time.Now(); ctx.Err() == nil && !a.lease.told && !now.Before(a.lease.until) && !now.Before(a.lease.vouchedTo) {
		a.lease.told = true
		a.log.Warn("no word from the leader, nor from the hosts of their disks: nodes that may be started on other hosts are cut off from their networks", "err", err)
	}
	return false
}

// renewLeases tells the kernel what was granted. It returns false if that has to be repeated soon.
func (a *Agent) renewLeases(ctx context.Context, patient bool) bool {
	a.mu.Lock()
	need, silent := a.limited()
	until, now := a.lease.until, time.Now()
	live := a.live || a.hold.active() // a leader in recovery grants a lease for the assignment that is held
	current := live && max(a.assign.Version, a.hold.version) >= a.lease.version
	vouched, others := a.lease.vouchedFor(need, now)
	vouchedTo := a.lease.vouchedTo
	ranOut := a.lease.renewed && !now.Before(a.lease.heldTo) // say so again: the kernel's rules may have been flushed
	a.mu.Unlock()
	switch granted := now.Before(until); {
	case len(need) == 0:
	case len(vouched) > 0 && vouchedTo.After(until) && (len(others) == 0 || patient && !granted):
		need, silent, until = vouched, append(silent, others...), vouchedTo
	case granted && !current && (live || !patient):
		// The assignment is older than the grant, and may name nodes that run elsewhere by now. The next
		// one is on its way. Meanwhile the kernel's leases go on as they are, and run out.
		return true
	case !granted && !patient && !ranOut:
		return true // an earlier process may have got leases
	case !granted || !current:
		until = time.Time{}
	}
	err := a.cfg.Leases.Renew(ctx, max(0, time.Until(until)), need, silent)
	if err == nil && now.Before(until) && !time.Now().Before(until) { // this process stood still meanwhile
		err = a.cfg.Leases.Renew(ctx, 0, need, silent)
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	// A node that needs no lease any more stays silent until the kernel has forgotten its last one.
	if err != nil && len(need)+len(silent)+len(a.lease.running) > 0 {
		a.lease.limits, a.lease.heldTo = true, time.Time{} // the kernel may hold anything now
		if ctx.Err() == nil && a.lease.failed != err.Error() {
			a.lease.failed = err.Error()
			a.log.Error("cannot limit the time for which nodes may use their networks; none that needs it is started before", "err", err)
		}
		return false
	}
	a.lease.failed = ""
	a.lease.renewed = true
	held := map[hostops.LeasedNode]bool{}
	for _, n := range need {
		held[n] = true
	}
	if !maps.Equal(held, a.leased(now)) {
		a.poke() // nodes may have waited for it
	}
	a.lease.limits, a.lease.held, a.lease.heldTo = len(need)+len(silent) > 0, held, until
	return true
}

// LeaveLeases is called when the agent ends, by Run or by whoever calls Look. Nodes go on without it for some minutes,
// unless the host shuts down.
func (a *Agent) LeaveLeases(ctx context.Context) {
	if a.cfg.Leases == nil || a.isShuttingDown() {
		return
	}
	a.mu.Lock()
	need, _ := a.limited()
	a.mu.Unlock()
	if len(need) == 0 {
		return
	}
	if !a.askLease(ctx, true) || !a.renewLeases(ctx, false) {
		a.log.Warn("nodes that may be started on other hosts lose their networks in some seconds: the leader could not be told that vcnd is being stopped")
	}
}
