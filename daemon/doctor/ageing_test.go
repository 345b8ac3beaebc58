package doctor_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/vitals"
)

// ageingSite has one cluster that runs for a year.
type ageingSite struct {
	*controltest.Rig
	t  *testing.T
	id string
}

var ageingOperator = caller.Caller{Token: "op", Name: "operator", Project: "studio"}

func newAgeingSite(t *testing.T) ageingSite {
	rig := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 2)
	spec.Slot.For, spec.HomeBackups = "360d", &api.Schedule{Every: api.ScheduleNever}
	r, err := rig.Control.Reserve(t.Context(), ageingOperator, spec)
	if err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	return ageingSite{rig, t, r.ID}
}

func (s ageingSite) after(days int) doctor.Report {
	sight := well(s.Rig)
	sight.Now = sight.Now.AddDate(0, 0, days)
	return doctor.Examine(sight)
}

func (s ageingSite) setPolicy(change func(*api.Policy)) {
	policy := s.Control.Policy()
	change(&policy)
	if err := s.Control.SetPolicy(s.t.Context(), ageingOperator, policy); err != nil {
		s.t.Fatal(err)
	}
}

func TestImagesInUseThatNobodyChecksAreFoundUnlessThePolicyAllowsThat(t *testing.T) {
	s := newAgeingSite(t)
	wants(t, s.after(89))
	wants(t, s.after(91), "vcn has not looked for updates of 2 images in use for more than 90 days")
	s.setPolicy(func(p *api.Policy) { p.FreshImages = "180d" })
	wants(t, s.after(180))
	wants(t, s.after(182), "for more than 181 days")
	s.setPolicy(func(p *api.Policy) { p.PatchWithin = "14d" })
	wants(t, s.after(13))
	wants(t, s.after(15), "for more than 14 days")
}

func TestAFreshEditionDoesNotHideTheNodesThatLackItsUpdates(t *testing.T) {
	s := newAgeingSite(t)
	s.BuildUpdate(s.id, "openssh-server")
	wants(t, s.after(13))
	found := s.after(15)
	wants(t, found, "nodes of 1 cluster have lacked updates for more than 14 days")
	if f := found.Findings[0]; !strings.Contains(f.Remedy, "--patch-within") || !strings.Contains(f.Things[0], "lab of project studio: frontend,compute-[0-1]") {
		t.Errorf("%+v", f)
	}
	s.ReportNodes(func(o *model.Object) {
		if o.Node == api.FrontendName {
			o.Inventory = model.Inventory{Versions: map[string]string{"openssh-server": "2"}}.Report(0)
		}
	})
	s.setPolicy(func(p *api.Policy) { p.PatchWithin = "30d" })
	wants(t, s.after(15))
	found = s.after(29)
	wants(t, found, "nodes of 1 cluster are overdue for updates, by the policy of 30 days")
	if things := found.Findings[0].Things; !strings.Contains(things[0], "studio: compute-[0-1],") {
		t.Errorf("after the frontend's update in place it names %q", things)
	}
	if _, err := s.Control.Reinstall(t.Context(), ageingOperator, s.id, api.ReinstallRequest{Nodes: []string{"compute-0", "compute-1"}}); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	wants(t, s.after(29))
}

func TestADeadMirrorIsFound(t *testing.T) {
	s := well(controltest.New(t, controltest.Options{Hosts: 3}))
	says(&s, 2, vitals.Vitals{Sources: []vitals.SourceFault{{System: "debian-12", Reason: "404"}}})
	wants(t, doctor.Examine(s), "image h2: it cannot read the package sources of debian-12, so its images get no updates: 404")
}
