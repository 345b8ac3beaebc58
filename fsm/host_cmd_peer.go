package fsm

import (
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// HostPeerSet bars a host from the Raft group, or lifts its bar. No other command lifts the bar of a member.
type HostPeerSet struct {
	Host   string
	Allow  bool
	Reason string
	By     string
}

// A bar is no field of its host, because a restore repeats it also for a host that the restored state lacks.
const tabPeerBars table[model.PeerBar] = "peerbars"

var _ = registerTable(tabPeerBars, schema[model.PeerBar]{
	place: 38, since: 8,
	id:     func(b *model.PeerBar) string { return key(b.Host) },
	checks: []func(*View) error{(*View).checkPeerBars},
})

var _ = register[HostPeerSet](TypeHostPeerSet)

func (c HostPeerSet) apply(t *tx) error {
	h, err := t.member(c.Host)
	if err != nil {
		return err
	}
	if err := checkReason(c.Reason, true); err != nil {
		return err
	}
	old, barred := t.PeerBar(h.ID)
	switch {
	case h.Shared:
		return fmt.Errorf("%s is a store, and no host: %w", h.Name, ErrState)
	case c.Allow && h.NeverPeer:
		return fmt.Errorf("host %s has raft.neverPeer in its configuration: %w", h.Name, ErrState)
	case c.Allow && !barred:
		return nil
	case c.Allow:
		t.liftPeerBar(h.ID)
		t.emit("", h.ID, event.HostPeerAllowed{Host: h.Name, By: actorOf(c.By), Reason: c.Reason})
	case old.Cause == model.BarredByOperator && old.Reason == c.Reason:
		return nil
	default:
		t.putPeerBar(model.PeerBar{Host: h.ID, Cause: model.BarredByOperator, Reason: c.Reason, By: clip(c.By), Since: t.now})
		t.emit("", h.ID, event.HostPeerBarred{Host: h.Name, Cause: event.HostBarByOperator, By: actorOf(c.By), Reason: c.Reason})
	}
	return nil
}

// PeerBar returns what keeps a host out of the Raft group.
func (r reader) PeerBar(host string) (model.PeerBar, bool) {
	return get(r, tabPeerBars, key(host))
}

// MayBecomePeer reports whether a host may be given the state. It is false for every host until the bars that a
// restore has lost are back.
func (v *View) MayBecomePeer(host string) bool {
	h, err := v.member(host)
	_, barred := v.PeerBar(host)
	if err != nil || barred || v.AccessUnchecked() {
		return false
	}
	return h.RegisteredItself() && !v.st.expelledAfterRestore(host)
}

func (t *tx) putPeerBar(b model.PeerBar) {
	t.put(tabPeerBars, &b)
	t.state.HostsIndex = t.index
}

func (t *tx) liftPeerBar(host string) {
	if b, ok := first(t.reader, tabPeerBars, "id", key(host)); ok {
		t.del(tabPeerBars, b)
		t.state.HostsIndex = t.index
	}
}

// barAtRegistration bars a host that asks for it, or that is new while the policy says so. old is nil for an unknown host.
func (t *tx) barAtRegistration(old, h *model.Host) {
	if _, barred := t.PeerBar(h.ID); barred {
		return
	}
	m, _ := get(t.reader, tabMeta, theOne)
	isNew := h.RegisteredItself() && (old == nil || !old.RegisteredItself())
	switch {
	case h.NeverPeer:
		t.putPeerBar(model.PeerBar{Host: h.ID, Cause: model.BarredByConfig, Since: t.now})
		t.emit("", h.ID, event.HostPeerBarred{Host: h.Name, Cause: event.HostBarByConfig})
	case isNew && m.Policy.BarNewPeers:
		t.putPeerBar(model.PeerBar{Host: h.ID, Cause: model.BarredByPolicy, Since: t.now})
		t.emit("", h.ID, event.HostPeerBarred{Host: h.Name, Cause: event.HostBarByPolicy})
	}
}

// repeatPeerBar brings back a bar that a restore has lost.
func (t *tx) repeatPeerBar(b *model.PeerBar) (none api.Difference) {
	if b == nil {
		return none
	}
	if _, barred := t.PeerBar(b.Host); barred || t.expelled(b.Host) {
		return none
	}
	t.putPeerBar(*b)
	name := b.Host
	if h, err := t.host(b.Host); err == nil {
		name = h.Name
	}
	return repetition("host", "", name, "it was barred from the Raft group")
}

// repeatBarOfNewPeers brings back the policy that bars new hosts.
func (t *tx) repeatBarOfNewPeers(bars bool) (none api.Difference) {
	m, _ := get(t.reader, tabMeta, theOne)
	if !bars || m.Policy.BarNewPeers {
		return none
	}
	m.Policy = m.Policy.OrDefault()
	m.Policy.BarNewPeers = true
	t.put(tabMeta, &m)
	return repetition("site", "", m.Name, "new hosts were barred from the Raft group")
}

func (v *View) checkPeerBars() error {
	for _, h := range v.Machines() {
		if _, barred := v.PeerBar(h.ID); h.NeverPeer && !barred && h.Status != model.HostForgotten {
			return fmt.Errorf("host %s has raft.neverPeer, and is not barred", h.ID)
		}
	}
	return nil
}
