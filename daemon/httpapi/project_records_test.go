package httpapi_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestProjectAndDoctorWarnBeforeTheRecordsAreFull(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	decode[api.ProjectDetail](t, w.op("PUT", api.PathProjects+"/studio", api.ProjectSpec{Name: "studio", Quota: &api.Quota{}}), 200)
	policy := decode[api.Policy](t, w.op("GET", api.PathPolicy, nil), 200)
	policy.RecordsMax = api.MiB
	decode[api.Policy](t, w.op("PUT", api.PathPolicy, policy), 200)

	for i := 0; ; i++ {
		project := decode[api.ProjectDetail](t, w.op("GET", api.PathProjects+"/studio", nil), 200)
		findings := decode[api.List[api.Finding]](t, w.op("GET", api.PathDoctor, nil), 200).Items
		found := slices.ContainsFunc(findings, func(f api.Finding) bool {
			return f.Kind == api.FindingRecords && strings.HasPrefix(f.Things[0], "studio: ")
		})
		warns := strings.Contains(strings.Join(project.Warnings, "\n"), "of 1MiB")
		nearlyFull := project.Records.Bytes > 820<<10
		if found != nearlyFull || warns != nearlyFull {
			t.Fatalf("with %v, the doctor finds it: %t, and the project warns: %t", project.Records, found, warns)
		}
		if nearlyFull {
			return
		}
		decode[api.SeriesResult](t, w.op("POST", api.PathReservations, courseSpec(fmt.Sprint("course", i), 2, 500)), 201)
	}
}

func TestDoctorAndRefusalGiveAFullProjectTheSameRemedy(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	decode[api.ProjectDetail](t, w.op("PUT", api.PathProjects+"/studio", api.ProjectSpec{Name: "studio", Quota: &api.Quota{}}), 200)
	for i := 0; w.rig.Control.RecordsUse("studio").Bytes < int64(api.MiB); i++ {
		decode[api.SeriesResult](t, w.op("POST", api.PathReservations, courseSpec(fmt.Sprint("course", i), 2, 500)), 201)
	}
	policy := decode[api.Policy](t, w.op("GET", api.PathPolicy, nil), 200)
	policy.RecordsMax = api.MiB
	decode[api.Policy](t, w.op("PUT", api.PathPolicy, policy), 200)

	refusal := w.op("POST", api.PathReservations, courseSpec("more", 2, 1)).problem(t)
	findings := decode[api.List[api.Finding]](t, w.op("GET", api.PathDoctor, nil), 200).Items
	i := slices.IndexFunc(findings, func(f api.Finding) bool { return f.Kind == api.FindingRecords })
	if i < 0 || findings[i].Remedy != refusal.Next || !strings.Contains(refusal.Next, "cancel bookings") {
		t.Errorf("the doctor finds %+v, and the refusal advises %q", findings, refusal.Next)
	}
}
