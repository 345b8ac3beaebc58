package doctor_test

import (
	"slices"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/internal/vitals"
)

func TestRecoveryNamesTheCauseOfAHostThatCannotAnswer(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 3})
	rig.Restore(rig.FSM.View())
	s := well(rig)
	noLibvirt := vitals.Vitals{Unobserved: "connect to libvirtd: no such file"}
	says(&s, 1, noLibvirt)
	s.Members[id(2)] = doctor.Member{Away: true, Vitals: noLibvirt} // what it said before it was switched off
	host, _ := s.View.Host(id(1))
	want := []string{host.Name + ": it cannot see its nodes and disks: connect to libvirtd: no such file"}
	if r, _ := doctor.Recovery(s.View, s.Members); !slices.Equal(r.Causes, want) {
		t.Errorf("the causes are %q, want %q", r.Causes, want)
	}
	found := doctor.Examine(s).Findings
	for _, f := range found {
		if f.Problem == "1 host cannot answer the recovery" && slices.Equal(f.Things, want) {
			return
		}
	}
	t.Errorf("the doctor finds %+v", found)
}
