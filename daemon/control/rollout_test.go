package control_test

import (
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// rolling makes a change that confirms no loss of data, and returns the note of its plan.
func rolling(t *testing.T, r *controltest.Rig, id string, ch api.Change) string {
	t.Helper()
	plan, err := r.Control.PlanChange(t.Context(), op, id, ch, "")
	if err != nil || plan.LosesData || plan.Fields[0].How != api.HowRolling {
		t.Fatalf("the plan is %+v, %v", plan.Fields, err)
	}
	if _, err := r.Control.Change(t.Context(), op, id, ch, ""); err != nil {
		t.Fatal(err)
	}
	return plan.Fields[0].Note
}

// wantOutdated lets the hosts do all that they can, and checks which nodes lack the software then.
func wantOutdated(t *testing.T, r *controltest.Rig, id string, want ...string) {
	t.Helper()
	for range 3 {
		r.Settle()
	}
	v := r.FSM.View()
	now, _ := v.Reservation(id)
	if got := v.Outdated(&now); !slices.Equal(got, want) {
		t.Fatalf("%v are outdated, want %v: %+v", got, want, v.Rollout(&now))
	}
	if err := fsm.CheckInvariants(v); err != nil {
		t.Fatal(err)
	}
}

var theFrontend = api.ReinstallRequest{Nodes: []string{api.FrontendName}}

func TestWorkersWaitOnlyForRollsThatServeThemFromTheFrontend(t *testing.T) {
	for roll, waits := range map[string]bool{"python": false, "jupyter@1.2": false, "jupyter": true, "openmpi": false, "accounting": true, "scratch": true} {
		t.Run(roll, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{})
			id := inState(t, r, "active")
			note := rolling(t, r, id, api.Change{Rolls: &[]string{"slurm", roll}})
			if strings.Contains(note, "need a new frontend") != waits || !strings.Contains(note, "vcnctl node reinstall lab frontend") {
				t.Errorf("the plan says %q", note)
			}
			if waits {
				wantOutdated(t, r, id, "frontend", "compute-0", "compute-1")
			} else {
				wantOutdated(t, r, id, "frontend")
			}
			if apps := r.Control.Apps(booked(t, r, id)); len(apps) > 0 {
				t.Errorf("the old frontend has %+v", apps)
			}
			if _, err := r.Control.Reinstall(t.Context(), op, id, theFrontend); err != nil {
				t.Fatal(err)
			}
			wantOutdated(t, r, id)
		})
	}
}

func TestNodesAndAccountsHaveTheSecretsOfOldAndNewRolls(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	for name, per := range map[string]string{"old": "user", "new": "node"} {
		if _, err := r.Control.AddRoll(t.Context(), op, packed(t, name, "1", "x", "secrets: [{name: s, kind: random, per: "+per+"}]")); err != nil {
			t.Fatal(err)
		}
	}
	spec := controltest.Spec("lab", 1)
	spec.Rolls = []string{"old"}
	id := reserve(t, r, spec).ID
	r.Settle()
	key := booked(t, r, id).Secrets["base/hostkey/frontend"]
	rolling(t, r, id, api.Change{Rolls: &[]string{"new"}})
	now := mustChange(t, r, id, api.Change{Users: []api.User{{Name: "ben", Keys: []string{controltest.Key}}}})
	if len(now.Secrets["old/s/ben"]) == 0 || len(now.Secrets["new/s/compute-0"]) == 0 || !slices.Equal(now.Secrets["base/hostkey/frontend"], key) {
		t.Error("a secret is missing, or the host key has changed")
	}
	wantOutdated(t, r, id, "frontend")
	if rolls := r.FSM.View().AssignmentFor(now.Nodes[0].Host).Rolls; !slices.ContainsFunc(rolls, func(w model.RollWork) bool { return w.ID == "old@1" }) {
		t.Errorf("the frontend's host has the rolls %+v", rolls)
	}
	if err := r.Control.RemoveRoll(t.Context(), op, "old@1"); err == nil {
		t.Error("the roll of the frontend's disk was removed")
	}
}

func TestClusterWithTheHomesOnItsFrontendChangesOnlyItsWorkers(t *testing.T) {
	r := controltest.New(t, controltest.Options{Packages: archive{"gfortran"}})
	spec := controltest.Spec("lab", 2)
	spec.Rolls = []string{"base@1.2", "users@1.1", "home@1.1", "slurm@1.2"}
	id := reserve(t, r, spec).ID
	r.Settle()
	for _, ch := range []api.Change{{Rolls: &[]string{"slurm", "python"}}, {Packages: &[]string{"gfortran"}}} {
		if note := rolling(t, r, id, ch); !strings.Contains(note, "The frontend keeps its software: it has the homes") {
			t.Errorf("the plan says %q", note)
		}
		wantOutdated(t, r, id, "frontend")
	}
	if rolls := booked(t, r, id).Rolls; !slices.Contains(rolls, "slurm@1.2") || !slices.Contains(rolls, "base@1.2") {
		t.Errorf("its workers have %v", rolls)
	}
	_, err := r.Control.Reinstall(t.Context(), op, id, theFrontend)
	if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "homes") {
		t.Errorf("its frontend is refused with %+v", p)
	}
	_, err = r.Control.Change(t.Context(), op, id, api.Change{Rolls: &[]string{"gridengine"}}, "")
	if p := problem(t, err, api.CodeDataLoss); !strings.Contains(p.Reasons[0], "need a new frontend") {
		t.Errorf("another scheduler is refused with %+v", p)
	}
}

func TestFrontendWhoseRollWouldLoseItsQueueIsRefused(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Rolls = []string{"slurm@1.2"}
	id := reserve(t, r, spec).ID
	r.Settle()
	_, err := r.Control.Reinstall(t.Context(), op, id, theFrontend)
	if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "slurm@1.2 cannot hand over") {
		t.Errorf("it is refused with %+v", p)
	}
}

func TestOldClusterGetsANewFrontendWithTheLatestRolls(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 2)
	spec.Rolls = []string{"base@1.2", "users@1.1", "home@1.1", "slurm@1.2"}
	id := reserve(t, r, spec).ID
	r.Settle()
	ch := api.Change{Rolls: &[]string{"slurm", "python"}}
	if now := mustChange(t, r, id, ch); now.Rollout == nil || !slices.Contains(now.Rolls, "base@1.2") {
		t.Fatalf("a change that needs no loss gives the rolls %v, with %+v", now.Rolls, now.Rollout)
	}

	// Naming the same rolls again asks for their latest versions.
	_, err := r.Control.Change(t.Context(), op, id, ch, "")
	wantProblem(t, err, api.CodeDataLoss, "homes and everything else on the disks is deleted")
	if now := mustChange(t, r, id, ch); now.State != api.StateProvisioning || now.Rollout != nil || slices.Contains(now.Rolls, "base@1.2") {
		t.Errorf("it is %s, with the rolls %v and %+v", now.State, now.Rolls, now.Rollout)
	}
	wantOutdated(t, r, id)
}
