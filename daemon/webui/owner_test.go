package webui_test

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

func (s colleagues) addAccountOfBen(t *testing.T) {
	t.Helper()
	s.ana.post("/courses/"+s.lab.ID+"/people/add?way=members", url.Values{"members": {"ben"}}).wants(t, `id="person-ben"`)
	s.Settle()
}

func TestAMemberIsToldWhomToAskAndCanLeave(t *testing.T) {
	s := newColleagues(t)
	lab := page(s.lab)
	seen := s.ben.get(lab)
	seen.wants(t, "This cluster belongs to Dr ana, so ask Dr ana or a manager for an account, or to be made a co-owner.")
	seen.lacks(t, `action="/clusters`, "/sure?", "/settings", "/people", "/console", "/w/")
	s.ana.get(lab).lacks(t, `id="whose"`, "/quit")
	for _, form := range []string{lab + "/settings", lab + "/sure?do=release", lab + "/sure?do=restart&of=frontend", "/calendar/" + s.lab.ID,
		"/courses/lab/people", "/courses/lab/cancel", "/volumes/homes/restore"} {
		s.ben.get(form).refused(t, http.StatusForbidden, "belongs to Dr ana", "Ask Dr ana or a manager")
	}
	s.ben.get("/calendar?span=day").lacks(t, `href="/calendar/`+s.lab.ID)
	s.ana.get("/calendar?span=day").wants(t, `href="/calendar/`+s.lab.ID)

	s.addAccountOfBen(t)
	s.ben.get(lab).wants(t, "<strong>ben</strong>, your own account", "to make you a co-owner", "is on the volume homes", lab+"/quit")
	s.ben.post(lab+"/quit", url.Values{}).wants(t, "Your account is being removed", "for an account")
}

func TestAMemberLeavesAllFollowingDatesOfACourse(t *testing.T) {
	s := newStage(t, controltest.Options{})
	dates := s.dailyCourse()
	ben, _ := s.colleague(t, "ben")
	s.visitor(s.Operator).post("/courses/"+dates[0].Series+"/people/add?way=members", url.Values{"members": {"ben"}, "dates": {"following"}})
	ben.get(page(dates[1])).wants(t, "This course belongs to the project, so ask a manager", "and all that follow")
	ben.post(page(dates[1])+"/quit", url.Values{"dates": {"following"}}).wants(t, "Your account is being removed")
	for i, date := range dates {
		if has := ben.get(page(date)).has("/quit"); has != (i == 0) {
			t.Errorf("ben has an account on date %d: %t", i, has)
		}
	}
}

func TestTheSectionOwnerNamesCoOwnersAndHandsOver(t *testing.T) {
	for _, kind := range []string{"cluster", "course", "volume"} {
		t.Run(kind, func(t *testing.T) {
			s := newColleagues(t)
			path := "/volumes/" + s.homes.ID
			switch kind {
			case "course":
				spec := controltest.Spec("optics", 1)
				spec.Slot = api.Slot{Start: time.Now().AddDate(0, 0, 7).Format("2006-01-02T09:00"), For: "2h", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=2"}
				booked, err := s.anaAPI.ReserveSeries(t.Context(), spec, false, "")
				if err != nil {
					t.Fatal(err)
				}
				path = "/courses/" + booked.Series.ID
			case "cluster":
				path = page(s.anaReserves(t, "optics"))
			}
			ana, ben := fsm.PersonID(controltest.Issuer, "ana"), fsm.PersonID(controltest.Issuer, "ben")
			s.ana.get(path).wants(t, `id="owner">Dr ana`, `id="co-owners">None`, `<option value="`+ben+`">Dr ben`, "The receiver pays from then on")
			s.ana.post(path+"/co-owners", url.Values{"add": {"nobody"}}).wants(t, `role="alert"`, "nobody", `id="ownership"`)
			s.ana.post(path+"/co-owners", url.Values{"add": {ben}}).wants(t, `id="co-owners">Dr ben`, "Remove Dr ben")
			asCoOwner := s.ben.get(path)
			asCoOwner.wants(t, "Remove yourself", "Hand over…")
			asCoOwner.lacks(t, "Add co-owner", `id="whose"`)
			s.ben.post(path+"/co-owners", url.Values{"remove": {ben}}).wants(t, `id="co-owners">None`, "This "+kind+" belongs to Dr ana")

			handOver := s.ana.get(path).address(t, "/hand-over")
			s.ana.get(handOver).wants(t, "The receiver pays from then on", "Hand over "+kind)
			s.ben.get(handOver).refused(t, http.StatusForbidden, "belongs to Dr ana")
			s.ana.post(handOver, url.Values{"to": {ben}}).wants(t, `id="owner">Dr ben`, "This "+kind+" belongs to Dr ben")
			s.ben.get(path).wants(t, `<option value="`+ana+`">Dr ana`)
			s.ben.post(handOver, url.Values{"to": {api.OwnerProject}}).wants(t, `id="owner">The project`, "so ask a manager")
		})
	}
}

func TestAHandOverProposesOnlyReceiversWhoMayMountTheVolumes(t *testing.T) {
	s := newColleagues(t)
	_, mia := s.logIn("mia", api.RoleManager)
	ben := fsm.PersonID(controltest.Issuer, "ben")
	form := s.ana.get("/courses/lab/hand-over")
	form.wants(t, `value="`+mia, "Not possible for: Dr ben, The project", "private data volume homes")
	form.lacks(t, `value="`+ben)
	s.ana.post("/volumes/homes/co-owners", url.Values{"add": {ben}})
	s.ana.get("/courses/lab/hand-over").wants(t, `value="`+ben)
}

func TestWhoMayMountAVolumeButNotOpenItIsLedToABooking(t *testing.T) {
	s := newColleagues(t)
	s.ben.post("/volumes/reads/share", url.Values{})
	token := s.visitor(s.token("studio")) // it is nobody, and so has no files
	volume := token.get("/volumes/reads")
	volume.lacks(t, "/open")
	form := token.get(volume.address(t, "volumes=reads"))
	token.post("/reserve", formOf(t, form)).wants(t, "reads at /data")
	token.get("/volumes/homes").lacks(t, "/open", "book-with")
}

func TestManagersHandOverWhatAFormerMemberOwns(t *testing.T) {
	s := newColleagues(t)
	session, miaID := s.logIn("mia", api.RoleManager)
	mia := s.visitor(session)
	mia.get("/overview").lacks(t, `id="orphans"`)
	removed := mia.post("/projects/studio/members/remove", url.Values{"id": {fsm.PersonID(controltest.Issuer, "ana")}})
	removed.wants(t, "Dr ana is removed", `href="/projects/studio#orphans"`)
	index := s.FSM.Index()
	if again := mia.get(removed.path); again.text != removed.text || s.FSM.Index() != index {
		t.Errorf("a reload has changed something, or shows\n%s", again.text)
	}
	s.ben.get(removed.path).refused(t, http.StatusNotFound)

	for _, path := range []string{"/overview", "/projects/studio"} {
		mia.get(path).wants(t, `id="orphan-`+s.lab.ID, `id="orphan-`+s.homes.ID, `href="/volumes/`+s.homes.ID)
		s.ben.get(path).lacks(t, `id="orphans"`)
	}
	s.visitor(s.Operator).get("/overview").wants(t, "Former members of studio still own 2 items")
	const form = "/projects/studio/orphans"
	mia.post(form, url.Values{"kind": {"volume"}, "id": {s.homes.ID}, "to": {"nobody"}}).wants(t, `role="alert"`, `id="orphan-`+s.homes.ID)
	left := mia.post(form, url.Values{"kind": {"volume"}, "id": {s.homes.ID}, "to": {miaID}, "back": {"/overview"}})
	left.wants(t, "Welcome, Dr mia", `id="orphan-`+s.lab.ID)
	left.lacks(t, `id="orphan-`+s.homes.ID)
	mia.post(form, url.Values{"kind": {"cluster"}, "id": {s.lab.ID}, "to": {miaID}, "back": {"/projects/studio"}}).lacks(t, `id="orphans"`, `role="alert"`)
}

func TestALongResultOfARemovalSaysWhatItOmits(t *testing.T) {
	s := newColleagues(t)
	for range 150 { // random names do not fit into a cookie
		if _, err := s.benAPI.CreateVolume(t.Context(), api.VolumeRequest{Name: "v" + strings.ToLower(rand.Text()), Size: 256 * api.MiB, Home: true}, ""); err != nil {
			t.Fatal(err)
		}
	}
	operator := s.visitor(s.Operator)
	operator.post("/people/ben/remove", nil).wants(t, "is removed from the site", "has no room for", "vcnctl person remove", `href="/projects/studio#orphans"`)
	operator.get("/projects/studio").wants(t, "101 more follow")
}

func TestTheLastManagerIsToldWhyTheyCannotGo(t *testing.T) {
	s := newColleagues(t)
	session, miaID := s.logIn("mia", api.RoleManager)
	mia := s.visitor(session)
	const members = "/projects/studio/members"
	project := mia.get("/projects/studio")
	project.wants(t, ">Remove Dr ben<", "would have no manager without Dr mia")
	project.lacks(t, ">Remove Dr mia<")
	refused := mia.post(members, url.Values{"who": {miaID}, "role": {"viewer"}})
	if said := refused.between(`role="alert"`, "</div>"); !strings.Contains(said, "would have no manager without Dr mia") || !refused.has(`value="viewer" selected`) {
		t.Errorf("the page says %s", said)
	}
	mia.post(members, url.Values{"who": {"ben"}, "role": {"manager"}}).wants(t, ">Remove Dr mia<")
}

func TestProfileNamesAnOwnSeriesWhoseNextClusterAManagerHasBooked(t *testing.T) {
	s := newStage(t, controltest.Options{})
	if _, err := s.api.CreateProject(t.Context(), api.ProjectSpec{Name: "studio"}); err != nil {
		t.Fatal(err)
	}
	ana, _ := s.logIn("ana", api.RoleMember)
	mia, _ := s.logIn("mia", api.RoleManager)
	book := func(token, student string, daysAhead int) {
		spec := controltest.Spec("labs", 1)
		spec.Each = []api.User{{Name: student, Link: true}}
		spec.Slot = api.Slot{Start: time.Now().AddDate(0, 0, daysAhead).Format("2006-01-02T09:00"), For: "2h", Zone: "UTC"}
		if _, err := s.as(token).ReserveSeries(t.Context(), spec, false, ""); err != nil {
			t.Fatal(err)
		}
	}
	book(ana, "zoe", 3)
	book(mia, "amy", 2)
	s.visitor(ana).get("/profile").wants(t, "clusters and series: labs.")
	s.visitor(mia).get("/profile").lacks(t, "clusters and series: labs.")
}
