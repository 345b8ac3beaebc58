package control_test

import (
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestKeptPathsReachARunningFrontend(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	id := inState(t, r, "active")
	ch := api.Change{KeepPaths: &[]string{"/var/spool/cron/"}}
	plan, err := r.Control.PlanChange(t.Context(), op, id, ch, "")
	if err != nil || len(plan.Fields) != 1 {
		t.Fatalf("the plan is %+v, %v", plan.Fields, err)
	}
	frontend := mustChange(t, r, id, ch).Nodes[0]
	if frontend.Lag.State != api.ConfigUpdating {
		t.Errorf("nobody waits for the frontend: %+v", frontend.Lag)
	}
	if got := r.FSM.View().AssignmentFor(frontend.Host).Clusters[id].KeepPaths; !slices.Equal(got, []string{"/var/spool/cron"}) {
		t.Errorf("its host is told of %v", got)
	}
	_, err = change(t, r, id, api.Change{KeepPaths: &[]string{"/etc/slurm/slurm.conf"}})
	if p := problem(t, err, api.CodeInvalid); !strings.Contains(p.Errors[0].Want, "the roll slurm writes") {
		t.Errorf("a roll's file is refused with %+v", p)
	}
}

func TestPathsAreKeptOnlyIfBothDisksCan(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Rolls = []string{"base@1.5", "slurm"}
	id := reserve(t, r, spec).ID
	r.Settle()
	keep := api.Change{KeepPaths: &[]string{"/opt"}}
	wantRefusal := func(ch api.Change, code api.Code) {
		t.Helper()
		_, err := r.Control.Change(t.Context(), op, id, ch, "")
		problem(t, err, code)
	}
	wantRefusal(keep, api.CodeInvalid)
	rolling(t, r, id, api.Change{Rolls: &[]string{"slurm"}})
	wantRefusal(keep, api.CodeConflict)

	r.Settle()
	if _, err := r.Control.Reinstall(t.Context(), op, id, theFrontend); err != nil {
		t.Fatal(err)
	}
	wantOutdated(t, r, id)
	mustChange(t, r, id, keep)
	wantRefusal(api.Change{Rolls: &spec.Rolls}, api.CodeInvalid)
}
