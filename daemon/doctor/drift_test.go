package doctor_test

import (
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm/model"
)

func TestALostNetworkIsAFindingAndEachRepairIsOneEvent(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 1})
	reserve(t, rig)
	rig.Settle()
	report := func(state, message, repair string) {
		rig.ReportNodes(func(o *model.Object) {
			if o.Node == "frontend" {
				o.State, o.Message, o.Repair = state, message, repair
			}
		})
	}
	report(model.ObjReady, "", "first")
	report(model.ObjFailed, "it has no public network", "first")
	wants(t, doctor.Examine(well(rig)), "frontend of lab: it has no public network")
	report(model.ObjReady, "", "second")
	report(model.ObjReady, "", "") // vcnd has restarted
	wants(t, doctor.Examine(well(rig)))
	if events := rig.FSM.View().LastEvents(10, func(e *model.Event) bool { return e.Kind == "node.repaired" }); len(events) != 2 {
		t.Errorf("two repairs have the events %+v", events)
	}
}
