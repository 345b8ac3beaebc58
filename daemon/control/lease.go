package control

import (
	"context"
	"fmt"
	"sync"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
)

// A host may let its nodes use their networks as long as it has a lease from the leader. The leader
// calls no host dead before its last lease has run out. So whatever is started elsewhere, because its
// host is called dead, finds its addresses free. While nobody leads, the hosts of a node's disks answer instead:
// docs/design/agent.md describes that, and the host's side.

const (
	// leaseLasts is counted by the host from when it asked, so it is over there before it is here.
	leaseLasts = 10 * time.Second
	// leaseMargin covers clocks that run at different speeds.
	leaseMargin = 3 * time.Second
	// awayLasts is the lease of a host whose vcnd is being stopped. The state keeps it for longer, as
	// clocks are set now and then.
	awayLasts  = 10 * time.Minute
	awayMargin = time.Minute
	// awayAnswered is how long after that a request of the stopped vcnd may still be under way.
	awayAnswered = 20 * time.Second
)

// leases is what this host granted in its term.
type leases struct {
	mu    sync.Mutex
	since time.Time            // the begin of the term; zero: this host does not lead
	last  map[string]time.Time // by host
	// barred hosts get no lease, because they are about to be called dead or left.
	barred map[string]bool
}

// begin starts a term. An earlier leader may have granted leases until this moment.
func (l *leases) begin(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.since, l.last, l.barred = now, map[string]time.Time{}, map[string]bool{}
}

// end ends the term.
func (l *leases) end() { l.begin(time.Time{}) }

// termAge returns for how long this host has led; 0 if it does not lead.
func (l *leases) termAge() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.since.IsZero() {
		return 0
	}
	return time.Since(l.since)
}

// grant notes a lease that begins now, and returns when the one before began. ok is false if the host
// gets none.
func (l *leases) grant(host string, now time.Time) (before time.Time, ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.since.IsZero() || l.barred[host] {
		return before, false
	}
	before = l.last[host]
	l.last[host] = now
	return before, true
}

// bar keeps a host from further leases. It returns whether its last one has run out.
func (l *leases) bar(host string, now time.Time) (over bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.barred[host] = true
	last, ok := l.last[host]
	if !ok {
		last = l.since
	}
	return now.Sub(last) >= leaseLasts+leaseMargin
}

// allow lets a host get leases again.
func (l *leases) allow(host string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.barred, host)
}

// Lease grants a host that its nodes may use their networks: for how long from when it asked, and by
// assignments of which version at least. A host that says that its vcnd is being stopped gets a lease
// for some minutes: its nodes go on, and are not started elsewhere.
func (c *Control) Lease(ctx context.Context, host string, req model.LeaseRequest) (lasts time.Duration, version uint64, err error) {
	before, ok := c.leases.grant(host, time.Now())
	if !ok {
		return 0, 0, refuse(api.CodeConflict, "this host does not lead, or is about to call the asking one dead", "ask again in a moment")
	}
	if c.cfg.Verify != nil {
		if err := c.cfg.Verify(ctx); err != nil {
			return 0, 0, refuse(api.CodeNoLeader, "this host does not lead any more: "+err.Error(), "ask again in a moment")
		}
	}
	v := c.cfg.State.View()
	h, ok := v.Host(host)
	if !ok || h.Status != model.HostAlive {
		return 0, 0, refuse(api.CodeConflict, fmt.Sprintf("host %s is not known as alive", host), "it is as soon as the others have seen it for a moment")
	}
	if v.InCensus() || v.InRecovery() && !c.answers.isConfirmed(host) { // a node of this host may have been started elsewhere in the time that the state has missed
		return 0, 0, refuse(api.CodeConflict, "the control state was restored, and it is not known yet whether nodes of this host run elsewhere", "ask again in a moment")
	}
	set := fsm.HostStatusSet{Host: host, Status: model.HostAlive}
	switch {
	case req.Away:
		set.Away = c.now().Add(awayLasts + awayMargin)
		lasts = c.longLeaseUntil(set.Away)
		if _, err := c.apply(ctx, set); err != nil {
			return 0, 0, problem(err)
		}
		return lasts, v.AssignmentVersion(host), nil
	case req.Inherited:
		// A host that hears no answers asks again and again, and keeps its long lease.
	case !h.Away.IsZero() && time.Since(before) < leaseLasts && c.now().Sub(h.Away) > awayAnswered-awayLasts-awayMargin:
		// It is back, and has replaced its long lease by the one before this.
		if _, err := c.apply(ctx, set); err != nil {
			return 0, 0, problem(err)
		}
	}
	return leaseLasts, v.AssignmentVersion(host), nil
}

// longLeaseUntil returns the length of a lease that is over at a time, also if the leader's clock is behind and is then
// set right.
func (c *Control) longLeaseUntil(end time.Time) time.Duration {
	_, now := c.medianClocks()
	return min(max(end.Sub(now)-awayMargin/2, leaseLasts), awayLasts)
}

// longLeaseInDoubt reports whether the long lease of a host is over by the leader's clock, and not by those of the other
// hosts. The leader's clock gets ahead by at most clockJumpMax without their consent, which bounds the doubt.
func (c *Control) longLeaseInDoubt(h model.Host) bool {
	overFor := c.now().Sub(h.Away)
	if overFor < 0 || overFor > clockJumpMax {
		return false
	}
	now, _ := c.medianClocks()
	return h.Away.Sub(now) > awayMargin/2
}
