package doctor_test

import (
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/internal/caller"
	"vcn/internal/vitals"
)

func TestOldImagesInUseAreFoundUnlessThePolicyAllowsTheirAge(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	operator := caller.Caller{Token: "op", Name: "operator", Project: "studio"}
	spec := controltest.Spec("lab", 1)
	spec.Slot.For, spec.HomeBackups = "200d", &api.Schedule{Every: api.ScheduleNever}
	if _, err := rig.Control.Reserve(t.Context(), operator, spec); err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	after := func(days int) doctor.Report {
		s := well(rig)
		s.Now = s.Now.AddDate(0, 0, days)
		return doctor.Examine(s)
	}
	wants(t, after(89))
	wants(t, after(91), "clusters use 2 images without the security updates of the last 90 days")
	policy := rig.Control.Policy()
	policy.FreshImages = "180d"
	if err := rig.Control.SetPolicy(t.Context(), operator, policy); err != nil {
		t.Fatal(err)
	}
	wants(t, after(180))
	wants(t, after(182), "of the last 181 days")
}

func TestADeadMirrorIsFound(t *testing.T) {
	s := well(controltest.New(t, controltest.Options{Hosts: 3}))
	says(&s, 2, vitals.Vitals{Sources: []vitals.SourceFault{{System: "debian-12", Reason: "404"}}})
	wants(t, doctor.Examine(s), "image h2: it cannot read the package sources of debian-12, so its images get no updates: 404")
}
