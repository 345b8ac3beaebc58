package fsm

import (
	"bytes"
	"cmp"
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"vcn/api"
	"vcn/fsm/model"
)

// idle lets time pass as at a quiet site, where only deadlines move the clock.
func (w *world) idle(d time.Duration) {
	end := w.now.Add(d)
	for at, ok := w.f.View().NextDeadline(); ok && !at.After(end); at, ok = w.f.View().NextDeadline() {
		w.now = at
		w.must(ClockAdvance{})
	}
	w.now = end
}

func TestNamesAndAddressesLeaveTheWholeState(t *testing.T) {
	for _, format := range []byte{formatThirdRelease, entryFormat} {
		w := course(t, 0).inFormat(format)
		w.work(1, abc...)
		w.must(ProjectSet{Project: model.Project{Name: "studio"}})
		w.teach(api.User{Name: "wei", Person: weiWang})
		w.must(VolumeCreate{ID: "d2", Name: "copy", Project: "studio", Owner: "op", Host: "b", SizeBytes: 10 * gib, From: "d1"})
		w.work(4, abc...)
		w.logIn("student@uni.example", "student")
		w.inviteToStudio("invited@uni.example")
		tutor, teacher := w.logIn("tutor@uni.example", "tutor"), w.logIn("teacher", "teacher")
		for _, id := range []string{tutor, teacher} {
			w.must(MemberSet{Member: model.Member{Project: "studio", Person: id, Role: api.RoleMember}})
		}
		w.upgrade()

		w.idle(100 * day)
		w.must(MemberSet{Member: model.Member{Project: "studio", Person: tutor}})
		w.teach(api.User{Name: "bo", Person: api.Identity{Name: "Bo Berg"}})
		has := func(want bool, texts ...string) {
			t.Helper()
			for _, text := range texts {
				if rows := w.rowsWith(text); len(rows) > 0 != want {
					t.Errorf("format %d, day %d: want %q in the state: %t; it is in %q", format, w.now.Sub(epoch)/day, text, want, rows)
				}
			}
		}
		w.idle(model.PeopleLife - 102*day)
		has(true, weiWang.Name, "student@")
		w.idle(3 * day)
		has(false, weiWang.Name, weiWang.Mail, "student@", "invited@")
		has(true, "Bo Berg", `"Subject":"tutor@`)
		w.idle(100 * day)
		has(false, "Bo Berg", "@uni.example")
		has(true, `"Subject":"teacher"`)
		if homes := w.volume("course").Homes; len(homes) != 2 || !homes[0].Erased || !homes[1].Erased {
			t.Errorf("format %d: the volume has the homes %+v", format, homes)
		}
	}
}

func TestWhatReleasesStoredOfPeopleIsErasedAfterTheUpgrade(t *testing.T) {
	files, _ := filepath.Glob(filepath.Join("testdata", "snapshots", "*"))
	reviews := 0
	for _, file := range files {
		w := newWorld(t)
		released, err := os.ReadFile(file)
		if err = cmp.Or(err, w.f.Restore(io.NopCloser(bytes.NewReader(released)))); err != nil {
			t.Fatal(err)
		}
		old := w.f.View()
		w.check, w.now, w.log = false, old.Clock(), make([]*raft.Log, old.Index())
		w.upgrade()
		reviews += len(all(scan(w.f.View().reader, tabReviews, "id", "")))
		w.now = w.now.Add(model.PeopleLife + day)
		w.must(ClockAdvance{})
		v := w.f.View()
		if err := CheckInvariants(v); err != nil {
			t.Errorf("%s: %v", file, err)
		}
		if events := v.Events(0, 1, ""); len(events) > 0 && events[0].Index <= old.Index() {
			t.Errorf("%s keeps the event %q", file, events[0].Message())
		}
		for m := range scan(old.reader, tabMembers, "id", "") {
			if _, had := old.Person(m.Person); had != exists(scan(v.reader, tabPeople, "id", key(m.Person))) {
				t.Errorf("%s has lost the member %s", file, m.Person)
			}
		}
	}
	if reviews == 0 {
		t.Error("no person of a release has got a time")
	}
}
