package doctor_test

import (
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestClusterThatIsLateIsFoundAndExpectedLater(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	r, err := rig.Control.Reserve(t.Context(), caller.Caller{Token: "op", Name: "operator", Project: "studio"}, controltest.Spec("lab", 3))
	if err != nil {
		t.Fatal(err)
	}
	for range 5 {
		rig.ReportNodes(func(o *model.Object) {
			if o.Node == "compute-1" || o.Node == "compute-2" {
				o.State = model.ObjBooting
			}
		})
	}
	sight := well(rig)
	wants(t, doctor.Examine(sight))
	sight.Now = r.Due().Add(3 * time.Minute)
	wants(t, doctor.Examine(sight), "and waits for compute-[1-2]")
	now, _ := sight.View.Reservation(r.ID)
	if at := now.Expected(sight.Now); !at.After(sight.Now) || !now.Expected(r.Provision).Equal(r.Due()) {
		t.Errorf("at %v it is expected at %v", sight.Now, at)
	}
}
