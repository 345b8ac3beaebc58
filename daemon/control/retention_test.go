package control_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// retentionSite has a new site's policy, and a volume that a member's cluster has used for three days and a bit. So
// it has three snapshots and three backups.
type retentionSite struct {
	*dataSite
	member, manager caller.Caller
	cluster, id     string
}

func withCopies(t *testing.T, f func(*testing.T, *retentionSite)) {
	withData(t, "3d", func(t *testing.T, data *dataSite) {
		s := &retentionSite{dataSite: data}
		s.Apply(fsm.PolicySet{Policy: fsm.DefaultPolicy()})
		s.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
		s.member, s.manager = memberCaller(s.Member("studio", "anna", api.RoleMember)), manager
		s.manager.Project = "studio"
		d, err := s.Control.CreateVolume(t.Context(), s.member, api.VolumeRequest{Name: "results", Size: api.GiB})
		s.must(err)
		s.pass(1)
		spec := controltest.Spec("lab", 1)
		spec.Slot.For, spec.Volumes = "60d", []api.VolumeMount{{Name: "results", Mount: "/data"}}
		r, err := s.Control.Reserve(t.Context(), s.member, spec)
		s.must(err)
		s.pass(7)
		s.cluster, s.id = r.ID, d.ID
		s.passHours(3*24 + 2)
		s.want("at first", 3, 3)
		f(t, s)
	})
}

// passHours lets time pass. Hosts report only while they have work.
func (s *retentionSite) passHours(n int) {
	for end := time.Now().Add(time.Duration(n) * time.Hour); time.Now().Before(end); {
		time.Sleep(20 * time.Minute)
		for s.pass(1); len(s.FSM.View().Transfers()) > 0; {
			s.pass(1)
		}
	}
}

func (s *retentionSite) want(when string, snapshots, backups int) {
	s.t.Helper()
	if n, m := len(s.snapshots()), len(s.backupsOf(s.id)); n != snapshots || m != backups {
		s.t.Fatalf("%s there are %d snapshots and %d backups, want %d and %d", when, n, m, snapshots, backups)
	}
}

func (s *retentionSite) snapshots() []model.DataVolume {
	return s.FSM.View().ScheduledSnapshots(&model.DataVolume{ID: s.id})
}

func (s *retentionSite) listed() []api.Backup {
	all, err := s.Control.Backups(s.t.Context(), s.member, "studio")
	s.must(err)
	return slices.DeleteFunc(all, func(b api.Backup) bool { return b.VolumeID != s.id })
}

func TestAReducedScheduleDeletesNoCopyBeforeItsRetentionEnds_Slow(t *testing.T) {
	withCopies(t, func(t *testing.T, s *retentionSite) {
		s.must(s.Control.ChangeVolume(t.Context(), s.member, s.id, api.VolumeChange{Backups: &api.VolumeSchedule{Every: "6h", Keep: 1},
			Snapshots: &api.VolumeSchedule{Every: api.ScheduleNever}}))
		s.passHours(13)
		s.want("after the change", 3, 4)
		if all := s.listed(); all[0].Expires == nil || !all[0].Expires.Equal(all[0].Time.AddDate(0, 0, 7)) || all[3].Expires != nil {
			t.Errorf("the oldest expires at %v, and the latest at %v", all[0].Expires, all[3].Expires)
		}
	})
}

func TestAnUndeleteFindsAllCopies_Slow(t *testing.T) {
	withCopies(t, func(t *testing.T, s *retentionSite) {
		s.release(s.cluster)
		s.must(s.Control.DeleteVolume(t.Context(), s.member, s.id))
		s.passHours(2*24 + 20)
		s.must(s.Control.UndeleteVolume(t.Context(), s.member, s.id, api.VolumeUndelete{}))
		s.want("after the undelete", 3, 3)
	})
}

func TestAPurgeEndsTheSharingOfAVolumesCopies_Slow(t *testing.T) {
	withCopies(t, func(t *testing.T, s *retentionSite) {
		other := memberCaller(s.Member("studio", "ben", api.RoleMember))
		s.must(s.Control.ShareVolume(t.Context(), s.member, s.id, true))
		s.release(s.cluster)
		s.must(s.Control.PurgeVolume(t.Context(), s.member, s.id))
		purged := time.Now()
		s.pass(20)
		s.want("after the purge", 3, 3)
		ctx, c, snapshot, last := t.Context(), s.Control, s.snapshots()[2], s.listed()[2]
		if !last.Purged || last.Expires == nil || last.Expires.Sub(purged).Round(time.Hour) != 30*24*time.Hour {
			t.Errorf("the latest backup is %+v", last)
		}
		create := func(who caller.Caller, req api.VolumeRequest) error {
			_, err := c.CreateVolume(ctx, who, req)
			return err
		}
		mounting := controltest.Spec("reader", 1)
		mounting.Volumes = []api.VolumeMount{{Name: snapshot.Name, Mount: "/old", ReadOnly: true}}
		_, mountErr := c.Reserve(ctx, other, mounting)
		if _, _, err := c.OpenFiles(ctx, other, snapshot.ID, ""); err == nil {
			t.Error("a member without files may open it")
		}
		for what, err := range map[string]error{
			"restore": create(other, api.VolumeRequest{Name: "found", Backup: last.ID}),
			"copy":    create(other, api.VolumeRequest{Name: "found", From: snapshot.Name}),
			"keep":    c.ChangeVolume(ctx, other, snapshot.ID, api.VolumeChange{For: new("30d")}),
			"back up": c.BackUpVolume(ctx, other, snapshot.ID),
			"delete":  c.DeleteVolume(ctx, other, snapshot.ID),
			"mount":   mountErr,
		} {
			if p, ok := errors.AsType[*api.Problem](err); !ok || p.Code != api.CodeForbidden {
				t.Errorf("a member may %s it: %v", what, err)
			}
		}
		s.must(create(s.member, api.VolumeRequest{Name: "restored", Backup: last.ID}))
		s.must(create(s.manager, api.VolumeRequest{Name: "copied", From: snapshot.Name}))
	})
}

func TestTheLastBackupBeforeAnEmptyStartStays_Slow(t *testing.T) {
	withCopies(t, func(t *testing.T, s *retentionSite) {
		store := s.volume(s.id).Host
		s.Gossip.Set(store, model.HostDead)
		s.pass(2)
		_, err := s.Control.Forget(t.Context(), op, store, api.ForgetRequest{})
		s.must(err)
		s.pass(10)
		s.must(s.Control.RestoreVolume(t.Context(), s.member, s.id, api.VolumeRestore{Empty: true}))
		emptied := time.Now()
		later := api.Backup{ID: "ffffffff", Site: "cluster-1", Project: "studio", Volume: "results", VolumeID: s.id, Time: emptied.Add(time.Hour)}
		s.mu.Lock()
		s.backups = append(s.backups, later)
		s.mu.Unlock()
		s.must(s.Control.ChangeVolume(t.Context(), s.member, s.id, api.VolumeChange{Backups: &api.VolumeSchedule{Every: api.ScheduleNever}}))
		if last := s.listed()[2]; last.Expires == nil || last.Expires.Sub(emptied).Round(time.Hour) != 30*24*time.Hour {
			t.Errorf("the last backup with its files expires at %v", last.Expires)
		}
	})
}

func TestOnlyTaggedBackupsOfAVolumeThatIsKnownToBeGoneExpire(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		s.backUp(s.course) // by hand
		scheduled := func(id, volume string, keptUntil *time.Time) api.Backup {
			return api.Backup{ID: id, Site: "cluster-1", Project: "studio", Volume: "course", VolumeID: volume, Time: time.Now(), Scheduled: true, KeptUntil: keptUntil}
		}
		soon := new(time.Now().Add(time.Hour))
		s.mu.Lock()
		s.backups = append(s.backups, scheduled("untagged", s.course, nil), scheduled("unknown", "dv-unknown", soon),
			scheduled("older", s.course, soon), scheduled("latest", s.course, soon))
		s.mu.Unlock()
		s.must(s.Control.DeleteVolume(t.Context(), op, s.course))
		gone := s.volume(s.course).Expires
		want := map[string]time.Time{"older": gone, "latest": gone.AddDate(0, 0, 30)}
		all, err := s.Control.Backups(t.Context(), op, "")
		s.must(err)
		for _, b := range all {
			if at, expires := want[b.ID]; expires != (b.Expires != nil) || expires && !at.Equal(*b.Expires) {
				t.Errorf("backup %s expires at %v, want %v", b.ID, b.Expires, at)
			}
		}
		s.must(s.Control.PurgeVolume(t.Context(), op, s.course))
		if s.pass(80); len(s.forget()) != 4 || slices.ContainsFunc(s.forget(), func(b api.Backup) bool { return b.ID == "older" }) {
			t.Errorf("after a purge there are %+v", s.forget())
		}
	})
}

func TestAReducedScheduleLeavesTheBackupsOfEarlierReleases(t *testing.T) {
	withErasure(t, func(t *testing.T, s *erasureSite) {
		keep := func(n int) {
			s.must(s.Control.ChangeVolume(t.Context(), op, s.course, api.VolumeChange{Backups: &api.VolumeSchedule{Every: "1d", Keep: n}}))
			s.pass(20)
		}
		keep(5)
		s.backUp(s.course)
		s.mu.Lock()
		for _, id := range []string{"a", "b", "c", "d", "e", "f"} {
			s.backups = append(s.backups, api.Backup{ID: id, Site: "cluster-1", Project: "studio", Volume: "course", VolumeID: s.course, Time: time.Now(), Scheduled: true})
		}
		s.mu.Unlock()
		s.pass(20)
		thinned := len(s.forget())
		if keep(1); thinned != 6 || len(s.forget()) != 6 {
			t.Errorf("with one by hand there are %d backups, and %d after the change; want 6 each time", thinned, len(s.forget()))
		}
	})
}
