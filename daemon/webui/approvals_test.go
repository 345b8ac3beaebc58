package webui_test

import (
	"net/http"
	"net/url"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestFormAsksForApprovalAndAnOperatorDecides(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Budgets: []api.Budget{{Per: api.PerMonth}}}})
	asker, operator := s.visitor(s.token("studio")), s.visitor(s.Operator)
	form := formOf(t, asker.get("/reserve/full"))
	form.Set("key", controltest.Key)
	asker.post("/reserve", form).wants(t, "none are left", "Ask an operator for approval")
	if asker.post("/reserve", form).has("Join the waitlist") {
		t.Error("the form offers a wait that would be refused")
	}
	form.Set("do", "ask")
	asker.post("/reserve", form).wants(t, "why the project needs more", `value="`+form.Get("name")+`"`)
	form.Set("reason", "<b>deadline</b>")
	asker.post("/reserve", form).wants(t, "&lt;b&gt;deadline", "It keeps its place", "Withdraw")

	asker.get("/projects/studio").wants(t, "0 core hours a month")
	asker.get("/clusters").wants(t, "Waiting for approval: 1 request")
	operator.get("/volumes").wants(t, "Approvals (1)")
	p, _ := s.FSM.View().Project("studio")
	p.Quota.Cores = new(1)
	s.Apply(fsm.ProjectSet{Project: p, Was: p.Modified})

	path := "/approvals/" + s.FSM.View().Approvals()[0].ID
	if page := asker.post(path, url.Values{"do": {"approve"}}); page.status != http.StatusForbidden {
		t.Errorf("a project approves its own request with status %d", page.status)
	}
	operator.get("/approvals").wants(t, "Approve", "none are left", "the quota is 1 core")
	operator.post(path, url.Values{"do": {"approve"}, "reason": {"just this once"}})
	asker.get("/approvals").wants(t, "approved", "just this once", `href="/clusters/`)
}
