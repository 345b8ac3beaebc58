package doctor_test

import (
	"strings"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/internal/vitals"
)

func TestOnlyOperatorsLearnOfBuildsThatAreNotConfined(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 3})
	h, _ := rig.FSM.View().Host(id(0))
	h.NoBuilds = "builds need a working bubblewrap: bwrap is not installed"
	rig.Apply(fsm.HostRegister{Host: h})
	older, _ := rig.FSM.View().Host(id(1))
	older.Version = "0.6"
	rig.Apply(fsm.HostRegister{Host: older})
	s := well(rig)
	says(&s, 0, vitals.Vitals{Sandbox: vitals.Sandbox{NoBubblewrap: "bwrap is not installed"}})
	says(&s, 1, vitals.Vitals{Sandbox: vitals.Sandbox{NoBubblewrap: "bwrap is not installed"}})
	says(&s, 2, vitals.Vitals{Sandbox: vitals.Sandbox{NoMemoryLimit: "no cgroup"}})
	r := doctor.Examine(s)
	wants(t, r, "h0: it builds no images", "h1: it runs vcnd 0.6",
		"image h1: it builds images without a sandbox, so the scripts of packages run there with all of root's rights: bwrap is not installed",
		"image h2: it builds images without a limit on memory: no cgroup")
	if remedy := r.Findings[0].Remedy; !strings.Contains(remedy, "apt install bubblewrap") {
		t.Errorf("the remedy is %q", remedy)
	}
	if len(r.Warnings) > 0 || r.Trouble != "" {
		t.Errorf("the status says %q, %q", r.Trouble, r.Warnings)
	}
}
