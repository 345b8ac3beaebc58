package webui_test

import (
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// logIn returns a session of a member of the project studio, and the member's id.
func (s *stage) logIn(name string, role api.ProjectRole) (session, id string) {
	s.t.Helper()
	id = s.Member("studio", name, role)
	session, err := s.Control.People().LogIn(s.t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: name, Name: "Dr " + name, Mail: name + "@example.org"}, time.Hour)
	if err != nil {
		s.t.Fatal(err)
	}
	return session, id
}

// colleague returns a second member of the project studio, and their id.
func (s *stage) colleague(t *testing.T, name string) (*visitor, string) {
	session, id := s.logIn(name, api.RoleMember)
	return s.visitor(session), id
}

func (p shown) lacks(t *testing.T, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if p.has(text) {
			t.Errorf("%s has %q", p.path, text)
		}
	}
}

func TestPagesOfferAColleagueNothingOfAPrivateHome(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	ben, benID := s.colleague(t, "ben")
	form := rita.get("/reserve/notebook")
	form.wants(t, "Your home is private")
	cluster := rita.post("/reserve/notebook", shortFormOf(t, form))
	s.Settle()
	const home = "/volumes/home-rita-lind"

	ben.get("/volumes").wants(t, `Rita Lind <span class="hint">private home`)
	ben.get(home).lacks(t, `action="/volumes`, "/restore", "/erase", "book-with")
	ben.get("/reserve/notebook").lacks(t, "home-rita-lind")
	ben.get("/reserve/full").lacks(t, "home-rita-lind")
	ben.get("/clusters").lacks(t, "/w/", "/people")

	rita.get(home).wants(t, "/share", "Dr ben", "/erase")
	rita.post(home+"/share", url.Values{}).wants(t, "Shared: all members")
	ben.get("/volumes").wants(t, `Rita Lind <span class="hint">shared home`)
	ben.get("/reserve/full").wants(t, "home-rita-lind")
	page := ben.get(home)
	page.wants(t, "is the /home of notebook-rita-lind now") // a copy would have the keys of her cluster
	page.lacks(t, "/copy", "/delete", "/unshare", "/grow")
	ben.get(cluster.path).lacks(t, "/settings")
	rita.get("/reserve/notebook").wants(t, "Your home is shared")
	rita.post(home+"/unshare", url.Values{}).wants(t, "Private: only")
	rita.post(home+"/co-owners", url.Values{"add": {benID}}) // it becomes his home only if he takes it himself
	ben.post(home+"/hand-over", url.Values{"to": {benID}}).wants(t, `id="owner">Dr ben`, "Private: only", "It stays in notebook-rita-lind")
	ben.get("/reserve/notebook").wants(t, "My home, home-rita-lind")

	rita.post(cluster.path+"/sure", url.Values{"do": {"park"}, "for": {"7d"}})
	s.Settle()
	page = rita.get(cluster.path)
	page.wants(t, "home-rita-lind is private to Dr ben")
	page.lacks(t, "/resume")
}

func TestANewHomeGetsItsSchedulesAndOutlastsANewAccountName(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	form := shortFormOf(t, rita.get("/reserve/notebook"))
	form.Set("snapshots", "1m")
	rita.post("/reserve/answer", form).lacks(t, "It fits")
	form.Set("snapshots", "1d")
	rita.post("/reserve/answer", form).wants(t, "It fits", "--home", "volume snapshot home-rita-lind --every 1d")
	rita.post("/reserve/notebook", form)
	home, _ := s.FSM.View().DataVolumeByName("studio", "home-rita-lind")
	if !home.Private() || home.Snapshots.Every != 24*time.Hour {
		t.Fatalf("the form has made %+v", home)
	}
	s.Apply2(fsm.ProfileSet{Person: home.Person, Account: "rlind"})
	rita.get("/reserve/notebook").wants(t, "My home, home-rita-lind")
}
