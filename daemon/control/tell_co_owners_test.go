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

// settled fails the test on an error, and gives the leader time to send mail.
func (s *mailSite) settled(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
	s.pass(time.Minute)
}

func TestCoOwnersGetTheOwnersMailsAndHearOfHandOvers(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		lab := s.start(s.ana, "2d")
		s.settled(s.Control.ChangeCourseCoOwners(s.request(s.ana), s.ana, lab.ID, api.CoOwnerChange{Add: []string{s.ben.Person}}))
		s.wantText(s.wantMails("ben reservation.co_owners_changed")[0], "cluster lab", "added ")
		s.skipTo(lab.End.Add(-time.Minute))
		s.wantMails("ana reservation.ends_soon", "ben reservation.ends_soon")
		s.pass(10 * time.Minute)
		s.wantMails("ana reservation.ended", "ben reservation.ended")

		lab = s.start(s.ana, "2d")
		s.settled(s.Control.HandOverCourse(s.request(s.ana), s.ana, lab.ID, api.HandOver{To: s.ben.Person}))
		s.wantText(s.wantMails("ben reservation.handed_over")[0], "You pay for it from now on", "It is booked until", "sudo there",
			"vcnctl release lab", "hand it back to", "vcnctl hand-over lab --to ")
		manager := caller.Caller{Name: "op", Token: "op", Grants: []caller.Grant{{Role: caller.Manager, Project: "studio"}}}
		s.settled(s.Control.HandOverCourse(s.request(manager), manager, lab.ID, api.HandOver{ToProject: true}))
		s.wantMails("mia reservation.handed_over", "ben reservation.handed_over")
	})
}

func TestTheReceiverOfAVolumeIsToldWhatComesWithIt(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		d := granted(s.Control.CreateVolume(s.request(s.ana), s.ana, api.VolumeRequest{Name: "data", Size: api.GiB}))(t)
		s.settled(s.Control.HandOverVolume(s.request(s.ana), s.ana, d.ID, api.HandOver{To: s.ben.Person}))
		s.wantText(s.wantMails("ben volume.handed_over")[0], "You pay for it from now on", "Its size is 1G", "vcnctl volume delete data", "vcnctl volume hand-over data --to ")
	})
}

func TestTheOwnerOfASeriesOfRunsGetsOneMailWhenItsAccountLeaves(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		spec := controltest.Spec("nightly", 1)
		spec.Slot.Start, spec.Slot.Repeat = time.Now().Add(oneDay).Format(time.RFC3339), "FREQ=DAILY;COUNT=2"
		spec.Slot.Zone = "UTC"
		spec.Users, spec.Run = []api.User{{Name: "ana", Member: s.ana.Person, Admin: true}}, &api.Run{Command: []string{"make"}}
		_, series, err := s.Control.ReserveSeries(s.request(s.ana), s.ana, spec, false, false)
		s.settled(err)
		s.settled(s.Control.HandOverCourse(s.request(s.ana), s.ana, series.ID, api.HandOver{To: s.ben.Person}))
		s.wantText(s.wantMails("ben reservation.handed_over")[0], "Series nightly was handed over", "2 dates left", "sudo there: ana", "vcnctl series cancel nightly")

		s.Apply2(fsm.MemberSet{Member: model.Member{Project: "studio", Person: s.ana.Person}})
		s.pass(time.Minute)
		s.wantText(s.wantMails("ben run.finished")[0], "2 bookings of the series", "Reason: it needs the account ana")
	})
}

func TestPeopleAreToldWhenTheyLoseAVolume(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		d := granted(s.Control.CreateVolume(s.request(s.ana), s.ana, api.VolumeRequest{Name: "data", Size: api.GiB}))(t)
		change := func(c api.CoOwnerChange) { s.settled(s.Control.ChangeVolumeCoOwners(s.request(s.ana), s.ana, d.ID, c)) }
		book := func(name, mount string, in time.Duration) {
			spec := controltest.Spec(name, 1)
			spec.Slot.Start, spec.Volumes = time.Now().Add(in).Format(time.RFC3339), []api.VolumeMount{{Name: "data", Mount: mount}}
			granted(s.Control.Reserve(s.request(s.ben), s.ben, spec))(t)
		}
		change(api.CoOwnerChange{Add: []string{s.ben.Person}})
		s.wantMails("ben volume.co_owners_changed")
		book("later", "/data", 2*oneDay)
		change(api.CoOwnerChange{Remove: []string{s.ben.Person}})
		s.wantText(s.wantMails("ben volume.co_owners_changed", "ben reservation.volume_removed")[1], "later will start without the data volume data")

		s.settled(s.Control.ShareVolume(s.request(s.ana), s.ana, d.ID, true))
		book("class", api.HomeMount, 4*oneDay)
		s.settled(s.Control.ShareVolume(s.request(s.ana), s.ana, d.ID, false))
		s.wantText(s.wantMails("ben reservation.cancelled")[0], "may no longer mount the data volume data")
	})
}
