package fsm

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// unchanged returns the merge of a state in recovery whose hosts know no more than it does.
func (w *world) unchanged() *model.Merge {
	v := w.f.View()
	m := &model.Merge{Records: v.Records()}
	for _, h := range v.Hosts() {
		if s, ok := v.HostStatus(h.ID); ok {
			m.Reports = append(m.Reports, model.HostReport{Host: h.ID, Applied: s.Applied, Objects: s.Objects})
		}
	}
	return m
}

func (w *world) mergeCommands(m *model.Merge) []RecoveryMerge {
	commands, err := MergeCommands(m)
	if err != nil {
		w.t.Fatalf("%v", err)
	}
	return commands
}

func (w *world) endRecovery(m *model.Merge) {
	for _, c := range w.mergeCommands(m) {
		w.must(c)
	}
	w.must(RecoveryEnd{})
}

// inRecovery returns a world whose state was just restored, and has the volume dv-1 on host b for an hour.
func inRecovery(t *testing.T) *world {
	w := formed(t)
	w.must(VolumeCreate{ID: "dv-1", Name: "course", Project: "studio", Host: "b", SizeBytes: gib, Expires: w.now.Add(time.Hour)})
	w.work(1, abc...)
	w.must(GroupFounded{Era: 1, From: w.now})
	return w
}

func recovered(t *testing.T) *world {
	w := inRecovery(t)
	w.endRecovery(w.unchanged())
	return w
}

func TestMergeShortensNoLeaseThatWasGrantedDuringTheRecovery(t *testing.T) {
	w := inRecovery(t)
	granted := w.now.Add(11 * time.Minute)
	w.must(HostStatusSet{Host: "b", Status: model.HostAlive, Away: granted})
	m := w.unchanged()
	m.Absent, m.LeasesEnd = []string{"b"}, w.now.Add(5*time.Minute)
	w.endRecovery(m)
	if h, _ := w.f.View().Host("b"); !h.Away.Equal(granted) {
		t.Errorf("the lease ends at %s, want %s", h.Away, granted)
	}
}

func TestStateInRecoveryCommandsNothing(t *testing.T) {
	w := inRecovery(t)
	w.now = w.now.Add(30 * day)
	for _, c := range []Command{ClockAdvance{}, w.lab("lab"), VolumeDelete{ID: "dv-1"}, RemovalsAllow{}} {
		w.refusedWith(ErrRecovery, c)
	}
	w.refusedWith(ErrState, RecoveryEnd{})
	if a := w.f.View().AssignmentFor("b"); a.Hold != "b" || a.Host != "" {
		t.Errorf("a host is told %+v", a)
	}
	w.endRecovery(w.unchanged())
	if w.pass(6 * day); !w.assigned("b", "dv-1") {
		t.Error("the volume has expired within seven days of the recovery's end")
	}
}

func TestSecondRestoreDuringARecoveryKnowsNoMoreThanTheFirst(t *testing.T) {
	w := inRecovery(t)
	first := w.f.View()
	w.must(RecoveryAllow{By: "op"})
	w.now = w.now.Add(time.Hour)
	w.must(GroupFounded{Era: 2, From: w.now})
	v := w.f.View()
	if r, _ := v.Recovery(); v.RestoredIndex() != first.Index()-1 || !r.From.Equal(first.Gap().From) || r.AllowedBy != "" {
		t.Errorf("it is restored from index %d: %+v", v.RestoredIndex(), r)
	}
}

func TestLargeMergeComesInPartsAndCanBeginAgain(t *testing.T) {
	w := inRecovery(t)
	m := w.unchanged()
	m.DataVolumes[0].Name = "renamed"
	m.Events = []model.Event{{Kind: "long", StoredText: strings.Repeat("x", 2*mergePartBytes)}}
	parts := w.mergeCommands(m)
	w.must(parts[0])
	w.refusedWith(ErrState, parts[2])
	w.volume("course")
	w.endRecovery(m)
	w.volume("renamed")
}

func TestEventsOfAMergeAreStoredAsHostsOfThatFormatDo(t *testing.T) {
	lost := event.BookingLostByRestore{Cluster: "lab", Booked: epoch, Start: epoch, End: epoch.Add(time.Hour), Count: 1}
	for _, format := range []byte{FormatPrevious, entryFormat} {
		w := formedIn(t, format)
		w.must(GroupFounded{Era: 1, From: w.now})
		m := w.unchanged()
		m.Events = []model.Event{model.Event{Project: "studio"}.With(lost)}
		w.endRecovery(m)
		got := w.f.View().LastEvents(1, func(e *model.Event) bool { return e.Kind == EventBookingLost })
		if len(got) != 1 || got[0].Message() != lost.Text().String() {
			t.Fatalf("format %d: the events are %+v", format, got)
		}
		if asText := format == FormatPrevious; (got[0].StoredText != "") != asText || (got[0].Data.Type == "") != asText {
			t.Errorf("format %d: the event is stored as %+v", format, got[0])
		}
	}
}

func TestStoreGetsTheRecordOfAChangedSchedule(t *testing.T) {
	w := recovered(t)
	before := w.f.View().AssignmentVersion("b")
	w.must(VolumeSchedule{ID: "dv-1", Snapshots: &model.Schedule{Every: day, Keep: 2}})
	if a := w.f.View().AssignmentFor("b"); a.Version == before || a.Records.DataVolumes[0].Snapshots.Keep != 2 {
		t.Errorf("the store is told %+v", a)
	}
}

func TestDisksOfAHostThatMissedTheRecoveryWaitForAnOperator(t *testing.T) {
	w := recovered(t)
	newer := model.DiskLabel{Project: "studio", Name: "course", Moves: 1}
	w.reportWith("a", keptVolume("dv-1", newer), keptVolume("h-2", newer), keptVolume("of-a-node", model.DiskLabel{}))
	if v := w.f.View(); len(v.UnknownVolumes()) != 2 || len(v.AssignmentFor("a").Discard) > 0 {
		t.Fatalf("unknown are %+v, and discarded %v", v.UnknownVolumes(), v.AssignmentFor("a").Discard)
	}
	w.must(RemovalsAllow{})
	if got := w.f.View().AssignmentFor("a").Discard; !slices.Equal(got, []string{"of-a-node"}) {
		t.Errorf("it discards %v", got)
	}
	w.reportWith("b", model.Object{Kind: model.KindVolume, ID: "dv-1", State: model.ObjFailed, Message: model.DataGone})
	if !w.assigned("a", "dv-1") {
		t.Errorf("the only copy is not the disk: %+v", w.volume("course").Disk)
	}
}

func TestVLANOfWhichAHostStillHasANetworkIsNotLeased(t *testing.T) {
	probe := formed(t)
	next := probe.must(probe.lab("lab")).Reservation.VLAN
	w := formed(t)
	w.reportWith("c", model.Object{Kind: model.KindNetwork, ID: vlanID(next), State: model.ObjStopping})
	if got := w.must(w.lab("lab")).Reservation.VLAN; got == next {
		t.Errorf("it gets VLAN %d", got)
	}
}

func TestCensusOfAnOlderReleaseGoesOnAfterTheUpgrade(t *testing.T) {
	w := restored(t, day)
	w.format = 0
	w.reportWith("a", keptVolume("of-a-node", model.DiskLabel{}))
	w.work(1, "b", "c")
	if v := w.f.View(); v.InCensus() || !v.KeepsBack() {
		t.Fatal("want the census to end, and hosts to wait for the operator")
	}
	if w.must(RemovalsAllow{}); len(w.f.View().AssignmentFor("a").Discard) != 1 {
		t.Error("the disk stays")
	}
}

func TestHostThatHasReplacedAnotherSinceCanRegisterInARecovery(t *testing.T) {
	w := inRecovery(t)
	later := testHost("c", api.ClassCompute)
	later.ID = "later"
	w.refusedWith(ErrNameTaken, HostRegister{later})
	w.must(HostStatusSet{Host: "c", Status: model.HostDead})
	w.must(HostRegister{later})
	if old, _ := w.f.View().Host("c"); old.Name != later.Name+"-old1" {
		t.Errorf("the earlier host is named %s", old.Name)
	}
}

func TestActiveClusterWhoseRecordHasNoPeriodsGetsOneAfterThoseOfTheLedger(t *testing.T) {
	w, id := drainable(t)
	w.pass(10 * time.Minute)
	w.must(GroupFounded{Era: 1, From: w.now})
	m := w.unchanged()
	m.Clusters[0].Reservation.Periods = nil // as release 0.1 has written it
	w.endRecovery(m)
	if got := w.get(id).Periods; len(got) != 2 || got[1].Start.Before(w.now) {
		t.Errorf("its periods are %+v", got)
	}
}

func TestMergeCanGiveAVolumeToAnotherProject(t *testing.T) {
	w := inRecovery(t)
	w.must(ProjectSet{Project: model.Project{Name: "found"}})
	m := w.unchanged()
	m.DataVolumes[0].Project = "found" // it was adopted after an earlier restore
	w.endRecovery(m)
	if _, ok := w.f.View().DataVolumeByName("found", "course"); !ok {
		t.Error("the project lacks it")
	}
}

func TestClusterThatAMergeEndsOrParksIsNotIdle(t *testing.T) {
	for _, state := range []api.State{api.StateEnded, api.StateParked} {
		t.Run(string(state), func(t *testing.T) {
			w := formed(t)
			w.must(w.lab("lab"))
			w.work(3, abc...)
			w.reportQuiet()
			if w.get("r1").Idle.Since.IsZero() {
				t.Fatal("the cluster is not idle before the restore")
			}
			w.must(GroupFounded{Era: 1, From: w.now})
			m, why := w.unchanged(), map[string]string{"r1": "the hosts know better"}
			if state == api.StateEnded {
				m.Clusters, m.Ended = nil, why
			} else {
				m.Parked = why
			}
			w.endRecovery(m)
			if r := w.state("r1", state); !r.Idle.Since.IsZero() {
				t.Errorf("it is idle since %s", r.Idle.Since)
			}
		})
	}
}
