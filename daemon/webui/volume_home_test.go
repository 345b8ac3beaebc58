package webui_test

import (
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

// colleague returns a second member of the project studio, and their id.
func (s *stage) colleague(t *testing.T, name string) (*visitor, string) {
	id := s.Member("studio", name, api.RoleMember)
	session, err := s.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: name, Name: "Dr " + name}, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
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
	ben.get(home).lacks(t, "/delete", "/copy", "/snapshot", "/schedule", "/keep", "/restore", "/share", "/hand-over", "/erase")
	ben.get("/reserve/notebook").lacks(t, "home-rita-lind")
	page := ben.get(cluster.path)
	page.wants(t, "a private home of Rita Lind", `id="join"`, `id="release"`, ">Extend<")
	page.lacks(t, "/settings", "/people", "/console", "/workers", "/w/")
	ben.get("/clusters").lacks(t, "/w/", "/people")
	ben.get(cluster.path+"/settings").wants(t, "a private home of Rita Lind")
	ben.post(cluster.path+"/join", url.Values{}).wants(t, "your own account", "_ben")
	ben.post(cluster.path+"/quit", url.Values{}).wants(t, `id="join"`)

	rita.get(home).wants(t, "/share", "Dr ben", "/erase")
	rita.post(home+"/share", url.Values{}).wants(t, "Rita Lind, shared")
	page = ben.get(home)
	page.wants(t, "/copy")
	page.lacks(t, "/delete", "/unshare")
	ben.get(cluster.path).wants(t, "/settings")
	rita.get("/reserve/notebook").wants(t, "Your home is shared")
	rita.post(home+"/unshare", url.Values{}).wants(t, "Rita Lind, private")
	rita.post(home+"/hand-over", url.Values{"to": {benID}}).wants(t, "Dr ben, private", "It stays in notebook-rita-lind")
	ben.get("/reserve/notebook").wants(t, "My home, home-rita-lind")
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
