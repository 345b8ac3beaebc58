package webui_test

import (
	"context"
	"net/http"
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestAnOperatorRemovesAPersonOnTheirPage(t *testing.T) {
	s := newStage(t, controltest.Options{})
	member, op := s.visitor(s.token("studio")), s.visitor(s.Operator)
	page := "/people/" + s.Member("studio", "ana", api.RoleManager)
	member.post("/reserve", url.Values{"name": {"lab"}, "workers": {"1"}, "for": {"1h"}, "members": {"ana"}})
	if member.get("/projects/studio").has(page) || member.post(page+"/remove", nil).status != http.StatusForbidden {
		t.Error("a member is led to the page of a person, or may use it")
	}
	op.get("/projects/studio").wants(t, `href="`+page+`"`)
	op.get(page).wants(t, `manager of <a href="/projects/studio">`, "ana on lab of project studio", page+"/remove")
	op.get(page+"/remove").wants(t, "from the site?", "the role manager of studio", "has no other manager")
	op.post(page+"/remove", nil).wants(t, "is removed from the site", "the account ana on lab")
	op.get("/people").wants(t, page, ">removed</td>")
	op.post(page+"/admit", nil).wants(t, "has no role", page+"/remove")
}

func TestThePagesWarnBeforeRolesLapse(t *testing.T) {
	began := time.Now().Add(-20 * 24 * time.Hour)
	s := newStage(t, controltest.Options{Now: func() time.Time { return began }})
	s.Apply2(fsm.ProjectSet{Project: model.Project{Name: "ward"}})
	ana := s.Member("ward", "ana", api.RoleMember)
	policy := fsm.Policy{}.OrDefault()
	policy.LapseAfter = api.LapseAfterMin
	s.Apply2(fsm.PolicySet{Policy: policy})
	session, err := s.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: "ana"}, 25*24*time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	s.visitor(session).get("/projects/ward").wants(t, `id="lapse"`, "unless you log in anew", "without a login")
	s.visitor(s.Operator).get("/people/"+ana).wants(t, "Roles lapse")
}

func TestAPersonsPageShowsThatTheirClusterHasLostItsHomes(t *testing.T) {
	s := newStage(t, controltest.Options{Backups: func(context.Context, string) ([]api.Backup, error) { return nil, nil }})
	member, op := s.visitor(s.token("studio")), s.visitor(s.Operator)
	page := "/people/" + s.Member("studio", "ana", api.RoleManager)
	member.post("/reserve", url.Values{"name": {"lab"}, "workers": {"1"}, "for": {"1h"}, "members": {"ana"}})
	s.Settle()
	well := op.get(page)
	well.wants(t, "Resize home")
	well.lacks(t, "with a fault", "lost with a host")

	lab, _ := s.FSM.View().Reservation(s.now("lab").ID)
	store := lab.Nodes[0].Location().Server()
	s.Gossip.Set(store, model.HostDead)
	s.Apply(fsm.HostStatusSet{Host: store, Status: model.HostDead})
	op.post("/hosts/"+store+"/forget", url.Values{"off": {"on"}}).wants(t, "is forgotten")
	lost := op.get(page)
	lost.wants(t, `<span class="state warn">`, "with a fault", "Cluster lab lacks", "were lost with a host")
	lost.lacks(t, "Resize home")
}
