package doctor_test

import (
	"slices"
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestMaintenanceWithNodesIsAFindingWhileItLasts(t *testing.T) {
	rig := controltest.New(t, controltest.Options{Hosts: 1})
	op := caller.Caller{Token: "op"}
	r, err := rig.Control.Reserve(t.Context(), op, controltest.Spec("lab", 2))
	if err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	start := rig.FSM.View().Clock().Add(10 * time.Minute).Truncate(time.Second)
	rig.Apply2(fsm.MaintenanceSet{Host: id(0), Maintenance: model.Maintenance{ID: "m1", Start: start, End: start.Add(10 * time.Minute), Reason: "new memory", By: "operator"}})
	examineAt := func(after time.Duration) doctor.Report {
		sight := well(rig)
		sight.Now = start.Add(after)
		return doctor.Examine(sight)
	}
	wants(t, examineAt(-time.Second))
	wants(t, examineAt(10*time.Minute))
	during := examineAt(0)
	wants(t, during, "and it is still used by 3 nodes")
	if len(during.Warnings) != 1 || !slices.Equal(during.Findings[0].Things, []string{"studio/lab: frontend,compute-[0-1]"}) {
		t.Errorf("the report is %+v", during)
	}

	if _, err := rig.Control.Release(t.Context(), op, r.ID); err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	wants(t, examineAt(0))
}
