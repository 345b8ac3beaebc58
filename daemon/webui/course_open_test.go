package webui_test

import (
	"net/url"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestStudentOpensTheCourseBetweenDatesAndAfterTheLast(t *testing.T) {
	s := newStage(t, controltest.Options{})
	course, link := s.invited()
	student, teacher, page := s.visitor(""), s.visitor(s.token("studio")), "/courses/"+course.ID
	student.post(link+"/open", nil).wants(t, "Only a teacher can open this course now", "The next date begins")
	teacher.post(page+"/access", url.Values{"hours": {"NaN"}, "weeks": {"13"}}).wants(t, "0 to 168", "0 to 12")
	teacher.post(page+"/access", url.Values{"hours": {"20"}, "weeks": {"4"}}).wants(t, "0 of 20 hours")
	student.get(link + "/open")
	student.get(link+"/files").wants(t, "Open course now")
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Suspended: "unpaid"}})
	student.post(link+"/open", nil).wants(t, "suspended")
	p, _ := s.FSM.View().Project("studio")
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio"}, Was: p.Modified})
	if len(s.FSM.View().Course(course.ID).Openings) > 0 {
		t.Fatal("a GET or a suspended project has booked")
	}
	student.post(link+"/open", nil).wants(t, "Ready in about")
	s.Settle()
	student.get(link).wants(t, "Open until", "Open notebook", "3 more")
	teacher.get(page).wants(t, "It is open", "8 dates")
	teacher.get("/overview").wants(t, "Open outside its dates")
	opening := s.FSM.View().Course(course.ID).Running
	teacher.get("/clusters/"+opening.ID).wants(t, "part of")

	teacher.post(page+"/cancel", nil)
	if _, err := s.api.Release(t.Context(), opening.ID); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	student.get(link).wants(t, "No further date", "Download what you want to keep", "Open course now")
	teacher.post(page+"/people/add", url.Values{"way": {"list"}, "people": {"Ben Bauer <ben@example.org>"}, "do": {"sure"}}).wants(t, "They are added", "Ben Bauer", "Mara Lind")
	teacher.get(page).wants(t, "Material and work")
	teacher.post(page+"/open", nil).wants(t, "Ready in about")
	teacher.post(page+"/add", url.Values{"start": {"soon"}}).wants(t, "Add a date to", "asap")
	teacher.post(page+"/add", url.Values{"now": {api.StartAsap}, "preview": {"1"}}).wants(t, "New date", "taken from", "core hours")
	if runs := s.FSM.View().Course(course.ID).Running; runs == nil || runs.Opens == "" {
		t.Fatalf("the preview has ended the opening, or booked a date: %+v", runs)
	}
	teacher.post(page+"/add", url.Values{"now": {api.StartAsap}}).wants(t, "The date is booked")
	s.Settle()
	student.get(link).wants(t, "running", "Open notebook")
}
