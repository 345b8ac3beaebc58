package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
)

const threeDays = 3 * 24 * time.Hour

// withDefaults runs a test on a site with the policy of a new one. Each of its two stores has 2 TiB.
func withDefaults(t *testing.T, f func(*testing.T, *dataSite)) {
	withData(t, "3d", func(t *testing.T, s *dataSite) {
		s.Apply(fsm.PolicySet{Policy: fsm.DefaultPolicy()})
		f(t, s)
	})
}

// specWithHomes returns a cluster of two hours that starts after a time, or at once.
func specWithHomes(name string, homes api.Quantity, after time.Duration) api.Spec {
	spec := controltest.Spec(name, 1)
	spec.Home, spec.Slot.For = homes, "2h"
	if after > 0 {
		spec.Slot.Start = time.Now().Add(after).Format(time.RFC3339)
	}
	return spec
}

// bookStoresFrom lets another project book 1 800 GiB of each store for two hours, after a time.
func (s *dataSite) bookStoresFrom(after time.Duration) {
	s.t.Helper()
	for i := range plan.Stores(s.FSM.View()) {
		spec := specWithHomes(fmt.Sprint("other", i), 1800*api.GiB, after)
		spec.Project = "other"
		reserve(s.t, s.Rig, spec)
	}
}

func (s *dataSite) wantNoStoreOverbooked() {
	s.t.Helper()
	for _, h := range s.FSM.View().Hosts() {
		if h.Short != "" {
			s.t.Errorf("%s %s", h.Name, h.Short)
		}
	}
}

func wantText(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want an error that says %q", err, text)
	}
}

func TestDeletedHomesOutlastOtherBookingsAndAFullStore_Slow(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		id, homes := s.lab(func(spec *api.Spec) { spec.Home = 500 * api.GiB })
		s.release(id)
		large := func(name string) error {
			_, err := s.Control.CreateVolume(t.Context(), op, api.VolumeRequest{Name: name, Project: "other", Size: 1640 * api.GiB, For: "1d"})
			return err
		}
		s.must(large("a"))
		problem(t, large("b"), api.CodeNoFit)
		wantText(t, large("b"), "500GiB are booked for deleted volumes")
		_, err := s.Control.Reserve(t.Context(), op, specWithHomes("next", 1640*api.GiB, 0))
		wantText(t, err, "500GiB are booked for deleted volumes")
		if ended := s.events("reservation.ended"); !strings.Contains(ended[0].Message(), "vcnctl volume undelete lab.homes") {
			t.Errorf("the owner is told: %s", ended[0].Message())
		}
		s.setRoom(s.volume(homes).Host, model.StoreRoom{Level: api.RoomFull})
		time.Sleep(threeDays - time.Hour)
		s.pass(1)
		s.must(s.Control.UndeleteVolume(t.Context(), op, homes, api.VolumeUndelete{}))
		s.wantNoStoreOverbooked()
	})
}

func TestPurgeGivesTheCapacityOfDeletedHomesBack(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		id, homes := s.lab(func(spec *api.Spec) { spec.Home = 500 * api.GiB })
		s.release(id)
		s.must(s.Control.PurgeVolume(t.Context(), op, homes))
		s.bookStoresFrom(time.Hour)
	})
}

func TestLaterBookingCannotTakeTheUndeletePeriodOfARunningCluster(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		reserve(t, s.Rig, specWithHomes("lab", 1500*api.GiB, 0))
		reserve(t, s.Rig, specWithHomes("first", 1500*api.GiB, 24*time.Hour))
		_, err := s.Control.Reserve(t.Context(), op, specWithHomes("second", 1500*api.GiB, 24*time.Hour))
		problem(t, err, api.CodeNoFit)

		flexible := specWithHomes("second", 1500*api.GiB, 24*time.Hour)
		flexible.Slot.Latest = time.Now().AddDate(0, 0, 10).Format(time.RFC3339)
		if wait := time.Until(reserve(t, s.Rig, flexible).Start); wait < threeDays+2*time.Hour || wait > threeDays+3*time.Hour {
			t.Errorf("it starts in %s, want soon after the three days that follow the end of lab", wait)
		}
		s.pass(3 * 60) // lab ends, and its deleted homes take the booking over
		s.wantNoStoreOverbooked()
	})
}

func TestClusterIsRefusedIfItsHomesCouldNotBeTakenBack(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		s.bookStoresFrom(48 * time.Hour)
		_, err := s.Control.Reserve(t.Context(), op, specWithHomes("lab", 500*api.GiB, 0))
		wantText(t, err, "so that they can be taken back")
		reserve(t, s.Rig, specWithHomes("lab", 100*api.GiB, 0))
	})
}

func TestExtensionEndsAnUndeletePeriodBeforeTheStoreIsBookedUp(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		taken := time.Now().Add(5 * 24 * time.Hour)
		s.bookStoresFrom(time.Until(taken))
		id, _ := s.lab(func(spec *api.Spec) { spec.Home = 500 * api.GiB })
		_, err := s.Control.Change(t.Context(), op, id, api.Change{Extend: new("3d")}, "")
		longest := problem(t, err, api.CodeNoFit).Until
		end, err := time.Parse(time.RFC3339, longest)
		if gap := taken.Sub(end); err != nil || gap < threeDays || gap > threeDays+time.Hour {
			t.Fatalf("the longest possible end is %q, and the stores are booked up at %s", longest, taken)
		}
		_, err = s.Control.Change(t.Context(), op, id, api.Change{End: &longest}, "")
		s.must(err)
	})
}

func TestVolumeThatExpiresIsBookedForItsUndeletePeriod_Slow(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		s.bookStoresFrom(4 * 24 * time.Hour)
		_, err := s.Control.CreateVolume(t.Context(), studio, api.VolumeRequest{Name: "results", Size: 500 * api.GiB, For: "2d"})
		problem(t, err, api.CodeNoFit)
		d := createVolume(t, s.Rig, "results", 500*api.GiB, "12h")
		s.pass(1)
		time.Sleep(threeDays)
		s.pass(1)
		s.wantNoStoreOverbooked()

		// The store has no capacity for its next undelete period. It comes back all the same, and the operator is told.
		s.must(s.Control.UndeleteVolume(t.Context(), op, d.ID, api.VolumeUndelete{}))
		if left := time.Until(s.named("results").Expires); left < 23*time.Hour || len(s.events("host.short")) != 1 {
			t.Errorf("it is kept for %s, with the events %+v", left, s.events("host.short"))
		}
	})
}

func TestLongerPolicyBooksTheHomesOfExistingClusters(t *testing.T) {
	withData(t, "0s", func(t *testing.T, s *dataSite) {
		reserve(t, s.Rig, specWithHomes("lab", 1500*api.GiB, 0))
		s.KeepDeleted("3d")
		reserve(t, s.Rig, specWithHomes("first", 1500*api.GiB, 24*time.Hour))
		_, err := s.Control.Reserve(t.Context(), op, specWithHomes("second", 1500*api.GiB, 24*time.Hour))
		problem(t, err, api.CodeNoFit)
	})
}

func TestDrainLeavesDeletedVolumes(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		id, homes := s.lab(leftOut)
		s.release(id)
		store, _ := s.FSM.View().Host(s.volume(homes).Host)
		s.must(s.Control.Drain(t.Context(), op, store.ID, api.DrainRequest{Reason: "new fan"}))
		store, _ = s.FSM.View().Host(store.ID)
		if moves, _ := plan.DrainMoves(s.FSM.View(), &store); len(moves) > 0 {
			t.Errorf("the drain waits for moves that the state refuses: %+v", moves)
		}
	})
}

func TestQuotaBoundsWhatAProjectHoldsByDeleting(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		s.must(s.Control.ApplyProject(t.Context(), op, api.ProjectSpec{Name: "studio", Quota: &api.Quota{Storage: new(100 * api.GiB)}}, false))
		var last model.DataVolume
		for range 4 {
			last = createVolume(t, s.Rig, "scratch", 100*api.GiB, "")
			s.pass(1)
			s.must(s.Control.DeleteVolume(t.Context(), op, last.ID))
		}
		_, err := s.Control.CreateVolume(t.Context(), studio, api.VolumeRequest{Name: "scratch", Size: 100 * api.GiB})
		wantText(t, err, "purge deleted volumes")
		s.must(s.Control.PurgeVolume(t.Context(), op, last.ID))
		createVolume(t, s.Rig, "scratch", 100*api.GiB, "")
	})
}

func TestQuotaAllowsADailyClusterButNotAnHourlyOneWithLargeHomes(t *testing.T) {
	withDefaults(t, func(t *testing.T, s *dataSite) {
		s.must(s.Control.ApplyProject(t.Context(), op, api.ProjectSpec{Name: "studio", Quota: &api.Quota{Storage: new(100 * api.GiB)}}, false))
		series := func(rule string) error {
			spec := specWithHomes("lab", 80*api.GiB, 0)
			spec.Slot = api.Slot{Start: "2000-01-02T02:00", For: "10m", Zone: "UTC", Repeat: rule}
			_, _, err := s.Control.ReserveSeries(t.Context(), studio, spec, false, false)
			return err
		}
		wantText(t, series("FREQ=HOURLY;COUNT=20"), "of deleted homes and volumes")
		s.must(series("FREQ=DAILY;COUNT=20"))
	})
}
