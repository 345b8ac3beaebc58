package webui_test

import (
	"html"
	"net/url"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
)

// roomStage has a booking of 31 of its 48 cores, from the midnight that it returns until 14:00 on the next day.
func roomStage(t *testing.T, project string) (*stage, time.Time) {
	s := newStage(t, controltest.Options{})
	day := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 3)
	spec := controltest.Spec("render", 30)
	spec.Project, spec.Slot = project, api.Slot{Start: day.Format(time.RFC3339), For: "38h"}
	s.reserve(spec)
	return s, day
}

// weekAsking returns the address of the week from a day on, with a question for eight hours of some workers.
func weekAsking(day time.Time, workers string) string {
	return "/calendar?" + url.Values{"span": {"week"}, "from": {day.Format("2006-01-02T15:04")}, "workers": {workers}, "cpus": {"1"}, "for": {"8 hours"}}.Encode()
}

// periods returns the text of each figure above the chart.
func (p shown) periods() (figures []string) {
	for _, item := range strings.Split(p.between(`<ol class="periods`, "</ol>"), "<li")[1:] {
		figures = append(figures, shown{text: item}.between("<strong>", "<"))
	}
	return figures
}

func TestTheCalendarSaysWhenThereIsRoomAndLeadsToItsForm(t *testing.T) {
	s, day := roomStage(t, "physics")
	v := s.visitor(s.token("studio"))
	if free := v.get("/calendar?span=week&from=" + day.Format("2006-01-02T15:04")).periods(); strings.Join(free, " ") != "17 17 48 48 48 48 48" {
		t.Errorf("the days have %q cores free", free)
	}
	spec := controltest.Spec("asked", 20)
	spec.Slot = api.Slot{Start: day.Format(time.RFC3339), For: "8h"}
	offers, err := s.api.Offers(t.Context(), api.OfferRequest{Spec: spec, Hold: "0s"})
	if err != nil || len(offers.Items) != 1 {
		t.Fatalf("the offers are %+v, %v", offers, err)
	}
	start, index := offers.Items[0].Parts[0].Start.UTC(), s.FSM.Index()
	page := v.get(weekAsking(day, "20"))
	page.wants(t, "There is room from "+start.Format("Mon 2 Jan"), "Why not sooner?", "Reserve 16 workers from", "vcnctl when --hold 0s")
	if got, want := strings.Join(page.periods(), " "), "– "+start.Format("15:04")+strings.Repeat(" 00:00", 5); got != want {
		t.Errorf("the first starts of the days are %q, want %q", got, want)
	}
	if s.FSM.Index() != index {
		t.Error("the question has written to the log")
	}
	form := v.get(html.UnescapeString(page.between(`<a class="button" href="`, `">Reserve<`)))
	form.wants(t, `value="20"`, `value="8 hours"`, `value="`+start.Format("2006-01-02T15:04")+`"`)
}

func TestRoomCountsTheProjectsQuota(t *testing.T) {
	s, day := roomStage(t, "studio")
	if _, err := s.api.ApplyProject(t.Context(), api.ProjectSpec{Name: "studio", Quota: &api.Quota{Cores: new(36)}}); err != nil {
		t.Fatal(err)
	}
	if other := s.visitor(s.token("physics")).get(weekAsking(day, "10")); other.periods()[0] != "00:00" {
		t.Errorf("a project without a quota has the starts %q", other.periods())
	}
	v := s.visitor(s.token("studio"))
	limited := v.get(weekAsking(day, "10"))
	if limited.wants(t, "Quota of studio: 36", "There is room from "+day.AddDate(0, 0, 1).Format("Mon 2 Jan")); limited.periods()[0] != "–" {
		t.Errorf("a project at its quota has the starts %q", limited.periods())
	}
	never := v.get(weekAsking(day, "40"))
	if (shown{text: never.between(`id="answer"`, "</section>")}).wants(t, "There is no room", "quota"); never.has("There is room") {
		t.Error("more than the quota has room")
	}
}

func TestAWrongQuestionNamesItsField(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	for query, texts := range map[string][]string{
		"workers=many&for=8h":          {"Workers", "many", "whole number"},
		"workers=-3&for=8h":            {"Workers", "-3"},
		"workers=2&for=soon":           {"soon"},
		"workers=2&for=8h&memory=lots": {"Memory", "lots"},
	} {
		page := v.get("/calendar?" + query)
		page.wants(t, " free now")
		shown{text: page.between(`role="alert"`, "</div>")}.wants(t, texts...)
	}
}
