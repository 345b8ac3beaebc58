package doctor_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestNightlyRunsWithoutTheirPersonAreFound(t *testing.T) {
	r := controltest.New(t, controltest.Options{Hosts: 3})
	r.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio", Groups: []api.GroupRule{{Group: "staff"}}}})
	ann := r.Person("ann", "staff")
	r.Apply2(fsm.ProfileSet{Person: ann, Account: "ann", Keys: []string{controltest.Key}})
	spec := controltest.Spec("nightly", 1)
	spec.Users, spec.Run = []api.User{{Name: "ann"}}, &api.Run{Command: []string{"make"}}
	spec.Slot = api.Slot{Start: time.Now().Add(48 * time.Hour).UTC().Format(time.RFC3339), For: "1h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=3"}
	if _, _, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Person: ann, Project: "studio"}, spec, false, false); err != nil {
		t.Fatal(err)
	}
	r.Settle()
	wants(t, doctor.Examine(well(r)))
	r.Person("ann") // a login without the group
	wants(t, doctor.Examine(well(r)), "nightly of project studio has 3 runs booked")
	r.Apply2(fsm.PersonRemove{Person: ann})
	wants(t, doctor.Examine(well(r)))
}
