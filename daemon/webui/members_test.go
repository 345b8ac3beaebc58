package webui_test

import (
	"cmp"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

func TestAManagerAddsAndRemovesMembers(t *testing.T) {
	s := newStage(t, controltest.Options{})
	made, err := s.api.CreateToken(t.Context(), api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleManager})
	if err != nil {
		t.Fatal(err)
	}
	ana := s.Person("ana")
	manager, member := s.visitor(made.Secret), s.visitor(s.token("studio"))
	const members = "/projects/studio/members"
	manager.post(members, url.Values{"who": {"ana@example.org"}, "member-budget": {"much"}}).wants(t, `value="much"`, "5000h/month")
	manager.post(members, url.Values{"who": {"ana@example.org"}, "role": {"viewer"}, "member-budget": {"20h/week"}}).wants(t, "Dr ana", ">viewer</td>", "20h/week")
	if page := member.get("/projects/studio"); !page.has("Dr ana") || page.has(members) {
		t.Errorf("a member must see the members, and no forms:\n%s", page.text)
	}
	if page := member.post(members+"/remove", url.Values{"id": {ana}}); page.status != http.StatusForbidden {
		t.Errorf("a member removes another: %d", page.status)
	}
	manager.post(members+"/remove", url.Values{"id": {ana}}).wants(t, "Nobody has a role")
}

func TestFormsGiveMembersAccounts(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	s.Member("studio", "ana", api.RoleMember)
	s.Member("studio", "ben", api.RoleMember)
	form := url.Values{"name": {"lab"}, "workers": {"1"}, "for": {"1h"}, "members": {"ana"}}
	v.post("/reserve/answer", form).wants(t, "It fits", "--members ana")
	v.post("/reserve", form)
	v.get("/courses/lab/people").wants(t, `id="person-ana"`)
	v.post("/courses/lab/people/add?way=members", url.Values{"members": {"cleo"}}).wants(t, "no member of project studio", `value="cleo"`)
	v.post("/courses/lab/people/add?way=members", url.Values{"allmembers": {"yes"}}).wants(t, `id="person-ben"`)
}

func TestATeacherWithoutAProfileIsOnNoHandoutAndGoesWithTheRole(t *testing.T) {
	for _, typed := range []string{"", "teacher"} {
		s := newStage(t, controltest.Options{})
		s.token("studio")
		session, err := s.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: "7", Name: "Mara Lind"}, time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		op, account := s.visitor(s.Operator), cmp.Or(typed, "mara-lind")
		op.post("/projects/studio/members", url.Values{"who": {"7"}})
		mara := s.visitor(session)
		form := courseForm(t, mara)
		form.Set("user", typed)
		course := mara.post("/reserve/course", form).path
		mara.get("/workspaces").wants(t, "<code>"+account)
		link, _ := s.FSM.View().Link(strings.TrimPrefix(course, "/courses/"), account)
		mara.get(course+"/people/sheet?account="+account).wants(t, link.Code)
		for _, handout := range []string{"sheet", "links.csv"} {
			if page := mara.get(course + "/people/" + handout); page.has(link.Code) || !page.has("anna-mueller") {
				t.Errorf("%s must have the students alone:\n%s", handout, page.text)
			}
		}
		op.post("/projects/studio/members/remove", url.Values{"id": {"7"}}).wants(t, "Mara Lind is removed", "personal links (anna-mueller")
		if page := op.get(api.PathPersonal + link.Code); page.status == http.StatusOK {
			t.Errorf("the link of %s still opens", account)
		}
	}
}
