package control_test

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/daemon/notice"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// mailSite is a site with the default policy that sends mail. Ana and ben are members of its project, and mia is the manager.
type mailSite struct {
	*attic
	box     *mailbox
	endTerm func()
}

// newMailSite returns a site without a leader.
func newMailSite(t *testing.T) *mailSite {
	box := newMailbox()
	s := &mailSite{attic: &attic{Rig: controltest.New(t, controltest.Options{Notifier: box}), t: t}, box: box}
	s.Apply(fsm.PolicySet{Policy: fsm.DefaultPolicy()})
	s.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
	s.ana, s.ben = s.member("ana"), s.member("ben")
	s.Member("studio", "mia", api.RoleManager)
	return s
}

func (s *mailSite) beginTerm() {
	ctx, cancel := context.WithCancel(s.t.Context())
	done := make(chan struct{})
	go func() { s.Control.RunLeader(ctx); close(done) }()
	synctest.Wait()
	s.endTerm = func() { cancel(); <-done }
}

func onMailSite(t *testing.T, f func(*testing.T, *mailSite)) {
	synctest.Test(t, func(t *testing.T) {
		s := newMailSite(t)
		s.beginTerm()
		defer func() { s.endTerm() }()
		f(t, s)
	})
}

// request returns the context that the API gives to a caller's request.
func (s *mailSite) request(who caller.Caller) context.Context {
	return caller.WithTrace(s.t.Context(), &caller.Trace{Origin: caller.Origin{Who: who.Name, Person: who.Person, Token: who.Token}})
}

// start books a cluster, and waits until it runs.
func (s *mailSite) start(who caller.Caller, length string) *model.Reservation {
	spec := controltest.Spec("lab", 1)
	spec.Slot.For = length
	r := granted(s.Control.Reserve(s.request(who), who, spec))(s.t)
	s.pass(5 * time.Minute)
	return r
}

// wantMails checks the mails since the last call, each as "NAME KIND", and returns them.
func (s *mailSite) wantMails(want ...string) []control.Telling {
	s.t.Helper()
	synctest.Wait()
	s.box.mu.Lock()
	defer s.box.mu.Unlock()
	mails := s.box.got
	s.box.got = nil
	var got, texts []string
	for _, m := range mails {
		got, texts = append(got, strings.TrimSuffix(m.Mail, "@example.org")+" "+m.Kind), append(texts, m.Text)
	}
	if !slices.Equal(got, want) {
		s.t.Fatalf("the mails are %q, want %q:\n%s", got, want, strings.Join(texts, "\n"))
	}
	return mails
}

func (s *mailSite) wantText(m control.Telling, parts ...string) {
	s.t.Helper()
	for _, part := range parts {
		if !strings.Contains(m.Text, part) {
			s.t.Errorf("the mail lacks %q:\n%s", part, m.Text)
		}
	}
}

// skipTo lets the time pass quickly. Nobody leads until two hours before, and then a new leader does.
func (s *mailSite) skipTo(at time.Time) {
	s.endTerm()
	time.Sleep(time.Until(at) - 2*time.Hour)
	s.beginTerm()
	s.pass(time.Until(at))
}

func TestOwnerIsToldBeforeAndAfterHerDataIsDeleted(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		granted(s.Control.CreateVolume(s.request(s.ana), s.ana, api.VolumeRequest{Name: "home-ana", Size: api.GiB, Home: true, For: "4d"}))(t)
		lab := s.start(s.ana, "2d")
		s.wantMails()
		s.skipTo(lab.End.Add(-time.Minute))
		s.wantMails("ana reservation.ends_soon")
		s.pass(10 * time.Minute)
		s.wantText(s.wantMails("ana reservation.ended")[0], "vcnctl volume undelete")
		s.skipTo(lab.End.Add(oneDay + time.Hour))
		s.skipTo(lab.End.Add(2*oneDay + time.Hour))
		mails := s.wantMails("ana volume.expires_soon", "ana volume.deleting")
		s.wantText(mails[1], "home-ana", "vcnctl volume undelete")

		var listed []string
		for _, e := range notice.ForPerson(s.FSM.View(), s.ana.Person, lab.End.Add(oneDay/2), time.Now()) {
			listed = append(listed, wording.Reader{Medium: wording.Mail}.Format(e.Text))
		}
		if !slices.Equal(listed, []string{mails[0].Text, mails[1].Text}) {
			t.Errorf("her notices differ from her mails: %q", listed)
		}
	})
}

func TestOwnerAndOperatorsAreToldWhenAClusterThatIsNotReadyIsCharged(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		granted(s.Control.Reserve(s.request(s.ana), s.ana, controltest.Spec("lab", 2)))(t)
		hang := func(d time.Duration) {
			for range d / time.Minute {
				hanging(s.Rig, "", "compute-1")
				passes(time.Minute)
			}
		}
		hang(model.BootOwedMax - time.Minute)
		s.wantMails("ana reservation.degraded")
		hang(10 * time.Minute)
		for _, m := range s.wantMails("operators reservation.not_ready", "ana reservation.not_ready") {
			s.wantText(m, "waits for node compute-1", "project studio pays for the rest of the slot", "vcnctl release lab")
		}
	})
}

func TestOwnerIsToldWhatOthersChangeAndNotWhatSheDoes(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.ben = managing(s.ben)
		lab := s.start(s.ana, "2d")
		granted(s.Control.Change(s.request(s.ana), s.ana, lab.ID, api.Change{Extend: new("1d")}, ""))(t)
		s.pass(time.Minute)
		s.wantMails()

		change := api.Change{Users: []api.User{{Name: "guest", Keys: []string{guestKey}, Admin: true}}, Extend: new("1h")}
		granted(s.Control.Change(s.request(s.ben), s.ben, lab.ID, change, ""))(t)
		s.pass(time.Minute)
		s.wantText(s.wantMails("ana reservation.changed")[0], "lab was changed by ", "ben", "New accounts: guest.", "Now has sudo: guest.", "End: now")

		granted(s.Control.Release(s.request(s.ana), s.ana, lab.ID))(t)
		s.pass(5 * time.Minute)
		s.wantMails()

		lab = s.start(s.ana, "2d")
		granted(s.Control.Release(s.request(s.ben), s.ben, lab.ID))(t)
		s.pass(5 * time.Minute)
		s.wantText(s.wantMails("ana reservation.ended")[0], "by ben")
	})
}

func TestNewReceiverIsAnnouncedWithoutTheSecretOfItsWebhook(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.ben = managing(s.ben)
		lab := s.start(s.ana, "2d")
		to := &api.Notify{Mail: "ben@example.org", Webhook: "https://chat.example.org/secret"}
		granted(s.Control.Change(s.request(s.ben), s.ben, lab.ID, api.Change{Notify: to}, ""))(t)
		s.pass(time.Minute)
		m := s.wantMails(" reservation.changed", "ana reservation.changed")[1]
		if s.wantText(m, "ben@example.org"); strings.Contains(m.Text, "secret") {
			t.Errorf("the mail has the webhook's path: %s", m.Text)
		}
	})
}

func TestManagersStandInForATokenAndForAnOwnerWhoHasLeft(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.start(op, "30m")
		s.pass(22 * time.Minute)
		s.pass(15 * time.Minute)
		s.wantMails("mia reservation.ends_soon", "mia reservation.ended")

		spec := controltest.Spec("lab", 1)
		spec.Slot.For, spec.Notify = "2h", &api.Notify{Mail: "ana@example.org"}
		spec.Users = []api.User{{Name: "guest", Keys: []string{guestKey}}}
		lab := granted(s.Control.Reserve(s.request(s.ana), s.ana, spec))(t)
		s.pass(5 * time.Minute)
		s.wantMails("ana reservation.provisioning", "ana reservation.ready", "ana reservation.active")
		s.Apply(fsm.MemberSet{Member: model.Member{Project: "studio", Person: s.ana.Person}})
		s.pass(time.Until(lab.End) - time.Minute)
		s.wantMails("mia reservation.person_left", "mia reservation.ends_soon")
		s.pass(time.Hour) // the hosts are slow to remove it, so the deletion of its homes does not wait for its end
		s.wantMails("mia volume.deleting", "mia reservation.ended")
	})
}

func TestOperatorsStandInForATokenInAProjectWithoutManagers(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		mia := notice.Managers(s.FSM.View(), "studio")[0]
		s.Apply(fsm.MemberSet{Member: model.Member{Project: "studio", Person: mia.ID}})
		session := model.Session{ID: api.SessionPrefix + "operator", Hash: []byte(strings.Repeat("o", 32)), Expires: time.Now().Add(time.Hour)}
		s.Apply(fsm.SessionBegin{Session: session, Claims: &fsm.Claims{Issuer: mia.Issuer, Subject: mia.Subject, Mail: mia.Mail, Operator: true}})
		began := time.Now()
		data := granted(s.Control.CreateVolume(s.request(op), op, api.VolumeRequest{Name: "data", Project: "studio", Size: api.GiB, For: "2d"}))(t)
		s.start(op, "30m")
		s.pass(22 * time.Minute)
		s.pass(15 * time.Minute)
		mails := s.wantMails("mia reservation.ends_soon", "operators reservation.ends_soon", "mia reservation.ended", "operators reservation.ended")
		s.wantText(mails[1], "Cluster lab ends", "as an operator", "project studio")
		if listed := notice.ForPerson(s.FSM.View(), mia.ID, began, time.Now()); len(listed) != 2 {
			t.Errorf("the operator's notices are %v, want those of her two mails", listed)
		}
		s.skipTo(data.Expires.Add(time.Hour - oneDay))
		s.wantMails("mia volume.expires_soon", "operators volume.expires_soon")

		// They get nothing that the token has asked for, or that somebody else gets.
		granted(s.Control.Release(s.request(op), op, s.start(op, "2d").ID))(t)
		s.pass(5 * time.Minute)
		s.start(s.ana, "30m")
		s.pass(22 * time.Minute)
		s.pass(15 * time.Minute)
		s.wantMails("ana reservation.ends_soon", "ana reservation.ended")
	})
}

func TestLongSlotsAndVolumesAreWarnedOfEarlyAndOnceByAnyLeader(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		data := granted(s.Control.CreateVolume(s.request(s.ben), s.ben, api.VolumeRequest{Name: "data", Size: api.GiB, For: "62d"}))(t)
		lab := s.start(s.ana, "61d")
		s.skipTo(lab.End.Add(-30*oneDay - time.Hour))
		s.wantMails()
		s.skipTo(lab.End.Add(-30*oneDay + time.Hour))
		s.wantText(s.wantMails("ana reservation.ends_soon")[0], "lab ends on", "--extend")
		s.skipTo(lab.End.Add(-30*oneDay + 5*time.Hour))
		s.wantMails()
		s.skipTo(data.Expires.Add(-30*oneDay + time.Hour))
		s.wantMails("ben volume.expires_soon")
		s.skipTo(lab.End.Add(-7*oneDay + time.Hour))
		s.wantMails("ana reservation.ends_soon")
	})
}

func TestOwnerIsWarnedBeforeParkedDisksAreDeleted(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		lab := s.start(s.ana, "100m")
		granted(s.Control.Change(s.request(s.ana), s.ana, lab.ID, api.Change{AtEnd: &api.AtEnd{Action: api.EndPark, ParkFor: "3d"}}, ""))(t)
		s.pass(2 * time.Hour)
		s.wantMails("ana reservation.ends_soon", "ana reservation.parked")
		s.skipTo(lab.End.Add(2*oneDay + time.Hour))
		s.wantMails("ana reservation.parking_ends_soon")
	})
}

func TestFirstLeaderAfterAnUpgradeMailsNoOldEvents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newMailSite(t)
		for _, name := range []string{"old", "new"} {
			time.Sleep(time.Hour)
			spec := controltest.Spec(name, 1)
			spec.Slot.Start = time.Now().Add(oneDay).Format(time.RFC3339)
			release(t, s.Rig, reserve(t, s.Rig, spec).ID)
		}
		s.beginTerm()
		defer s.endTerm()
		time.Sleep(time.Minute)
		s.wantText(s.wantMails("mia reservation.cancelled")[0], "new")
	})
}

// bookCourse has ana book four weekly occurrences for the student ida, and lets two days pass.
func (s *mailSite) bookCourse() (id string, start time.Time) {
	spec := controltest.Spec("numerics", 1)
	start = time.Now().Add(7 * oneDay).Truncate(time.Hour)
	spec.Slot = api.Slot{Start: start.Format(time.RFC3339), For: "2h", Repeat: "FREQ=WEEKLY;COUNT=4", Zone: "UTC"}
	spec.Users = append(spec.Users, api.User{Name: "ida", Keys: []string{guestKey}, Person: api.Identity{Name: "Ida", Mail: "ida@example.org"}})
	_, series, err := s.Control.ReserveSeries(s.request(s.ana), s.ana, spec, false, false)
	s.must(err)
	s.skipTo(time.Now().Add(2 * oneDay))
	s.wantMails()
	return series.ID, start
}

func TestMoveAndCancellationOfASeriesGiveOneMailToOwnerAndStudents(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		s.ben = managing(s.ben)
		id, start := s.bookCourse()
		granted(s.Control.ChangeSeries(s.request(s.ben), s.ben, id, api.Change{Start: new(start.Add(time.Hour).UTC().Format("15:04"))}, false))(t)
		s.pass(time.Minute)
		mails := s.wantMails("ana reservation.changed", "ida reservation.changed")
		s.wantText(mails[0], "4 bookings of the series", "Start: now")
		if n := strings.Count(mails[1].Text, "Moved from"); n != 4 {
			t.Errorf("the student reads of %d moves:\n%s", n, mails[1].Text)
		}
		s.must(s.Control.CancelSeries(s.request(s.ana), s.ana, id))
		s.pass(time.Minute)
		if text := s.wantMails("ida reservation.cancelled")[0].Text; strings.Count(text, "Cancelled: ") != 4 {
			t.Errorf("the student reads:\n%s", text)
		}
	})
}

func TestFutureBookingsAlarmTheirOwnerOnlyIfTheyCannotMove(t *testing.T) {
	onMailSite(t, func(t *testing.T, s *mailSite) {
		id, _ := s.bookCourse()
		s.Gossip.Set(s.FSM.View().Course(id).Dates[0].Nodes[1].Host, model.HostDead)
		s.pass(time.Hour)
		s.wantMails()

		hosts := s.FSM.View().Hosts()
		for _, h := range hosts {
			s.Apply(fsm.HostCordon{Host: h.ID, Reason: "repair", By: "op"})
		}
		s.pass(time.Hour)
		s.wantText(s.wantMails("ana reservation.missing_resources")[0], "4 bookings of the series")
		for _, h := range hosts {
			s.Gossip.Set(h.ID, model.HostAlive)
			s.Apply(fsm.HostCordon{Host: h.ID, Off: true})
		}
		s.pass(10 * time.Minute)
		s.wantMails("ana reservation.missing_resources.cleared")
	})
}
