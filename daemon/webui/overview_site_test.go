package webui_test

import (
	"bufio"
	"fmt"
	"html"
	"math"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

// peakInCalendar adds up the calendar's spans: the most that each host of a class holds at one instant of a time.
func peakInCalendar(c api.Calendar, class api.Class, from, until time.Time) (percent int) {
	for resource := range 3 {
		if isStorage := resource == 2; isStorage != (class == api.ClassStorage) {
			continue
		}
		var peaks, capacity int64
		for _, h := range c.Hosts {
			if !slices.Contains(h.Classes, class) {
				continue
			}
			var peak int64
			for at := from; at.Before(until); at = at.Add(time.Minute) {
				var held int64
				for _, s := range h.Spans {
					if !at.Before(s.From) && at.Before(s.Until) {
						held += []int64{int64(s.CPUs), s.MemoryBytes, s.StorageBytes}[resource]
					}
				}
				peak = max(peak, held)
			}
			peaks, capacity = peaks+peak, capacity+[]int64{int64(h.CPUs), h.MemoryBytes, h.StorageBytes}[resource]
		}
		percent = max(percent, int(math.Round(100*float64(peaks)/float64(capacity))))
	}
	return percent
}

func TestTheOperatorsFiguresAreThoseOfTheCalendar(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.invitation(api.RoleManager)
	s.reserve(controltest.Spec("render", 2))
	now := time.Now()
	lesson := controltest.Spec("lesson", 45)
	lesson.Slot = api.Slot{Start: now.Add(50 * time.Hour).UTC().Format(time.RFC3339), For: "30m"}
	s.reserve(lesson)
	lesson.Name = "second"
	if _, err := s.api.ReserveWaiting(t.Context(), lesson, "10m", ""); err != nil {
		t.Fatal(err)
	}
	s.Settle()
	calendar, err := s.api.Calendar(t.Context(), now, now.AddDate(0, 0, 15), "")
	if err != nil {
		t.Fatal(err)
	}
	page := s.visitor(s.Operator).get("/overview")
	figure := func(id string) shown { return shown{text: page.between(`<li id="`+id+`"`, "</li>")} }
	figure("load").wants(t, "<strong>6 %<", "3 of 48 cores")
	figure("peak").wants(t, fmt.Sprintf("<strong>%d %%<", peakInCalendar(calendar, api.ClassCompute, now.Add(49*time.Hour), now.Add(51*time.Hour))))
	figure("verdict").wants(t, "3 of 3", "All is well, 1 cluster")
	studio, err := s.api.Project(t.Context(), "studio")
	if err != nil {
		t.Fatal(err)
	}
	page.wants(t, "Gateway hosts are nearly full", "0 of 16 cores", "studio/second waits for room", `<a href="/projects/studio">studio</a></li>`,
		fmt.Sprintf(">%d of 500 core hours a month", 500-int(studio.Balances[0].Left)))
}

func TestTheWarningNamesTheWorstPeakWithItsOwnTimes(t *testing.T) {
	s := newStage(t, controltest.Options{})
	day := time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, 3)
	book := func(name string, workers int, start time.Duration, length string) api.Reservation {
		spec := controltest.Spec(name, workers)
		spec.Slot = api.Slot{Start: day.Add(start).Format(time.RFC3339), For: length}
		return s.reserve(spec)
	}
	book("tight", 43, 7*time.Hour, "8h")
	worst := book("tighter", 45, 42*time.Hour+40*time.Minute, "35m")
	calendar, err := s.api.Calendar(t.Context(), worst.Start, worst.End, "")
	if err != nil {
		t.Fatal(err)
	}
	held := calendar.Hosts[0].Spans[0] // with the time to provision and to clean
	from, until := held.From.Truncate(time.Minute), held.Until.Add(time.Minute-1).Truncate(time.Minute)
	want := fmt.Sprintf("%s for %s. Free at the peak: 1 of 48 cores", from.Format("15:04"), wording.Span(until.Sub(from)))
	for _, path := range []string{"/overview", "/hosts"} {
		shown{text: s.visitor(s.Operator).get(path).between("Compute hosts are nearly full from "+from.Format("Mon 2 Jan"), "</li>")}.wants(t, want)
	}
}

func TestADeletedVolumeMakesNoProjectWithoutAName(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.post("/policy", url.Values{"keepDeleted": {"soon"}}).wants(t, `role="alert"`, `value="soon"`)
	v.post("/policy", url.Values{"keepDeleted": {"5 days"}}).wants(t, `value="5d"`)
	s.dailyCourse()
	c := s.reserve(controltest.Spec("render", 1))
	s.Settle()
	v.post(page(c)+"/sure", url.Values{"do": {"release"}})
	s.Settle()
	if len(s.FSM.View().DeletedVolumes("studio")) == 0 {
		t.Fatal("the homes are not kept")
	}
	if all, err := s.api.ListProjects(t.Context()); err != nil || len(all) != 1 {
		t.Errorf("the projects are %+v, %v", all, err)
	}
}

func TestAMemberMakesACalendarFeed(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.reserve(controltest.Spec("render", 1))
	made := s.visitor(s.token("studio")).post("/feed", url.Values{})
	s.visitor("").get(html.UnescapeString(made.between("<code>"+s.http.URL, "<"))).wants(t, "BEGIN:VEVENT", "render")
}

func TestTheOperatorsFiguresCountAHostUnderMaintenance(t *testing.T) {
	s := newStage(t, controltest.Options{})
	s.reserve(controltest.Spec("render", 2))
	s.Settle()
	start := time.Now().Add(24 * time.Hour)
	for i := range 2 {
		s.Apply2(fsm.HostCordon{Host: controltest.HostID(i), Reason: "new memory", By: "operator"})
	}
	s.Apply2(fsm.MaintenanceSet{Host: controltest.HostID(2), Maintenance: model.Maintenance{ID: "m1", Start: start, End: start.Add(time.Hour), Reason: "new disks", By: "operator"}})
	page := s.visitor(s.Operator).get("/overview")
	shown{text: page.between(`<li id="load"`, "</li>")}.wants(t, "3 of 48 cores")
	shown{text: page.between(`<li id="peak"`, "</li>")}.wants(t, "<strong>6 %<")
}

func TestAnOpenOverviewShowsAHostThatGossipHasLost(t *testing.T) {
	s := newStage(t, controltest.Options{})
	v := s.visitor(s.Operator)
	v.get("/overview?of=memory").wants(t, `hx-sse:connect="/live/site?of=memory"`)
	res, err := v.http.Get(s.http.URL + "/live/site?of=memory")
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()
	lines := bufio.NewScanner(res.Body)
	lines.Buffer(nil, 1<<20)
	await := func(text string) {
		t.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return
			}
		}
		t.Fatalf("the stream has ended without %q: %v", text, lines.Err())
	}
	await("All is well")
	s.Gossip.Set(controltest.HostID(1), model.HostDead)
	await("1 thing to look at")
	await("h1: it does not answer")
}
