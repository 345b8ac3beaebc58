package fsm

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// inFormat returns a world whose log has the same commands in a format, and goes on in it.
func (w *world) inFormat(format byte) *world {
	again := newWorld(w.t)
	again.format, again.serial = format, w.serial
	for _, l := range w.log {
		c, at, _ := decode(l.Data)
		again.now = at
		again.must(c)
	}
	return again
}

// upgrade raises the log to the newest format.
func (w *world) upgrade() {
	if w.format = 0; w.f.View().Format() < entryFormat {
		w.must(FormatRaise{})
	}
}

// teach runs a class of an hour, whose homes are on the volume of course.
func (w *world) teach(users ...api.User) string {
	c := w.class("class", 0, time.Hour)
	r := &c.Reservations[0]
	r.Spec.Volumes[0].Mount, r.Spec.Users = api.HomeMount, users
	r.Users = Accounts(r.Spec)
	w.must(c)
	w.work(4, abc...)
	w.pass(time.Hour)
	w.work(4, abc...)
	return w.state(r.ID, api.StateEnded).ID
}

// rowsWith returns the rows of a snapshot that have a text.
func (w *world) rowsWith(text string) (rows []string) {
	for row := range strings.Lines(string(w.bytes())) {
		if strings.Contains(row, text) {
			rows = append(rows, row)
		}
	}
	return rows
}

func (w *world) inviteToStudio(name string) []byte {
	hash := api.HashToken(name)
	w.must(InvitationSet{Invitation: model.Invitation{Project: "studio", Name: name, Role: api.RoleMember, Hash: hash, Expires: w.now.Add(day)}})
	return hash
}

func TestEachProjectOfANameHasItsOwnHistory(t *testing.T) {
	for _, format := range []byte{formatThirdRelease, entryFormat} {
		w := formed(t).inFormat(format)
		keys, classes := []string{"studio~1", "studio~2", "studio"}, []string{}
		for i, name := range []string{"ana", "ben", "cem"} {
			w.must(ProjectSet{Project: model.Project{Name: "studio"}})
			w.must(InvitationAccept{Hash: w.inviteToStudio(name), Session: new(w.session(name))})
			w.must(VolumeCreate{ID: name, Name: "course", Project: "studio", Owner: "op", Host: "b", SizeBytes: gib})
			w.work(1, abc...)
			if classes = append(classes, w.teach(api.User{Name: name})); keys[i] != "studio" {
				w.must(VolumeDelete{ID: name})
				w.must(ProjectRemove{Name: "studio"})
				w.work(1, abc...)
			}
		}
		w.upgrade()
		v := w.f.View()
		for i, key := range keys {
			used := v.Charged(key, "", epoch.Add(-day), epoch.Add(2*day), w.now)[SumClusters]
			if got := w.get(classes[i]).Project; got != key || used < 3000 || used > 3600 || v.HasProject(key) != (key == "studio") {
				t.Errorf("format %d: the class of %s belongs to %s, and %d s are charged", format, key, got, used)
			}
		}
		for _, e := range v.Events(0, 1000, "") {
			if e.Project == "studio" && e.Time.Before(v.ProjectSince("studio")) {
				t.Errorf("format %d: the last project has the event %q", format, e.Message())
			}
		}
		if w.loggedIn("ana") || w.loggedIn("ben") || !w.loggedIn("cem") {
			t.Errorf("format %d: want only the guest of the last project logged in", format)
		}
	}
}

func TestFirstTokenAfterAPastClusterBringsTheDefaultLimits(t *testing.T) {
	for format, want := range map[byte]bool{formatThirdRelease: true, formatFourthRelease: false, entryFormat: true} {
		w := formed(t).inFormat(format)
		w.must(ProjectDefaultSet{Limits: api.Limits{Budgets: []api.Budget{{Hours: 10, Per: "month"}}}})
		trial := w.must(w.lab("trial")).Reservation
		w.must(ReservationRelease{ID: trial.ID})
		w.work(4, abc...)
		w.must(TokenCreate{Token: model.Token{ID: "first", Kind: api.TokenProject, Project: "studio", Hash: make([]byte, 32), Expires: w.now.Add(day)}})
		p, _ := w.f.View().Project("studio")
		if limited := len(p.Budgets) == 1; limited != want {
			t.Errorf("format %d: the project has the budgets %v; want the default: %v", format, p.Budgets, want)
		}
	}
}
