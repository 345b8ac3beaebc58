package doctor_test

import (
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestABarredHostThatGoesOnVotingIsFound(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 5})
	rig.Apply(fsm.HostPeerSet{Host: id(1)})
	rig.Apply(fsm.HostPeerSet{Host: id(4)})
	s := well(rig)
	wants(t, doctor.Examine(s))
	s.Now = s.Now.Add(2 * time.Minute)
	wants(t, doctor.Examine(s), "peer h1: it is barred from the Raft group, and still votes")
}

func TestAHostThatHasDroppedNeverPeerIsFoundUntilAnOperatorDecides(t *testing.T) {
	for _, allow := range []bool{false, true} {
		rig := controltest.New(t, controltest.Options{Hosts: 5})
		h, _ := rig.FSM.View().Host(id(4))
		h.NeverPeer = true
		rig.Apply(fsm.HostRegister{Host: h})
		wants(t, doctor.Examine(well(rig)))
		h.NeverPeer = false
		rig.Apply(fsm.HostRegister{Host: h})
		wants(t, doctor.Examine(well(rig)), "peer h4: its vcnd.yaml no longer has raft.neverPeer")
		rig.Apply(fsm.HostPeerSet{Host: h.ID, Allow: allow})
		wants(t, doctor.Examine(well(rig)))
	}
}

func TestAForgottenVoterIsMissedAndASmallSiteMissesNone(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	rig.Apply(fsm.HostStatusSet{Host: id(2), Status: model.HostDead})
	rig.Apply(fsm.HostForget{Host: id(2), Notice: "gone"})
	wants(t, doctor.Examine(well(rig)), "the site has 2 of its 3 voters, so nothing can be changed while one more is down")

	small := controltest.New(t, controltest.Options{Hosts: 1})
	wants(t, doctor.Examine(well(small)))
	second, _ := rig.FSM.View().Host(id(1))
	small.Apply(fsm.HostRegister{Host: second})
	s := well(small)
	s.Members[id(1)] = doctor.Member{}
	wants(t, doctor.Examine(s))
}
