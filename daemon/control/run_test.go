package control_test

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func specWithRun() api.Spec {
	spec := wantsMail("lab")
	spec.Run = &api.Run{Command: []string{"make"}}
	return spec
}

// hears lets the frontend report, and checks the states of the cluster and of its run after a while.
func (w *watched) hears(report model.RunReport, d time.Duration, cluster api.State, run api.RunState) {
	w.t.Helper()
	w.run, w.run.Started = report, true
	w.pass(d)
	if r := w.now(); r.State != cluster || r.Run.Status.State != run {
		w.t.Fatalf("after %+v it is %s, with the run %+v", report, r.State, r.Run)
	}
}

func TestClusterEndsWhenItsResultsAreFetched(t *testing.T) {
	m := newMailbox()
	watch(t, controltest.Options{Notifier: m}, specWithRun(), func(t *testing.T, w *watched) {
		w.hears(model.RunReport{State: api.RunRunning}, time.Minute, api.StateActive, api.RunRunning)
		w.hears(model.RunReport{State: api.RunFailed, Attached: true}, time.Minute, api.StateActive, api.RunFailed)
		w.hears(model.RunReport{State: api.RunSucceeded}, time.Minute, api.StateEnded, api.RunFailed) // the first outcome stays
		if !slices.Contains(m.kinds(), "run.finished") {
			t.Errorf("the owner is told of %v", m.kinds())
		}
	})
}

func TestQuietRunLastsUntilItTimesOut(t *testing.T) {
	watch(t, controltest.Options{}, specWithRun(), func(t *testing.T, w *watched) {
		w.idleAfter("10m")
		w.quiet = true
		w.hears(model.RunReport{State: api.RunRunning, Log: "so far"}, time.Until(w.now().End)+20*time.Minute, api.StateEnded, api.RunTimedOut)
		if s := w.now().Run.Status; s.ExitCode != 124 || s.Log != "so far" {
			t.Errorf("the run is %+v", s)
		}
	})
}

func TestReleaseCancelsARun(t *testing.T) {
	watch(t, controltest.Options{}, specWithRun(), func(t *testing.T, w *watched) {
		w.Apply(fsm.ReservationRelease{ID: w.id})
		w.hears(model.RunReport{State: api.RunSucceeded}, time.Minute, api.StateEnded, api.RunCancelled)
	})
}

func TestRunParksAClusterThatAsksForThat(t *testing.T) {
	spec := specWithRun()
	spec.AtEnd = &api.AtEnd{Action: api.EndPark}
	watch(t, controltest.Options{}, spec, func(t *testing.T, w *watched) {
		w.hears(model.RunReport{State: api.RunSucceeded}, time.Minute, api.StateParked, api.RunSucceeded)
		if r := w.now(); r.HasOpenRun() {
			t.Error("it would end again after a resume")
		}
	})
}
