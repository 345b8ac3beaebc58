package control_test

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/blueprint"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestImagesOfTheCatalogueAreBuiltAheadAndStay(t *testing.T) {
	now := time.Now()
	r := controltest.New(t, controltest.Options{BuildAhead: blueprint.Catalogue(), Now: func() time.Time { return now }})
	for _, task := range r.Control.Begin(t.Context()) {
		for round := 0; task.Name == "ageing" && round < 3; round++ {
			now = now.AddDate(0, 0, 40)
			task.Round(t.Context())
			r.Settle()
			kept := slices.DeleteFunc(r.FSM.View().Images(), func(img model.Image) bool {
				return img.Retired || img.State != model.ImageReady || r.FSM.View().LatestImage(img.Recipe) != img.Recipe
			})
			if len(kept) != 8 { // a course has the images of the notebook, and no host has a GPU
				t.Fatalf("round %d: the images are %+v", round, kept)
			}
		}
	}
}

func TestTheOverviewOfThePastHasAClusterThatHasEnded(t *testing.T) {
	began := time.Now()
	now := began
	r := controltest.New(t, controltest.Options{Now: func() time.Time { return now }})
	who, spec := caller.Caller{Name: "op"}, controltest.Spec("lesson", 9)
	spec.Slot.For = "2h"
	if _, err := r.Control.Reserve(t.Context(), who, spec); err != nil {
		t.Fatal(err)
	}
	q := api.OverviewRequest{From: began, Until: began.Add(12 * time.Hour), Steps: 2}
	r.Settle()
	booked, _ := r.Control.Overview(who, q)
	for ; now.Before(q.Until); now = now.Add(10 * time.Minute) {
		if _, err := r.Control.Step(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.Settle()
	}
	q.Past = true
	ran, err := r.Control.Overview(who, q)
	if err != nil || ran.Rows[1].Steps[0].CPUs != 38 {
		t.Fatalf("%+v, %v", ran, err)
	}
	for i, row := range ran.Rows {
		for j, got := range row.Steps {
			want := booked.Rows[i].Steps[j]
			if got.CPUs != want.CPUs || got.MemoryBytes != want.MemoryBytes || got.StorageBytes != want.StorageBytes {
				t.Errorf("%s had %+v free, and the calendar had said %+v", row.Name, got, want)
			}
		}
	}
}
