package fsm

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// member makes a person with an account name a member of the project studio, and returns their id.
func (w *world) member(name string) string {
	if !w.f.View().HasProject("studio") {
		w.staff("studio", nil)
	}
	id := w.logIn(name, name)
	w.must(ProfileSet{Person: id, Account: name})
	w.must(MemberSet{Member: model.Member{Project: "studio", Person: id, Role: api.RoleMember}})
	return id
}

// makeVolume makes a volume whose id is its name, and lets its host fill it.
func (w *world) makeVolume(c VolumeCreate) {
	c.ID, c.Project, c.Host, c.SizeBytes = c.Name, "studio", "b", gib
	w.must(c)
	w.work(2, abc...)
}

func (w *world) setHome(name, person string, shared bool) HomeSet {
	d := w.volume(name)
	return HomeSet{HomeOwner: model.HomeOwner{Volume: d.ID, Person: person, Shared: shared}, Modified: d.Modified}
}

func (w *world) wantHomes(person string, shared bool, ids ...string) {
	w.t.Helper()
	for _, id := range ids {
		if got := w.f.View().HomeOwnerOf(id); got.Person != person || got.Shared != shared {
			w.t.Fatalf("%s is %+v, want the person %q and shared: %t", id, got, person, shared)
		}
	}
}

func TestSnapshotsFollowThePersonAndTheSharingOfTheirHomeInFormat9(t *testing.T) {
	w := formedIn(t, formatSixthRelease)
	w.keepDeleted(day)
	anna, ben := w.member("anna"), w.member("ben")
	w.makeVolume(VolumeCreate{Name: "home", Person: anna})
	w.makeVolume(VolumeCreate{Name: "other", Person: anna})
	w.makeVolume(VolumeCreate{Name: "monday", From: "home", Owner: ben})
	w.makeVolume(VolumeCreate{Name: "of-monday", From: "monday"})
	w.must(VolumeDelete{ID: "monday"})
	w.wantHomes(anna, false, "home", "monday", "of-monday")

	stale := w.setHome("home", ben, false)
	w.must(w.setHome("home", anna, true))
	w.wantHomes(anna, true, "home", "monday", "of-monday")
	w.refusedWith(ErrChanged, stale)
	w.refusedWith(ErrRole, w.setHome("home", w.logIn("stranger", "s"), false))

	w.must(w.setHome("home", ben, false))
	w.wantHomes(ben, false, "home", "monday", "of-monday")
	w.must(w.setHome("home", "", false))
	w.wantHomes("", false, "home", "monday", "of-monday")
	w.wantHomes(anna, false, "other")
}

func TestTheBackupOfAGoneHomeIsRestoredAsItsPersons(t *testing.T) {
	w := formed(t)
	anna := w.member("anna")
	w.makeVolume(VolumeCreate{Name: "course", Person: anna})
	w.teach(api.User{Name: "anna"})
	w.must(VolumeDelete{ID: "course", Purge: true})
	w.work(2, abc...)
	if _, there := w.f.View().DataVolume("course"); there {
		t.Fatal("the home still has its row")
	}
	w.must(VolumeCreate{ID: "back", Name: "back", Project: "studio", Owner: anna, Host: "b", SizeBytes: gib, Backup: "4f2a91c7", BackupOf: "course"})
	w.wantHomes(anna, false, "course", "back")
}

func TestEarlyHomesGetTheirPeopleAtTheUpgradeAndStayReadable(t *testing.T) {
	w := formed(t).inFormat(formatFifthRelease)
	anna, ben := w.member("anna"), w.member("ben")
	w.makeVolume(VolumeCreate{Name: "home-anna", Owner: anna})
	w.makeVolume(VolumeCreate{Name: "monday", From: "home-anna", Owner: ben})
	w.makeVolume(VolumeCreate{Name: "notebook-ben-2", Owner: ben})
	w.makeVolume(VolumeCreate{Name: "home-ben", Owner: anna})
	w.makeVolume(VolumeCreate{Name: "home-dirs", Owner: anna})
	w.makeVolume(VolumeCreate{Name: "home", Owner: "op"})

	first := w.create(want{name: "first", front: "a", workers: []string{"c"}, disks: []string{"a"}, so: time.Hour, volumes: []string{"home-anna"}})
	r := &first.Reservations[0]
	r.Spec.Volumes[0].Mount, r.Spec.Users = api.HomeMount, []api.User{{Name: "anna", Admin: true}}
	r.Users = Accounts(r.Spec)
	w.must(first)
	w.work(4, abc...)
	w.pass(time.Hour)
	w.work(4, abc...)
	w.must(ProfileSet{Person: anna, Account: "alind"})

	w.format = formatSixthRelease
	w.must(FormatRaise{})
	w.wantHomes(anna, true, "home-anna", "monday")
	w.wantHomes(ben, true, "notebook-ben-2")
	w.makeVolume(VolumeCreate{Name: "home-alind", Owner: anna})
	w.wantHomes("", false, "home-ben", "home-dirs", "home", "home-alind")
}

func TestAnUpgradeToTheFifthReleaseGivesNoHomeAPerson(t *testing.T) {
	w := formed(t).inFormat(formatFourthRelease)
	w.makeVolume(VolumeCreate{Name: "home-anna", Owner: w.member("anna")})
	w.format = formatFifthRelease
	w.must(FormatRaise{})
	w.wantHomes("", false, "home-anna")
}

func TestARepeatedChangeOfAHomeKeepsItsPersonAndSharesNothingInFormat9(t *testing.T) {
	w := formedIn(t, formatSixthRelease)
	anna, ben := w.member("anna"), w.member("ben")
	w.makeVolume(VolumeCreate{Name: "home", Person: anna})
	w.makeVolume(VolumeCreate{Name: "monday", From: "home"})
	repeat := func(id, person string, shared bool) {
		lost := model.VolumeOwner{Volume: id, Person: person, Shared: shared}
		w.must(AccessRevoke{Revocations: []model.Revocation{{Change: lost.AccessChange(true)}}})
	}
	repeat("home", anna, true)
	repeat("home", "", false)
	w.wantHomes(anna, false, "home", "monday")

	w.must(w.setHome("home", anna, true))
	repeat("home", ben, false)
	repeat("made-since", ben, false)
	w.wantHomes(ben, false, "home", "monday", "made-since")
}
