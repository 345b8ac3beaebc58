package doctor_test

import (
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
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
