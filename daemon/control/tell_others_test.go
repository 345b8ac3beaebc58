package control_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// bookNewCourse has ana book two weekly occurrences for the student ida.
func (s *mailSite) bookNewCourse() *model.Series {
	spec := controltest.Spec("numerics", 1)
	spec.Slot = api.Slot{Start: time.Now().Add(7 * oneDay).Truncate(time.Hour).Format(time.RFC3339), For: "2h", Repeat: "FREQ=WEEKLY;COUNT=2", Zone: "UTC"}
	spec.Users = append(spec.Users, api.User{Name: "ida", Keys: []string{guestKey}, Person: api.Identity{Name: "Ida", Mail: "ida@example.org"}})
	spec.Volumes = []api.VolumeMount{{Name: "homes", Mount: api.HomeMount}}
	granted(s.Control.CreateVolume(s.request(s.ana), s.ana, api.VolumeRequest{Name: "homes", Size: api.GiB, For: "50d"}))(s.t)
	_, series, err := s.Control.ReserveSeries(s.request(s.ana), s.ana, spec, false, false)
	s.must(err)
	s.pass(time.Minute)
	s.wantMails()
	return series
}

func TestStudentsAreToldWhenANewCourseWithLinksIsCancelled(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		course := s.bookNewCourse()
		s.must(s.Control.MakeLinks(s.request(s.ana), s.ana, course.ID, api.LinksRequest{}))
		s.Control.NoteLinkUsed(t.Context(), course.ID, "ida")
		s.must(s.Control.CancelSeries(s.request(s.ana), s.ana, course.ID))
		s.pass(time.Minute)
		s.wantText(s.wantMails("ida reservation.cancelled")[0], "2 bookings of the series")
	})
}

func TestNewCourseWithoutLinksIsCancelledQuietly(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.must(s.Control.CancelSeries(s.request(s.ana), s.ana, s.bookNewCourse().ID))
		s.pass(time.Minute)
		s.wantMails()
	})
}

func TestOwnerOfASeriesIsToldWhatOthersDoToIt(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.ben = managing(s.ben)
		course := s.bookNewCourse()
		add := func(who caller.Caller, in time.Duration) *model.Reservation {
			when := api.DateRequest{Start: time.Now().Add(in).Truncate(time.Hour).Format(time.RFC3339)}
			r := granted(s.Control.AddDate(s.request(who), who, *course, when))(t)
			s.pass(time.Minute)
			return r
		}
		add(s.ana, 20*oneDay)
		s.wantMails()
		added := add(s.ben, 22*oneDay)
		s.wantText(s.wantMails("ana reservation.booked")[0], added.Name, "added to the series numerics by ", "ben")

		eve := api.Change{Users: []api.User{{Name: "eve", Keys: []string{guestKey}, Admin: true}}}
		granted(s.Control.Change(s.request(s.ben), s.ben, added.ID, eve, ""))(t)
		s.pass(time.Minute)
		s.wantText(s.wantMails("ana reservation.changed")[0], "Now has sudo: eve.")

		s.must(s.Control.SetAccess(s.request(s.ana), s.ana, course.ID, api.AccessChange{Weekly: "10h"}))
		s.pass(time.Minute)
		s.wantMails()
		s.must(s.Control.SetAccess(s.request(s.ben), s.ben, course.ID, api.AccessChange{Weekly: "20h", After: "4w"}))
		s.pass(time.Minute)
		s.wantText(s.wantMails("ana course.access")[0], "by ben", "20h")

		granted(s.Control.Release(s.request(s.ben), s.ben, added.ID))(t)
		s.pass(time.Minute)
		s.wantMails("ana reservation.cancelled")
	})
}

func TestOwnerIsToldWhenAnotherResumesHerCluster(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.ben = managing(s.ben)
		lab := s.start(s.ana, "2d")
		parkAndResume := func(who caller.Caller) {
			granted(s.Control.Park(s.request(s.ana), s.ana, lab.ID, api.ParkRequest{}))(t)
			s.pass(10 * time.Minute)
			granted(s.Control.Resume(s.request(who), who, lab.ID, api.Slot{Start: api.StartAsap, For: "2d"}))(t)
			s.pass(10 * time.Minute)
		}
		parkAndResume(s.ana)
		s.wantMails()
		parkAndResume(s.ben)
		s.wantText(s.wantMails("ana reservation.booked")[0], "lab will resume", "resumed by ", "ben")
	})
}

func TestManagersAreToldOfASuspension(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.must(s.Control.SuspendProject(s.request(op), op, "studio", "unpaid bill"))
		s.must(s.Control.SuspendProject(s.request(op), op, "studio", ""))
		s.pass(time.Minute)
		s.wantText(s.wantMails("mia project.suspended", "mia project.resumed")[0], "studio", "unpaid bill")
	})
}

func TestMailWithoutAZoneTakesThatOfTheLatestBooking(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.ben = managing(s.ben)
		lab := s.start(s.ana, "2d")
		bookIn := func(who caller.Caller, name, zone string) {
			spec := controltest.Spec(name, 1)
			spec.Slot.Start, spec.Slot.Zone = time.Now().Add(7*oneDay).Format(time.RFC3339), zone
			granted(s.Control.Reserve(s.request(who), who, spec))(t)
			s.pass(time.Minute)
		}
		wantZone := func(zone, shown string) {
			t.Helper()
			granted(s.Control.Change(s.request(s.ben), s.ben, lab.ID, api.Change{Extend: new("1h")}, ""))(t)
			s.pass(time.Minute)
			m := s.wantMails("ana reservation.changed")[0]
			if s.wantText(m, shown); m.Zone != zone {
				t.Errorf("the mail has the zone %q, want %q", m.Zone, zone)
			}
		}
		wantZone("", "UTC")
		bookIn(s.ben, "one", "Asia/Tokyo")
		wantZone("Asia/Tokyo", "JST")
		bookIn(s.ana, "two", "America/New_York")
		bookIn(s.ana, "three", "Asia/Kolkata")
		bookIn(s.ben, "four", "Asia/Tokyo")
		wantZone("Asia/Kolkata", "IST")

		data := granted(s.Control.CreateVolume(s.request(s.ben), s.ben, api.VolumeRequest{Name: "data", Size: api.GiB, For: "26h"}))(t)
		s.skipTo(data.Expires.Add(time.Hour - oneDay))
		s.wantText(s.wantMails("ben volume.expires_soon")[0], "JST")
	})
}

func TestWarnedOwnerIsToldOfAShorterUndeletePeriod(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		keepDeleted := func(d time.Duration) {
			policy := fsm.DefaultPolicy()
			policy.KeepDeleted = d
			s.Apply(fsm.PolicySet{Policy: policy})
			s.pass(3 * time.Minute)
		}
		lab := s.start(s.ana, "100m")
		keepDeleted(2 * oneDay)
		s.wantMails()
		s.pass(time.Until(lab.End) - 55*time.Minute)
		s.wantText(s.wantMails("ana reservation.ends_soon")[0], "2d")
		keepDeleted(7 * oneDay)
		s.wantMails()
		keepDeleted(time.Hour)
		s.wantText(s.wantMails("ana reservation.ends_soon")[0], "for only 1h")
		keepDeleted(0)
		s.wantText(s.wantMails("ana reservation.ends_soon")[0], "deleted for good")
		s.pass(time.Until(lab.End) - time.Minute)
		s.wantMails()
	})
}
