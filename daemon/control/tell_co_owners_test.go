package control_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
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
		s.wantMails("ben reservation.handed_over")
		manager := caller.Caller{Name: "op", Token: "op", Grants: []caller.Grant{{Role: caller.Manager, Project: "studio"}}}
		s.settled(s.Control.HandOverCourse(s.request(manager), manager, lab.ID, api.HandOver{ToProject: true}))
		s.wantMails("mia reservation.handed_over", "ben reservation.handed_over")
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
