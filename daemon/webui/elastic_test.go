package webui_test

import (
	"net/url"
	"testing"
	"time"

	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func TestTheFormBooksAClusterWithoutAWorkerOfItsOwn(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve?fill=farm"))
	form.Set("key", controltest.Key)
	form.Set("name", "lab")
	form.Set("workers", "0")
	form.Set("upto", "6")
	v.post("/reserve/answer", form).wants(t, "--workers 0", "--up-to 6")
	v.post("/reserve", form)
	if r, _ := s.FSM.View().ReservationByName("studio", "lab"); len(r.Nodes) != 1 || r.Spec.Workers[0].UpTo != 6 {
		t.Errorf("booked is %+v", r.Spec.Workers)
	}
}

func TestThePageSaysWhyAJobWaitsAndWhenWorkersEnd(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("lab", 1))
	s.Settle()
	v := s.visitor(s.token("studio"))
	v.post(page(c)+"/workers", url.Values{"count-compute": {"1"}, "upto-compute": {"2"}}).wants(t, "up to 2 while jobs wait")
	s.ReportNodes(func(o *model.Object) { o.Queue = "jobs 3 1 0 0 0 600" })
	if _, err := s.Control.Step(t.Context()); err != nil {
		t.Fatal(err)
	}
	v.get(page(c)).wants(t, "extra until", "the cluster grows to 2 workers at most", "extra workers have 1 of 46 cores (weight 1)")
}

func TestOneClickKeepsAnIdleCluster(t *testing.T) {
	var ahead time.Duration
	s := newStage(t, controltest.Options{Now: func() time.Time { return time.Now().Add(ahead) }})
	c := s.reserve(controltest.Spec("lab", 1))
	s.Settle()
	policy := fsm.Policy{}.OrDefault()
	policy.IdleAfter = 5 * time.Minute
	s.Apply(fsm.PolicySet{Policy: policy})
	s.ReportNodes(func(o *model.Object) { o.Quiet = true })
	ahead = 6 * time.Minute
	s.Apply(fsm.IdleStep{ID: c.ID})
	v := s.visitor(s.token("studio"))
	v.get(page(c)).wants(t, "It is parked at", "Keep cluster running", "vcnctl keep lab")
	if after := v.post(page(c)+"/keep", nil); after.has("Keep cluster running") || !after.has("The cluster goes on.") {
		t.Errorf("after the click:\n%s", after.text)
	}
}

// wastefulStage returns a stage with past usage and one refused request.
func wastefulStage(t *testing.T) *stage {
	t.Helper()
	s := usedStage(t, 3, 1)
	if _, err := s.Control.Reserve(t.Context(), caller.Caller{}, controltest.Spec("large", 200)); err == nil {
		t.Fatal("200 workers fit")
	}
	return s
}

func TestOnlyOperatorsSeeTheWaste(t *testing.T) {
	s := wastefulStage(t)
	s.visitor(s.Operator).get("/usage/waste").wants(t, "core hours", "200 × 1 core,")
	if p := s.visitor(s.token("studio")).get("/usage/waste"); p.has("core hours") {
		t.Errorf("a project sees:\n%s", p.text)
	}
}
