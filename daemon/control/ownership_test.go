package control_test

import (
	"errors"
	"net/http"
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// homeSite has anna's private home with the snapshot monday and a backup. ben is a second member.
type homeSite struct {
	*erasureSite
	anna, ben    caller.Caller
	home, monday string // ids
	backup       string
}

func memberCaller(person string) caller.Caller {
	return caller.Caller{Person: person, Project: "studio", Action: caller.DeleteVolume, Grants: []caller.Grant{{Role: caller.Member, Project: "studio"}}}
}

func withHome(t *testing.T, f func(*testing.T, *homeSite)) {
	withErasure(t, func(t *testing.T, site *erasureSite) {
		s := &homeSite{erasureSite: site}
		s.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
		s.anna, s.ben = memberCaller(s.Member("studio", "anna", api.RoleMember)), memberCaller(s.Member("studio", "ben", api.RoleMember))
		d, err := s.Control.CreateVolume(t.Context(), s.anna, api.VolumeRequest{Name: "home", Size: api.GiB, Home: true})
		s.must(err)
		s.pass(1)
		s.home, s.monday = d.ID, s.create("monday", "home")
		s.backUp(s.home)
		s.backup = s.backupsOf(s.home)[0].ID
		f(t, s)
	})
}

func (s *homeSite) wantRefusal(what string, err error) {
	s.t.Helper()
	if p, ok := errors.AsType[*api.Problem](err); !ok || p.Status != http.StatusForbidden || !strings.Contains(p.Detail, "home of Dr anna") {
		s.t.Errorf("%s: %v, want a refusal that says whose home it is", what, err)
	}
}

func errOf[T any](_ T, err error) error { return err }

func withVolume(name, volume string) api.Spec {
	spec := controltest.Spec(name, 1)
	spec.Volumes = []api.VolumeMount{{Name: volume, Mount: "/data"}}
	return spec
}

func TestOnlyItsPersonDecidesAboutAHomeAndItsSnapshots(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		for _, id := range []string{s.home, s.monday} {
			for what, err := range map[string]error{
				"delete":    c.DeleteVolume(ctx, s.ben, id),
				"purge":     c.PurgeVolume(ctx, s.ben, id),
				"erase":     errOf(c.EraseVolume(ctx, s.ben, id, "studio")),
				"roll back": c.RestoreVolume(ctx, s.ben, id, api.VolumeRestore{Backup: s.backup}),
				"hand over": c.HandOverVolume(ctx, s.ben, id, api.HandOver{To: "ben"}),
				"give away": c.HandOverVolume(ctx, s.ben, id, api.HandOver{ToProject: true}),
				"unshare":   c.ShareVolume(ctx, s.ben, id, false),
				"expiry":    c.ChangeVolume(ctx, s.ben, id, api.VolumeChange{For: new("1h")}),
				"schedule":  c.ChangeVolume(ctx, s.ben, id, api.VolumeChange{Snapshots: &api.VolumeSchedule{Every: "1d", Keep: 1}}),
			} {
				s.wantRefusal(what, err)
			}
		}
		s.must(c.ChangeVolume(ctx, s.ben, s.home, api.VolumeChange{Size: new(2 * api.GiB)}))
		s.wantRefusal("resize the snapshot", c.ChangeVolume(ctx, s.ben, s.monday, api.VolumeChange{Size: new(2 * api.GiB)}))
		s.must(c.DeleteVolume(ctx, s.anna, s.home))
		s.wantRefusal("undelete", c.UndeleteVolume(ctx, s.ben, s.home, api.VolumeUndelete{}))
		s.wantRefusal("purge the deleted", c.PurgeVolume(ctx, s.ben, s.home))
		s.must(c.UndeleteVolume(ctx, manager, s.home, api.VolumeUndelete{}))

		s.must(errOf(c.PlanErasure(ctx, s.anna, "home", "studio")))
		if errOf(c.PlanErasure(ctx, s.anna, "course", "studio")) == nil || c.HandOverVolume(ctx, s.anna, s.course, api.HandOver{To: "anna"}) == nil {
			t.Error("a member may erase or take a volume of the project")
		}
		for range 2 {
			s.must(c.HandOverVolume(ctx, s.anna, s.home, api.HandOver{To: "ben@example.org"}))
		}
		if c.DeleteVolume(ctx, s.anna, s.monday) == nil {
			t.Error("she still decides after the hand-over")
		}
		s.must(c.DeleteVolume(ctx, s.ben, s.monday))
	})
}

func TestOnlyItsPersonMountsOrCopiesAPrivateHome(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		own, err := c.Reserve(ctx, s.ben, controltest.Spec("own", 1))
		s.must(err)
		held, err := c.Offers(ctx, s.anna, api.OfferRequest{Spec: withVolume("held", "home")})
		s.must(err)
		s.wantRefusal("take her offer", errOf(c.TakeOffer(ctx, s.ben, held.Items[0].ID, "")))
		s.must(c.ReleaseOffer(ctx, held.Items[0].ID))
		for _, name := range []string{"home", "monday"} {
			spec, series := withVolume("peek", name), withVolume("peek", name)
			series.Slot.Repeat = "FREQ=DAILY;COUNT=2"
			_, _, ofSeries := c.ReserveSeries(ctx, s.ben, series, false, false)
			for what, err := range map[string]error{
				"book":      errOf(c.Reserve(ctx, s.ben, spec)),
				"dry run":   errOf(c.DryRun(ctx, s.ben, spec)),
				"wait":      errOf(c.ReserveWait(ctx, s.ben, spec, "1d")),
				"offers":    errOf(c.Offers(ctx, s.ben, api.OfferRequest{Spec: spec})),
				"approval":  errOf(c.AskApproval(ctx, s.ben, api.ApprovalRequest{Spec: spec, Reason: "why"})),
				"series":    ofSeries,
				"change":    errOf(c.Change(ctx, s.ben, own.ID, api.Change{AddVolumes: spec.Volumes}, "")),
				"copy":      errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "peek", From: name})),
				"overwrite": c.RestoreVolume(ctx, s.ben, s.course, api.VolumeRestore{From: name}),
				"by herself, into a volume of the project": c.RestoreVolume(ctx, s.anna, s.course, api.VolumeRestore{From: name}),
			} {
				s.wantRefusal(what+" "+name, err)
			}
		}
		hers := controltest.Spec("hers", 1)
		hers.Volumes = []api.VolumeMount{{Name: "home", Mount: api.HomeMount}}
		s.must(errOf(c.Reserve(ctx, s.anna, hers)))
		s.wantRefusal("copy her cluster's homes", errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "peek", From: "hers.homes"})))

		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		reading := withVolume("peek", "monday")
		s.wantRefusal("write to her snapshot", errOf(c.Reserve(ctx, s.ben, reading)))
		reading.Volumes[0].ReadOnly = true
		s.must(errOf(c.Reserve(ctx, s.ben, reading)))
		s.must(errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "clone", From: "home"})))
		s.must(errOf(c.Reserve(ctx, s.ben, withVolume("work", "clone"))))
	})
}

func TestNobodyElseCopiesTheKeysOfAClusterThatHasAPrivateHome(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		lab, err := c.Reserve(ctx, s.anna, withVolume("lab", "home"))
		s.must(err)
		s.pass(4)
		homes, _ := s.FSM.View().HomesOf(lab)
		s.must(errOf(c.CreateVolume(ctx, s.anna, api.VolumeRequest{Name: "noon", From: "lab.homes"})))
		s.pass(4)
		s.backUp(homes.ID)
		backup := s.backupsOf(homes.ID)[0].ID
		for what, err := range map[string]error{
			"clone":              errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "loot", From: "lab.homes"})),
			"clone a snapshot":   errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "loot", From: "noon"})),
			"mount a snapshot":   errOf(c.Reserve(ctx, s.ben, withVolume("peek", "noon"))),
			"restore a backup":   errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "loot", Backup: backup})),
			"restore over other": c.RestoreVolume(ctx, s.ben, s.course, api.VolumeRestore{Backup: backup}),
		} {
			s.wantRefusal(what, err)
		}
		s.must(errOf(c.Release(ctx, s.anna, lab.ID)))
		s.pass(8)
		s.must(errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "later", From: "noon"})))
	})
}

func TestTheBackupsOfAHomeStayItsPersonsAfterARestoreAndAPurge(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		restore := api.VolumeRequest{Name: "back", Backup: s.backup}
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		s.must(c.RestoreVolume(ctx, s.anna, s.home, api.VolumeRestore{Backup: s.backup}))
		s.pass(4)
		s.must(c.PurgeVolume(ctx, s.anna, s.home)) // the content that was replaced
		s.pass(2)
		restored := s.named("home")
		s.must(c.ShareVolume(ctx, s.anna, restored.ID, false))
		s.wantRefusal("restore under a former id", errOf(c.CreateVolume(ctx, s.ben, restore)))
		if monday := s.named("monday"); restored.ID == s.home || !monday.Private() {
			t.Errorf("the home is %+v, and its snapshot %+v", restored, monday)
		}

		s.must(c.PurgeVolume(ctx, s.anna, restored.ID))
		s.pass(2)
		if _, there := s.FSM.View().DataVolume(restored.ID); there {
			t.Fatal("the home still has its row")
		}
		s.wantRefusal("restore a gone home", errOf(c.CreateVolume(ctx, s.ben, restore)))
		back, err := c.CreateVolume(ctx, manager, api.VolumeRequest{Name: "back", Project: "studio", Backup: s.backup})
		if s.must(err); back.Person != s.anna.Person || !back.Private() {
			t.Errorf("a manager has restored %+v", back)
		}
	})
}

func TestAnApprovalMakesTheHomeAndMountsNoneThatIsPrivateByThen(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		p, _ := s.FSM.View().Project("studio")
		p.Quota.Cores = new(1)
		s.Apply2(fsm.ProjectSet{Project: p, Was: p.Modified})
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		his, err := c.AskApproval(ctx, s.ben, api.ApprovalRequest{Spec: withVolume("peek", "home"), Reason: "why"})
		s.must(err)
		s.must(c.ShareVolume(ctx, s.anna, s.home, false))
		s.wantRefusal("approve", errOf(c.CloseApproval(ctx, op, his.ID, api.ApprovalApproved, api.Decision{})))

		spec := controltest.Spec("lab", 1)
		spec.AtEnd = &api.AtEnd{KeepHomes: "second"}
		hers, err := c.AskApproval(ctx, s.anna, api.ApprovalRequest{Spec: spec, Reason: "why", Home: true})
		s.must(err)
		hers, err = c.CloseApproval(ctx, op, hers.ID, api.ApprovalApproved, api.Decision{})
		s.must(err)
		second := s.named("second")
		if second.Person != s.anna.Person || !second.Private() {
			t.Fatalf("the approval has made %+v", second)
		}
		s.must(c.ShareVolume(ctx, s.anna, second.ID, true))
		s.wantRefusal("keep it no more", errOf(c.Change(ctx, s.ben, hers.Reservation, api.Change{AtEnd: &api.AtEnd{}}, "lab")))
		s.wantRefusal("schedule", errOf(c.Change(ctx, s.ben, hers.Reservation, api.Change{HomeSnapshots: &api.Schedule{Every: "1d"}}, "")))
	})
}

func TestARestoredStateMakesNoHomeReadableAgain(t *testing.T) {
	s := newRestoredSite(t, "booked")
	cy, ids := memberCaller(s.cy), map[string]string{}
	create := func(name string) {
		d, err := s.Control.CreateVolume(s.ctx, cy, api.VolumeRequest{Name: name, Size: api.GiB, Home: true})
		s.check(err)
		ids[name] = d.ID
	}
	create("unshared")
	create("given")
	s.check(s.Control.ShareVolume(s.ctx, cy, ids["unshared"], true))
	saved := s.view()
	s.check(s.Control.ShareVolume(s.ctx, cy, ids["unshared"], false))
	s.check(s.Control.HandOverVolume(s.ctx, cy, ids["given"], api.HandOver{To: "ben"}))
	create("new")

	s.Restore(saved)
	s.repeat()
	s.Merge(s.Holdings()) // no host knows better
	s.repeat()
	for name, person := range map[string]string{"unshared": s.cy, "given": s.ben, "new": s.cy} {
		if got := s.view().HomeOwnerOf(ids[name]); got.Person != person || got.Shared {
			t.Errorf("the home %s is %+v", name, got)
		}
	}
}
