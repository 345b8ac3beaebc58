package doctor_test

import (
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestReadyWorkerThatTakesNoJobsIsFound(t *testing.T) {
	rig := controltest.New(t, controltest.Options{})
	if _, err := rig.Control.Reserve(t.Context(), caller.Caller{Token: "op", Name: "operator", Project: "studio"}, controltest.Spec("lab", 2)); err != nil {
		t.Fatal(err)
	}
	rig.Settle()
	examine := func(said string, after time.Duration) doctor.Report {
		rig.ReportNodes(func(o *model.Object) {
			if o.Node == api.FrontendName {
				o.Workers = said
			}
		})
		sight := well(rig)
		sight.Now = sight.Now.Add(after)
		return doctor.Examine(sight)
	}
	wants(t, examine("until 1800000000 compute-0\n", 0))
	wants(t, examine("down compute-0 vcn: powered off\n", 0)) // it has only just become ready
	wants(t, examine("silent\n", 0), "the scheduler of studio/lab does not answer")

	got := examine("down compute-0 Not responding\ndrained compute-1,compute-7 bad fan\n", 3*time.Minute)
	wants(t, got, "the scheduler of studio/lab gives no jobs to 2 workers")
	want := []string{"compute-0: down in its scheduler (Not responding)", "compute-1: drained in its scheduler (bad fan)"}
	if !slices.Equal(got.Findings[0].Things, want) || got.Trouble != "" {
		t.Errorf("the report is %+v", got)
	}
}
