package httpapi_test

import (
	"sync"
	"sync/atomic"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestOneOfManyChangesOfARevisionIsMade(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 3)
	const path = api.PathProjects + "/physics"
	decode[api.ProjectDetail](t, w.op("PUT", path, api.ProjectSpec{}), 200)
	revision := w.ask(controltest.HostID(2), w.rig.Operator, "GET", path, nil).header.Get(api.HeaderRevision)
	var made atomic.Int32
	var all sync.WaitGroup
	for i := range 9 {
		all.Go(func() {
			a := w.ask(controltest.HostID(i%3), w.rig.Operator, "PUT", path, api.ProjectSpec{Quota: &api.Quota{Cores: &i}}, api.HeaderIfRevision, revision)
			if a.status == 200 {
				made.Add(1)
			} else if p := a.problem(t); p.Status != 409 || p.Kind != api.CauseChanged {
				t.Errorf("the refusal is %+v", p)
			}
		})
	}
	if all.Wait(); made.Load() != 1 {
		t.Errorf("%d changes were made", made.Load())
	}
}

func TestRevisionOfASeriesFollowsTheAccountsOfEachDate(t *testing.T) {
	w := newWorld(t, controltest.Options{}, 1)
	series := decode[api.SeriesResult](t, w.op("POST", api.PathReservations, courseSpec("lab", 3, 2)), 201).Series
	revision := func() string { return w.op("GET", api.PathSeries+"/lab", nil).header.Get(api.HeaderRevision) }
	seen := map[string]bool{revision(): true}
	for _, date := range series.Reservations {
		decode[api.Reservation](t, w.op("PATCH", api.PathReservations+"/"+date.ID, api.Change{AddUsers: []api.User{{Name: "zoe", Link: true}}}), 200)
		if seen[revision()] {
			t.Errorf("a new account on %s has not changed the revision", date.Name)
		}
		seen[revision()] = true
	}
}
