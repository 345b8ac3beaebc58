package control_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

func (s *dataSite) editStores(edit func(*model.Host)) {
	for _, store := range plan.Stores(s.FSM.View()) {
		for _, h := range s.FSM.View().Hosts() {
			if h.Name == store.Name {
				edit(&h)
				s.Apply(fsm.HostRegister{Host: h})
			}
		}
	}
}

func (s *dataSite) leaveSpace(level api.RoomLevel, free api.Quantity) {
	s.editStores(func(h *model.Host) { h.Room = model.StoreRoom{Level: level, FreeBytes: int64(free)} })
}

// volumeInUse creates a volume, and runs a cluster with it for two months.
func (s *dataSite) volumeInUse(name string, size api.Quantity) (id string) {
	s.t.Helper()
	id = createVolume(s.t, s.Rig, name, size, "").ID
	s.pass(1)
	s.lab(func(spec *api.Spec) {
		spec.Name, spec.Slot.For, spec.Volumes = "with-"+name, "60d", []api.VolumeMount{{Name: name, Mount: "/data"}}
	})
	return id
}

func (s *dataSite) wantMissed(n int) {
	s.t.Helper()
	if told := s.events("volume.schedule_missed"); len(told) != n {
		s.t.Fatalf("owners are told of %d missed copies, want %d: %+v", len(told), n, told)
	}
}

func TestLargeVolumesGetCopiesOnFullyBookedStoresThatShareBlocks(t *testing.T) {
	withSiteSchedules(t, func(t *testing.T, s *dataSite) {
		s.editStores(func(h *model.Host) { h.SharesBlocks = true })
		s.leaveSpace(api.RoomEnough, 2*api.TiB)
		one, two := s.volumeInUse("one", 2000*api.GiB), s.volumeInUse("two", 2000*api.GiB)
		s.leaveSpace(api.RoomEnough, 300*api.GiB)
		s.pass(140)
		s.wantCopies(one, 2, 2)
		s.wantCopies(two, 2, 2)
		s.wantMissed(0)
	})
}

func TestStoreThatCopiesBlocksKeepsSpaceForABackup(t *testing.T) {
	withSiteSchedules(t, func(t *testing.T, s *dataSite) {
		create := func(name string, size api.Quantity, life string) error {
			_, err := s.Control.CreateVolume(t.Context(), studio, api.VolumeRequest{Name: name, Size: size, For: life})
			return err
		}
		const cause = "for the copy that a backup reads"
		wantText(t, create("huge", 1200*api.GiB, ""), cause)
		spec := controltest.Spec("huge", 1)
		spec.Home, spec.Slot.For = 1200*api.GiB, "30d"
		_, err := s.Control.Reserve(t.Context(), studio, spec)
		wantText(t, err, cause)

		one, two := s.volumeInUse("one", 900*api.GiB), s.volumeInUse("two", 900*api.GiB)
		wantText(t, create("third", 300*api.GiB, "1d"), cause)
		_, err = s.Control.Reserve(t.Context(), studio, specWithHomes("third", 300*api.GiB, 0))
		wantText(t, err, cause)
		wantText(t, s.Control.ChangeVolume(t.Context(), op, one, api.VolumeChange{Size: new(1100 * api.GiB)}), cause)
		s.must(create("third", 200*api.GiB, "1d"))

		s.pass(140)
		s.wantCopies(one, 0, 2) // a snapshot would take the space of the backup
		s.wantCopies(two, 0, 2)
		s.wantMissed(2)

		s.changeVolume(one, api.VolumeChange{Backups: &api.VolumeSchedule{Every: api.ScheduleNever}})
		s.changeVolume(one, api.VolumeChange{Size: new(1500 * api.GiB)})
	})
}

func TestOldSnapshotMakesSpaceForANewOne(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		s.setPolicy(func(p *api.Policy) { p.Snapshots = hourly })
		_, homes := s.lab(func(spec *api.Spec) { spec.Slot.For, spec.Home, spec.HomeBackups = "30d", 600*api.GiB, nil })
		s.pass(5 * 60)
		all := s.snapshotsOf(homes)
		if len(all) == 0 || time.Since(all[len(all)-1].Created) > 90*time.Minute {
			t.Fatalf("a store with space for two snapshots has %+v", all)
		}
		s.wantMissed(0)
	})
}

func TestOnlyAFullStoreEndsASnapshotEarly(t *testing.T) {
	withSiteSchedules(t, func(t *testing.T, s *dataSite) {
		_, homes := s.lab(forAMonth)
		s.pass(130)
		s.leaveSpace(api.RoomLow, 100*api.GiB)
		s.must(s.Control.Drain(t.Context(), op, s.volume(homes).Host, api.DrainRequest{Reason: "new fan"}))
		s.pass(15)
		s.wantCopies(homes, 2, 2)
		s.wantMissed(0)
		s.leaveSpace(api.RoomFull, api.GiB)
		s.pass(5)
		s.wantCopies(homes, 0, 2)
		s.wantMissed(2)
	})
}

func TestFullStoreCancelsTheSitesBackupAndTheOwnerIsTold(t *testing.T) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		s.setPolicy(func(p *api.Policy) { p.Backups = hourly })
		_, homes := s.lab(forAMonth)
		for len(s.FSM.View().Transfers()) == 0 {
			time.Sleep(time.Minute)
		}
		s.leaveSpace(api.RoomFull, api.GiB)
		s.pass(3 * 60)
		s.wantCopies(homes, 0, 0)
		s.wantMissed(1)
		s.leaveSpace(api.RoomLow, 100*api.GiB)
		s.pass(20)
		if s.wantCopies(homes, 0, 1); !s.hasSecondCopy(homes) {
			t.Error("there is no recent backup")
		}
	})
}
