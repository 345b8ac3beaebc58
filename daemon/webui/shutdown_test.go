package webui_test

import (
	"net/url"
	"regexp"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

func TestShutdownIsShownBeforeItIsPlanned(t *testing.T) {
	s := newStage(t, controltest.Options{})
	day := time.Now().UTC().AddDate(0, 0, 3).Format(time.DateOnly)
	spec := controltest.Spec("exam", 1)
	spec.Slot = api.Slot{Start: day + "T09:00Z", For: "2h"}
	s.reserve(spec)
	v := s.visitor(s.Operator)
	form := url.Values{"start": {day + "T08:00"}, "end": {day + "T07:00"}, "reason": {"mains"}}
	v.get("/shutdown?"+form.Encode()).wants(t, `role="alert"`, `value="mains"`)
	form.Set("end", day+"T12:00")
	v.get("/shutdown?"+form.Encode()).wants(t, "lose their whole slot: studio/exam", "Plan anyway")
	v.post("/shutdown", form).refused(t, 409, "Plan anyway")
	form.Set("anyway", "true")
	page := v.post("/shutdown", form)
	page.wants(t, "08:00 to", "Cancel shutdown")
	if end := regexp.MustCompile(`/shutdown/[^"]+/end`).FindString(page.text); v.post(end, nil).has("Cancel shutdown") {
		t.Error("the shutdown is still planned")
	}
	form.Del("start")
	v.get("/shutdown?"+form.Encode()).wants(t, "Stop all clusters now")
	v.post("/shutdown", form).wants(t, "End shutdown")
}
