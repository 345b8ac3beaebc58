package fsm

import (
	"errors"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

func patchPolicy(within time.Duration) PolicySet {
	p := Policy{}.OrDefault()
	p.PatchWithin = within
	return PolicySet{Policy: p}
}

// patch takes a node a step further with its updates, whether or not that is allowed.
func (h *history) patch(*rapid.T) {
	r, ok := h.pick("patched", (*model.Reservation).Running)
	if !ok {
		return
	}
	m, _ := h.f.View().Meta()
	policy := m.Policy.OrDefault()
	policy.PatchWithin = rapid.SampledFrom([]time.Duration{0, api.PatchWithinMin, api.PatchWithinMin, api.PatchWithinMin}).Draw(h.rt, "within")
	h.do(PolicySet{Policy: policy})
	n, at := rapid.SampledFrom(r.Nodes).Draw(h.rt, "node"), h.now.Add(time.Hour)
	nodes := []model.NodeDisk{n.NodeDisk()}
	step := func(change func(*model.Patching)) {
		now, _ := h.f.View().Reservation(r.ID)
		change(&now.Patching)
		h.serial++
		h.do(PatchStep{ID: r.ID, Modified: now.Modified, Patching: now.Patching, Disk: newDisk(n.Name, h.serial).Disk})
	}
	step(func(p *model.Patching) {
		p.Restart, p.Drops = model.PatchRestart{Nodes: nodes, At: at, Latest: at}, []model.PatchDrop{{Nodes: nodes, Unknown: true, From: at}}
	})
	h.do(PatchMove{ID: r.ID, By: "op"})
	for _, cleared := range []bool{false, true} {
		step(func(p *model.Patching) {
			p.Turns = []model.PatchTurn{{NodeDisk: nodes[0], Asked: at, Cleared: cleared}}
		})
	}
}

// patchStep commits what change makes of the record of r1.
func (w *world) patchStep(change func(*model.Patching)) error {
	r := w.get("r1")
	change(&r.Patching)
	return w.do(PatchStep{ID: r.ID, Modified: r.Modified, Patching: r.Patching, Disk: newDisk(api.FrontendName, 99).Disk}).Err
}

func TestWorkerIsClearedOnlyAfterAFreshAnswerThatWasNamedInTime(t *testing.T) {
	w := behind(t)
	w.must(patchPolicy(time.Hour))
	n, htop := w.get("r1").Nodes[1], []api.Addition{{Kind: api.AdditionPackage, Name: "htop"}}
	nodes, asked := []model.NodeDisk{n.NodeDisk()}, w.now
	turn := func(cleared bool) error {
		return w.patchStep(func(p *model.Patching) {
			p.Turns = []model.PatchTurn{{NodeDisk: nodes[0], Asked: asked, Cleared: cleared}}
		})
	}
	name := func(notice time.Duration) error {
		return w.patchStep(func(p *model.Patching) {
			p.Drops = []model.PatchDrop{{Nodes: nodes, Items: htop, From: w.now.Add(notice)}}
		})
	}
	want := func(what string, err, want error) {
		t.Helper()
		if !errors.Is(err, want) {
			t.Fatalf("%s: %v, want %v", what, err, want)
		}
	}
	w.answers(model.Inventory{}, 0)
	want("without a question", turn(true), ErrChanged)
	want("the question", turn(false), nil)
	question := w.f.View().Index()
	want("without an answer", turn(true), ErrChanged)
	w.answers(model.Inventory{Additions: htop}, question)
	want("not named", turn(true), ErrChanged)
	want("a short notice", name(10*time.Minute), ErrChanged)
	want("the full notice", name(15*time.Minute), nil)
	want("within the notice", turn(true), ErrChanged)
	w.now = w.now.Add(16 * time.Minute)
	want("after the notice", turn(true), nil)
	if n := w.get("r1").Nodes[1]; n.Operation().Kind != model.OpRollout {
		t.Fatalf("its operation is %s", n.Operation().Kind)
	}
	w.must(patchPolicy(0))
	if n := w.get("r1").Nodes[1]; n.Operation().Kind != model.OpNone {
		t.Errorf("without the policy its operation is %s", n.Operation().Kind)
	}
}

func TestRestartIsRefusedWithoutItsNotice(t *testing.T) {
	w := behind(t)
	w.must(patchPolicy(time.Hour))
	nodes := []model.NodeDisk{w.get("r1").Nodes[0].NodeDisk()}
	announce := func(in time.Duration) error {
		return w.patchStep(func(p *model.Patching) { p.Restart = model.PatchRestart{Nodes: nodes, At: w.now.Add(in)} })
	}
	if err := announce(10 * time.Minute); !errors.Is(err, ErrChanged) {
		t.Errorf("a short notice: %v", err)
	}
	if err := errors.Join(announce(20*time.Minute), announce(30*time.Minute)); err != nil {
		t.Fatal(err)
	}
	if err := announce(5 * time.Minute); !errors.Is(err, ErrChanged) {
		t.Errorf("an earlier time with a short notice: %v", err)
	}
	err := w.patchStep(func(p *model.Patching) { p.Turns = []model.PatchTurn{{NodeDisk: nodes[0], Cleared: true}} })
	if !errors.Is(err, ErrState) {
		t.Errorf("before its time: %v", err)
	}
}
