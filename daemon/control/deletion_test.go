package control_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// dataSite is a rig with a leader, whose hosts save backups.
type dataSite struct {
	nextLeader func() // set by withErasure and withPrune
	*controltest.Rig
	t       *testing.T
	mu      sync.Mutex
	backups []api.Backup
}

func withData(t *testing.T, keepDeleted string, f func(*testing.T, *dataSite)) {
	s := &dataSite{}
	list := func(context.Context, string) ([]api.Backup, error) { return s.forget(), nil }
	forget := func(_ context.Context, ids []string) error { s.forget(ids...); return nil }
	lead(t, controltest.Options{Backups: list, ForgetBackups: forget}, func(t *testing.T, r *controltest.Rig) {
		s.Rig, s.t = r, t
		r.KeepDeleted(keepDeleted)
		f(t, s)
	})
}

// forget returns the backups that are left.
func (s *dataSite) forget(ids ...string) []api.Backup {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.backups = slices.DeleteFunc(s.backups, func(b api.Backup) bool { return slices.Contains(ids, b.ID) })
	return slices.Clone(s.backups)
}

func (s *dataSite) backupsOf(id string) []api.Backup {
	return slices.DeleteFunc(s.forget(), func(b api.Backup) bool { return b.VolumeID != id })
}

func (s *dataSite) save(o *model.Object) {
	if x, _ := s.FSM.View().Transfer(o.ID); o.Kind == model.KindBackup {
		s.mu.Lock()
		defer s.mu.Unlock()
		o.Digest = fmt.Sprintf("%08x", x.Try.Index)
		s.backups = append(s.backups, api.Backup{ID: o.Digest, Site: "cluster-1", Project: x.Project, Volume: x.Try.Save.Volume, VolumeID: x.Volume,
			Size: api.Quantity(x.Try.Disks[0].SizeBytes), Time: x.Copied, Scheduled: x.Automatic})
		if until := x.Try.Save.KeptUntil(x.Copied); !until.IsZero() {
			s.backups[len(s.backups)-1].KeptUntil = &until
		}
	}
}

// pass lets the hosts report twice a minute.
func (s *dataSite) pass(minutes int) {
	s.t.Helper()
	for range 2 * minutes {
		time.Sleep(30 * time.Second)
		synctest.Wait()
		for _, h := range s.FSM.View().Hosts() {
			if h.Status == model.HostAlive {
				s.ReportObjects(h.ID, s.save)
			}
		}
	}
	s.must(fsm.CheckInvariants(s.FSM.View()))
}

func (s *dataSite) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// lab runs a cluster, and returns it with the id of its homes.
func (s *dataSite) lab(edit func(*api.Spec)) (id, homes string) {
	spec := controltest.Spec("lab", 1)
	edit(&spec)
	res := reserve(s.t, s.Rig, spec)
	s.pass(7)
	d, _ := s.FSM.View().HomesOf(res)
	return res.ID, d.ID
}

func (s *dataSite) release(id string) {
	s.t.Helper()
	_, err := s.Control.Release(s.t.Context(), op, id)
	s.must(err)
	s.pass(8)
}

func (s *dataSite) named(name string) model.DataVolume {
	d, _ := s.FSM.View().DataVolumeByName("studio", name)
	return d
}

func (s *dataSite) events(kind string) []model.Event {
	return s.FSM.View().LastEvents(100, func(e *model.Event) bool { return e.Kind == kind })
}

func (s *dataSite) setRoom(host string, room model.StoreRoom) {
	h, _ := s.FSM.View().Host(host)
	h.Room = room
	s.Apply(fsm.HostRegister{Host: h})
}

func mounting(m api.VolumeMount) func(*api.Spec) {
	return func(s *api.Spec) { s.Volumes = []api.VolumeMount{m} }
}

func TestHomesOfAReleasedClusterComeBackUnlessTheyArePurged(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		id, homes := s.lab(leftOut)
		s.release(id)
		id, purged := s.lab(leftOut)
		_, err := s.Control.ReleaseAndPurge(t.Context(), op, id)
		s.must(err)
		s.pass(3)
		problem(t, s.Control.UndeleteVolume(t.Context(), op, purged, api.VolumeUndelete{}), api.CodeNotFound)
		s.must(s.Control.UndeleteVolume(t.Context(), op, homes, api.VolumeUndelete{}))
		id, _ = s.lab(mounting(api.VolumeMount{Name: "lab-homes", Mount: "/home"}))
		if d := s.named("lab-homes"); d.ID != homes || d.Reservation != id || len(d.Homes) != 1 {
			t.Errorf("the new cluster has %+v", d)
		}
	})
}

func TestVolumeThatIsTakenBackKeepsItsExpiry(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		expires := time.Now().Add(30 * 24 * time.Hour).Truncate(time.Minute)
		_, err := s.Control.CreateVolume(t.Context(), studio, api.VolumeRequest{Name: "mine", Size: api.GiB, Expires: expires.Format(time.RFC3339)})
		s.must(err)
		s.pass(5)
		id := s.named("mine").ID
		s.Apply(fsm.VolumeDelete{ID: id})
		s.must(s.Control.UndeleteVolume(t.Context(), op, id, api.VolumeUndelete{}))
		if got := s.named("mine").Expires; !got.Equal(expires) {
			t.Errorf("it expires at %s, want %s", got, expires)
		}
	})
}

func TestUndeleteBeyondTheQuotaSaysWhatHelps(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		id, homes := s.lab(leftOut)
		s.release(id)
		setStudio(t, s.Rig, api.ProjectSpec{Quota: &api.Quota{Storage: new(api.Quantity(0))}})
		p := problem(t, s.Control.UndeleteVolume(t.Context(), op, homes, api.VolumeUndelete{}), api.CodeNoFit)
		if !strings.Contains(p.Next, "a higher quota") || strings.Contains(p.Next, "another time") {
			t.Errorf("the advice is %q", p.Next)
		}
	})
}

func TestEndWaitsForTheCopyUnderWayAndForTheLastOnes(t *testing.T) {
	withData(t, "0s", func(t *testing.T, s *dataSite) {
		daily := &api.Schedule{Every: "1d"}
		id, homes := s.lab(func(s *api.Spec) { s.HomeBackups, s.HomeSnapshots = daily, daily })
		s.pass(5)
		_, err := s.Control.CreateVolume(t.Context(), studio, api.VolumeRequest{Name: "mine", From: "lab.homes"})
		s.must(err)
		end := time.Now()
		s.release(id)
		v := s.FSM.View()
		if _, there := v.DataVolume(homes); there || !s.named("mine").Made || s.named("mine").Original.Name != "lab.homes" {
			t.Errorf("the homes are there: %v; the snapshot is %+v", there, s.named("mine"))
		}
		if all := s.backupsOf(homes); len(all) != 2 || !all[1].Time.After(end) {
			t.Errorf("want a first and a last backup, got %+v", all)
		}
		for _, d := range v.DataVolumes("") {
			if d.Expires.IsZero() != (d.Name == "mine") {
				t.Errorf("only snapshots of the schedule expire, but %s does at %v", d.Name, d.Expires)
			}
		}
	})
}

func TestScheduleForgetsOnlyTheBackupsOfItsOwnVolume(t *testing.T) {
	withData(t, "0s", func(t *testing.T, s *dataSite) {
		backedUp := func(s *api.Spec) { s.HomeBackups = &api.Schedule{Every: "15m", Keep: 1} }
		id, first := s.lab(backedUp)
		s.release(id)
		had := s.backupsOf(first)
		had = had[len(had)-1:] // the earlier one expires
		_, second := s.lab(backedUp)
		s.pass(20)
		if !slices.Equal(s.backupsOf(first), had) || len(s.backupsOf(second)) != 1 || len(s.events("volume.backup_deleted")) != 2 {
			t.Fatalf("the repository has %+v, after %+v", s.forget(), s.events("volume.backup_deleted"))
		}
		s.must(s.Control.ChangeVolume(t.Context(), studio, second, api.VolumeChange{Backups: &api.VolumeSchedule{Every: api.ScheduleNever}}))
		s.forget(s.backupsOf(second)[0].ID)
		s.pass(17)
		if d, _ := s.FSM.View().DataVolume(second); !d.Saved.IsZero() || len(s.events("volume.backup_missing")) != 1 {
			t.Errorf("without any backup the homes are %+v", d)
		}
	})
}

func TestChangeOfAScheduleKeepsWhatItLeavesOut(t *testing.T) {
	withData(t, "0s", func(t *testing.T, s *dataSite) {
		id, homes := s.lab(leftOut)
		ofVolume := func(every string, keep int) error {
			return s.Control.ChangeVolume(t.Context(), studio, homes, api.VolumeChange{Snapshots: &api.VolumeSchedule{Every: every, Keep: keep}})
		}
		ofCluster := func(every string, keep int) error {
			return changeHomes(t, s.Rig, id, api.Change{HomeSnapshots: &api.Schedule{Every: every, Keep: keep}})
		}
		is := func(err error, hours time.Duration, keep int) {
			t.Helper()
			if d, _ := s.FSM.View().DataVolume(homes); err != nil || d.Snapshots.Every != hours*time.Hour || d.Snapshots.Keep != keep {
				t.Fatalf("the schedule is %v, %v", d.Snapshots, err)
			}
		}
		problem(t, ofVolume("", 60), api.CodeInvalid)
		is(ofVolume("1d", 0), 24, 7)
		is(ofCluster(api.ScheduleNever, 0), 0, 0)
		is(ofVolume("1d", 30), 24, 30)
		is(ofVolume("12h", 0), 12, 30)
		is(ofVolume("", 60), 12, 60)
		is(ofCluster("6h", 0), 6, 60)
	})
}

func TestLostVolumeIsRestoredForTheBookingsThatNameIt(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		d := createVolume(t, s.Rig, "course", api.GiB, "")
		spec := homesOf("date", "")
		spec.Slot = at(24*time.Hour, "1h")
		date := reserve(t, s.Rig, spec)
		s.pass(1)
		s.must(s.Control.BackUpVolume(t.Context(), op, d.ID))
		s.pass(3)
		s.Gossip.Set(d.Location().Server(), model.HostDead)
		s.Apply(fsm.HostStatusSet{Host: d.Location().Server(), Status: model.HostDead})
		s.Apply(fsm.HostForget{Host: d.Location().Server(), Notice: "gone"})
		s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio"}}) // its first row hides no backup
		member := studio
		member.Action = caller.Read
		s.must(s.Control.RestoreVolume(t.Context(), member, d.ID, api.VolumeRestore{Backup: s.backupsOf(d.ID)[0].ID}))
		s.pass(2)
		if r, _ := s.FSM.View().Reservation(date.ID); r.Lacks() != "" || !slices.Equal(s.named("course").Former, []string{d.ID}) {
			t.Errorf("the date lacks %q, and the volume is %+v", r.Lacks(), s.named("course"))
		}
	})
}

func TestSnapshotStaysOneUntilAClusterMayWriteToIt(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		d := createVolume(t, s.Rig, "course", api.GiB, "")
		id, _ := s.lab(mounting(api.VolumeMount{Name: "course", Mount: "/data"}))
		_, err := s.Control.CreateVolume(t.Context(), studio, api.VolumeRequest{Name: "before", From: "course"})
		s.must(err)
		s.pass(3)
		problem(t, s.Control.RestoreVolume(t.Context(), op, d.ID, api.VolumeRestore{From: "before"}), api.CodeConflict)
		s.release(id)
		s.must(s.Control.RestoreVolume(t.Context(), op, d.ID, api.VolumeRestore{From: "before"}))
		for _, readOnly := range []bool{true, false} {
			id, _ = s.lab(mounting(api.VolumeMount{Name: "before", Mount: "/mnt/old", ReadOnly: readOnly}))
			if of := s.named("before").Original.ID; (of == d.ID) != readOnly {
				t.Errorf("read-only: %v; it is a snapshot of %q", readOnly, of)
			}
			s.release(id)
		}
		s.must(s.Control.UndeleteVolume(t.Context(), op, d.ID, api.VolumeUndelete{Name: "replaced"}))
	})
}

func TestFullStoreTakesNoDiskAndLetsThoseOfAPausedNodeMove(t *testing.T) {
	withData(t, "0s", func(t *testing.T, s *dataSite) {
		id, homes := s.lab(leftOut)
		d, _ := s.FSM.View().DataVolume(homes)
		var full, other model.Host
		for _, h := range s.FSM.View().Hosts() {
			if s.setRoom(h.ID, model.StoreRoom{Level: api.RoomFull}); d.Location().On(h.ID) {
				full = h
			} else {
				other = h
			}
		}
		_, err := s.Control.Reserve(t.Context(), op, controltest.Spec("more", 1))
		if p := problem(t, err, api.CodeNoFit); !strings.Contains(fmt.Sprint(p.Reasons), "nearly full") {
			t.Errorf("the reasons are %q", p.Reasons)
		}
		s.setRoom(other.ID, model.StoreRoom{Level: api.RoomLow, FreeBytes: int64(15 * api.GiB)})
		_, err = s.Control.CreateVolume(t.Context(), studio, api.VolumeRequest{Name: "large", Size: 20 * api.GiB})
		problem(t, err, api.CodeNoFit)

		s.ReportNodes(func(o *model.Object) {
			if o.Node == api.FrontendName {
				o.State, o.Blocked, o.BlockedBy = model.ObjPaused, true, homes
			}
		})
		if r, _ := s.FSM.View().Reservation(id); !strings.Contains(fmt.Sprint(r.Conditions), "the store "+full.Name+" is full") {
			t.Errorf("the cluster has the conditions %v", r.Conditions)
		}
		s.must(s.Control.MoveVolume(t.Context(), op, homes, api.VolumeMove{To: other.Name}))
		if x, _ := s.FSM.View().TransferOf(&d); x.Stage == model.StageWaiting {
			t.Errorf("the move waits: %s", x.Waits)
		}
	})
}
