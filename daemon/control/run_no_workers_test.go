package control_test

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var studioMember = caller.Caller{Project: "studio", Grants: memberOf("studio")}

func specWithoutWorkers() api.Spec {
	spec := controltest.Spec("lab", 0)
	spec.Run = &api.Run{Command: []string{"make"}}
	return spec
}

// resize changes the number of workers, and checks the nodes after a while.
func (w *watched) resize(workers int) {
	w.t.Helper()
	if _, err := w.Control.Change(w.t.Context(), studioMember, w.id, api.Change{Workers: map[string]int{"compute": workers}}, ""); err != nil {
		w.t.Fatalf("to %d workers: %v", workers, err)
	}
	w.pass(time.Minute)
	if r := w.now(); len(r.Nodes) != 1+workers || r.Spec.Workers[0].Count != workers {
		w.t.Fatalf("it has %d nodes and the groups %+v, want %d workers", len(r.Nodes), r.Spec.Workers, workers)
	}
}

func TestRunWithoutWorkersGetsNoneForItsJobs(t *testing.T) {
	watch(t, controltest.Options{}, specWithoutWorkers(), func(t *testing.T, w *watched) {
		w.says("jobs 1 1 0 0 0 1800")
		r := w.now()
		work := w.FSM.View().AssignmentFor(r.Nodes[0].Host)
		if len(r.Nodes) != 1 || work.Runs[r.ID].MayGrow || work.Clusters[r.ID].EmptyGroup == nil {
			t.Errorf("it has %d nodes, and its host is told %+v", len(r.Nodes), work.Runs[r.ID])
		}
		w.hears(model.RunReport{State: api.RunSucceeded}, time.Minute, api.StateEnded, api.RunSucceeded)
	})
}

func TestRunGainsItsFirstWorkersAndLosesItsLast(t *testing.T) {
	watch(t, controltest.Options{}, specWithoutWorkers(), func(t *testing.T, w *watched) {
		w.resize(2)
		w.resize(0)
		w.resize(1)
		w.Apply(fsm.ReservationPark{ID: w.id, For: time.Hour})
		w.pass(time.Minute)
		w.resize(0)
	})
}

func TestSeriesWithoutWorkersIsOpenedAndGetsAnotherDate(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		if _, err := r.Control.CreateVolume(t.Context(), studioMember, api.VolumeRequest{Name: "homes", Size: api.GiB}); err != nil {
			t.Fatal(err)
		}
		inDays := func(n int) string { return time.Now().AddDate(0, 0, n).Format(time.RFC3339) }
		spec := specWithoutWorkers()
		spec.Slot, spec.Volumes = api.Slot{Start: inDays(1), For: "1h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=2"}, []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}}
		_, series, err := r.Control.ReserveSeries(t.Context(), studioMember, spec, false, false)
		if err != nil {
			t.Fatal(err)
		}
		date, err := r.Control.AddDate(t.Context(), studioMember, *series, api.DateRequest{Start: inDays(5)})
		if err != nil || len(date.Nodes) != 1 || date.Spec.Run.User != "alice" {
			t.Fatalf("the new date is %+v; error: %v", date, err)
		}
		opening, err := r.Control.Open(t.Context(), series.ID, true)
		if err != nil || len(opening.Nodes) != 1 || opening.Spec.Run != nil {
			t.Errorf("the opening is %+v; error: %v", opening, err)
		}
	})
}

func TestRunWithoutWorkersIsRefusedWhereItCannotStart(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		spec := specWithoutWorkers()
		spec.Rolls = []string{"slurm@1.5"}
		if _, err := r.Control.DryRun(t.Context(), studioMember, spec); err == nil || !strings.Contains(err.Error(), "would wait for workers") {
			t.Errorf("the Slurm of release 0.5: %v", err)
		}
		spec.Rolls = []string{"scratch"}
		if _, err := r.Control.DryRun(t.Context(), studioMember, spec); err == nil || !strings.Contains(err.Error(), "no node could keep the files of /scratch") {
			t.Errorf("/scratch on no workers: %v", err)
		}
		spec.Rolls, spec.Scratch = nil, &api.Scratch{Size: api.GiB}
		if plan, err := r.Control.DryRun(t.Context(), studioMember, spec); err != nil || len(plan.Nodes) != 2 {
			t.Errorf("/scratch on a data node gives %d nodes; error: %v", len(plan.Nodes), err)
		}
	})
}
