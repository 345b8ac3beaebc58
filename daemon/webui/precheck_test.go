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
