package control_test

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func power(action string, nodes ...string) api.PowerRequest {
	return api.PowerRequest{Action: action, Nodes: nodes}
}

func TestPowerIsRefusedWithWhatWouldHelp(t *testing.T) {
	for state, next := range map[string]string{
		"waitlisted": "vcnctl watch lab", "booked": "vcnctl watch lab", "provisioning": "vcnctl watch lab", "parked": "vcnctl resume lab --for 8h", "kept": "vcnctl watch lab",
	} {
		t.Run(state, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r := controltest.New(t, controltest.Options{})
				id := inState(t, r, state)
				before := r.Applier.Index()
				_, err := r.Control.Power(t.Context(), caller.Caller{Name: "op"}, id, power(api.PowerStop, "compute-0"))
				if p := problem(t, err, api.CodeConflict); !strings.HasPrefix(p.Detail, "lab is ") || !strings.Contains(p.Next, next) {
					t.Errorf("the refusal is %+v", p)
				}
				if now := r.Applier.Index(); now != before {
					t.Errorf("%d commands were proposed", now-before)
				}
			})
		})
	}
}

func TestRestartIsRepeatedUnderItsKeyWithoutASecondOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{})
		id := inState(t, r, "active")
		for range 3 {
			if _, err := r.Control.Power(t.Context(), caller.Caller{Name: "op", Key: "key"}, id, power(api.PowerRestart, "compute-1", "frontend")); err != nil {
				t.Fatal(err)
			}
			r.Settle()
		}
		for _, n := range booked(t, r, id).Nodes {
			want := uint64(1)
			if n.Name == "compute-0" {
				want = 0
			}
			if n.Power.Restarts != want || n.State != model.NodeReady {
				t.Errorf("%s is %s and was restarted %d times, want %d", n.Name, n.State, n.Power.Restarts, want)
			}
		}
		_, err := r.Control.Power(t.Context(), caller.Caller{Name: "op", Key: "key"}, id, power(api.PowerRestart, "compute-0"))
		problem(t, err, api.CodeConflict)
		_, err = r.Control.Power(t.Context(), caller.Caller{Name: "op"}, id, power(api.PowerRestart, "compute-0", "compute-7"))
		if p := problem(t, err, api.CodeInvalid); len(p.Errors) != 1 || p.Errors[0].Field != "nodes[1]" || p.Errors[0].Want != "a node of lab: frontend, compute-0, compute-1" {
			t.Errorf("the refusal is %+v", p)
		}
	})
}

// TestNodeThatDoesNotComeBackIsSaidInTime: the leader's clockwork wakes for it.
func TestNodeThatDoesNotComeBackIsSaidInTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := controltest.New(t, controltest.Options{})
		id := inState(t, r, "active")
		if _, err := r.Control.Power(t.Context(), caller.Caller{Name: "op"}, id, power(api.PowerRestart, "compute-1")); err != nil {
			t.Fatal(err)
		}
		at, ok := r.FSM.View().NextDeadline()
		if in := time.Until(at); !ok || (in-model.RestartMax).Abs() > time.Second {
			t.Fatalf("the next deadline is in %v", in)
		}
		time.Sleep(model.RestartMax + time.Second)
		step(t, r)
		if c := booked(t, r, id).Conditions; len(c) != 1 || c[0].Type != "degraded" {
			t.Errorf("conditions are %+v", c)
		}
	})
}
