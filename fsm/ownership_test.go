package fsm

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/caller"
)

// team is a world whose project has three members.
type team struct {
	*world
	anna, ben, cleo string
}

func teamIn(t *testing.T, format byte) team {
	w := formedIn(t, format)
	w.keepDeleted(day)
	return team{w, w.member("anna"), w.member("ben"), w.member("cleo")}
}

// booking returns a cluster of an owner that lasts an hour, with each volume at /NAME.
func (w team) booking(name, owner string, in time.Duration, volumes ...string) ReservationBook {
	c := w.create(want{name: name, front: "a", workers: []string{"c"}, disks: []string{"a"}, in: in, so: time.Hour, volumes: volumes})
	c.Reservations[0].Owner = owner
	return c
}

func (w team) book(c ReservationBook) string { return w.must(c).Reservation.ID }

// weekly books the series "s" with two dates.
func (w team) weekly(owner string, volumes ...string) {
	c := w.booking("week-1", owner, day, volumes...)
	c.Reservations = append(c.Reservations, w.booking("week-2", owner, 8*day, volumes...).Reservations...)
	c.Series = &model.Series{ID: "s", Name: "weekly", Project: "studio", Owner: owner, Spec: c.Reservations[0].Spec}
	c.Series.Spec.Slot.Repeat = "FREQ=WEEKLY;COUNT=2"
	c.Reservations[0].Series, c.Reservations[1].Series = "s", "s"
	w.must(c)
}

func (w team) share(name string, shared bool) { w.must(w.setHome(name, w.volume(name).Person, shared)) }

func (w team) wantOwnership(got caller.Ownership, owner string, shared bool, coOwners ...string) {
	w.t.Helper()
	if got.Owner != owner || got.Shared != shared || !slices.Equal(got.CoOwners, coOwners) {
		w.t.Fatalf("got %+v, want the owner %s, the co-owners %v and shared: %t", got, owner, coOwners, shared)
	}
}

func (w team) ofVolume(id string) caller.Ownership {
	d, _ := w.f.View().DataVolume(id)
	return w.f.View().VolumeOwnership(&d)
}

func (w team) ofCluster(id string) caller.Ownership { return w.f.View().OwnershipOf(new(w.get(id))) }

// wantMounters checks which of the three members may mount a volume.
func (w team) wantMounters(name string, people ...string) {
	w.t.Helper()
	for i, p := range []string{w.anna, w.ben, w.cleo} {
		if got := w.f.View().MayMount(caller.Caller{Person: p}, new(w.volume(name))); got != slices.Contains(people, p) {
			w.t.Fatalf("member %d may mount %s: %t", i, name, got)
		}
	}
}

func TestOwnCopiesFollowAVolumeAndThoseOfOthersAreIndependent(t *testing.T) {
	w := teamIn(t, 0)
	w.makeVolume(VolumeCreate{Name: "data", Owner: w.anna})
	w.makeVolume(VolumeCreate{Name: "monday", Owner: w.anna, From: "data"})
	w.wantMounters("data", w.anna)
	w.share("data", true)
	w.wantMounters("monday", w.anna, w.ben, w.cleo)

	w.makeVolume(VolumeCreate{Name: "bens", Owner: w.ben, From: "data"})
	w.makeVolume(VolumeCreate{Name: "of-bens", Owner: w.ben, From: "bens"})
	w.must(CoOwnersChange{Volume: "data", Add: []string{w.cleo}})
	w.wantOwnership(w.ofVolume("monday"), w.anna, true, w.cleo)
	w.wantOwnership(w.ofVolume("bens"), w.ben, false)
	w.wantMounters("of-bens", w.ben)

	w.share("data", false)
	w.wantMounters("monday", w.anna, w.cleo)
	w.wantMounters("bens", w.ben)
	if bens, snapshot := w.volume("bens"), w.volume("of-bens"); bens.IsSnapshot() || snapshot.SnapshotOf() != "bens" {
		t.Errorf("ben's copy has the original %+v, and its snapshot %+v", bens.Original, snapshot.Original)
	}

	w.share("data", true)
	w.must(VolumeDelete{ID: "data", Purge: true})
	w.work(2, abc...)
	w.wantMounters("bens", w.ben)
	w.wantOwnership(w.f.View().BackupOwnership("studio", "data"), w.anna, false, w.cleo)
	w.wantOwnership(w.f.View().BackupOwnership("studio", "unknown"), api.OwnerProject, false)
}

func TestHandOverOfAVolumeKeepsItsSharingAndMovesItsBill(t *testing.T) {
	w := teamIn(t, 0)
	w.makeVolume(VolumeCreate{Name: "home", Person: w.anna})
	w.makeVolume(VolumeCreate{Name: "monday", Owner: w.anna, From: "home"})
	w.must(CoOwnersChange{Volume: "home", Add: []string{w.cleo}})
	w.refusedWith(ErrChanged, HandOver{Volume: "home", From: w.cleo, To: w.ben})
	w.refusedWith(ErrRole, HandOver{Volume: "home", From: w.anna, To: w.logIn("stranger", "s")})
	w.refusedWith(ErrInvalid, HandOver{From: w.anna, To: w.ben})
	w.refusedWith(ErrInvalid, w.setHome("home", w.ben, false))

	charged := func(owner string) int64 {
		return w.f.View().Charged("studio", owner, epoch.Truncate(day), Forever, w.now).Of(calendar.Storage)
	}
	w.now = w.now.Add(time.Hour)
	before := charged(w.anna)
	w.must(HandOver{Volume: "home", From: w.anna, To: w.ben})
	w.pass(time.Hour)
	if anna, ben := charged(w.anna), charged(w.ben); anna != before || ben != 2*1024*3600 {
		t.Errorf("anna is charged %d after %d, and ben %d", anna, before, ben)
	}
	w.wantOwnership(w.ofVolume("monday"), w.ben, false)
	w.wantHomes(w.ben, false, "home", "monday")
	w.must(HandOver{Volume: "home", From: w.ben, To: api.OwnerProject})
	w.wantOwnership(w.ofVolume("monday"), api.OwnerProject, false)
	w.wantHomes("", false, "home", "monday")
}

func TestHandOverOfAClusterTakesItsHomesAndNeedsTheReceiversBudget(t *testing.T) {
	w := teamIn(t, 0)
	w.makeVolume(VolumeCreate{Name: "data", Owner: w.anna})
	c := w.booking("lab", w.anna, 0, "data")
	c.Reservations[0].Nodes[0].HomeBytes = gib
	id := w.book(c)
	w.work(4, abc...)
	w.must(CoOwnersChange{Course: id, Add: []string{w.cleo, w.anna}})
	w.wantOwnership(w.ofCluster(id), w.anna, false, w.cleo)

	w.now = w.now.Add(10 * time.Minute)
	budget := func(hours int64) {
		w.must(MemberSet{Member: model.Member{Project: "studio", Person: w.ben, Role: api.RoleMember, Budgets: []api.Budget{{Hours: hours, Per: "month"}}}})
	}
	budget(1)
	handOver := HandOver{Course: id, From: w.anna, To: w.ben}
	if limit, ok := errors.AsType[*LimitError](w.do(handOver).Err); !ok || limit.Member == "" {
		t.Fatalf("two cores for 50 minutes fit a budget of one hour: %v", limit)
	}
	budget(2)
	charged := func(owner string) int64 {
		return w.f.View().Charged("studio", owner, epoch.Truncate(day), Forever, w.now).Of(calendar.Cores)
	}
	before := charged(w.anna)
	w.must(handOver)
	w.pass(time.Minute)
	if anna, ben := charged(w.anna), charged(w.ben); anna != before || before == 0 || ben != 2*60 {
		t.Errorf("anna is charged %d core seconds after %d, and ben %d", anna, before, ben)
	}
	w.wantOwnership(w.ofCluster(id), w.ben, false)
	w.wantOwnership(w.ofVolume("data"), w.anna, false)

	w.must(CoOwnersChange{Course: id, Add: []string{w.cleo}})
	w.must(ReservationRelease{ID: id})
	w.work(4, abc...)
	if homes, _ := w.f.View().DataVolume(homeDiskID(id)); !homes.Recoverable() {
		t.Fatalf("the homes cannot be taken back: %+v", homes)
	}
	w.wantOwnership(w.ofVolume(homeDiskID(id)), w.ben, false, w.cleo)
}

func TestAHandOverSplitsTheUsedHours(t *testing.T) {
	w := teamIn(t, 0)
	id := w.book(w.booking("lab", w.anna, 0))
	w.work(4, abc...)
	used := func(owner string) (seconds int64) {
		for a, s := range w.f.View().Ledger("studio", time.Time{}, Forever, w.now) {
			if a.ID == id && a.Owner == owner {
				seconds += s.Ran[SumClusters]
			}
		}
		return seconds
	}
	w.now = w.now.Add(10 * time.Minute)
	before := used(w.anna)
	w.must(HandOver{Course: id, From: w.anna, To: w.ben})
	w.pass(time.Minute)
	if anna, ben := used(w.anna), used(w.ben); anna != before || before < 600 || ben != 60 {
		t.Errorf("anna has used %d seconds after %d, and ben %d", anna, before, ben)
	}
}

func TestUnsharingIgnoresTheCopiesOfOtherOwners(t *testing.T) {
	w := teamIn(t, 0)
	w.makeVolume(VolumeCreate{Name: "data", Owner: w.anna})
	w.makeVolume(VolumeCreate{Name: "clone", Owner: w.anna, From: "data"})
	c := w.booking("running", w.anna, 0, "clone")
	c.Reservations[0].Spec.Volumes[0].ReadOnly = true
	w.book(c)
	w.work(4, abc...)
	later := w.book(w.booking("later", w.anna, day, "clone"))
	w.must(HandOver{Volume: "clone", From: w.anna, To: w.ben})
	w.share("data", false)
	if open, mounts := w.f.View().OpenIn(new(w.volume("data"))), w.get(later).Spec.Volumes; len(open) > 0 || len(mounts) != 1 {
		t.Errorf("the volume is open in %v, and the booking has %v", open, mounts)
	}
}

func TestTheOwnerOfASeriesPaysForAddedDates(t *testing.T) {
	for format, paysForIt := range map[byte]bool{formatSixthRelease: false, formatSeventhRelease: true} {
		w := teamIn(t, format)
		w.weekly(w.anna)
		added := w.booking("added", w.ben, 3*day)
		added.Reservations[0].Series = "s"
		id := w.book(added)
		if pays := w.get(id).Owner == w.anna; pays != paysForIt {
			t.Errorf("format %d: the owner of the series pays: %t", format, pays)
		}
		w.upgrade()
		w.must(HandOver{Course: "s", From: w.anna, To: w.cleo})
		for _, d := range w.f.View().Course("s").Dates {
			if d.Owner != w.cleo {
				t.Errorf("format %d: %s has the owner %s after the hand-over", format, d.Name, d.Owner)
			}
		}
	}
}

func TestCoOwnersAreMembersAndFew(t *testing.T) {
	w := teamIn(t, 0)
	w.makeVolume(VolumeCreate{Name: "data", Owner: w.anna})
	w.weekly(w.anna)
	lab := w.book(w.booking("lab", w.anna, 2*day))
	for _, c := range []CoOwnersChange{{Volume: "data"}, {Course: "s"}, {Course: lab}} {
		c.Add = []string{w.ben, w.cleo}
		w.must(c)
	}
	bens := w.book(w.booking("bens", w.ben, 3*day, "data"))
	w.must(MemberSet{Member: model.Member{Project: "studio", Person: w.ben, Role: api.RoleViewer}})
	for _, o := range []caller.Ownership{w.ofVolume("data"), w.ofCluster("r1"), w.ofCluster(lab)} {
		w.wantOwnership(o, w.anna, false, w.cleo)
	}
	if mounts := w.get(bens).Spec.Volumes; len(mounts) > 0 {
		t.Errorf("the former co-owner's booking has %v", mounts)
	}
	w.refusedWith(ErrRole, CoOwnersChange{Course: lab, Add: []string{w.ben}})

	var many []string
	for i := range api.CoOwnersMax {
		many = append(many, w.member(fmt.Sprint("m", i)))
	}
	w.refusedWith(ErrCoOwners, CoOwnersChange{Course: lab, Add: many})
	w.must(CoOwnersChange{Course: lab, Add: many, Remove: []string{w.cleo}})
}

func TestUnsharingTakesAVolumeOutOfBookingsThatHaveNotBegun(t *testing.T) {
	w := teamIn(t, 0)
	w.makeVolume(VolumeCreate{Name: "data", Owner: w.anna})
	w.share("data", true)
	w.makeVolume(VolumeCreate{Name: "bens", Owner: w.ben, From: "data"})
	w.must(CoOwnersChange{Volume: "data", Add: []string{w.cleo}})
	w.weekly(w.ben, "data")
	running := w.book(w.booking("running", w.ben, 0, "data"))
	w.work(4, abc...)
	withCopy := w.book(w.booking("with-copy", w.ben, 2*day, "bens"))
	annas, cleos := w.book(w.booking("annas", w.anna, 3*day, "data")), w.book(w.booking("cleos", w.cleo, 4*day, "data"))
	c := w.booking("at-home", w.ben, 5*day, "data")
	c.Reservations[0].Spec.Volumes[0].Mount = api.HomeMount
	atHome := w.book(c)
	c = w.booking("waiting", w.ben, 6*day, "data")
	c.Reservations[0].State = api.StateWaitlisted
	c.Reservations[0].Wait = &model.Wait{Earliest: w.now.Add(6 * day), Latest: w.now.Add(7 * day), Length: time.Hour}
	waiting := w.book(c)
	wantVolumes := func(n int, ids ...string) {
		t.Helper()
		for _, id := range ids {
			if r := w.get(id); len(r.Spec.Volumes) != n || !r.Live() {
				t.Fatalf("%s is %s, and has the volumes %v", r.Name, r.State, r.Spec.Volumes)
			}
		}
	}

	w.share("data", false)
	w.state(atHome, api.StateCancelled)
	wantVolumes(0, "r1", "r2", waiting)
	wantVolumes(1, withCopy, running, annas, cleos)
	if s, _ := w.f.View().Series("s"); len(s.Spec.Volumes) > 0 {
		t.Errorf("the series has %v", s.Spec.Volumes)
	}
	if open := w.f.View().OpenIn(new(w.volume("data"))); !slices.Equal(open, []string{"running"}) {
		t.Errorf("the volume is open in %v", open)
	}
	w.must(CoOwnersChange{Volume: "data", Remove: []string{w.cleo}})
	wantVolumes(0, cleos)
	w.must(HandOver{Volume: "data", From: w.anna, To: w.cleo})
	wantVolumes(1, annas)
	w.share("data", false)
	wantVolumes(0, annas)
}

// filesAccess returns an access to the files of the volume "course".
func (w team) filesAccess(asker string, u api.User) ReservationBook {
	c := w.create(want{name: "files", front: "a", disks: []string{"a"}, so: time.Hour, volumes: []string{"course"}})
	r := &c.Reservations[0]
	r.Owner, r.Files, r.State = asker, model.FileAccess{Asker: asker, Volume: "course"}, api.StateBooked
	r.Spec.Users, r.Spec.Workers = []api.User{u}, []api.WorkerGroup{{Name: "compute"}}
	r.Users = Accounts(r.Spec)
	return c
}

func TestAHomeDirectoryOpensAPrivateVolumeWithoutSudo(t *testing.T) {
	w := teamIn(t, 0)
	w.makeVolume(VolumeCreate{Name: "course", Owner: w.anna})
	w.teach(api.User{Name: "ben", Member: w.ben, Admin: true})
	wantFiles := func(person, mount string, sudo bool) {
		t.Helper()
		if m, ok := w.f.View().FilesOf(new(w.volume("course")), person); m.Mount != mount || ok != (mount != "") || m.Admin != sudo {
			t.Fatalf("the files are %+v (%t), want them at %q and sudo: %t", m, ok, mount, sudo)
		}
	}
	wantFiles(w.anna, dataMount, true)
	wantFiles(w.ben, api.HomeMount, false)
	wantFiles(w.cleo, "", false)
	w.refusedWith(ErrChanged, w.filesAccess(w.cleo, api.User{Name: "cleo", Member: w.cleo}))
	w.refusedWith(ErrChanged, w.filesAccess(w.ben, api.User{Name: "guest"}))
	w.refusedWith(ErrChanged, w.filesAccess(w.ben, api.User{Name: "ben", Member: w.ben, Admin: true}))

	w.share("course", true)
	wantFiles(w.ben, api.HomeMount, true)
	id := w.book(w.filesAccess(w.ben, api.User{Name: "ben", Member: w.ben, Admin: true}))
	w.share("course", false)
	if w.f.View().FileAccessFault(new(w.get(id)), w.now) == "" {
		t.Error("the access keeps its sudo")
	}
}

func TestAccessToFilesFollowsTheRulesOfItsFormat(t *testing.T) {
	w := teamIn(t, formatSixthRelease)
	w.makeVolume(VolumeCreate{Name: "course", Person: w.anna})
	w.must(ReservationRelease{ID: w.book(w.filesAccess(w.cleo, api.User{Name: "cleo", Member: w.cleo}))})

	w = teamIn(t, formatSixthRelease)
	w.makeVolume(VolumeCreate{Name: "course", Owner: w.anna})
	withSudo := w.filesAccess(w.anna, api.User{Name: "anna", Member: w.anna, Admin: true})
	w.refusedWith(ErrChanged, withSudo)
	w.upgrade()
	w.must(withSudo)
}

func TestUpgradeMakesHomesPrivateAndSharesOtherVolumes(t *testing.T) {
	w := teamIn(t, formatSixthRelease)
	w.makeVolume(VolumeCreate{Name: "home", Owner: w.cleo, Person: w.anna})
	w.share("home", true)
	w.makeVolume(VolumeCreate{Name: "of-home", Owner: w.ben, From: "home"})
	w.makeVolume(VolumeCreate{Name: "data", Owner: w.anna})
	w.makeVolume(VolumeCreate{Name: "of-data", Owner: w.ben, From: "data"})
	w.makeVolume(VolumeCreate{Name: "course", Owner: w.anna})
	w.makeVolume(VolumeCreate{Name: "early", Owner: w.ben, From: "course"})
	w.teach(api.User{Name: "student"})
	w.wantMounters("course", w.anna, w.ben, w.cleo)

	w.upgrade()
	w.makeVolume(VolumeCreate{Name: "new", Owner: w.anna})
	check := func() {
		for _, id := range []string{"home", "of-home", "course", "new"} {
			w.wantOwnership(w.ofVolume(id), w.anna, false)
		}
		w.wantOwnership(w.ofVolume("early"), w.ben, false)
		w.wantOwnership(w.ofVolume("data"), w.anna, true)
		w.wantOwnership(w.ofVolume("of-data"), w.ben, true)
		w.wantMounters("early", w.ben)
	}
	check()

	// A restore of the old state migrates the newer rows of the hosts.
	newer := w.unchanged()
	w.world = formedIn(t, formatSixthRelease)
	w.format = 0
	w.must(GroupFounded{Era: 1, From: w.now})
	w.endRecovery(&model.Merge{DataVolumes: newer.DataVolumes})
	check()
}

func TestChangesOfOwnersAreRepeatedAfterARestore(t *testing.T) {
	prepare := func() team {
		w := teamIn(t, 0)
		w.weekly(w.anna)
		w.must(CoOwnersChange{Course: "s", Add: []string{w.ben}})
		for _, name := range []string{"given", "unshared", "withheld"} {
			w.makeVolume(VolumeCreate{Name: name, Owner: w.anna})
		}
		w.makeVolume(VolumeCreate{Name: "monday", Owner: w.anna, From: "given"})
		w.share("unshared", true)
		w.must(CoOwnersChange{Volume: "withheld", Add: []string{w.ben}})
		w.must(w.booking("bens", w.ben, 2*day, "unshared", "withheld"))
		w.must(w.booking("annas", w.anna, 3*day, "given"))
		return w
	}
	lost := prepare()
	var changes []model.AccessChange
	lost.f.witness = func(a Applied) { changes = append(changes, a.AccessChanges()...) }
	lost.must(CoOwnersChange{Course: "s", Add: []string{lost.cleo}, Remove: []string{lost.ben}})
	lost.must(HandOver{Course: "r4", From: lost.anna, To: lost.cleo})
	lost.must(HandOver{Volume: "given", From: lost.anna, To: lost.ben})
	lost.share("given", true)
	lost.share("unshared", false)
	lost.must(CoOwnersChange{Volume: "withheld", Remove: []string{lost.ben}})
	changes = slices.DeleteFunc(changes, func(c model.AccessChange) bool { return !c.Narrows && !c.Grant.Kind.Graded() })

	w := prepare()
	w.must(AccessRevoke{Revocations: revocationsOf(changes)})
	w.wantOwnership(w.ofCluster("r1"), w.anna, false)
	w.wantOwnership(w.ofCluster("r4"), w.cleo, false)
	w.wantOwnership(w.ofVolume("monday"), w.ben, false)
	w.wantMounters("unshared", w.anna)
	w.wantMounters("withheld", w.anna)
	if bens, annas := w.get("r3").Spec.Volumes, w.get("r4").Spec.Volumes; len(bens) != 0 || len(annas) != 1 {
		t.Errorf("the bookings have %v and %v", bens, annas)
	}
	if unmet := w.f.View().UnmetRevocations(revocationsOf(changes)); len(unmet) > 0 {
		t.Errorf("still to be repeated: %+v", unmet)
	}
}
