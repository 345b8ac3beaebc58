package search_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/search"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var helpdesk = caller.Caller{Grants: []caller.Grant{{Role: caller.Helpdesk}}}

func inStudio(role caller.Role) caller.Caller {
	return caller.Caller{Grants: []caller.Grant{{Role: role, Project: "studio"}}}
}

// newSite has the projects studio and forge, each with a member and a cluster.
func newSite(t *testing.T) *controltest.Rig {
	r, operator := controltest.New(t, controltest.Options{}), caller.Caller{Grants: []caller.Grant{{Role: caller.Operator}}}
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for project, claims := range map[string]fsm.Claims{
		"studio": {Subject: "s1", Name: "Ana Lindström", Mail: "ana@example.org", MailVerified: true},
		"forge":  {Subject: "s2", Name: "Diana Ortiz", Mail: "diana@example.org", MailVerified: true},
	} {
		claims.Issuer = controltest.Issuer
		r.Apply2(fsm.ProjectSet{Project: model.Project{Name: project, Description: "Workshop " + project[:1]}})
		must(r.Control.People().LogIn(t.Context(), claims, time.Hour))
		r.Apply2(fsm.MemberSet{Member: model.Member{Project: project, Person: fsm.PersonID(claims.Issuer, claims.Subject), Role: api.RoleMember}})
		spec := controltest.Spec(project[:1]+"-optics", 1)
		spec.Project = project
		if project == "forge" {
			spec.Title = "Laser Lab"
		}
		spec.Users = append(spec.Users, api.User{Name: "guest", Link: true, Person: api.Identity{Name: "Zoe Quist", Mail: "zq@" + project + ".example"}},
			api.User{Name: "listed", Link: true, Person: api.Identity{Mail: claims.Mail}})
		must(r.Control.Reserve(t.Context(), operator, spec))
	}
	must(r.Control.People().Invite(t.Context(), operator, "forge", api.InvitationRequest{Name: "Ben Okoro"}, false))
	return r
}

func TestASearchFindsWhatTheCallerMaySee(t *testing.T) {
	v := newSite(t).FSM.View()
	for _, c := range []struct {
		who        caller.Caller
		text, want string // an exact hit has a !
	}{
		{helpdesk, "ANA@example.org", "person Ana Lindström!, person Diana Ortiz"},
		{helpdesk, "Diana <diana@example.org>", "person Diana Ortiz!"},
		{helpdesk, "lindstroem ana", "person Ana Lindström"},
		{helpdesk, fsm.PersonID(controltest.Issuer, "s2"), "person Diana Ortiz!"},
		{helpdesk, "ben.okoro@home.example", "person Ben Okoro"},
		{helpdesk, "Ana Lindström <x17@home.example>", "person Ana Lindström"},
		{helpdesk, "zq@forge.example", "account Zoe Quist!"},
		{helpdesk, "f-optics", "cluster Laser Lab!"},
		{helpdesk, "laser", "cluster Laser Lab"},
		{helpdesk, "workshop", "project forge, project studio"},
		{helpdesk, "nobody@example.org", ""},
		{inStudio(caller.Member), "ana", "person Ana Lindström"},
		{inStudio(caller.Member), "quist", "account Zoe Quist"},
		{inStudio(caller.Member), "optics", "cluster s-optics"},
		{inStudio(caller.Member), "diana@example.org", ""},
		{inStudio(caller.Member), "okoro", ""},
		{inStudio(caller.Member), "forge", ""},
		{inStudio(caller.Viewer), "ana", ""},
		{inStudio(caller.Viewer), "quist", ""},
		{inStudio(caller.Viewer), "studio", "project studio!"},
		{caller.Caller{}, "o", ""},
	} {
		var hits []string
		for _, h := range search.Find(v, c.who, c.text).Items {
			if hits = append(hits, string(h.Kind)+" "+h.Name); h.Exact {
				hits[len(hits)-1] += "!"
			}
		}
		if got := strings.Join(hits, ", "); got != c.want {
			t.Errorf("%v finds for %q: %q, want %q", c.who.Grants, c.text, got, c.want)
		}
	}
}

func TestAResultIsBoundedAndKeepsTheExactHit(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	for n := range api.SearchHitsMax + 5 {
		r.Person(fmt.Sprint("a", n, "zed"))
	}
	zed := r.Person("zed")
	if found := search.Find(r.FSM.View(), helpdesk, "zed"); len(found.Items) != api.SearchHitsMax || found.More != 6 || found.Items[0].ID != zed {
		t.Errorf("the result is %+v", found)
	}
}
