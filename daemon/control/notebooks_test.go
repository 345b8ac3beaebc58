package control_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
)

var leakingRolls = []string{"users@1.4", "jupyter@1.3", "slurm"}

func classSpec(name string) api.Spec {
	spec := controltest.Spec(name, 1)
	spec.OS = api.OSDebian13
	return spec
}

func TestSoftwareThatExposesNotebooksIsRefused(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		spec := classSpec("class")
		spec.Rolls = leakingRolls
		_, err := s.Control.Reserve(t.Context(), s.ana, spec)
		refusedAs(t, err, api.CodeInvalid, "give the rolls as jupyter@1.3,slurm")

		spec.Rolls = []string{"users@1.4", "slurm"} // without kernels it exposes nothing
		class := granted(s.Control.Reserve(t.Context(), s.ana, spec))(t)
		s.pass(5 * time.Minute)
		for _, ch := range []api.Change{{Rolls: &leakingRolls}, {Packages: &[]string{"python3-ipykernel"}}} {
			_, err := s.Control.Change(t.Context(), s.ana, class.ID, ch, "")
			refusedAs(t, err, api.CodeInvalid, "read each other's notebooks")
		}
	})
}

func TestBookingsThatExposeNotebooksGetTheLatestRolls(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		spec := classSpec("later")
		spec.Slot = at(48*time.Hour, "2h")
		later := granted(s.Control.Reserve(t.Context(), s.ana, spec))(t)
		s.ForceRolls(later.ID, leakingRolls, leakingRolls)
		s.pass(2 * time.Hour)
		if r := get(t, s.Rig, later.ID); r.State != api.StateBooked || !slices.Contains(r.Rolls, "users@1.6") || !slices.Contains(r.Rolls, "jupyter@1.3") {
			t.Errorf("it is %s, with the rolls %v", r.State, r.Rolls)
		}
	})
}

func TestABookingThatIsDueGetsTheLatestRollsFirst(t *testing.T) {
	now := time.Now()
	r := controltest.New(t, controltest.Options{Now: func() time.Time { return now }})
	spec := classSpec("due")
	spec.Slot = at(time.Hour, "2h")
	due := reserve(t, r, spec)
	r.ForceRolls(due.ID, []string{"jupyter", "slurm"}, leakingRolls)
	now = due.Provision
	granted(r.Control.Step(t.Context()))(t) // it runs the binder, and not the task that looks ahead
	if got := get(t, r, due.ID); !got.Running() || model.ExposesKernels(got.Rolls, nil) {
		t.Errorf("it is %s, with the rolls %v", got.State, got.Rolls)
	}
}

func TestARunningClusterThatExposesNotebooksKeepsWorking(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		ctx, spec := t.Context(), classSpec("class")
		spec.Users = append(spec.Users, api.User{Name: "guest", Keys: []string{secondKey}})
		id := granted(s.Control.Reserve(ctx, s.ana, spec))(t).ID
		s.pass(5 * time.Minute)
		s.ForceRolls(id, leakingRolls, leakingRolls)
		s.pass(5 * time.Minute)
		granted(s.Control.Change(ctx, s.ana, id, api.Change{Extend: new("1h"), RemoveUsers: []string{"guest"}}, ""))(t)
		granted(s.Control.Park(ctx, s.ana, id, api.ParkRequest{}))(t)
		s.pass(5 * time.Minute)
		granted(s.Control.Resume(ctx, s.ana, id, at(time.Hour, "2h")))(t)
		s.pass(65 * time.Minute)
		if r := s.after(5*time.Minute, id, api.StateActive); !slices.Contains(r.Rolls, "users@1.4") || r.HasAccount("guest") {
			t.Errorf("it has the rolls %v, and the accounts %v", r.Rolls, r.Spec.Users)
		}
	})
}

func TestABookingThatCannotHaveTheLatestRollsFailsAtItsStart(t *testing.T) {
	inAttic(t, controltest.Options{}, func(t *testing.T, s *attic) {
		spec := classSpec("stuck")
		spec.Slot = at(time.Hour, "2h")
		id := granted(s.Control.Reserve(t.Context(), s.ana, spec))(t).ID
		s.ForceRolls(id, []string{"jupyter", "withdrawn"}, leakingRolls)
		s.after(5*time.Minute, id, api.StateBooked) // its owner can still change it
		if r := s.after(time.Hour, id, api.StateFailed); !strings.Contains(r.Message, "each other's notebooks") || !strings.Contains(r.Message, "withdrawn") {
			t.Errorf("it has failed with %q", r.Message)
		}
	})
}
