package control_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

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
