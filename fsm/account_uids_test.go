package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"vcn/api"
	"vcn/fsm/model"
)

const annsKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIOMqqnkVzrm0SdG6UOoqKLsabgH5C9okWi0dh2l9GKJl"

// enrol makes people members of the project studio. Their accounts are named as they are.
func (w *world) enrol(subjects ...string) {
	var members []model.Member
	for _, subject := range subjects {
		w.comesWith(subject)
		w.rename(subject, subject)
		members = append(members, model.Member{Person: PersonID(testIssuer, subject), Issuer: testIssuer, Subject: subject, Role: api.RoleMember})
	}
	w.staff("studio", nil, members...)
}

func (w *world) rename(subject, account string, keys ...string) {
	w.t.Helper()
	w.must(ProfileSet{Person: PersonID(testIssuer, subject), Account: account, Keys: keys})
}

// accountsOf reads accounts such as "guest anna=ann". The second is that of the member ann.
func accountsOf(text string) (users []api.User) {
	for _, word := range strings.Fields(text) {
		name, subject, isMember := strings.Cut(word, "=")
		if users = append(users, api.User{Name: name}); isMember {
			users[len(users)-1].Member = PersonID(testIssuer, subject)
		}
	}
	return users
}

// bookFor books a small cluster without volumes, and returns its id.
func (w *world) bookFor(accounts string, in time.Duration) string {
	w.t.Helper()
	c := w.create(want{name: fmt.Sprint("lab-", w.serial), front: "a", workers: []string{"c"}, disks: []string{"a"}, in: in, so: time.Hour})
	r := &c.Reservations[0]
	r.Spec.Users = accountsOf(accounts)
	r.Users = Accounts(r.Spec)
	w.must(c)
	return r.ID
}

func (w *world) setAccounts(id, accounts string) {
	w.t.Helper()
	r := w.get(id)
	c := unchanged(&r)
	c.Spec.Users = accountsOf(accounts)
	w.must(c)
}

func (w *world) wantUIDs(id, want string) {
	w.t.Helper()
	var got []string
	for _, u := range w.get(id).Users {
		got = append(got, fmt.Sprint(u.Name, " ", u.UID))
	}
	if strings.Join(got, ", ") != want {
		w.t.Fatalf("%s has the uids %s, want %s", id, strings.Join(got, ", "), want)
	}
}

func (w *world) wantAccountOn(volume, subject, want string, wantHome bool) {
	w.t.Helper()
	if h, has := w.f.View().AccountOn(w.volume(volume), PersonID(testIssuer, subject)); h.Account != want || has != wantHome {
		w.t.Fatalf("%s is %q on %s, with a home: %v; want %q, %v", subject, h.Account, volume, has, want, wantHome)
	}
}

// beforeUpgrade returns the world of course, as release 0.5 has it.
func beforeUpgrade(t *testing.T) *world {
	w := course(t, 0).inFormat(formatFifthRelease)
	w.work(1, abc...)
	return w
}

func TestAnAccountHasOneUIDInItsProject(t *testing.T) {
	w := formed(t)
	w.wantUIDs(w.bookFor("ada bo cy", day), "ada 2001, bo 2002, cy 2003")
	id := w.bookFor("di cy", 0)
	w.wantUIDs(id, "di 2004, cy 2003")
	w.setAccounts(id, "cy ed ada")
	w.wantUIDs(id, "di 2004, cy 2003, ed 2005, ada 2001")
}

func TestAMembersUIDSurvivesANewName(t *testing.T) {
	w := formed(t)
	w.enrol("ann", "ben")
	w.wantUIDs(w.bookFor("test=ann ann=ann", day), "test 2001, ann 2002")
	w.rename("ann", "anna")
	w.wantUIDs(w.bookFor("ben=ben anna=ann test=ben", 2*day), "ben 2003, anna 2002, test 2001")
	w.wantUIDs(w.bookFor("anna=ann ann", 3*day), "anna 2002, ann 59999")
}

func TestAGuestWhoBecomesAMemberKeepsTheUID(t *testing.T) {
	w := formed(t)
	w.bookFor("ada ann", day)
	w.enrol("ann")
	w.wantUIDs(w.bookFor("ann=ann", 2*day), "ann 2002")
	w.rename("ann", "anna")
	w.wantUIDs(w.bookFor("anna=ann", 3*day), "anna 2002")
}

func TestAMemberIsNamedAfterTheHomeAndNeverGetsAnothers(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.enrol("ann", "ben", "cem", "dan")
	w.bookFor("cem=cem", day)
	w.teach(append(accountsOf("ann=ann guest"), api.User{Name: "wei", Person: weiWang})...)
	w.teach(accountsOf("ann")...) // as a token books it
	w.wantAccountOn("course", "ben", "ben", false)

	w.rename("ann", "anna")
	w.wantAccountOn("course", "ann", "ann", true)
	w.rename("ben", "ann")
	w.wantAccountOn("course", "ben", "ann-2", false)
	w.rename("dan", "wei")
	w.wantAccountOn("course", "dan", "wei-2", false)
	w.rename("cem", "guest")
	w.wantAccountOn("course", "cem", "cem", false)
	w.wantUIDs(w.bookFor("ann-2=ben", 2*day), "ann-2 2005")

	w.idle(model.PeopleLife + day)
	w.wantAccountOn("course", "ann", "ann", true)
	w.wantAccountOn("course", "dan", "wei-2", false)
}

func TestARestoredBackupKnowsWhoseItsHomesAre(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.enrol("ann")
	w.teach(accountsOf("ann=ann")...)
	w.rename("ann", "anna")
	w.must(VolumeCreate{ID: "d2", Name: "restored", Project: "studio", Host: "b", SizeBytes: 10 * gib, Backup: "0123abcd", BackupOf: "d1"})
	w.wantAccountOn("restored", "ann", "ann", true)
}

// copyDuringClass makes the volume "copy" while a cluster has its homes on the original.
func (w *world) copyDuringClass(users ...api.User) {
	c := w.class("class", 0, time.Hour)
	r := &c.Reservations[0]
	r.Spec.Volumes[0].Mount, r.Spec.Users = api.HomeMount, users
	r.Users = Accounts(r.Spec)
	w.must(c)
	w.work(4, abc...)
	w.must(VolumeCreate{ID: "d2", Name: "copy", Project: "studio", Host: "b", SizeBytes: w.volume("course").SizeBytes, From: "d1"})
}

func TestACopyKnowsTheHomesOfTheClusterThatHasItsOriginal(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.enrol("ann")
	w.copyDuringClass(accountsOf("ann=ann")...)
	w.rename("ann", "anna")
	w.wantAccountOn("copy", "ann", "ann", true)
}

func TestACopyBeforeTheUpgradeHasOnlyTheRecordsOfItsOriginal(t *testing.T) {
	w := beforeUpgrade(t)
	w.copyDuringClass(accountsOf("guest")...)
	if homes := w.volume("copy").Homes; len(homes) > 0 {
		t.Errorf("a host of release 0.5 has not recorded %+v", homes)
	}
}

func TestAMemberWhoComesBackToAClusterGetsTheHomeThere(t *testing.T) {
	w := formed(t)
	w.enrol("ann", "ben")
	id := w.bookFor("ada ann=ann", day)
	w.setAccounts(id, "ada")
	w.rename("ann", "anna")
	w.rename("ben", "ann")
	r := w.get(id)
	c := unchanged(&r)
	c.Spec.AllMembers = true
	w.must(c)
	w.must(AccountsFollow{ID: id})
	if diff := cmp.Diff(accountsOf("ada ann=ann ann-2=ben"), w.get(id).Spec.Users); diff != "" {
		t.Error(diff)
	}
	w.wantUIDs(id, "ada 2001, ann 2002, ann-2 2003")
}

func TestAllMembersGetTheNamesOfTheirProfilesBeforeTheUpgrade(t *testing.T) {
	w := beforeUpgrade(t)
	w.enrol("dan")
	w.teach(api.User{Name: "dan", Person: weiWang})
	c := w.class("lab", day, time.Hour)
	r := &c.Reservations[0]
	r.Spec.Volumes[0].Mount, r.Spec.AllMembers = api.HomeMount, true
	w.must(c)
	w.must(AccountsFollow{ID: r.ID})
	if r := w.get(r.ID); !r.HasAccount("dan") {
		t.Errorf("a host of release 0.5 has other accounts than %v", r.Spec.Users)
	}
}

func TestTheUpgradeTakesTheUIDsThatAVolumeHas(t *testing.T) {
	w := beforeUpgrade(t)
	w.teach(accountsOf("old")...)
	w.teach(accountsOf("bo ada")...)
	runs, booked := w.bookFor("ada cy di", 0), w.bookFor("di ada ed", day)
	w.upgrade()
	w.wantUIDs(runs, "ada 2001, cy 2002, di 2003")
	w.wantUIDs(booked, "di 2003, ada 2002, ed 2005")
	w.setAccounts(runs, "ada cy di bo ed")
	w.wantUIDs(runs, "ada 2001, cy 2002, di 2003, bo 59999, ed 2005")
	w.wantUIDs(w.bookFor("bo ada old new", 2*day), "bo 2001, ada 2002, old 2006, new 2007")
}

func TestTheUpgradeBindsHomesToTheirMembers(t *testing.T) {
	w := beforeUpgrade(t)
	w.enrol("ann", "ben", "cem", "dan", "eve")
	w.teach(api.User{Name: "annie", Keys: []string{annsKey}}, api.User{Name: "cem"}, api.User{Name: "dan", Person: weiWang})
	w.idle(model.ClosedLife + day)
	w.teach(accountsOf("benny=ben")...)
	w.rename("ann", "ann", annsKey)
	if homes := w.volume("course").Homes; homes[len(homes)-1].Member != "" {
		t.Errorf("an entry of release 0.5 has recorded %+v", homes)
	}
	w.wantAccountOn("course", "ben", "benny", true)
	w.upgrade()
	w.idle(model.ClosedLife + day)
	w.wantAccountOn("course", "ann", "annie", true)
	w.wantAccountOn("course", "ben", "benny", true)
	w.wantAccountOn("course", "cem", "cem", true)
	w.wantAccountOn("course", "dan", "dan-2", false)
	w.rename("eve", "eve", annsKey)
	w.wantAccountOn("course", "eve", "eve", false)
}

func TestEachHostLearnsWhoIsInTheProjectsGroup(t *testing.T) {
	w := beforeUpgrade(t)
	w.enrol("ann")
	w.upgrade()
	c := w.class("class", 0, time.Hour)
	r := &c.Reservations[0]
	r.Spec.Users = accountsOf("teacher ann=ann guest student")
	r.Spec.Users[0].Admin = true
	r.Spec.Users[3].Person.Mail = "student@example.org"
	r.Users = Accounts(r.Spec)
	w.must(c)
	for _, host := range []string{"a", "c"} {
		if diff := cmp.Diff([]string{"teacher", "ann"}, w.f.View().AssignmentFor(host).Clusters[r.ID].ProjectGroup); diff != "" {
			t.Errorf("host %s: %s", host, diff)
		}
	}
}

func TestAFrontendLearnsTheUIDsOfThoseWhoAreAbsent(t *testing.T) {
	w := beforeUpgrade(t)
	w.enrol("ann")
	w.teach(accountsOf("bo ann=ann")...)
	w.upgrade()
	w.bookFor("later", day)
	w.rename("ann", "anna")
	c := w.class("class", 0, time.Hour)
	r := &c.Reservations[0]
	r.Spec.Users = accountsOf("anna=ann")
	r.Users = Accounts(r.Spec)
	w.must(c)
	if diff := cmp.Diff(map[string]int{"bo": 2001, "ann": 2002}, w.f.View().AssignmentFor("a").Clusters[r.ID].AbsentUIDs); diff != "" {
		t.Error(diff)
	}
	if told := w.f.View().AssignmentFor("c").Clusters[r.ID].AbsentUIDs; told != nil {
		t.Errorf("the host of a worker is told %v", told)
	}
}

func TestARestoredStateGivesNoUIDAgain(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.teach(accountsOf("ada")...)
	restored := w.inFormat(entryFormat)
	w.teach(accountsOf("bo cy")...)
	live := w.bookFor("ada di", 0)
	w.bookFor("ed", 2*day)

	restored.now, restored.serial = w.now, w.serial
	restored.must(GroupFounded{Era: 1, From: w.now})
	m := restored.unchanged()
	m.Records = w.f.View().AssignmentFor("a").Records
	restored.endRecovery(m)
	restored.wantUIDs(live, "ada 2001, di 2004")
	restored.wantUIDs(restored.bookFor("new di ada", 3*day), "new 2006, di 2004, ada 2001")
}

func TestARestoreFromBeforeTheUpgradeCatchesUp(t *testing.T) {
	w := beforeUpgrade(t)
	w.enrol("ann")
	w.teach(accountsOf("bo ann")...)
	w.format = 0
	w.must(GroupFounded{Era: 1, From: w.now})
	w.endRecovery(w.unchanged())
	w.wantAccountOn("course", "ann", "ann", true)
	w.wantUIDs(w.bookFor("ann=ann bo", day), "ann 2002, bo 2001")
}

func TestAProjectWithoutUIDsLeftNumbersEachClusterAlone(t *testing.T) {
	w := inRecovery(t)
	m := w.unchanged()
	m.LastUIDs = map[string]int{"studio": projectUIDMax - 1}
	w.endRecovery(m)
	w.wantUIDs(w.bookFor("ada bo cy", day), "ada 54999, bo 59999, cy 59998")
	w.wantUIDs(w.bookFor("cy ada", 2*day), "cy 59999, ada 54999")
	if w.f.View().HasUIDsLeft("studio") || !w.f.View().HasUIDsLeft("other") {
		t.Error("the wrong project is full")
	}
}

func TestUIDsGoWithTheirProject(t *testing.T) {
	w := formed(t)
	w.enrol("ann")
	w.must(ReservationRelease{ID: w.bookFor("ada ann=ann", day)})
	w.must(ProjectRemove{Name: "studio"})
	w.wantUIDs(w.bookFor("bo ann", day), "bo 2001, ann 2002")
}
