package fsm

import (
	"errors"
	"testing"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

func stepTo(v *View, phase string) RotationStep {
	step := RotationStep{From: v.Keyring().Serial, To: phase}
	if phase == api.PhaseOffer {
		step.Next, step.Link = model.SiteKeys{CACert: []byte{byte(step.From)}, CAKey: []byte("key"), GossipKey: []byte("gossip")}, []byte("link")
	}
	return step
}

// rotate has all hosts acknowledge in a random history, and tries a step of a rotation.
func (h *history) rotate(*rapid.T) {
	v := h.f.View()
	for _, host := range v.Hosts() {
		h.do(HostPinSet{Host: host.ID, Key: host.ID, Has: v.Keyring().Serial})
	}
	h.do(stepTo(v, rapid.SampledFrom([]string{api.PhasePin, api.PhaseRetire, NextPhase(v.Keyring().Phase)}).Draw(h.rt, "phase")))
}

func TestARotationWaitsForEachLivingHostInEachPhase(t *testing.T) {
	w := formed(t)
	refused := func(why string, c Command, want error) {
		t.Helper()
		if res := w.do(c); !errors.Is(res.Err, want) {
			t.Fatalf("%s: %v", why, res.Err)
		}
	}
	step := func(phase string) RotationStep { return stepTo(w.f.View(), phase) }
	hosts := w.f.View().Hosts()
	refused("a rotation before the hosts' keys are known", step(api.PhasePin), ErrUnpinned)
	for _, h := range hosts {
		w.must(HostPinSet{Host: h.ID, Key: h.ID})
	}
	refused("another key for a host", HostPinSet{Host: hosts[0].ID, Key: "minted"}, ErrState)
	refused("to retire the only CA", step(api.PhaseRetire), ErrState)
	w.must(HostStatusSet{Host: hosts[0].ID, Status: model.HostDead})
	w.must(step(api.PhasePin))
	for _, phase := range []string{api.PhaseOffer, api.PhaseUse, api.PhaseWithdraw, ""} {
		for _, h := range hosts[1:] {
			refused("a step without "+h.Name, step(phase), ErrState)
			w.must(HostPinSet{Host: h.ID, Key: h.ID, Has: w.f.View().Keyring().Serial})
		}
		refused("a second rotation", step(api.PhasePin), ErrState)
		next := step(phase)
		w.must(next)
		refused("a step that a former leader repeats", next, ErrState)
	}
	k := w.f.View().Keyring()
	if m, _ := w.f.View().Meta(); len(k.Handovers) != 1 || string(k.Handovers[0].Former) != string(m.CACert) || string(k.Used.CAKey) != "key" {
		t.Errorf("after the rotation the keys are %+v", k)
	}
	w.must(step(api.PhaseRetire))
	if m, _ := w.f.View().Meta(); string(m.CAKey) != "key" {
		t.Error("clients still get certificates of the retired CA")
	}
}
