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

// answerRecovery hands a new leader some answers, and lets it do a round. It returns whether the recovery lasts.
func answerRecovery(t *testing.T, r *controltest.Rig, held []model.Holdings) (api.Recovery, bool) {
	t.Helper()
	tasks := r.Control.Begin(t.Context())
	for _, h := range held {
		if err := r.Control.TakeHoldings(t.Context(), h); err != nil {
			t.Fatal(err)
		}
	}
	for _, task := range tasks {
		task.Round(t.Context())
	}
	return r.FSM.View().Recovery()
}

func allowMerge(t *testing.T, r *controltest.Rig) {
	t.Helper()
	if err := r.Control.AllowRemovals(t.Context(), op); err != nil {
		t.Fatal(err)
	}
}

func TestRecoveryEndsByItselfOnceAllHostsAgree(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	reserve(t, r, controltest.Spec("lab", 1))
	r.Settle()
	held := r.Holdings()
	r.Restore(r.FSM.View())
	if got, lasts := answerRecovery(t, r, held[:2]); !lasts || len(got.Awaited) != 1 {
		t.Errorf("with one answer missing it is %+v", got)
	}
	if _, _, err := r.Control.Lease(t.Context(), held[0].Host, model.LeaseRequest{}); err == nil {
		t.Error("a host gets a lease, though its nodes may run on the one that has not answered")
	}
	_, err := r.Control.Reserve(t.Context(), op, controltest.Spec("next", 1))
	if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Next, "vcnctl doctor") {
		t.Errorf("a booking is refused with %v", p)
	}
	if got, lasts := answerRecovery(t, r, held); lasts {
		t.Errorf("it lasts: %+v", got)
	}
}

func TestDifferenceWaitsForAnOperatorWhileHostsGetLeases(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	saved, archive := r.FSM.View(), packed(t, "tools", "1", "x")
	roll, err := r.Control.AddRoll(t.Context(), op, archive)
	if err != nil {
		t.Fatal(err)
	}
	spec := controltest.Spec("lab", 1)
	spec.Rolls = []string{"tools"}
	lab := reserve(t, r, spec)
	r.Settle()
	held := r.Holdings()
	for i := range held {
		held[i].Rolls = map[string][]byte{roll.Digest: archive}
	}
	r.Restore(saved)
	if got, lasts := answerRecovery(t, r, held); !lasts || !slices.Contains(got.Lines(), "cluster studio/lab: it has begun since, and is active → the state takes that over") {
		t.Fatalf("it is %+v", got)
	}
	if _, _, err := r.Control.Lease(t.Context(), lab.Nodes[1].Host, model.LeaseRequest{}); err != nil {
		t.Error(err)
	}
	allowMerge(t, r)
	answerRecovery(t, r, held)
	if as := r.FSM.View().AssignmentFor(lab.Nodes[0].Host); len(as.Nodes) == 0 || len(as.Rolls) != 1 {
		t.Errorf("the frontend's host is told of %d nodes and the rolls %v", len(as.Nodes), as.Rolls)
	}
}

func TestMergeLeavesOutOnlyDeadHostsOfWhichTheOperatorKnew(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	held, lost := r.Holdings()[:2], controltest.HostID(2)
	r.Restore(r.FSM.View())
	wantRecovery := func(when string, want bool) {
		t.Helper()
		if got, lasts := answerRecovery(t, r, held); lasts != want {
			t.Fatalf("%s it is %+v", when, got)
		}
	}
	allowMerge(t, r)
	r.Gossip.Set(lost, model.HostDead)
	r.Apply(fsm.HostStatusSet{Host: lost, Status: model.HostDead})
	wantRecovery("after a consent from before the loss", true)
	r.Apply(fsm.HostStatusSet{Host: lost, Status: model.HostAlive})
	allowMerge(t, r)
	wantRecovery("while the host's lease may last", true)
	r.Apply(fsm.HostStatusSet{Host: lost, Status: model.HostDead})
	wantRecovery("in the end", false)
}
