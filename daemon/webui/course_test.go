package webui_test

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"html"
	"image/png"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/makiuchi-d/gozxing"
	"github.com/makiuchi-d/gozxing/qrcode"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
)

const classList = "Name;E-Mail\nMax Schmidt;max@a.example\nJürgen Müller;jm@a.example\n"

// course books weekly dates from 10 to 12 in UTC, from a Tuesday on. With begun, the first date runs now.
func (s *stage) course(spec api.Spec, dates int, begun bool) api.Course {
	s.t.Helper()
	day := time.Now().UTC().AddDate(0, 0, 2)
	for day.Weekday() != time.Tuesday {
		day = day.AddDate(0, 0, 1)
	}
	spec.Title = "Numerik Übung"
	spec.Slot = api.Slot{Start: day.Format(time.DateOnly) + "T10:00", For: "2h", Zone: "UTC", Repeat: fmt.Sprintf("FREQ=WEEKLY;COUNT=%d", dates)}
	_, err := s.api.ReserveSeries(s.t.Context(), spec, false, "")
	if err == nil && begun {
		_, err = s.api.Change(s.t.Context(), s.courseNow(spec.Name).Current.ID, api.Change{Start: new(api.StartAsap)}, "")
	}
	if err == nil && begun {
		_, err = s.Control.Step(s.t.Context())
		s.Settle()
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return s.courseNow(spec.Name)
}

func (s *stage) courseNow(ref string) api.Course {
	s.t.Helper()
	c, err := s.api.Course(s.t.Context(), ref)
	if err != nil {
		s.t.Fatal(err)
	}
	return c
}

// wantDates fails the test unless one fact of each date, joined by spaces, is the text.
func (s *stage) wantDates(c api.Course, want string, fact func(api.CourseDate) any) {
	s.t.Helper()
	var got []string
	for _, d := range s.courseNow(c.ID).Dates {
		got = append(got, fmt.Sprint(fact(d)))
	}
	if strings.Join(got, " ") != want {
		s.t.Errorf("the dates have %v, want %s", got, want)
	}
}

func accountsOfDate(d api.CourseDate) any { return d.Accounts }

// personalLinks returns the links in the table by their accounts.
func (p shown) personalLinks() map[string]string {
	links := map[string]string{}
	for _, m := range regexp.MustCompile(`id="link-([^"]+)" data-copy="([^"]+)"`).FindAllStringSubmatch(p.text, -1) {
		links[m[1]] = m[2]
	}
	return links
}

func TestACourseIsOneCardAndOnePage(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.token("studio"))
	v.get("/clusters").wants(t, "Nothing is booked yet", `href="/reserve"`)
	c := s.course(controltest.Spec("numerik", 1), 22, true)
	list := v.get("/clusters")
	list.wants(t, "Numerik Übung", "Tuesdays, 10:00 to 12:00", "1 person · 22 dates", `href="/w/`+api.WorkspaceID(c.ID, "alice"))
	if n := strings.Count(list.text, `class="card"`); n != 1 {
		t.Errorf("the course has %d cards", n)
	}
	path := "/courses/" + c.ID
	v.get(path).wants(t, "It runs now", "/clusters/"+c.Dates[19].ID, "Show all 22", "Each date starts with empty homes")
	v.get(path+"?all=true").wants(t, "/clusters/"+c.Dates[21].ID)
	for _, below := range []string{"", "/people", "/people/links.csv", "/people/sheet", "/cancel"} {
		if p := s.visitor(s.token("physics")).get(path + below); p.status != http.StatusNotFound {
			t.Errorf("%s answers another project %d", below, p.status)
		}
	}
}

func TestLinksLastUntilSomebodyReplacesThem(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.course(controltest.Spec("numerik", 1), 2, false)
	v, table := s.visitor(s.token("studio")), "/courses/"+c.ID+"/people"
	add := func(do, list string) shown { return v.post(table+"/add", url.Values{"do": {do}, "people": {list}}) }
	add("look", classList).wants(t, "Add 2 people?", "juergen-mueller")
	add("add", classList+"Total;2\n").wants(t, "Nothing is changed yet", "is skipped: it is a total")
	add("add", classList+"Max Schmidt;max@b.example\n").wants(t, "Nothing is changed yet", "amesakes get accounts of their own")
	add("add", "").wants(t, "names nobody")
	s.wantDates(c, "1 1", accountsOfDate)

	p := add("sure", classList+"Total;2\n")
	p.wants(t, "They are added", "Jürgen Müller", "Not opened yet", "mailto:jm@a.example?subject=Your%20link%20for%20Numerik%20%C3%9Cbung")
	first := p.personalLinks()
	if len(first) != 2 || p.path != table {
		t.Fatalf("%s has the links %v", p.path, first)
	}
	v.get("/courses/"+c.ID).wants(t, "Hand out the links", table+"/sheet")
	add("add", classList).wants(t, "Nobody is new")
	later := add("add", classList+"Zoë Weiß;zoe@a.example\n").personalLinks()
	s.wantDates(c, "4 4", accountsOfDate)
	if delete(later, "zoe-weiss"); !maps.Equal(first, later) {
		t.Errorf("a late student changes the links from %v to %v", first, later)
	}

	v.get(table+"/links.csv").wants(t, "Jürgen Müller,jm@a.example,juergen-mueller,"+first["juergen-mueller"])
	if got := scan(t, v.get(table+"/sheet?account=max-schmidt")); got != first["max-schmidt"] {
		t.Errorf("the QR code says %s, want %s", got, first["max-schmidt"])
	}
	v.get(table+"/max-schmidt/replace").wants(t, "The old link stops working")
	now := v.post(table+"/max-schmidt/replace", url.Values{}).personalLinks()
	if now["max-schmidt"] == first["max-schmidt"] || now["max-schmidt"] == "" || now["juergen-mueller"] != first["juergen-mueller"] {
		t.Errorf("one new link changes the links from %v to %v", first, now)
	}
	v.post(table+"/max-schmidt/revoke", url.Values{}).wants(t, "Revoked")
	if add("add", classList).personalLinks()["max-schmidt"] != "" {
		t.Error("adding the list again undoes the revocation")
	}
}

// scan reads the first QR code of a page.
func scan(t *testing.T, p shown) string {
	t.Helper()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatalf("%v:\n%s", err, p.text)
		}
	}
	_, text, _ := strings.Cut(html.UnescapeString(p.text), "data:image/png;base64,")
	text, _, _ = strings.Cut(text, `"`)
	file, err := base64.StdEncoding.DecodeString(text)
	must(err)
	picture, err := png.Decode(bytes.NewReader(file))
	must(err)
	bitmap, err := gozxing.NewBinaryBitmapFromImage(picture)
	must(err)
	// Without the hint, this decoder misses some codes that are right.
	result, err := qrcode.NewQRCodeReader().Decode(bitmap, map[gozxing.DecodeHintType]any{gozxing.DecodeHintType_PURE_BARCODE: true})
	must(err)
	return result.GetText()
}

func TestPeopleComeAndGoOnOneDateOrOnAllThatFollow(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.course(controltest.Spec("numerik", 1), 3, true)
	v, table, second := s.visitor(s.token("studio")), "/courses/"+c.ID+"/people", "date="+c.Dates[1].ID
	if p := v.get("/clusters/" + c.Dates[1].ID + "/users"); p.path != table+"?"+second {
		t.Errorf("the old address leads to %s", p.path)
	}
	carol := url.Values{"name": {"Carol Day"}, "mail": {"carol@a.example"}, "key": {otherKey}, "dates": {"following"}}
	v.post(table+"/add?way=person&"+second, carol).wants(t, "carol-day", "on 2 of 3 dates")
	s.wantDates(c, "1 2 2", accountsOfDate)
	again := url.Values{"people": {"Carol Day <carol@a.example>"}, "do": {"look"}}
	v.post(table+"/add", again).wants(t, "Add 1 person to more dates?", "Added to 1 date")
	v.post(table+"/add?"+second, again).wants(t, "Nobody is new", "Stays")
	again.Set("dates", "this")
	v.post(table+"/add", again).wants(t, "Added to 1 date")
	for _, dates := range []string{"this", "following"} {
		v.post(table+"/add?way=members", url.Values{"members": {"alice"}, "dates": {dates}}).wants(t, "Nobody is new")
	}
	v.post(table+"/add", url.Values{"people": {"Carol Day <carol@a.example>"}}).wants(t, "They are added", "carol@home")
	s.wantDates(c, "2 2 2", accountsOfDate)

	v.get(table+"/carol-day/remove?"+second).wants(t, "This date, or all that follow?", "stays on the dates before", "from the whole course")
	v.post(table+"/carol-day/remove?"+second, url.Values{"dates": {"this"}})
	s.wantDates(c, "2 1 2", accountsOfDate)
	v.get(table+"/carol-day/remove").wants(t, "jobs of carol-day end now", "vcnctl user remove numerik carol-day --from now")
	v.post(table+"/carol-day/remove", url.Values{"dates": {"following"}}).wants(t, "The person is removed.")
	s.wantDates(c, "1 1 1", accountsOfDate)
	v.post(table+"/carol-day/remove", url.Values{}).wants(t, "not in the course any more")

	if _, err := s.api.CreateCodes(t.Context(), c.Current.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "dave"}}}); err != nil {
		t.Fatal(err)
	}
	v.get(table).wants(t, "2 people", "Has a one-time code")
	v.post(table+"/dave/remove", url.Values{}).wants(t, "1 person")
}

func TestLinksAreMailedOnce(t *testing.T) {
	s := newStage(t, controltest.Options{MailLink: func(context.Context, control.LinkMail) error { return nil }})
	c := s.reserve(controltest.Spec("workshop", 1))
	v, table := s.visitor(s.token("studio")), "/courses/"+c.ID+"/people"
	v.post(table+"/add", url.Values{"people": {classList + "No Mail;\n"}}).wants(t, "Mail the links (2)", "https://vcn.example.org/p/")
	v.post(table+"/links", url.Values{"do": {"mail"}}).wants(t, "The mails are on their way")
	before := s.FSM.View().Index()
	if p := v.post(table+"/links", url.Values{"do": {"mail"}}); p.has("Mail the links") || s.FSM.View().Index() != before {
		t.Error("the same form mails the links again")
	}
}

func TestALongTableHasPagesAndASearch(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.reserve(controltest.Spec("workshop", 1))
	v, table := s.visitor(s.token("studio")), "/courses/"+c.ID+"/people"
	list := "login\n"
	for i := range 60 {
		list += fmt.Sprintf("s%02d\n", i)
	}
	v.post(table+"/add", url.Values{"do": {"sure"}, "people": {list}}).wants(t, "1 to 50 of 61", "page=2")
	v.get(table+"?page=9").wants(t, "51 to 61 of 61", "/people/s59/remove?page=2")
	v.get(table+"?search=S5,+alice").wants(t, "The search finds 11 people")
	v.get(table+"?search=nobody").wants(t, "The search finds 0 people")
	v.post(table+"/add", url.Values{"do": {"sure"}, "people": {list + "zed\n"}}).wants(t, "The search finds 1 person", `id="link-zed"`)
}

func TestDatesAreChangedAndCancelled(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.course(controltest.Spec("numerik", 1), 4, true)
	v, path := s.visitor(s.token("studio")), "/courses/"+c.ID
	change := func(date int, from, until, workers, dates string) shown {
		return v.post(path+"/change?date="+c.Dates[date].ID, url.Values{"from": {from}, "until": {until}, "count-compute": {workers}, "dates": {dates}})
	}
	change(1, "10:00", "09:00", "1", "this").wants(t, "The end must be after the start")
	change(1, "10:00", "12:00", "900", "following").wants(t, "none was changed", `value="900"`)
	change(1, "10:00", "12:00", "3", "this").wants(t, "The change is made")
	change(2, "14:00", "17:00", "2", "following").wants(t, "14:00 to 17:00")
	s.wantDates(c, "1 3 2 2", func(d api.CourseDate) any { return d.Workers })
	s.wantDates(c, "2h0m0s 2h0m0s 3h0m0s 3h0m0s", func(d api.CourseDate) any { return d.End.Sub(d.Start) })

	left := func(d api.CourseDate) any { return d.Left() }
	one := path + "/cancel?date=" + c.Dates[1].ID
	v.get(one).wants(t, "links go on working")
	v.post(one, url.Values{})
	s.wantDates(c, "true false true true", left)
	v.get(path+"/cancel").wants(t, "The 2 dates that have not begun", "Keep the date that runs", "deleted with the disks", "links open nothing")
	v.post(path+"/cancel", url.Values{"begun": {"keep"}})
	v.post(path+"/cancel", url.Values{"begun": {"keep"}}) // Back, and the same form again
	s.wantDates(c, "true false false false", left)
	v.post(path+"/cancel", url.Values{"begun": {"end"}})
	s.wantDates(c, "false false false false", left)
	v.get(path+"/people").wants(t, "is over")
}

func TestEachPersonHasAClusterInOneCourse(t *testing.T) {
	s := newStage(t, controltest.Options{})
	spec := controltest.Spec("lab", 1)
	spec.Each = []api.User{{Name: "ana", Link: true}, {Name: "ben", Link: true}}
	if _, err := s.api.ReserveSeries(t.Context(), spec, false, ""); err != nil {
		t.Fatal(err)
	}
	c, v := s.courseNow("lab"), s.visitor(s.token("studio"))
	table := "/courses/" + c.ID + "/people"
	v.get("/clusters").wants(t, "2 people, each with a cluster of 1 worker")
	v.get(table).wants(t, "Create missing links (2)")
	v.post(table+"/links", url.Values{"do": {"make"}}).wants(t, `id="link-ana"`, `id="link-ben"`)
	v.post(table+"/add?way=person", url.Values{"login": {"cleo"}, "do": {"sure"}}).wants(t, `id="link-cleo"`)
	sure := v.get(table + "/ben/remove")
	sure.wants(t, "Cancel lab-ben?", "The other clusters stay")
	v.post(sure.path, url.Values{"begun": {"end"}}).wants(t, "2 people, each")
	if p := v.get(table); p.has("person-ben") || !p.has("person-cleo") {
		t.Errorf("the table is\n%s", p.text)
	}
}

func TestAPreviewShowsEachDateAndACancellationIsTakenBack(t *testing.T) {
	s := newStage(t, controltest.Options{})
	c := s.course(controltest.Spec("numerik", 1), 3, false)
	v, path := s.visitor(s.token("studio")), "/courses/"+c.ID
	link := v.post(path+"/people/add", url.Values{"do": {"add"}, "people": {classList}}).personalLinks()["max-schmidt"]
	v.post(path+"/change?date="+c.Dates[2].ID, url.Values{"from": {"10:00"}, "until": {"16:00"}, "count-compute": {"1"}})
	later := url.Values{"from": {"10:15"}, "until": {"12:00"}, "count-compute": {"1"}, "dates": {"following"}, "preview": {"yes"}}
	v.post(path+"/change", later).wants(t, "Change 3 dates?", "10:15 to 16:00</strong>, instead of 10:00 to 16:00")

	student := func() shown { return s.visitor("").get(link[strings.Index(link, api.PathPersonal):]) }
	v.post(path+"/cancel?date="+c.Dates[1].ID, url.Values{})
	student().wants(t, "Cancelled: ")
	restore := path + "/restore?date=" + c.Dates[1].ID
	v.get(path).wants(t, restore)
	v.post(restore, url.Values{}).wants(t, "The date is booked", "3 dates")
	v.post(restore, url.Values{}).wants(t, "is booked again")
	s.wantDates(c, "3 3 3", accountsOfDate)
	if student().has("Cancelled") {
		t.Error("the student still reads of the cancellation")
	}
	v.get("/clusters/"+c.Dates[0].ID).wants(t, `id="cluster-cost"`, "core hours")
}
