package doctor_test

import (
	"sync/atomic"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestNodeThatLacksAChangeForLongIsFound(t *testing.T) {
	var ahead atomic.Int64
	rig := controltest.New(t, controltest.Options{Now: func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }})
	if _, err := rig.Control.Reserve(t.Context(), caller.Caller{Token: "op", Name: "operator", Project: "studio"}, controltest.Spec("lab", 1)); err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	rig.ReportNodes(func(o *model.Object) {
		if o.Node == api.FrontendName {
			o.Config, o.Message = api.ConfigFailed, "no room"
		}
	})
	wants(t, doctor.Examine(well(rig)))
	ahead.Store(int64(model.UpdateFailsMax))
	rig.Apply(fsm.ClockAdvance{})
	got := doctor.Examine(well(rig))
	wants(t, got, "lab has not reached 1 node; frontend: no room")
	if got.Trouble != "" || len(got.Warnings) > 0 {
		t.Errorf("an owner's full disk is the hosts' trouble: %+v", got)
	}
	rig.Settle()
	wants(t, doctor.Examine(well(rig)))
}
