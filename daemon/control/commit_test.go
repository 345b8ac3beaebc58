package control_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/rolls"
)

// beforeCommits calls f between each plan and its commit, with the number of that try. It returns the count of tries.
func beforeCommits(r *controltest.Rig, f func(try int) error) (tries *int) {
	tries = new(int)
	r.Applier.SetHook(func([]byte) error {
		defer r.Applier.SetHook(r.Applier.Hook())
		r.Applier.SetHook(nil) // f may commit, too
		*tries++
		return f(*tries)
	})
	return tries
}

func TestSnapshotThatMeetsAResizeIsPlannedAgain(t *testing.T) {
	for name, c := range map[string]struct {
		resizes   int
		applyErr  error
		wantTries int
		wantErr   error
	}{
		"until it fits":                 {resizes: 2, wantTries: 3},
		"five times at most":            {resizes: 9, wantTries: 5, wantErr: fsm.ErrInvalid},
		"unless its outcome is unknown": {resizes: 1, applyErr: context.DeadlineExceeded, wantTries: 1, wantErr: context.DeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			r := controltest.New(t, controltest.Options{})
			size := api.GiB
			original := createVolume(t, r, "course", size, "")
			r.Settle()
			tries := beforeCommits(r, func(try int) error {
				if try > c.resizes {
					return nil
				}
				size += api.GiB
				return errors.Join(r.Control.ChangeVolume(t.Context(), studio, original.ID, api.VolumeChange{Size: &size}), c.applyErr)
			})
			made, err := r.Control.CreateVolume(t.Context(), studio, api.VolumeRequest{Name: "copy", From: "course"})
			if !errors.Is(err, c.wantErr) || *tries != c.wantTries {
				t.Fatalf("%v after %d tries, want %v after %d", err, *tries, c.wantErr, c.wantTries)
			}
			if err == nil && made.SizeBytes != int64(size) {
				t.Errorf("the copy has %d bytes, want %d", made.SizeBytes, size)
			}
		})
	}
}

func TestRefusalNeedsANewPlanOnlyIfAnotherCommandCameFirst(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	wrong, err := fsm.EncodeAs(fsm.VolumeCreate{}, time.Now(), fsm.FormatReads)
	if err != nil {
		t.Fatal(err)
	}
	plannedAt := r.FSM.View().Index()
	for i, want := range []bool{false, true} {
		refusal := r.FSM.ApplyCommand(plannedAt+1, wrong).Err
		if got := control.NeedsNewPlan(refusal, plannedAt); got != want {
			t.Errorf("command %d of one log entry needs a new plan: %t, want %t", i+1, got, want)
		}
	}
}

func TestSlotThatIsOverAtItsCommitIsPlannedAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		jump := sync.OnceFunc(func() { time.Sleep(12 * time.Hour) })
		duringPlan := func(context.Context, rolls.Recipe) (int64, error) {
			jump()
			return 1, nil
		}
		r := controltest.New(t, controltest.Options{Installed: duringPlan})
		spec := controltest.Spec("lab", 1)
		spec.Packages = []string{"hello"} // so the planner asks for their size
		if got := reserve(t, r, spec); !got.End.After(time.Now()) {
			t.Errorf("the slot has ended at %s", got.End)
		}
	})
}
