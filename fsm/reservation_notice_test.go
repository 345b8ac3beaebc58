package fsm

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// People work on the frontend and on login nodes, and are warned there. The world compares
// each host's assignment with its version, so that the hosts also hear of it at once.
func TestWarningsReachLoginNodes(t *testing.T) {
	w := formed(t)
	c := w.create(want{name: "lab", front: "a", workers: []string{"b", "c"}, disks: []string{"a", "b"}, so: 2 * time.Hour, warn: []string{"30m"}})
	r := &c.Reservations[0]
	r.Nodes[2].Appliance, r.Recipes["login"] = api.LoginAppliance, "rec-l"
	c.Images = append(c.Images, ImageWant{Recipe: "rec-l", Appliance: api.LoginAppliance, Rolls: r.Rolls, Builder: "a"})
	b := binding(r)
	c.Bind = &b
	w.must(c)
	w.work(8, abc...)
	w.state("r1", api.StateActive)
	told := func(host string) int { return len(w.f.View().AssignmentFor(host).Clusters["r1"].Notices) }
	if n := told("a") + told("b") + told("c"); n != 0 {
		t.Fatalf("%d notices before the first warning", n)
	}
	w.pass(95 * time.Minute)
	for host, want := range map[string]int{"a": 1, "b": 0, "c": 1} { // frontend, worker, login node
		if n := told(host); n != want {
			t.Errorf("host %s has %d notices to show, want %d", host, n, want)
		}
	}
}

func TestChangeThatOvertakesAWarningGivesItAtOnce(t *testing.T) {
	left := func(d time.Duration) func(*world, *ReservationChange) {
		return func(w *world, c *ReservationChange) { c.End = w.now.Add(d) }
	}
	atEnd := func(e api.AtEnd) func(*world, *ReservationChange) {
		return func(_ *world, c *ReservationChange) { c.Spec.AtEnd = &e }
	}
	const homes = "Save your work. The files in your home are deleted."
	for name, c := range map[string]struct {
		after time.Duration
		edit  func(*world, *ReservationChange)
		says  []string // nothing: no warning
	}{
		"shortened past both warnings": {0, left(6 * time.Minute), []string{"ends in 6m", homes}},
		"shortened to seconds":         {0, left(20 * time.Second), []string{"ends in 20s"}},
		"shortened after the last one": {115 * time.Minute, left(2 * time.Minute), []string{"ends in 2m", homes}},
		"shortened a little":           {0, left(90 * time.Minute), nil},
		"extended":                     {115 * time.Minute, left(30 * time.Minute), nil},
		"an earlier warning":           {0, atEnd(api.AtEnd{Warn: []string{"3h"}}), []string{"ends in 2h"}},
		"another end":                  {115 * time.Minute, atEnd(api.AtEnd{Action: api.EndPark, ParkFor: "1d", Warn: []string{"1h", "10m"}}), []string{"Your files are kept."}},
	} {
		t.Run(name, func(t *testing.T) {
			w := formed(t)
			w.must(w.create(want{name: "lab", front: "a", workers: []string{"b"}, disks: []string{"a"}, so: 2 * time.Hour, warn: []string{"1h", "10m"}}))
			w.work(3, abc...)
			w.pass(c.after)
			before := len(w.told("reservation.ends_soon"))
			w.change(func(ch *ReservationChange) { ch.Zone = "Europe/Berlin"; c.edit(w, ch) })
			w.pass(time.Second)
			if got := w.told("reservation.ends_soon")[before:]; len(got) != min(len(c.says), 1) {
				t.Fatalf("warnings: %q", got)
			}
			for _, text := range c.says {
				if shown := w.f.View().AssignmentFor("a").Clusters["r1"].Notices; len(shown) != 1 || shown[0].Zone != "Europe/Berlin" || !strings.Contains(shown[0].Text, text) {
					t.Errorf("people see %+v, want %q", shown, text)
				}
			}
		})
	}
}

func TestPeopleAreToldWhenTheirClusterEnds(t *testing.T) {
	for name, c := range map[string]struct {
		end  func(w *world)
		says string
	}{
		"release":  {func(w *world) { w.must(ReservationRelease{ID: "r1", By: "op"}) }, "lab ends now. The files in your home are deleted."},
		"park":     {func(w *world) { w.must(ReservationPark{ID: "r1", For: time.Hour}) }, "lab ends now. Your files are kept."},
		"the slot": {func(w *world) { w.pass(8 * time.Hour) }, "lab ends now. The files in your home are deleted."},
	} {
		t.Run(name, func(t *testing.T) {
			w, _ := running(t)
			c.end(w)
			v := w.f.View()
			if f := v.AssignmentFor("a").Farewells; len(f) != 1 || f[0].Node != "frontend" || f[0].Notices[0].Text != c.says || len(v.AssignmentFor("b").Farewells) > 0 {
				t.Errorf("the frontend's host is to tell %+v", f)
			}
		})
	}
}

func TestWarningOfTheEndSaysWhatHappensToTheHomes(t *testing.T) {
	own := func(w *world) {
		c := w.lab("lab")
		c.Reservations[0].Nodes[0].HomeBytes = gib
		w.must(c)
	}
	onVolume := func(w *world) {
		c := w.class("lab", 0, 8*time.Hour)
		c.Reservations[0].Spec.Volumes[0].Mount = api.HomeMount
		w.must(c)
	}
	withNextDate := func(w *world) {
		onVolume(w)
		w.must(w.class("next", day, time.Hour))
	}
	for name, c := range map[string]struct {
		book                    func(*world)
		volumeLife, keepDeleted time.Duration
		event, notice           string // their ends
	}{
		"they go at once":            {own, 0, 0, "deleted with all homes.", "are deleted."},
		"they can be taken back":     {own, 0, 3 * day, "take the homes back for 3d (vcnctl volume undelete).", "are deleted."},
		"their volume stays":         {onVolume, 0, 3 * day, "stay on their data volume.", "are kept."},
		"their volume expires later": {onVolume, day, 0, "stay on their data volume until 2026-11-21T09:00:00Z.", "are kept."},
		"their volume has expired":   {onVolume, time.Hour, 0, "(vcnctl volume keep course --for 30d).", "are deleted."},
		"the next date keeps it":     {withNextDate, time.Hour, 0, "stay on their data volume.", "are kept."},
	} {
		t.Run(name, func(t *testing.T) {
			w := course(t, c.volumeLife)
			w.keepDeleted(c.keepDeleted)
			c.book(w)
			w.work(4, abc...)
			w.pass(7 * time.Hour)
			event, notice := w.told("reservation.ends_soon")[0], w.get("r1").Notices[0].Text
			if !strings.HasSuffix(event, c.event) || !strings.HasSuffix(notice, c.notice) {
				t.Errorf("the owner reads %q, and users read %q", event, notice)
			}
		})
	}
}

func TestWarningIsRepeatedWhenTheHomesGetAnotherFate(t *testing.T) {
	w := formed(t)
	book := w.lab("lab")
	book.Reservations[0].Nodes[0].HomeBytes = gib
	w.must(book)
	w.work(4, abc...)
	w.pass(7 * time.Hour)
	for _, step := range [][2]string{{"thesis", "The homes stay"}, {"", "deleted with all homes"}} {
		w.change(func(c *ReservationChange) { c.Spec.AtEnd, c.Nodes[0].HomeBytes = &api.AtEnd{KeepHomes: step[0]}, 0 })
		w.wantEvent("reservation.ends_soon", step[1])
	}
}
