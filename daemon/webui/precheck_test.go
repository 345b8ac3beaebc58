package webui_test

import (
	"net/url"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestAnActionThatWouldBeRefusedIsNotAskedAbout(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("exam", 1)
	spec.Slot = api.Slot{Start: time.Now().UTC().AddDate(0, 0, 3).Format(time.DateOnly) + "T09:00Z", For: "2h"}
	sure := "/clusters/" + s.reserve(spec).ID + "/sure?"
	v, before := s.visitor(s.Operator), s.Applier.Index()
	if page := v.get(sure + "do=restart&of=compute-0"); !page.has(`role="alert"`) || page.has(`class="danger"`) {
		t.Errorf("the page asks about the restart of a node that does not run:\n%s", page.text)
	}
	v.get(sure+"do=release").wants(t, "Release cluster")
	if page := v.get("/projects/studio"); !page.has("exam") || page.has("/projects/studio/remove") {
		t.Errorf("the page asks about the removal of a project that has a reservation:\n%s", page.text)
	}
	if s.Applier.Index() != before {
		t.Error("showing a question has changed the state")
	}
}

func TestAVolumeInUseIsNotOfferedForARestore(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	volume := v.post("/volumes", url.Values{"name": {"data"}, "size": {"1"}}).path
	s.Settle()
	v.post(volume+"/copy", url.Values{"name": {api.SnapshotName("data", time.Now())}})
	s.Settle()
	before := s.Applier.Index()
	v.get(volume+"/restore").wants(t, "Restore volume")
	if s.Applier.Index() != before {
		t.Error("showing the question has changed the state")
	}
	spec := controltest.Spec("lab", 1)
	spec.Volumes = []api.VolumeMount{{Name: "data", Mount: "/data"}}
	s.reserve(spec)
	s.Settle()
	page := v.get(volume + "/restore")
	page.wants(t, `class="notice warn"`, "lab")
	page.lacks(t, "Restore volume")
}

func TestARollInUseIsNotOfferedForRemoval(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	roll := v.uploadFiles("/rolls", "folder", "motd/roll.yaml", greetingRoll, "motd/texts/greeting", "Hello")
	roll.wants(t, roll.path+"/remove")
	spec := controltest.Spec("lab", 1)
	spec.Rolls = []string{"studio-motd"}
	s.reserve(spec)
	page := v.get(roll.path)
	page.wants(t, "Remove roll", "lab")
	page.lacks(t, roll.path+"/remove")
}

func TestCourseQuestionsTryTheirActionFirst(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("numerik", 1)
	spec.Users = append(spec.Users, api.User{Name: "ben", Link: true})
	c := s.course(spec, 2, true)
	v, course, before := s.visitor(s.token("studio")), "/courses/"+c.ID, s.Applier.Index()
	for _, question := range []string{"/cancel", "/cancel?date=" + c.Current.ID, "/people/ben/remove", "/people/ben/end"} {
		v.get(course+question).wants(t, `id="confirm"`)
	}
	if s.Applier.Index() != before {
		t.Error("showing a question has changed the state")
	}
	v.post(course+"/people/ben/remove", url.Values{"dates": {"following"}})
	if page := v.get(course + "/people/" + spec.Users[0].Name + "/remove"); !page.has(`role="alert"`) || page.has(`id="confirm"`) {
		t.Errorf("the page asks about the removal of the last account:\n%s", page.text)
	}
}

func TestMaintenanceNamesTheNodesThatCannotMove(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("lab", 1) // only h0 can carry its frontend
	spec.Slot.For = "8h"
	s.reserve(spec)
	s.Settle()
	v := s.visitor(s.Operator)
	at := func(in time.Duration) string { return time.Now().Add(in).UTC().Format("2006-01-02T15:04") }
	form := url.Values{"start": {at(2 * time.Hour)}, "end": {at(3 * time.Hour)}, "reason": {"fan"}}
	v.get("/hosts/h0/drain").wants(t, "studio/lab", "Stays here")
	v.get("/hosts/h0/maintenance?"+form.Encode()).wants(t, "Stays here", "1 node cannot move")
}
