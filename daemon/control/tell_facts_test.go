package control_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestMailAboutAnEndSaysWhatHasBecomeOfTheHomes(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.ben = managing(s.ben)
		ended := func(want string) {
			t.Helper()
			s.pass(5 * time.Minute)
			s.wantText(s.wantMails("ana reservation.ended")[0], want)
		}
		granted(s.Control.ReleaseAndPurge(s.request(s.ben), s.ben, s.start(s.ana, "2d").ID))(t)
		ended("Its homes were purged. This is final")

		granted(s.Control.ReleaseAndPurge(s.request(s.ana), s.ana, s.start(s.ana, "2d").ID))(t)
		s.pass(5 * time.Minute)
		s.wantMails()

		released := granted(s.Control.Release(s.request(s.ana), s.ana, s.start(s.ana, "2d").ID))(t)
		granted(s.Control.ReleaseAndPurge(s.request(s.ben), s.ben, released.ID))(t) // while its nodes still run
		ended("Its homes were purged. This is final")

		spec := controltest.Spec("lab", 1)
		spec.AtEnd = &api.AtEnd{KeepHomes: "kept"}
		lab := granted(s.Control.Reserve(s.request(s.ana), s.ana, spec))(t)
		s.pass(5 * time.Minute)
		granted(s.Control.Release(s.request(s.ben), s.ben, lab.ID))(t)
		ended("Its homes stay on data volume kept")

		s.KeepDeleted("0s")
		granted(s.Control.Release(s.request(s.ben), s.ben, s.start(s.ana, "2d").ID))(t)
		ended("Its homes are deleted. This is final")
	})
}

func TestMailAboutAPurgedVolumeSaysThatItIsFinal(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		data := granted(s.Control.CreateVolume(s.request(s.ana), s.ana, api.VolumeRequest{Name: "data", Size: api.GiB}))(t)
		s.pass(time.Minute)
		s.Apply(fsm.VolumeDelete{ID: data.ID, By: "ben", Purge: true})
		s.pass(time.Minute)
		s.wantText(s.wantMails("ana volume.deleting")[0], "deleted and purged", "This is final")
	})
}

func TestOwnerOfAClusterWithAStoppedNodeIsToldOfADeadStore(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		lab := s.after(0, s.start(s.ana, "2d").ID, api.StateActive)
		s.Apply(fsm.NodePower{ID: lab.ID, Nodes: []string{lab.Nodes[1].Name}, Action: api.PowerStop})
		s.pass(5 * time.Minute)
		s.wantMails("ana reservation.degraded")
		s.Gossip.Set(lab.Nodes[0].Location().Server(), model.HostDead)
		s.pass(5 * time.Minute)
		s.wantText(s.wantMails("ana reservation.degraded")[0], "lab is degraded further", "disk of frontend")
	})
}

var rawTime = regexp.MustCompile(`\dT\d\d:\d\d`)

func TestMaintenanceGivesOneMailThatSaysWhatHappens(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		lab := s.after(0, s.start(s.ana, "9d").ID, api.StateActive)
		host := lab.Nodes[1].Host
		plan := func(in time.Duration) string {
			req := api.MaintenanceRequest{Slot: at(in, "1h"), Reason: "new fans", Anyway: true}
			id := granted(s.Control.Maintain(s.request(op), op, host, req, false))(t).Maintenance.ID
			s.pass(time.Minute)
			return id
		}
		id := plan(3 * oneDay)
		s.wantText(s.wantMails("ana reservation.maintenance")[0], "new fans", "Whatever cannot move stops")
		s.Apply(fsm.MaintenanceEnd{Host: host, ID: id})
		s.pass(time.Minute)
		if first, _, _ := strings.Cut(s.wantMails("ana reservation.maintenance")[0].Text, "."); !strings.HasSuffix(first, "is cancelled") {
			t.Errorf("the mail begins with %q", first)
		}

		plan(2 * time.Minute)
		m := s.wantMails("ana reservation.maintenance")[0]
		if s.wantText(m, "must leave host", "Reason: maintenance from ", ": new fans."); rawTime.MatchString(m.Text) {
			t.Errorf("the mail has a raw time: %s", m.Text)
		}
	})
}

func TestForgottenHostGivesOneMailAboutTheLostHomes(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		lab := s.after(0, s.start(s.ana, "30d").ID, api.StateActive)
		store := lab.Nodes[0].Location().Server()
		s.Gossip.Set(store, model.HostDead)
		s.pass(20 * time.Minute)
		s.wantMails("ana reservation.degraded")
		granted(s.Control.Forget(s.request(op), op, store, api.ForgetRequest{Reason: "burnt"}))(t)
		s.pass(5 * time.Minute)
		s.box.mu.Lock()
		defer s.box.mu.Unlock()
		var about []string
		for _, m := range s.box.got {
			if strings.Contains(m.Text, "lost, because host") {
				about = append(about, m.Text)
			}
		}
		if len(about) != 1 || strings.Contains(about[0], "still lost") || !strings.Contains(about[0], "Without a choice") {
			t.Errorf("the mails about the homes are %q, want one with the deadline", about)
		}
	})
}
