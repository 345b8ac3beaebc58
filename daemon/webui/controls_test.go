package webui_test

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestSettingsHaveChoicesForRollsAndAFieldForEachRate(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("render", 1)
	spec.Rolls, spec.Workers[0].Limits = []string{"slurm", "devel"}, api.NodeLimits{IOPS: 500, NetRate: 50 * api.MiB}
	c := s.reserve(spec)
	s.Settle()
	v, settings := s.visitor(s.token("studio")), page(c)+"/settings"
	form := shortFormOf(t, v.get(settings))
	if form.Get("limits-compute.iops") != "500" || form.Get("limits-compute.netRate") != "50MiB" || form.Get("atend") != "release" {
		t.Fatalf("the form has %v", form)
	}
	v.post(settings, form).wants(t, "that it has already")

	form.Add("rolls", "python")
	form.Set("limits-compute.iops", "")
	form.Set("limits-compute.diskRate", "fast")
	refused := v.post(settings, form)
	refused.wants(t, "Each worker of compute, Rates", `value="fast"`, `value="python" checked`)

	form = shortFormOf(t, refused)
	form.Set("limits-compute.diskRate", "200 MiB/s")
	v.confirm(t, v.post(settings, form))
	got, _ := s.FSM.View().Reservation(c.ID)
	if want := (api.NodeLimits{DiskRate: 200 * api.MiB, NetRate: 50 * api.MiB}); got.Spec.Workers[0].Limits != want {
		t.Errorf("the workers have the rates %v, want %v", got.Spec.Workers[0].Limits, want)
	}
	if want := []string{"slurm", "devel", "python"}; !slices.Equal(got.Spec.Rolls, want) {
		t.Errorf("the cluster has the rolls %v, want %v", got.Spec.Rolls, want)
	}
}

func TestOpenSettingsKeepTheRollsThatAColleagueHasChosen(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("render", 1)
	spec.Rolls = []string{"slurm", "devel"}
	c := s.reserve(spec)
	s.Settle()
	v, settings := s.visitor(s.token("studio")), page(c)+"/settings"
	open := shortFormOf(t, v.get(settings))
	v.post(settings, url.Values{"rolls": {"slurm,python"}, "limits-compute": {"iops=700"}})
	open.Set("title", "Optics")
	v.confirm(t, v.post(settings, open))
	got, _ := s.FSM.View().Reservation(c.ID)
	if got.Spec.Title != "Optics" || !slices.Equal(got.Spec.Rolls, []string{"slurm", "python"}) || got.Spec.Workers[0].Limits.IOPS != 700 {
		t.Errorf("the cluster is %+v", got.Spec)
	}
}

func TestBookingAndPolicyTakeRatesApartOrAsOneText(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	booking := formOf(t, v.get("/reserve/full?limits=iops%3D500"))
	booking.Set("limits.netRate", "1 GiB")
	v.post("/reserve/answer", booking).wants(t, "--limits iops=500,netRate=1GiB")

	v.post("/policy", url.Values{"limits": {"iops=500,netRate=50MiB"}})
	form := shortFormOf(t, v.get("/policy"))
	form.Set("limits.netRate", "")
	form.Set("newPeers", "barred")
	v.post("/policy", form).wants(t, "The policy is saved.", `value="barred" selected`)
	if p, err := s.api.Policy(t.Context()); err != nil || p.Limits != (api.NodeLimits{IOPS: 500}) {
		t.Errorf("the policy has the rates %v: %v", p.Limits, err)
	}
}

func TestTheLastWordOfPackagesIsCompleted(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	for typed, proposes := range map[string]bool{"git Fortran": true, "git,fortran": true, "fortran ": false, "fortran cobol": false, "": false} {
		got := v.get("/packages/complete?packages=" + url.QueryEscape(typed))
		if got.has(`data-completes="gfortran"`) != proposes || !proposes && strings.TrimSpace(got.text) != "" {
			t.Errorf("%q gets %q", typed, got.text)
		}
	}
}
