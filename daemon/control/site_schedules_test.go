package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

var hourly = api.Schedule{Every: "1h", Keep: 2}

func (s *dataSite) setPolicy(edit func(*api.Policy)) {
	s.t.Helper()
	p := s.Control.Policy()
	edit(&p)
	s.must(s.Control.SetPolicy(s.t.Context(), op, p))
}

func withSiteSchedules(t *testing.T, f func(*testing.T, *dataSite)) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		s.setPolicy(func(p *api.Policy) { p.Snapshots, p.Backups = hourly, hourly })
		f(t, s)
	})
}

func forAMonth(s *api.Spec) { s.Slot.For = "30d" }

func (s *dataSite) volume(id string) model.DataVolume {
	d, _ := s.FSM.View().DataVolume(id)
	return d
}

func (s *dataSite) snapshotsOf(id string) []model.DataVolume {
	return slices.DeleteFunc(s.FSM.View().DataVolumes(""), func(d model.DataVolume) bool { return d.SnapshotOf() != id })
}

func (s *dataSite) wantCopies(id string, snapshots, backups int) {
	s.t.Helper()
	if gotSnapshots, gotBackups := len(s.snapshotsOf(id)), len(s.backupsOf(id)); gotSnapshots != snapshots || gotBackups != backups {
		s.t.Fatalf("%d snapshots and %d backups, want %d and %d: %+v", gotSnapshots, gotBackups, snapshots, backups, s.volume(id))
	}
}

func (s *dataSite) changeVolume(id string, change api.VolumeChange) {
	s.t.Helper()
	s.must(s.Control.ChangeVolume(s.t.Context(), op, id, change))
}

func (s *dataSite) hasSecondCopy(id string) bool {
	return !slices.ContainsFunc(s.FSM.View().WithoutSecondCopy(time.Now()), func(d model.DataVolume) bool { return d.ID == id })
}

func TestSiteCopiesHomesThatLiveLongAndKeepsTheCopiesAfterTheirEnd(t *testing.T) {
	withSiteSchedules(t, func(t *testing.T, s *dataSite) {
		_, short := s.lab(func(spec *api.Spec) { spec.Name, spec.Slot.For = "short", "3d" })
		id, homes := s.lab(forAMonth)
		s.wantCopies(homes, 0, 0)
		s.pass(4 * 60)
		s.wantCopies(homes, 2, 2)
		s.wantCopies(short, 0, 0)
		last := s.backupsOf(homes)
		s.release(id)
		s.pass(2 * 60)
		if s.wantCopies(homes, 2, 2); !slices.Equal(s.backupsOf(homes), last) {
			t.Error("homes that are deleted got another backup")
		}
	})
}

func TestOwnersWordWinsOverTheSitesSchedule(t *testing.T) {
	never := &api.Schedule{Every: api.ScheduleNever}
	for name, decline := range map[string]func(s *dataSite) string{
		"in the specification": func(s *dataSite) string {
			_, homes := s.lab(func(spec *api.Spec) { spec.Slot.For, spec.HomeBackups = "30d", never })
			return homes
		},
		"by a change of the cluster": func(s *dataSite) string {
			id, homes := s.lab(forAMonth)
			_, err := s.Control.Change(s.t.Context(), op, id, api.Change{HomeBackups: never}, "")
			s.must(err)
			return homes
		},
		"before the cluster lives long": func(s *dataSite) string {
			id, homes := s.lab(leftOut)
			_, err := s.Control.Change(s.t.Context(), op, id, api.Change{HomeBackups: never}, "")
			s.must(err)
			_, err = s.Control.Change(s.t.Context(), op, id, api.Change{Extend: new("30d")}, "")
			s.must(err)
			return homes
		},
		"by a change of the volume": func(s *dataSite) string {
			_, homes := s.lab(forAMonth)
			s.changeVolume(homes, api.VolumeChange{Backups: &api.VolumeSchedule{Every: api.ScheduleNever}})
			return homes
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSiteSchedules(t, func(t *testing.T, s *dataSite) {
				homes := decline(s)
				s.pass(80)
				s.wantCopies(homes, 1, 0)
				s.changeVolume(homes, api.VolumeChange{Backups: &api.VolumeSchedule{Every: api.ScheduleSite}, Snapshots: &api.VolumeSchedule{Every: "6h", Keep: 9}})
				s.setPolicy(func(p *api.Policy) { p.Snapshots.Keep = 1 })
				s.pass(10)
				if s.wantCopies(homes, 1, 1); s.volume(homes).Snapshots.Keep != 9 {
					t.Errorf("the owner's schedule is %+v", s.volume(homes).Snapshots)
				}
			})
		})
	}
}

func TestProjectWithoutSiteBackupsGetsNone(t *testing.T) {
	withSiteSchedules(t, func(t *testing.T, s *dataSite) {
		_, homes := s.lab(forAMonth)
		s.must(s.Control.ApplyProject(t.Context(), op, api.ProjectSpec{Name: "studio", SiteBackups: api.SiteBackupsOff}, false))
		s.must(s.Control.ApplyProject(t.Context(), op, api.ProjectSpec{Name: "studio", Description: "by an older client"}, false))
		s.pass(80)
		s.wantCopies(homes, 1, 0)
	})
}

func TestCopiesOfAnEarlierScheduleGoWhenTheirRetentionEnds(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		_, homes := s.lab(forAMonth)
		own := &api.VolumeSchedule{Every: "15m", Keep: 3}
		s.changeVolume(homes, api.VolumeChange{Snapshots: own, Backups: own})
		s.pass(70)
		site := &api.VolumeSchedule{Every: api.ScheduleSite}
		s.changeVolume(homes, api.VolumeChange{Snapshots: site, Backups: site})
		s.pass(5)
		s.wantCopies(homes, 3, 3)
		s.pass(60)
		s.wantCopies(homes, 0, 1)
		s.setPolicy(func(p *api.Policy) { p.Snapshots, p.Backups = hourly, hourly })
		s.pass(3*60 + 30)
		s.wantCopies(homes, 2, 2)
	})
}

func TestSitesSnapshotCountsForTheQuotaOnlyOnceItIsClaimed(t *testing.T) {
	for name, claim := range map[string]func(s *dataSite, cluster string, snapshot model.DataVolume) error{
		"kept": func(s *dataSite, _ string, snapshot model.DataVolume) error {
			return s.Control.ChangeVolume(s.t.Context(), op, snapshot.ID, api.VolumeChange{For: new("30d")})
		},
		"mounted": func(s *dataSite, cluster string, snapshot model.DataVolume) error {
			_, err := s.Control.Change(s.t.Context(), op, cluster, api.Change{AddVolumes: []api.VolumeMount{{Name: snapshot.Name, Mount: "/old", ReadOnly: true}}}, "")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			withSiteSchedules(t, func(t *testing.T, s *dataSite) {
				id, homes := s.lab(forAMonth)
				size := api.Quantity(s.volume(homes).SizeBytes)
				s.setPolicy(func(p *api.Policy) { p.DataBytes = size })
				s.pass(150)
				s.wantCopies(homes, 2, 2)
				if _, err := s.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: "own", Project: "studio", Size: size}); err != nil {
					t.Fatalf("the project cannot use its quota: %v", err)
				}
				snapshot := s.snapshotsOf(homes)[0]
				if err := claim(s, id, snapshot); err == nil || !strings.Contains(err.Error(), "may have") {
					t.Fatalf("beyond the quota: %v", err)
				}
				s.setPolicy(func(p *api.Policy) { p.DataBytes = 2 * size })
				s.must(claim(s, id, snapshot))
				s.setPolicy(func(p *api.Policy) { p.DataBytes = 0 })
				s.setRoom(snapshot.Host, model.StoreRoom{Level: api.RoomFull})
				s.pass(5)
				if left := s.snapshotsOf(homes); len(left) != 1 || left[0].ID != snapshot.ID {
					t.Errorf("a full store has left %+v, want only %s", left, snapshot.Name)
				}
			})
		})
	}
}

func TestParkedHomesAreCopiedOnceMore(t *testing.T) {
	withSiteSchedules(t, func(t *testing.T, s *dataSite) {
		id, homes := s.lab(forAMonth)
		_, err := s.Control.Park(t.Context(), op, id, api.ParkRequest{For: "60d"})
		s.must(err)
		s.pass(4 * 60)
		s.wantCopies(homes, 1, 1)
		if got := s.FSM.View().WithoutSecondCopy(time.Now().AddDate(0, 1, 0)); len(got) > 0 {
			t.Errorf("their backup counts as old: %+v", got)
		}
	})
}

func TestManyVolumesThatAreDueTogetherTakeTurns(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		var all []string
		for i := range 10 {
			_, homes := s.lab(func(spec *api.Spec) { spec.Name, spec.Slot.For = fmt.Sprint("lab", i), "30d" })
			all = append(all, homes)
		}
		s.pass(60)
		s.setPolicy(func(p *api.Policy) { p.Backups = hourly })
		for range 40 {
			if s.pass(1); len(s.FSM.View().Transfers()) > 3 {
				t.Fatalf("%d backups at once", len(s.FSM.View().Transfers()))
			}
		}
		for _, homes := range all {
			s.wantCopies(homes, 0, 1)
		}
	})
}

func TestUpgradedSiteBacksUpOldDataOnceItIsTold(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		_, homes := s.lab(func(spec *api.Spec) { spec.Slot.For, spec.Home = "30d", 50*api.GiB })
		wantSole := func(want api.Quantity) {
			t.Helper()
			var got api.Quantity
			for _, store := range plan.Stores(s.FSM.View()) {
				got += api.Quantity(store.SoleBytes)
			}
			if got != want {
				t.Errorf("the stores have %s without a second copy, want %s", got, want)
			}
		}
		time.Sleep(2 * 24 * time.Hour)
		s.wantCopies(homes, 0, 0)
		wantSole(50 * api.GiB)
		s.setPolicy(func(p *api.Policy) { p.Backups = api.Schedule{Every: "1d"} })
		s.pass(10)
		s.wantCopies(homes, 0, 1)
		wantSole(0)
	})
}

func TestPolicyOfAnOlderClientKeepsTheSitesSchedules(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		s.Apply(fsm.PolicySet{Policy: fsm.DefaultPolicy()})
		s.must(s.Control.SetPolicy(t.Context(), op, api.DefaultPolicy()))
		if p := s.Control.Policy(); p.Snapshots != (api.Schedule{Every: "1d", Keep: 3}) || p.Backups != (api.Schedule{Every: "1d", Keep: 7}) || p.ScheduleAfter != "3d" {
			t.Errorf("the policy is %+v", p)
		}
	})
}

func TestOwnersCopyIsNotRefusedForTheSitesBackup(t *testing.T) {
	withSiteSchedules(t, func(t *testing.T, s *dataSite) {
		_, homes := s.lab(forAMonth)
		for len(s.FSM.View().Transfers()) == 0 {
			time.Sleep(time.Minute)
		}
		_, err := s.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: "mine", Project: "studio", From: "lab.homes"})
		s.must(err)
		s.pass(30)
		if s.wantCopies(homes, 2, 1); !s.named("mine").Made {
			t.Error("the owner's snapshot is not made")
		}
	})
}
