// These cases reach the rules that no test of a release reaches. They assert nothing, because their product is
// their log. The script "record" adds them to the tests of release 0.4 or later, and runs them in each format.

package fsm

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// late makes the next entries those that a leader has encoded before a FormatRaise, and committed after it.
func (w *world) late() {
	w.format = FormatFor(FormatReads - 1)
	w.check = false
}

func TestCaseManyCodes(t *testing.T) {
	w, _ := running(t)
	c := CodesChange{ID: "r1"}
	for i := range api.UsersMax + 1 {
		name := fmt.Sprint("u", i)
		c.New = append(c.New, model.Code{Account: name, Hash: api.HashToken(name)})
	}
	w.do(c)
}

func TestCaseManyFormerAccounts(t *testing.T) {
	w, _ := running(t)
	for class := range 6 {
		c := unchanged(new(w.get("r1")))
		c.Spec.Users = nil
		for i := range api.UsersMax {
			c.Spec.Users = append(c.Spec.Users, api.User{Name: fmt.Sprintf("u%d-%d", class, i)})
		}
		w.do(c)
	}
}

func TestCaseMoveAfterTheEnd(t *testing.T) {
	w := threeHosts(t)
	w.check = false
	small := testHost("a", api.ClassGateway, api.ClassCompute, api.ClassStorage)
	small.CPUs = 1
	w.must(HostRegister{small})
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.now = w.now.Add(2 * day)
	w.must(w.moves("compute-1", "b"))
}

func TestCaseStoreOfAMountedVolumeIsForgotten(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	w.must(w.class("class", 0, time.Hour))
	w.work(4, abc...)
	w.forget("b")
}

func withScheduledSnapshot(t *testing.T) *world {
	w := course(t, 0)
	w.work(1, abc...)
	w.must(VolumeCreate{ID: "d2", Name: "copy", Project: "studio", Host: "b", SizeBytes: 10 * gib, From: "d1", Scheduled: true})
	w.finishCopy("d2")
	return w
}

func TestCaseScheduledSnapshotIsKept(t *testing.T) {
	w := withScheduledSnapshot(t)
	w.must(VolumeChange{ID: "d2", Modified: w.volume("copy").Modified, SizeBytes: 10 * gib})
}

func TestCaseScheduledSnapshotIsMounted(t *testing.T) {
	w := withScheduledSnapshot(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a"}, so: time.Hour, volumes: []string{"copy"}}))
	w.work(4, abc...)
}

// finishCopy has the hosts report each step of a copy of the volume "course".
func (w *world) finishCopy(into string) {
	try := w.transfer().Try
	done := func(kind, id string) model.Object {
		return model.Object{Kind: kind, ID: id, Migration: try.Index, State: model.ObjReady}
	}
	w.reportWith("b", done(model.KindOutgoing, "d1"))
	if try.User.Node != "" {
		w.reportWith("a", done(model.KindMirror, nodeID(try.User.Reservation, try.User.Node)))
	}
	w.reportWith("b", done(model.KindOutgoing, "d1"), done(model.KindIncoming, into))
	w.work(1, abc...)
}

func TestCaseBackupFailsWhileItSaves(t *testing.T) {
	w := course(t, 0)
	b, _ := w.f.View().Host("b")
	b.SharesBlocks = true
	w.must(HostRegister{Host: b})
	w.work(1, abc...)
	w.must(w.class("class", 0, time.Hour))
	w.work(4, abc...)
	w.must(VolumeBackup{ID: "d2", Volume: "d1", Host: "b"})
	w.finishCopy("d2")
	w.must(TransferCancel{ID: "d2"})
}

func TestCaseBackupOfAnUnmountedVolumeFails(t *testing.T) {
	w := course(t, 0)
	w.work(1, abc...)
	class := w.class("class", day, time.Hour)
	class.Reservations[0].Spec.Notify = &api.Notify{Mail: "ana@example.org"}
	w.must(class)
	w.must(VolumeBackup{ID: "d2", Volume: "d1", Host: "b"})
	w.reportWith("b", model.Object{Kind: model.KindOutgoing, ID: "d1", Migration: w.transfer().Try.Index, State: model.ObjFailed, Message: "bad block"})
	w.pass(model.FailingMax + time.Second)
}

func TestCaseClusterEndsDuringABackupOfItsHomes(t *testing.T) {
	w := withHomes(t, nil)
	w.must(VolumeBackup{ID: "d2", Volume: homeDiskID("r1"), Host: "b"})
	w.must(ReservationRelease{ID: "r1"})
}

func TestCaseParkedClusterIsRenamed(t *testing.T) {
	w := withHomes(t, nil)
	w.must(ReservationPark{ID: "r1", For: day})
	w.work(6, abc...)
	w.change(func(c *ReservationChange) { c.Name = "other" })
}

func TestCaseLateChangeOfHomesWithASchedule(t *testing.T) {
	w := withHomes(t, func(r *model.Reservation) { r.Spec.HomeSnapshots = &api.Schedule{Every: "1h", Keep: 2} })
	w.late()
	w.change(func(c *ReservationChange) { c.Spec.HomeSnapshots = nil })
}

func TestCaseReportsAroundARaise(t *testing.T) {
	w, _ := running(t)
	w = w.inFormat(FormatFor(FormatReads - 1))
	w.check = false
	warn := func(o *model.Object) { o.Message = "a service has failed" }
	w.reportNodes("c", warn)
	w.format = 0
	w.must(FormatRaise{})
	w.reportNodes("b", warn)
	w.late()
	w.reportNodes("a", warn)
}

func TestCaseLateStatusOfAHostThatIsAway(t *testing.T) {
	w := formed(t)
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive, Away: w.now.Add(time.Minute)})
	w.late()
	w.must(HostStatusSet{Host: "c", Status: model.HostAlive})
}

func TestCaseLateRetirementOfAnUnwantedImage(t *testing.T) {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a"}, in: day, so: time.Hour}))
	w.must(ReservationRelease{ID: "r1"})
	w.late()
	w.do(ImageRetire{Recipe: "rec-w"})
}

func TestCaseLateWishForATrialImage(t *testing.T) {
	w := formed(t)
	w.must(ImageWant{Recipe: "rec-w", Appliance: "worker", Builder: "a", Project: "studio"})
	w.late()
	w.must(ImageWant{Recipe: "rec-w", Appliance: "worker", Builder: "a"})
}

func TestCaseLateReleaseOfAKeptAddress(t *testing.T) {
	w := formed(t)
	c := w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a"}, in: day, so: time.Hour})
	c.Reservations[0].Spec.KeepAddress = true
	w.must(c)
	w.late()
	w.must(ReservationRelease{ID: "r1"})
}

func TestCaseLateReportDuringAChange(t *testing.T) {
	w, _ := running(t)
	w.addUser("ben")
	w.late()
	w.reportNodes("a", func(o *model.Object) { o.Message = "busy" })
}

func TestCaseLateRemovalOfAPerson(t *testing.T) {
	w, _ := running(t)
	w.change(func(c *ReservationChange) {
		c.Spec.Users = []api.User{{Name: "ben", Person: api.Identity{Name: "Ben"}}}
	})
	w.work(2, abc...)
	w.late()
	w.change(func(c *ReservationChange) { c.Spec.Users = nil })
}

func TestCaseLateBookingOfAFormerName(t *testing.T) {
	w, _ := running(t)
	w.over("r1")
	w.late()
	w.must(w.lab("lab"))
}

func TestCaseFrontendLosesItsDiskInAHandover(t *testing.T) {
	w := withHomes(t, nil)
	w.must(reinstall("frontend"))
	disk, report := w.get("r1").Nodes[0].Volume, w.obedient("a")
	for i := range report.Objects {
		if o := &report.Objects[i]; o.ID == disk || o.Kind == model.KindNode {
			o.State, o.Message = model.ObjFailed, model.DataGone
		}
	}
	w.must(report)
}

func TestCaseLateReinstallOfAFrontend(t *testing.T) {
	w := withHomes(t, nil)
	w.late()
	w.do(reinstall("frontend"))
}

func TestCaseEvictedWorkerLosesItsDisk(t *testing.T) {
	w := threeHosts(t)
	w.check = false
	w.must(drainC)
	w.forget("b")
	c := w.moves("compute-1", "a")
	c.Moves[0].Storage, c.Moves[0].Volume = "a", "new-disk"
	w.must(c)
}

func TestCaseLeavingWorkerStaysOnALostHost(t *testing.T) {
	w := threeHosts(t)
	w.check = false
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	stay := w.moves()
	stay.Stays = []NodeStay{{Node: "compute-1", Why: "no host has room"}}
	w.must(stay)
	w.change(func(c *ReservationChange) { c.Leave = []Leave{{Node: "compute-1"}} })
	w.change(func(c *ReservationChange) { c.Leave = nil })
}

func TestCaseLargeCluster(t *testing.T) {
	w := formed(t)
	large := testHost("d", api.ClassCompute, api.ClassStorage)
	large.CPUs, large.MemoryBytes, large.StorageBytes = 64, 64*gib, 500*gib
	w.must(HostRegister{large})
	w.must(w.create(want{name: "lab", front: "a", workers: slices.Repeat([]string{"d"}, nodeEventsMax), disks: []string{"d"}, so: day}))
	w.work(4, "a", "d")
	w.must(NodePower{ID: "r1", Action: api.PowerRestart, Nodes: []string{"compute-0", "compute-1", "compute-2", "compute-3", "compute-4"}})
}

func TestCaseFirstTokens(t *testing.T) {
	w, _ := running(t)
	w.over("r1")
	w.must(ProjectDefaultSet{Limits: api.Limits{Budgets: []api.Budget{{Hours: 10, Per: "month"}}}})
	giveToken := func(project string) {
		w.must(TokenCreate{Token: model.Token{ID: project, Kind: api.TokenProject, Project: project, Hash: make([]byte, 32), Expires: w.now.Add(day)}})
	}
	giveToken("studio")
	giveToken("new")
	w.late()
	giveToken("newer")
}

func TestCaseChangeBringsASecret(t *testing.T) {
	w, _ := running(t)
	w.change(func(c *ReservationChange) { c.Binding.Secrets = map[string][]byte{"users/ben": []byte("key")} })
}

func TestCaseHostKeepsTheHomesOfAClusterThatEnds(t *testing.T) {
	w := withHomes(t, nil)
	w.must(ReservationRelease{ID: "r1"})
	for range 4 {
		w.reportWith("b", model.Object{Kind: model.KindVolume, ID: homeDiskID("r1"), Reservation: "r1", State: model.ObjKept})
		w.work(1, "a", "c")
	}
}

func TestCaseWarningInTheLastSeconds(t *testing.T) {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"c"}, disks: []string{"a"}, so: time.Hour, warn: []string{"5m"}}))
	w.work(4, abc...)
	w.pass(w.get("r1").End.Sub(w.now) - 10*time.Second)
}

func TestCaseRaiseAfterARemovalAndALogin(t *testing.T) {
	w := formed(t).inFormat(FormatFor(FormatReads - 1))
	w.must(ProjectSet{Project: model.Project{Name: "studio"}})
	w.must(ProjectRemove{Name: "studio"})
	w.logIn("ana", "1")
	w.pass(2 * day)
	w.format = 0
	w.must(FormatRaise{})
}

func TestCaseHomesExpireBeforeTheWarningOfTheEnd(t *testing.T) {
	w := course(t, time.Hour)
	c := w.class("lab", 0, 8*time.Hour)
	c.Reservations[0].Spec.Volumes[0].Mount = api.HomeMount
	w.must(c)
	w.work(4, abc...)
	w.pass(7 * time.Hour)
}

func TestCaseHomesAreKeptAfterTheWarningOfTheEnd(t *testing.T) {
	w := formed(t)
	book := w.lab("lab")
	book.Reservations[0].Nodes[0].HomeBytes = gib
	w.must(book)
	w.work(4, abc...)
	w.pass(7 * time.Hour)
	w.change(func(c *ReservationChange) { c.Spec.AtEnd, c.Nodes[0].HomeBytes = &api.AtEnd{KeepHomes: "thesis"}, 0 })
}

func TestCaseCordonForAMaintenance(t *testing.T) {
	w, _ := running(t)
	w.check = false
	m := model.Maintenance{ID: "m", Start: w.now, End: w.now.Add(time.Hour), Reason: "95% full"}
	if err := json.Unmarshal([]byte(`{"SparesLater": true}`), &m); err != nil { // release 0.4 lacks the field
		t.Fatal(err)
	}
	w.must(MaintenanceSet{Host: "c", Maintenance: m})
	w.must(HostDrain{Host: "c", Reason: "under maintenance", Maintenance: "m"})
	w.do(w.create(want{name: "later", front: "a", workers: []string{"c"}, disks: []string{"a"}, in: 9 * day, so: time.Hour}))
}

func TestCaseCordonOutlastsARaise(t *testing.T) {
	w := formed(t).inFormat(FormatFor(FormatReads - 1))
	w.must(HostCordon{Host: "c", Reason: "a fan is loud"})
	w.format = 0
	w.must(FormatRaise{})
}

func TestCaseHostGoesOffForItsMaintenance(t *testing.T) {
	w, _ := running(t)
	w.check = false
	w.must(MaintenanceSet{Host: "c", Maintenance: model.Maintenance{ID: "m", Start: w.now, End: w.now.Add(time.Hour), Reason: "a new fan"}})
	w.must(HostDrain{Host: "c", Reason: "under maintenance", Maintenance: "m"})
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
}

func TestCaseHalfACopyOutlivesItsOriginal(t *testing.T) {
	w := recovered(t)
	w.reportWith("a", keptVolume("dv-1", model.DiskLabel{}))
	w.must(HostStatusSet{Host: "b", Status: model.HostDead})
	w.must(HostForget{Host: "b", Notice: "signed"})
}
