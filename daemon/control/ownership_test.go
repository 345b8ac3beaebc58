package control_test

import (
	"errors"
	"net/http"
	"strconv"
	"strings"
	"testing"
	"time"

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
	if p, ok := errors.AsType[*api.Problem](err); !ok || p.Status != http.StatusForbidden || !strings.Contains(p.Detail, "Dr anna") {
		s.t.Errorf("%s: %v, want a refusal that names the owner", what, err)
	}
}

func (s *homeSite) wantOwner(volume string, owner caller.Caller, shared bool) {
	s.t.Helper()
	if o := s.FSM.View().VolumeOwnership(new(s.named(volume))); o.Owner != owner.Person || o.Shared != shared {
		s.t.Errorf("%s is %+v, want the owner %s and shared %t", volume, o, owner.Person, shared)
	}
}

func (s *homeSite) setBudget(who caller.Caller, text string) {
	budget, err := api.ParseBudget(text)
	s.must(err)
	s.Apply2(fsm.MemberSet{Member: model.Member{Project: "studio", Person: who.Person, Role: api.RoleMember, Budgets: []api.Budget{budget}}})
}

// booked returns the hours that a member's own budget has yet to pay.
func (s *homeSite) booked(who caller.Caller) (hours float64) {
	for _, b := range s.FSM.View().Balances("studio", time.Now()) {
		if b.Person == who.Person {
			hours += b.Booked
		}
	}
	return hours
}

func errOf[T any](_ T, err error) error { return err }

func withVolume(name, volume string) api.Spec {
	spec := controltest.Spec(name, 1)
	spec.Volumes = []api.VolumeMount{{Name: volume, Mount: "/data"}}
	return spec
}

func TestSharingLetsNobodyChangeAVolumeOrItsSnapshots(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		for _, id := range []string{s.home, s.monday} {
			for what, err := range map[string]error{
				"delete":    c.DeleteVolume(ctx, s.ben, id),
				"purge":     c.PurgeVolume(ctx, s.ben, id),
				"erase":     errOf(c.EraseVolume(ctx, s.ben, id, "studio")),
				"roll back": c.RestoreVolume(ctx, s.ben, id, api.VolumeRestore{Backup: s.backup}),
				"resize":    c.ChangeVolume(ctx, s.ben, id, api.VolumeChange{Size: new(2 * api.GiB)}),
				"back up":   c.BackUpVolume(ctx, s.ben, id),
				"unshare":   c.ShareVolume(ctx, s.ben, id, false),
				"expiry":    c.ChangeVolume(ctx, s.ben, id, api.VolumeChange{For: new("1h")}),
				"schedule":  c.ChangeVolume(ctx, s.ben, id, api.VolumeChange{Snapshots: &api.VolumeSchedule{Every: "1d", Keep: 1}}),
			} {
				s.wantRefusal(what, err)
			}
		}
		s.wantRefusal("take it", c.HandOverVolume(ctx, s.ben, s.home, api.HandOver{To: "ben"}))
		s.wantRefusal("give it away", c.HandOverVolume(ctx, s.ben, s.home, api.HandOver{ToProject: true}))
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

func TestOnlyItsOwnerMountsOrCopiesAPrivateVolume(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		own, err := c.Reserve(ctx, s.ben, controltest.Spec("own", 1))
		s.must(err)
		held, err := c.Offers(ctx, s.anna, api.OfferRequest{Spec: withVolume("held", "home")})
		s.must(err)
		s.wantRefusal("take her offer", errOf(c.TakeOffer(ctx, s.ben, held.Items[0].ID, "")))
		s.must(c.ReleaseOffer(ctx, s.anna, held.Items[0].ID))
		his, err := c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "his", Size: api.GiB})
		s.must(err)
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
				"overwrite": c.RestoreVolume(ctx, s.ben, his.ID, api.VolumeRestore{From: name}),
			} {
				s.wantRefusal(what+" "+name, err)
			}
		}

		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		reading := withVolume("peek", "monday")
		s.wantRefusal("write to her snapshot", errOf(c.Reserve(ctx, s.ben, reading)))
		reading.Volumes[0].ReadOnly = true
		s.must(errOf(c.Reserve(ctx, s.ben, reading)))
	})
}

func TestACopyOfASharedVolumeIsItsMakersAndOutlastsTheSharing(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		for name, maker := range map[string]caller.Caller{"hers": s.anna, "his": s.ben} {
			s.must(errOf(c.CreateVolume(ctx, maker, api.VolumeRequest{Name: name, From: "home"})))
			s.pass(4)
		}
		s.must(errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "back", Backup: s.backup})))
		s.wantOwner("hers", s.anna, true)
		s.wantOwner("back", s.ben, false)

		s.must(c.ShareVolume(ctx, s.anna, s.home, false))
		s.wantOwner("his", s.ben, false)
		s.must(errOf(c.Reserve(ctx, s.ben, withVolume("work", "his"))))
	})
}

func TestNobodyCopiesTheKeysOfAnotherMembersCluster(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		spec := controltest.Spec("lab", 1)
		spec.Volumes = []api.VolumeMount{{Name: "home", Mount: api.HomeMount}}
		lab, err := c.Reserve(ctx, s.anna, spec)
		s.must(err)
		s.pass(4)
		peek := withVolume("peek", "monday")
		peek.Volumes[0].ReadOnly = true
		for what, err := range map[string]error{
			"clone":            errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "loot", From: "lab.homes"})),
			"clone a snapshot": errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "loot", From: "monday"})),
			"mount a snapshot": errOf(c.Reserve(ctx, s.ben, peek)),
			"restore a backup": errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "loot", Backup: s.backup})),
		} {
			if err == nil || !strings.Contains(err.Error(), "keys") {
				t.Errorf("%s: %v, want a refusal because of the keys", what, err)
			}
		}
		s.must(errOf(c.Release(ctx, s.anna, lab.ID)))
		s.pass(8)
		s.must(errOf(c.CreateVolume(ctx, s.ben, api.VolumeRequest{Name: "later", From: "monday"})))
	})
}

func TestAClusterWithAVolumeThatIsPrivateAgainCanOnlyGiveUp(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		his, err := c.Reserve(ctx, s.ben, withVolume("his", "home"))
		s.must(err)
		s.pass(4)
		s.must(c.ShareVolume(ctx, s.anna, s.home, false))
		s.wantRefusal("extend", errOf(c.Change(ctx, s.ben, his.ID, api.Change{Extend: new("1h")}, "")))
		s.wantRefusal("add a guest", errOf(c.Change(ctx, s.ben, his.ID, api.Change{Users: []api.User{{Name: "guest", Link: true, Admin: true}}}, "")))
		s.must(errOf(c.Change(ctx, s.ben, his.ID, api.Change{Shorten: new("10m")}, "")))

		if errOf(c.Change(ctx, s.anna, his.ID, api.Change{RemoveVolumes: []string{"home"}, Extend: new("1h")}, "")) == nil {
			t.Error("she has extended his cluster while she took her volume out")
		}
		s.must(errOf(c.Change(ctx, s.anna, his.ID, api.Change{RemoveVolumes: []string{"home"}}, "")))
		s.pass(4)
		s.must(errOf(c.Change(ctx, s.ben, his.ID, api.Change{Extend: new("1h")}, "")))
	})
}

func TestNobodyMakesHimselfAHomeOnAColleaguesData(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		d, err := c.CreateVolume(ctx, s.anna, api.VolumeRequest{Name: "results", Size: api.GiB})
		s.must(err)
		s.pass(1)
		lab, err := c.Reserve(ctx, s.anna, withVolume("lab", "results"))
		s.must(err)
		s.pass(4)
		s.must(errOf(c.Release(ctx, s.anna, lab.ID)))
		s.pass(8)
		s.must(c.ShareVolume(ctx, s.anna, d.ID, true))
		his := withVolume("his", "results")
		s.must(errOf(c.DryRun(ctx, s.ben, his)))
		his.Volumes[0].Mount = api.HomeMount
		s.wantRefusal("mount it at /home", errOf(c.Reserve(ctx, s.ben, his)))
	})
}

func TestACoOwnerMountsNoneOfTheOwnersOtherVolumes(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		lab, err := c.Reserve(ctx, s.anna, controltest.Spec("lab", 1))
		s.must(err)
		s.must(c.ChangeCourseCoOwners(ctx, s.anna, lab.ID, api.CoOwnerChange{Add: []string{"ben"}}))
		s.must(errOf(c.Change(ctx, s.ben, lab.ID, api.Change{Extend: new("1h")}, "")))
		s.wantRefusal("mount", errOf(c.Change(ctx, s.ben, lab.ID, api.Change{AddVolumes: []api.VolumeMount{{Name: "home", Mount: "/data"}}}, "")))
		s.must(c.ChangeCourseCoOwners(ctx, s.ben, lab.ID, api.CoOwnerChange{Remove: []string{"ben"}}))
		s.wantRefusal("extend after he has resigned", errOf(c.Change(ctx, s.ben, lab.ID, api.Change{Extend: new("1h")}, "")))
	})
}

func TestAHandOverMovesTheBillOnlyWithTheReceiversConsent(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		s.setBudget(s.anna, "1000h/month")
		lab, err := c.Reserve(ctx, s.ben, controltest.Spec("lab", 1))
		s.must(err)
		s.wantRefusal("spend her budget", c.HandOverCourse(ctx, s.ben, lab.ID, api.HandOver{To: "anna"}))
		s.must(c.ChangeCourseCoOwners(ctx, s.ben, lab.ID, api.CoOwnerChange{Add: []string{"anna"}}))
		if s.booked(s.anna) != 0 {
			t.Errorf("as a co-owner she pays %g hours", s.booked(s.anna))
		}
		s.must(c.HandOverCourse(ctx, s.anna, lab.ID, api.HandOver{To: "anna"}))
		if s.booked(s.anna) == 0 {
			t.Error("she has taken the cluster, and pays nothing")
		}
		s.wantRefusal("release it after the hand-over", errOf(c.Release(ctx, s.ben, lab.ID)))
		s.wantRefusal("get around her own budget", c.HandOverCourse(ctx, s.anna, lab.ID, api.HandOver{ToProject: true}))

		s.setBudget(s.ben, "1h/month")
		if err := c.HandOverCourse(ctx, manager, lab.ID, api.HandOver{To: "ben"}); err == nil || !strings.Contains(err.Error(), "budget") {
			t.Errorf("a hand-over beyond the receiver's budget: %v", err)
		}
		s.must(c.HandOverCourse(ctx, manager, lab.ID, api.HandOver{ToProject: true}))
		if s.booked(s.anna) != 0 {
			t.Errorf("she still pays %g hours", s.booked(s.anna))
		}
	})
}

func TestAHandOverOfAClusterGivesAwayNoOtherVolume(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		spec := withVolume("lab", "home")
		spec.AtEnd = &api.AtEnd{KeepHomes: "kept"}
		lab, err := c.Reserve(ctx, s.anna, spec)
		s.must(err)
		if err := c.HandOverCourse(ctx, s.anna, lab.ID, api.HandOver{To: "ben"}); err == nil || !strings.Contains(err.Error(), "private data volume home") {
			t.Errorf("hand over a cluster with a private volume: %v", err)
		}
		s.must(c.ChangeVolumeCoOwners(ctx, s.anna, s.home, api.CoOwnerChange{Add: []string{"ben"}}))
		s.must(c.HandOverCourse(ctx, s.anna, lab.ID, api.HandOver{To: "ben"}))
		s.wantOwner("kept", s.ben, false)
		s.wantOwner("home", s.anna, false)
	})
}

func TestAHandOverDoesNotSaveABookingFromAnUnshare(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		s.Member("studio", "mia", api.RoleManager)
		s.Member("studio", "cleo", api.RoleMember)
		s.must(c.ShareVolume(ctx, s.anna, s.home, true))
		his, err := c.Reserve(ctx, s.ben, withVolume("his", "home"))
		s.must(err)
		for _, to := range []string{"mia", "anna"} {
			s.wantRefusal("hand it to "+to, c.HandOverCourse(ctx, s.ben, his.ID, api.HandOver{To: to}))
		}
		s.must(c.HandOverCourse(ctx, s.ben, his.ID, api.HandOver{To: "cleo"}))
	})
}

func TestACloneIsHandedOverWithoutItsOriginal(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		s.must(s.Control.HandOverVolume(t.Context(), s.anna, s.monday, api.HandOver{To: "ben"}))
		s.must(s.Control.ShareVolume(t.Context(), s.anna, s.home, true))
		s.wantOwner("monday", s.ben, false)
		s.wantOwner("home", s.anna, true)
	})
}

func TestOnlyTheReceiverOrAManagerMakesAVolumeSomebodysHome(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		ctx, c := t.Context(), s.Control
		for _, step := range []struct {
			volume string
			by     caller.Caller
			person string
		}{{"planted", s.anna, ""}, {"first", manager, s.ben.Person}, {"second", manager, ""}} {
			d, err := c.CreateVolume(ctx, s.anna, api.VolumeRequest{Name: step.volume, Size: api.GiB, Home: true})
			s.must(err)
			s.must(c.HandOverVolume(ctx, step.by, d.ID, api.HandOver{To: "ben"}))
			s.wantOwner(step.volume, s.ben, false)
			if got := s.named(step.volume).Person; got != step.person {
				t.Errorf("%s is the home of %q, want %q", step.volume, got, step.person)
			}
		}
	})
}

func TestAWrongChangeOfCoOwnersChangesNothing(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		s.Member("studio", "vic", api.RoleViewer)
		var many []string
		for i := range api.CoOwnersMax + 1 {
			many = append(many, s.Member("studio", "m"+strconv.Itoa(i), api.RoleMember))
		}
		for want, req := range map[string]api.CoOwnerChange{
			"at least one":          {},
			`"nobody"`:              {Add: []string{"ben", "nobody"}},
			"a member or a manager": {Add: []string{"vic"}},
			"is the owner":          {Add: []string{"ben", "anna"}},
			"does not add":          {Add: []string{"ben"}, Remove: []string{"ben"}},
			"at most 20":            {Add: many},
		} {
			if err := s.Control.ChangeVolumeCoOwners(t.Context(), s.anna, s.home, req); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("%+v: %v, want a refusal with %q", req, err, want)
			}
		}
		if got := s.named("home").CoOwners; len(got) > 0 {
			t.Errorf("the co-owners are %q", got)
		}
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
		s.must(c.HandOverVolume(ctx, s.anna, second.ID, api.HandOver{To: "ben"}))
		if errOf(c.Change(ctx, s.anna, hers.Reservation, api.Change{AtEnd: &api.AtEnd{}}, "lab")) == nil {
			t.Error("her cluster may delete the homes that she has given away")
		}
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
	s.check(s.Control.HandOverVolume(s.ctx, manager, ids["given"], api.HandOver{To: "ben"}))
	create("new")

	s.Restore(saved)
	s.repeat()
	s.Merge(s.Holdings()) // no host knows better
	s.repeat()
	for name, person := range map[string]string{"unshared": s.cy, "given": s.ben, "new": s.cy} {
		if got := s.view().BackupOwnership("studio", ids[name]); got.Owner != person || got.Shared {
			t.Errorf("the home %s is %+v", name, got)
		}
	}
}

func TestARequestUnderTheSameNameEndsOnlyOnesOwnOffers(t *testing.T) {
	withHome(t, func(t *testing.T, s *homeSite) {
		spec := controltest.Spec("lab", 1)
		offer := func(who caller.Caller) string {
			list, err := s.Control.Offers(t.Context(), who, api.OfferRequest{Spec: spec})
			s.must(err)
			return list.Items[0].ID
		}
		annas, bensFirst, bensSecond := offer(s.anna), offer(s.ben), offer(s.ben)
		if _, err := s.Control.Offer(bensFirst); err == nil {
			t.Error("ben's second request has not replaced his first offer")
		}
		s.must(errOf(s.Control.Reserve(t.Context(), s.ben, spec)))
		if _, err := s.Control.Offer(bensSecond); err == nil {
			t.Error("ben's booking has not ended his offer")
		}
		if _, err := s.Control.TakeOffer(t.Context(), s.anna, annas, "other"); err != nil {
			t.Errorf("anna cannot take her offer after ben's requests: %v", err)
		}
	})
}

func TestAPlainVolumeIsNotSaidToBePrivateBeforeTheUpgrade(t *testing.T) {
	lead(t, controltest.Options{Format: fsm.FormatPrevious}, func(t *testing.T, r *controltest.Rig) {
		r.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
		anna := memberCaller(r.Member("studio", "anna", api.RoleMember))
		d, err := r.Control.CreateVolume(t.Context(), anna, api.VolumeRequest{Name: "data", Size: api.GiB})
		if err != nil {
			t.Fatal(err)
		}
		if err := r.Control.ShareVolume(t.Context(), anna, d.ID, true); err != nil {
			t.Errorf("sharing a volume that is shared: %v", err)
		}
		if err := r.Control.ShareVolume(t.Context(), anna, d.ID, false); !errors.Is(err, fsm.ErrFormat) {
			t.Errorf("unsharing: %v, want a refusal about the format", err)
		}
	})
}
