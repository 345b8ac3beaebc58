package control_test

import (
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/daemon/plan"
	"vcn/fsm"
)

func TestAHostThatCannotBuildIsChosenOnlyIfNoneCan(t *testing.T) {
	rig, id := controltest.New(t, controltest.Options{Hosts: 2}), controltest.HostID
	loseApt := func(i int) {
		h, _ := rig.FSM.View().Host(id(i))
		h.NoBuilds = "no apt-get"
		rig.Apply(fsm.HostRegister{Host: h})
	}
	loseApt(0)
	if got := plan.ChooseBuilder(rig.FSM.View(), map[string]int{id(1): 9}, ""); got != id(1) {
		t.Errorf("the builder is %q, want the busy host that can build", got)
	}
	if got := plan.ChooseBuilder(rig.FSM.View(), nil, id(1)); got != "" {
		t.Errorf("after a failure the builder is %q, whose own failure would hide the cause", got)
	}
	loseApt(1)
	if got := plan.ChooseBuilder(rig.FSM.View(), nil, ""); got == "" {
		t.Error("nobody tries, so nobody says why there is no image")
	}
}
