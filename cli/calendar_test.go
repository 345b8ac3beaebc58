package cli

import (
	"bytes"
	"encoding/json"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
)

// TestSlowAnswersCanBeInterrupted: whatever is asked, a slow answer is said to
// be slow, Ctrl-C ends the command with its code, and a program is told in the
// form it asked for.
func TestSlowAnswersCanBeInterrupted(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.trouble.Store(new(func(_ http.ResponseWriter, r *http.Request, _ http.Handler) { <-r.Context().Done() }))
		for _, line := range []string{
			"reserve mine --for 8h --key KEY", "reserve mine --for 8h --dry-run --key KEY", "reserve mine --for 8h --wait-for 2h --key KEY",
			"reserve mine --for 8h --start 2026-12-01T09:00 --repeat FREQ=DAILY;COUNT=2 --key KEY", "reserve --offer o1", "reserve --offer o1 --dry-run",
			"when --for 8h --key KEY", "offer show o1", "offer release o1",
			"change mine --extend 1h", "change mine --extend 1h --dry-run", "change mine --workers 3", "extend mine 1h", "grow mine --workers 3", "shrink mine --remove compute-0",
			"park mine", "resume mine --for 8h", "resume mine --for 8h --dry-run", "explain mine",
			"series list", "series show s", "series cancel s", "series change s --extend 1h",
			"calendar", "calendar --slots", "calendar feed", "policy show", "policy set --wait-max 1",
		} {
			var stdout, stderr safeBuffer
			a := h.app(&stdout, &stderr)
			a.PatienceAfter = time.Millisecond
			got := run(ctrlC(t), a, argsOf(line+" -o json"))
			if !strings.Contains(stderr.String(), "vcnctl: waiting for ") {
				t.Errorf("%s: no sign of life: %s", line, stderr.String())
			}
			if got != app.ExitInterrupted || !strings.Contains(stderr.String(), `"code": "interrupted"`) || stdout.String() != "" {
				t.Errorf("%s: exit code %d, stdout %q, stderr %s", line, got, stdout.String(), stderr.String())
			}
		}
	})
}

// TestEveryAnswerIsADocument: what a program asks for is one JSON document on
// stdout, in this order of commands.
func TestEveryAnswerIsADocument(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		var offers api.OfferList
		for _, c := range []struct{ line, field string }{
			{"reserve mine --for 8h --workers 2 --key KEY --wait", "id"}, {"reserve toobig --workers 3 --cpus 15 --for 8h --wait-for 2h --key KEY", "wait"},
			{"reserve fits --for 8h --start 2026-12-01T09:00 --repeat FREQ=WEEKLY;COUNT=3 --key KEY --dry-run", "booked"},
			{"reserve fits --for 8h --start 2026-12-01T09:00 --repeat FREQ=WEEKLY;COUNT=3 --key KEY", "series"},
			{"when more --for 8h --split --key KEY", "items"}, {"offer show o1", "parts"}, {"reserve --offer o1 --dry-run", "parts"}, {"reserve --offer o1 taken", "id"},
			{"when more --for 8h --key KEY", "items"}, {"offer release o1", "released"},
			{"change mine --extend 1h --dry-run", "fields"}, {"change mine --extend 1h", "end"}, {"extend mine 1h", "end"},
			{"grow mine --workers 3", "change"}, {"shrink mine --workers 2 --wait", "spec"}, {"shrink mine --remove compute-0 --dry-run", "fields"},
			{"explain mine", "lines"}, {"series list", "items"}, {"series show fits", "reservations"}, {"series change fits --extend 1h --dry-run", "booked"},
			{"series change fits --extend 1h", "booked"}, {"series cancel fits", "reservations"},
			{"calendar", "hosts"}, {"calendar --slots", "slots"}, {"calendar feed", "url"}, {"policy show", "holdMax"}, {"release toobig", "state"}, {"park mine", "state"}, {"watch mine", "parkedUntil"},
			{"resume mine --for 8h --dry-run", "lead"}, {"resume mine --for 8h --wait", "readyAt"}, {"list", "items"}, {"show mine", "spec"},
		} {
			line := c.line
			if len(offers.Items) > 0 {
				line = strings.Replace(line, "o1", offers.Items[0].ID, 1)
			}
			code, text, stderr := h.asMember(t.Context(), line+" -o json")
			switch argsOf(line)[0] {
			case "when":
				noError(t, json.Unmarshal([]byte(text), &offers))
			case "watch": // a document for each change
				lines := strings.Split(strings.TrimSpace(text), "\n")
				text = lines[len(lines)-1]
			}
			var got map[string]any
			if err := json.Unmarshal([]byte(text), &got); code != 0 || err != nil || got[c.field] == nil {
				t.Errorf("%s: exit code %d, %v, no %s in\n%s%s", c.line, code, err, c.field, text, stderr)
			}
		}
	})
}

func TestCtrlCWhileWaitingLeavesTheChange(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, reserveMine+" --wait")
		if code, _, stderr := h.asMember(ctrlC(t), "grow mine --workers 3 --wait"); code != app.ExitInterrupted || !strings.Contains(stderr, "interrupted; the reservation mine goes on") {
			t.Errorf("exit code %d, %s", code, stderr)
		}
		if r := h.mine(); r.Spec.Workers[0].Count != 3 || !r.Nodes[3].Joining {
			t.Error("the change was touched:", r.Nodes)
		}
		code, _, stderr := h.asMember(t.Context(), "grow mine --workers 4 --wait --wait-timeout 1s")
		if code != app.ExitError || !strings.Contains(stderr, "mine is not changed after 1.0s; it is active") {
			t.Errorf("exit code %d, %s", code, stderr)
		}
	})
}

func TestReaderZoneIsThatOfTZ(t *testing.T) {
	env := func(tz string) func(string) string {
		return func(k string) string { return map[string]string{"TZ": tz}[k] }
	}
	summer, winter := time.Date(2030, 6, 3, 9, 0, 0, 0, time.UTC), time.Date(2030, 1, 7, 9, 0, 0, 0, time.UTC)
	for tz, want := range map[string]struct {
		name           string // IANA; empty: none
		summer, winter string
	}{
		"Europe/Berlin":                     {"Europe/Berlin", "+02:00", "+01:00"},
		":Asia/Tokyo":                       {"Asia/Tokyo", "+09:00", "+09:00"},
		"UTC":                               {"UTC", "Z", "Z"},
		"/usr/share/zoneinfo/Europe/Berlin": {"Europe/Berlin", "+02:00", "+01:00"},
		"posix/Europe/Berlin":               {"Europe/Berlin", "+02:00", "+01:00"},
		"utc":                               {"UTC", "Z", "Z"},
		"EST5EDT":                           {"EST5EDT", "-04:00", "-05:00"},
		"CET-1CEST":                         {"", "+02:00", "+01:00"},
		"CET-1CEST,M3.5.0,M10.5.0/3":        {"", "+02:00", "+01:00"},
		"AEST-10AEDT,M10.1.0,M4.1.0/3":      {"", "+10:00", "+11:00"},
		"<+0530>-5:30":                      {"", "+05:30", "+05:30"},
		"UTC+2":                             {"", "-02:00", "-02:00"},
	} {
		got := &app.App{Zone: app.ReaderZone(env(tz))}
		if name := got.ZoneName(); name != want.name {
			t.Errorf("%s: name %q, want %q", tz, name, want.name)
		}
		if s, w := summer.In(got.Zone).Format("Z07:00"), winter.In(got.Zone).Format("Z07:00"); s != want.summer || w != want.winter {
			t.Errorf("%s: %s in summer and %s in winter, want %s and %s", tz, s, w, want.summer, want.winter)
		}
	}
	for _, tz := range []string{"Europe/Berln", "Berlin", "europe/berlin", "CET-1CEST,M3.5.0", "CE-1", "CET\n-1"} {
		if got := app.ReaderZone(env(tz)); got != app.UnknownZone {
			t.Errorf("%s: %s, want it to be unknown", tz, got)
		}
	}
	if app.ReaderZone(env("")) == nil {
		t.Error("no zone at all")
	}
}

func TestLocalTimesOfAZoneWithoutANameGetItsOffset(t *testing.T) {
	a := &app.App{Zone: time.Local}
	s := api.Slot{Start: "2030-07-01T09:00", Latest: "asap", End: "2030-07-01T17:00+02:00"}
	if err := a.InZone(&s, ""); err != nil {
		t.Fatal(err)
	}
	want := time.Date(2030, 7, 1, 9, 0, 0, 0, time.Local).Format(time.RFC3339)
	if s.Start != want || s.Latest != "asap" || s.End != "2030-07-01T17:00+02:00" || s.Zone != "" {
		t.Errorf("%+v, want start %s", s, want)
	}
	s = api.Slot{Start: "2030-07-01T09:00", Repeat: "FREQ=DAILY;COUNT=2"}
	if err := a.InZone(&s, ""); err != nil || s.Zone != "" || s.Start != "2030-07-01T09:00" {
		t.Errorf("%+v, %v: a series needs a zone that somebody names", s, err)
	}
}

// TestCalendarIsColouredOnATerminal: blocks and colours where they can be seen,
// and letters where somebody minds or they cannot.
func TestCalendarIsColouredOnATerminal(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.prepare(t, "reserve mine --workers 2 --cpus 10 --for 2d --key KEY")
		rewrite(t, h, "200 /v1/calendar", func(c *api.Calendar) { c.From, c.Until = time.Time{}, time.Time{} }) // the command then takes its own range
		for _, c := range []struct {
			name   string
			args   []string
			env    map[string]string
			colour bool
		}{
			{"UTF-8", []string{"calendar"}, map[string]string{"LANG": "C.UTF-8"}, true},
			{"LC_ALL goes first", []string{"calendar"}, map[string]string{"LANG": "C.UTF-8", "LC_ALL": "C"}, false},
			{"no locale", []string{"calendar"}, nil, false},
			{"NO_COLOR", []string{"calendar"}, map[string]string{"LANG": "C.UTF-8", "NO_COLOR": "1"}, false},
			{"dumb", []string{"calendar"}, map[string]string{"LANG": "C.UTF-8", "TERM": "dumb"}, false},
			{"--ascii", []string{"calendar", "--ascii"}, map[string]string{"LANG": "C.UTF-8"}, false},
		} {
			master, slave := openPTY(t, 24, 70)
			var stderr safeBuffer
			a := h.app(slave, &stderr)
			env := a.Getenv
			a.Getenv = func(k string) string {
				if v, ok := c.env[k]; ok {
					return v
				}
				return env(k)
			}
			read := make(chan string)
			go func() { // virtual time stands still while it reads
				var b bytes.Buffer
				io.Copy(&b, master)
				read <- b.String()
			}()
			if code := run(t.Context(), a, c.args); code != 0 {
				t.Fatal(c.name, stderr.String())
			}
			slave.Close()
			text := strings.ReplaceAll(<-read, "\r", "")
			if strings.Contains(text, "\x1b[38;5;") != c.colour || strings.Contains(text, "▅") != c.colour || strings.Contains(text, "aa") == c.colour {
				t.Errorf("%s:\n%s", c.name, text)
			}
			if got := strings.Split(regexp.MustCompile("\x1b[^m]*m").ReplaceAllString(text, ""), "\n")[3]; len([]rune(got)) > 70 || !strings.Contains(got, "|") || !strings.Contains(text, "mine (studio)") {
				t.Errorf("%s: %d columns\n%s", c.name, len([]rune(got)), text)
			}
		}
	})
}
