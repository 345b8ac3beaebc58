package fsm

import (
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

// wantBar checks the cause of a host's bar. An empty one means that the host may become a peer.
func (w *world) wantBar(host string, cause model.PeerBarCause) {
	w.t.Helper()
	v := w.f.View()
	if bar, _ := v.PeerBar(host); bar.Cause != cause || v.MayBecomePeer(host) != (cause == "") {
		w.t.Fatalf("host %s has the bar %+v and may become a peer: %v; want the cause %q", host, bar, v.MayBecomePeer(host), cause)
	}
}

func neverPeerHost(id string) model.Host {
	h := testHost(id, api.ClassCompute)
	h.NeverPeer = true
	return h
}

func (w *world) barNewPeers() {
	p := Policy{}.OrDefault()
	p.BarNewPeers = true
	w.must(PolicySet{Policy: p})
}

func TestOnlyAnOperatorLiftsTheBarThatAHostAskedFor(t *testing.T) {
	w := formed(t)
	w.must(HostRegister{neverPeerHost("x")})
	w.wantBar("x", model.BarredByConfig)
	w.refusedWith(ErrState, HostPeerSet{Host: "x", Allow: true})

	w.must(HostRegister{testHost("x", api.ClassCompute)})
	w.wantBar("x", model.BarredByConfig)

	w.must(HostPeerSet{Host: "x", Allow: true})
	w.must(HostRegister{testHost("x", api.ClassCompute)})
	w.wantBar("x", "")
}

func TestAHostOfAnEarlierReleaseIsBarredWhenItRegistersInTheNewFormat(t *testing.T) {
	w := formed(t).inFormat(formatFifthRelease)
	w.must(HostRegister{testHost("x", api.ClassCompute)}) // that release does not report the setting
	w.wantBar("x", "")
	w.upgrade()
	w.must(HostRegister{neverPeerHost("x")})
	w.wantBar("x", model.BarredByConfig)
}

func TestAnOperatorsBarOutlastsRegistrations(t *testing.T) {
	w := formed(t)
	before := w.f.View().HostsIndex()
	w.must(HostPeerSet{Host: "c", Reason: "in the lab", By: "op"})
	if w.f.View().HostsIndex() == before {
		t.Error("the bar does not count as a change of the hosts")
	}
	w.must(HostRegister{neverPeerHost("c")})
	w.must(HostRegister{testHost("c", api.ClassCompute)})
	w.wantBar("c", model.BarredByOperator)
	w.wantEvent("host.barred", "in the lab")
	w.refusedWith(ErrUnknownHost, HostPeerSet{Host: "nobody"})
}

func TestThePolicyBarsOnlyHostsThatJoinLater(t *testing.T) {
	w := formed(t)
	w.barNewPeers()
	w.must(HostRegister{testHost("c", api.ClassCompute)})
	w.wantBar("c", "")

	w.must(HostRegister{testHost("x", api.ClassCompute)})
	w.wantBar("x", model.BarredByPolicy)
	w.must(HostPeerSet{Host: "x", Allow: true})
	w.must(HostRegister{testHost("x", api.ClassCompute)})
	w.wantBar("x", "")

	// A first record without an address does not make the host an old one.
	blank := testHost("y", api.ClassCompute)
	blank.Internal = ""
	if w.must(HostRegister{blank}); w.f.View().MayBecomePeer("y") {
		t.Error("a host without an address may become a peer")
	}
	w.must(HostRegister{testHost("y", api.ClassCompute)})
	w.wantBar("y", model.BarredByPolicy)
}

func TestUnknownAndForgottenHostsMayNotBecomePeers(t *testing.T) {
	w := formed(t)
	w.must(HostPeerSet{Host: "c"})
	w.forget("c")
	for _, host := range []string{"c", "nobody"} {
		if w.f.View().MayBecomePeer(host) {
			t.Errorf("host %s may become a peer", host)
		}
	}
}

func TestLostBarsAreRepeatedAlsoForHostsThatTheStateLacks(t *testing.T) {
	lost, restored := formed(t), formed(t)
	var revocations []model.Revocation
	lost.f.SetWitness(func(a Applied) {
		for _, c := range a.AccessChanges() {
			revocations = append(revocations, model.Revocation{Change: c, Time: a.Time})
		}
	})
	lost.must(HostPeerSet{Host: "c"})
	lost.must(HostRegister{neverPeerHost("x")})
	lost.barNewPeers()

	restored.must(AccessRevoke{Revocations: revocations})
	for _, host := range []string{"x", "y"} {
		restored.must(HostRegister{testHost(host, api.ClassCompute)})
	}
	restored.wantBar("b", "")
	restored.wantBar("c", model.BarredByOperator)
	restored.wantBar("x", model.BarredByConfig)
	restored.wantBar("y", model.BarredByPolicy)
}
