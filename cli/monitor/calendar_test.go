package monitor

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/cli/app"
	_ "vcn/test/seed"
)

var testNow = time.Date(2026, 11, 23, 8, 0, 30, 0, time.UTC)

// randomCalendar is a calendar of one host in minutes.
func randomCalendar(t *rapid.T) (api.Calendar, int) {
	minutes := rapid.IntRange(1, 6000).Draw(t, "minutes")
	from := testNow.Truncate(time.Minute)
	at := func(m int) time.Time { return from.Add(time.Duration(m) * time.Minute) }
	h := api.CalendarHost{Name: rapid.StringMatching(`[a-z]{1,30}`).Draw(t, "name"), CPUs: 8, Memory: 16 * api.GiB}
	for range rapid.IntRange(0, 40).Draw(t, "spans") {
		lo := rapid.IntRange(-100, minutes).Draw(t, "from")
		s := api.CalendarSpan{From: at(lo), Until: at(lo + rapid.IntRange(1, minutes+100).Draw(t, "length")), Kind: rapid.SampledFrom([]string{"reservation", "hold", "parked"}).Draw(t, "kind"),
			CPUs: rapid.IntRange(0, 8).Draw(t, "cpus"), Memory: api.Quantity(rapid.IntRange(0, 16).Draw(t, "memory")) * api.GiB}
		if rapid.Bool().Draw(t, "named") {
			s.Name, s.Project = rapid.StringMatching(`[a-z]{1,60}`).Draw(t, "reservation"), "p"
		}
		h.Spans = append(h.Spans, s)
	}
	cal := api.Calendar{From: from, Until: at(minutes), Hosts: []api.CalendarHost{h, {Name: "empty"}}, Free: []api.CalendarFree{{From: from, CPUs: 4}, {From: at(minutes / 2), CPUs: 8, Memory: 16 * api.GiB}}}
	return cal, minutes
}

// TestCellsAreThePeakOfEachColumn compares with a look at every minute.
func TestCellsAreThePeakOfEachColumn(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cal, minutes := randomCalendar(t)
		c := newChart(cal, time.UTC, rapid.IntRange(widthMin, 200).Draw(t, "width"), false)
		h := cal.Hosts[0]
		cells := c.cells(h)
		if len(cells) != c.columns || c.at(c.columns) != cal.Until || !c.at(c.columns-1).Before(cal.Until) {
			t.Fatalf("%d columns of %s do not make %d minutes", c.columns, c.step, minutes)
		}
		want := make([]float64, c.columns)
		somebody := make([]bool, c.columns)
		for m := range minutes {
			now := cal.From.Add(time.Duration(m) * time.Minute)
			cpus, memory := 0, api.Quantity(0)
			i := int(now.Sub(cal.From) / c.step)
			for _, s := range h.Spans {
				if !s.From.After(now) && s.Until.After(now) {
					cpus, memory, somebody[i] = cpus+s.CPUs, memory+s.Memory, true
				}
			}
			want[i] = max(want[i], shareOf(cpus, memory, 0, nil, h))
		}
		for i, x := range cells {
			if x.held != want[i] || (x.who != "") != somebody[i] {
				t.Fatalf("column %d: %+v, want %v held, %v", i, x, want[i], somebody[i])
			}
		}
	})
}

func TestChartFitsTheWidth(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		cal, _ := randomCalendar(t)
		width := rapid.IntRange(widthMin, 200).Draw(t, "width")
		colours := rapid.Bool().Draw(t, "colours")
		text := newChart(cal, time.UTC, width, colours).render((&app.App{Zone: time.UTC}).ClockTime)
		_, text, _ = strings.Cut(text, "\n") // the range, which is said whole
		for line := range strings.Lines(text) {
			line = strings.TrimSuffix(plainText(line), "\n")
			if n := len([]rune(line)); n > max(width, 45) {
				t.Fatalf("%d columns, want %d:\n%s", n, width, line)
			}
		}
	})
}

// TestAxisFollowsDaylightSaving: days begin at midnight of the reader's clocks.
func TestAxisFollowsDaylightSaving(t *testing.T) {
	berlin, err := api.LoadZone("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	from := time.Date(2026, 3, 28, 0, 0, 0, 0, berlin)
	c := newChart(api.Calendar{From: from, Until: from.AddDate(0, 0, 3)}, berlin, 100, false)
	labels, ticks := c.axis()
	if c.step != time.Hour || labels != "Sat 28 Mar              Sun 29 Mar             Mon 30 Mar" || strings.Count(ticks, "|") != 3 || ticks[24] != '|' || ticks[47] != '|' {
		t.Errorf("%s\n%s\n%s", c.step, labels, ticks)
	}
}

func TestOffersDoNotHideAReservation(t *testing.T) {
	span := func(kind, name string, cpus int) api.CalendarSpan {
		return api.CalendarSpan{From: testNow, Until: testNow.Add(time.Hour), Kind: kind, Name: name, CPUs: cpus}
	}
	h := api.CalendarHost{Name: "h", CPUs: 8, Spans: []api.CalendarSpan{span("hold", "", 7), span("reservation", "lab", 1)}}
	c := newChart(api.Calendar{From: testNow, Until: testNow.Add(time.Hour), Hosts: []api.CalendarHost{h}}, time.UTC, 100, false)
	if x := c.cells(h)[0]; x.who != "lab" || x.held != 1 {
		t.Errorf("%+v, want lab on a full host", x)
	}
}

func TestMoreHoldersThanLettersAreCounted(t *testing.T) {
	cal := api.Calendar{From: testNow, Until: testNow.Add(30 * time.Hour), Hosts: []api.CalendarHost{{Name: "h1", CPUs: 4}}}
	for i := range 30 {
		cal.Hosts[0].Spans = append(cal.Hosts[0].Spans, api.CalendarSpan{From: testNow.Add(time.Duration(i) * time.Hour), Until: testNow.Add(time.Duration(i+1) * time.Hour),
			Kind: "reservation", Name: fmt.Sprintf("r%d\x1b[2J", i), CPUs: 1})
	}
	text := newChart(cal, time.UTC, 100, false).render((&app.App{Zone: time.UTC}).ClockTime)
	for _, want := range []string{"  aabb", "zz@@@@@@@@\n", "Z r25", "@ 4 more"} {
		if !strings.Contains(text, want) {
			t.Errorf("%q is missing in\n%s", want, text)
		}
	}
	if strings.Contains(text, "\x1b") {
		t.Errorf("a name drives the terminal: %q", text)
	}
}
