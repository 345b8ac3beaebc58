package webui_test

import (
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

const namesakesExport = "Nachname;Vorname;E-Mail;Matrikelnummer\nSchmidt;Max;m.schmidt@uni.example;4101\nSchmidt;Max;;4207\nMüller;Anna;anna@uni.example;4300\n"

// courseForm returns the form of a course that is filled in.
func courseForm(t *testing.T, v *visitor) url.Values {
	t.Helper()
	form := formOf(t, v.get("/reserve/course"))
	form.Set("title", "Numerik Übung")
	form.Set("weekday", "Tuesday")
	form.Set("first", time.Now().AddDate(0, 0, 2).Format(time.DateOnly))
	form.Set("weeks", "3")
	form.Set("people", namesakesExport)
	return form
}

// wantLinks fails unless a form has led to a course in which these accounts have links.
func (s *stage) wantLinks(page shown, accounts ...string) {
	s.t.Helper()
	course, ok := strings.CutPrefix(page.path, "/courses/")
	if !ok {
		s.t.Fatalf("the form leads to %s:\n%s", page.path, page.text)
	}
	links, err := s.api.Links(s.t.Context(), course)
	for _, account := range accounts {
		if !slices.ContainsFunc(links.Items, func(l api.Link) bool { return l.Account == account && l.Path != "" }) {
			s.t.Errorf("%s has no link in %+v: %v", account, links, err)
		}
	}
}

// wantVolumes fails unless the data volumes are these, by name and size.
func (s *stage) wantVolumes(want ...string) {
	s.t.Helper()
	all, err := s.api.Volumes(s.t.Context(), "")
	var got []string
	for _, v := range all {
		if v.State != api.VolumeDeleting {
			got = append(got, fmt.Sprint(v.Name, " ", v.Size))
		}
	}
	if slices.Sort(got); err != nil || !slices.Equal(got, want) {
		s.t.Errorf("the data volumes are %q, want %q: %v", got, want, err)
	}
}

func TestACourseIsBookedFromAnExportWithNamesakes(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	v.post("/reserve/answer", formOf(t, v.get("/reserve/course"))).wants(t, "the title of the course", "a weekday")
	form := courseForm(t, v)
	v.post("/reserve/answer", form).wants(t, "All 3 dates fit", "numerik-uebung", "Max Schmidt (4207) gets max-schmidt-4207", "1.5 GiB", "2 GiB, kept on a new")
	s.wantVolumes()
	for range 2 { // as of a double click
		s.wantLinks(v.post("/reserve/course", form), "teacher", "m-schmidt", "max-schmidt-4207", "anna-mueller")
	}
	s.wantVolumes("numerik-uebung 2GiB")
	dates, err := s.api.Reservations(t.Context(), "", true)
	if err != nil || len(dates) != 3 {
		t.Fatalf("%d dates are booked: %v", len(dates), err)
	}
	for _, r := range dates {
		spec := r.Spec
		if r.Start.UTC().Format("Mon 15:04") != "Tue 10:00" || r.End.Sub(r.Start) != 2*time.Hour || spec.Title != "Numerik Übung" || !slices.Contains(spec.Rolls, "jupyter") ||
			len(spec.Users) != 4 || !spec.Users[0].Admin || spec.Users[1].Admin || !slices.Equal(spec.Volumes, []api.VolumeMount{{Name: "numerik-uebung", Mount: "/home"}}) {
			t.Errorf("a date is %+v", r)
		}
	}
}

func TestARefusedCourseLeavesNoVolumeAndSaysWhyOnce(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := courseForm(t, v)
	form.Set("workers", "100")
	page := v.post("/reserve/course", form)
	if page.wants(t, "Nothing is booked yet", "No date fits."); strings.Count(page.text, "of 100 workers are free") != 1 {
		t.Errorf("the reason must be there once:\n%s", page.text)
	}
	s.wantVolumes()
	form.Del("workers")
	form.Set("id", formOf(t, page).Get("id"))
	form.Set("from", "14:00")
	v.post("/reserve/course", form).wants(t, "Until", "a time after 14:00")
	form.Set("until", "15:30")
	s.wantLinks(v.post("/reserve/course", form), "teacher")
	s.wantVolumes("numerik-uebung 2GiB")
}

func TestTheHomesOfAnotherCourseAreTakenOnlyByChoice(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	if _, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "numerik-uebung", Project: "studio", Size: api.GiB}, ""); err != nil {
		t.Fatal(err)
	}
	form := courseForm(t, v)
	form.Set("homes", "use:another-title")
	v.post("/reserve/course", form).wants(t, "Nothing is booked yet", `value="use:numerik-uebung"`, `value="new:numerik-uebung-2"`)
	for choice, weekday := range map[string]string{"use:numerik-uebung": "Monday", "new:numerik-uebung-2": "Friday"} {
		form.Set("homes", choice)
		form.Set("weekday", weekday)
		series, err := s.api.Series(t.Context(), strings.TrimPrefix(v.post("/reserve/course", form).path, "/courses/"))
		if err != nil || series.Reservations[0].Spec.Volumes[0].Name != choice[len("use:"):] {
			t.Fatalf("%s books %+v: %v", choice, series, err)
		}
		if _, err := s.api.CancelSeries(t.Context(), series.ID); err != nil {
			t.Fatal(err)
		}
	}
	s.wantVolumes("numerik-uebung 1GiB", "numerik-uebung-2 2GiB")
}

func TestTheFormTakesWhatPeopleTypeAndWarnsOfASmallFrontend(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve?fill=class"))
	for field, value := range map[string]string{"name": "Numerik Übung", "for": "1:30", "memory": "2 GB", "people": manyPeople(12), "keephomes": "yes", "home": "3 GB"} {
		form.Set(field, value)
	}
	form.Add("rolls", "jupyter")
	v.post("/reserve/answer", form).wants(t, "<dd>numerik-uebung</dd>", "--for 1h30m", "--memory 2GiB", "too little for 13 people with notebooks", `value="fmemory=3584MiB"`)
	form.Set("set", "fmemory=3584MiB")
	if page := v.post("/reserve", form); page.has("too little") || formOf(t, page).Get("fmemory") != "3584MiB" {
		t.Errorf("the proposal is not taken:\n%s", page.text)
	}
	s.wantVolumes()
	form.Del("set")
	s.wantLinks(v.post("/reserve", form), "owner", "student11")
	s.wantVolumes("numerik-uebung 3GiB")
}

func TestReservingAgainCarriesTheWholeSpecification(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	if _, err := s.api.CreateVolume(t.Context(), api.VolumeRequest{Name: "course", Project: "studio", Size: api.GiB}, ""); err != nil {
		t.Fatal(err)
	}
	spec, start := controltest.Spec("lab", 2), time.Now().Add(48*time.Hour).UTC().Truncate(time.Hour)
	spec.Project, spec.Title, spec.Slot = "studio", "The lab", api.Slot{Start: start.Format(time.RFC3339), End: start.Add(90 * time.Minute).Format(time.RFC3339)}
	spec.Workers = append(spec.Workers, api.WorkerGroup{Name: "login", Count: 1, Appliance: api.LoginAppliance})
	spec.Users = append(spec.Users, api.User{Name: "bo-chen", Link: true, Person: api.Identity{Name: "Bo Chen"}})
	spec.Volumes, spec.Expose, spec.Scratch = []api.VolumeMount{{Name: "course", Mount: "/home"}}, []string{"8443"}, &api.Scratch{Size: 10 * api.GiB}
	spec.AtEnd = &api.AtEnd{Action: api.EndPark, ParkFor: "2d", Warn: []string{"5m"}}
	was := s.reserve(spec)
	if _, err := s.api.Release(t.Context(), was.ID); err != nil {
		t.Fatal(err)
	}
	v.get("/clusters/"+was.ID).wants(t, "/reserve?again="+was.ID)
	page := v.get("/reserve?again=" + was.ID)
	page.wants(t, `value="park" selected`)
	form := formOf(t, page)
	form.Set("atend", "park")
	page = v.post("/reserve", form)
	now, _, err := s.api.Reservation(t.Context(), strings.TrimPrefix(page.path, "/clusters/"), 0, 0)
	if err != nil {
		t.Fatalf("%v:\n%s", err, page.text)
	}
	if was.Spec.Slot = now.Spec.Slot; now.Spec.Slot.For != "1h30m" || !reflect.DeepEqual(now.Spec, was.Spec) {
		t.Errorf("it was\n%+v, and is\n%+v", was.Spec, now.Spec)
	}
}

func TestAnEndedLoginLeadsBackToTheForm(t *testing.T) {
	s := newStage(t, controltest.Options{})
	form := courseForm(t, s.visitor(s.Operator))
	nobody, login := s.visitor(""), "/login?next="+url.QueryEscape("/reserve/course?resume=yes")
	nobody.post("/reserve/answer", form).wants(t, "Your login has ended", login)
	if page := nobody.post("/reserve/course", form); page.path != login || page.status != http.StatusOK {
		t.Errorf("the form leads to %s", page.path)
	}
}

func TestACourseLeavesOutItsDaysOffAndEndsOnItsLastDate(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form, first := courseForm(t, v), time.Now().UTC().AddDate(0, 0, 3)
	day := func(days int, layout string) string { return first.AddDate(0, 0, days).Format(layout) }
	form.Set("weekday", "")
	form.Set("first", day(0, time.DateOnly))
	form.Set("last", day(38, time.DateOnly))
	form.Set("daysoff", "Christmas")
	v.post("/reserve/answer", form).wants(t, "Days off", "days or periods")
	form.Set("daysoff", day(7-364, time.DateOnly))
	v.post("/reserve/answer", form).wants(t, "Check the year")
	form.Set("daysoff", day(1, time.DateOnly)+", "+day(7, "2.1.2006")+"; "+day(19, time.DateOnly)+" to "+day(28, time.DateOnly))
	s.wantLinks(v.post("/reserve/course", form), "teacher")
	s.wantDates(s.courseNow("numerik-uebung"), day(0, "0102 ")+day(14, "0102 ")+day(35, "0102"), func(d api.CourseDate) any { return d.Start.UTC().Format("0102") })
}

func TestEachCountOfFreeWorkersCanBeBooked(t *testing.T) {
	s := newStage(t, controltest.Options{Hosts: 3, CPUs: 32})
	held := controltest.Spec("held", 9)
	held.Frontend.CPUs, held.Workers[0].CPUs = 2, 8
	s.reserve(held)
	v := s.visitor(s.token("studio"))
	form := formOf(t, v.get("/reserve/full"))
	form["key"], form["workers"], form["cpus"], form["for"] = []string{controltest.Key}, []string{"8"}, []string{"8"}, []string{"30m"}
	v.post("/reserve/answer", form).wants(t, "Only 2 of 8 workers are free", "Reserve 2 workers")
}

func TestTheHelpdeskSeesARefusalThatOnlyTheFormHasShown(t *testing.T) {
	s := newStage(t, controltest.Options{})
	rita := s.newcomer(t, api.RoleMember)
	form := courseForm(t, rita)
	form.Set("workers", "100")
	rita.post("/reserve/answer", form).wants(t, "No date fits.")
	all := s.FSM.View().AllPeople()
	asker := all[slices.IndexFunc(all, func(p model.Person) bool { return p.Issuer == api.IssuerInvited })]
	s.visitor(s.helpdesk()).get("/people/"+asker.ID).wants(t, "try to reserve numerik-uebung", "of 100 workers")
}

func (s *stage) wantVolume(name string) {
	s.t.Helper()
	if !slices.ContainsFunc(s.FSM.View().DataVolumes("studio"), func(d model.DataVolume) bool { return d.Name == name && d.Deleted == nil }) {
		s.t.Errorf("the volume %s is gone", name)
	}
}

func TestAnOldFormDeletesNoHomes(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	form := courseForm(t, v)
	course := v.post("/reserve/course", form).path
	v.post(course+"/cancel", nil)
	v.post("/reserve/course", form).wants(t, "Nothing is booked yet", "Which homes do you want?")
	form.Set("workers", "100")
	v.post("/reserve/course", form).wants(t, "No date fits.")
	s.wantVolume("numerik-uebung")
}

func TestACourseThatIsSentForApprovalTwiceKeepsItsRequestAndItsHomes(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Quota: api.Quota{Cores: new(1)}}})
	v := s.visitor(s.token("studio"))
	form := courseForm(t, v)
	form["do"], form["reason"] = []string{"ask"}, []string{"a large class"}
	for range 2 {
		if page := v.post("/reserve/course", form); page.path != "/approvals" {
			t.Fatalf("the form leads to %s: %s", page.path, page.text)
		}
	}
	s.wantVolume("numerik-uebung")
}
