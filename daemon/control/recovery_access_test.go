package control_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// takenAccess is one way to take access away.
type takenAccess struct {
	name string
	take func()
	held func() bool
}

func takenCredentials(s *restoredSite) []takenAccess {
	hash, until, code := api.HashToken("secret"), time.Now().Add(time.Hour), strings.Repeat("a", api.LinkCodeSize)
	logIn := func(id string, trusted bool) {
		s.Apply2(fsm.SessionBegin{Session: model.Session{ID: api.SessionPrefix + id, Hash: hash, Expires: until},
			Claims: &fsm.Claims{Issuer: controltest.Issuer, Subject: "olga", Mail: "olga@example.org", Operator: trusted, MailVerified: trusted}})
	}
	olga := fsm.PersonID(controltest.Issuer, "olga")
	invitation := model.Invitation{Project: "studio", Name: "dan", Role: api.RoleMember, Hash: hash, Expires: until}
	logIn("1", true)
	s.Apply2(fsm.TokenCreate{Token: model.Token{ID: "t", Kind: api.TokenOperator, Hash: hash, Expires: until}})
	s.Apply2(fsm.InvitationSet{Invitation: invitation})
	s.Apply2(fsm.LinksChange{Course: s.lab, Make: []fsm.NewLink{{Account: "alice", Code: code}}})
	s.Apply2(fsm.CodesChange{ID: s.lab, New: []model.Code{{Account: "eve", Hash: hash}}})
	by := func(cmd fsm.Command) func() { return func() { s.Apply2(cmd) } }
	return []takenAccess{
		{"token", by(fsm.TokenRevoke{ID: "t"}), func() bool { return isFound(s.view().TokenByID("t")) }},
		{"session", by(fsm.SessionEnd{Person: olga}), func() bool { return isFound(s.view().Session(api.SessionPrefix + "1")) }},
		{"operator and address", func() { logIn("2", false) }, func() bool { return s.person(olga).Operator || s.person(olga).MailVerified }},
		{"invitation", by(fsm.InvitationSet{Invitation: invitation, Revoke: true}), func() bool { return isFound(s.view().InvitationByHash(hash)) }},
		{"link", by(fsm.LinksChange{Course: s.lab, Revoke: []string{"alice"}}), func() bool { return isFound(s.view().LinkByCode(code)) }},
		{"code", by(fsm.CodesChange{ID: s.lab, End: []string{"eve"}}), func() bool { return len(s.cluster().Codes) > 0 }},
		{"profile key", by(fsm.ProfileSet{Person: s.ben, Account: "ben"}), func() bool { return len(s.person(s.ben).Keys) > 0 }},
		{"plain snapshots", by(fsm.SnapshotKeySet{PublicKey: strings.Repeat("a", 64)}), func() bool {
			m, _ := s.view().Meta()
			return m.SnapshotKey == ""
		}},
	}
}

func isFound[T any](_ T, ok bool) bool { return ok }

func takenFromProject(s *restoredSite) []takenAccess {
	by := func(edit func(*model.Project)) func() { return func() { s.editProject(edit) } }
	return []takenAccess{
		{"role", func() { s.setRole("studio", api.RoleViewer) }, func() bool { return s.view().RoleIn("studio", s.ben) != api.RoleViewer }},
		{"group", func() { s.Person("cy") }, func() bool { return len(s.person(s.cy).Groups) > 0 }},
		{"group rule", by(func(p *model.Project) { p.Groups = nil }), func() bool { return len(s.project().Groups) > 0 }},
		{"share", by(func(p *model.Project) { p.Shares = nil }), func() bool { return len(s.project().Shares) > 0 }},
		{"reach", by(func(p *model.Project) { p.Reach = []string{"none"} }), s.isOpen},
		{"suspension", by(func(p *model.Project) { p.Suspended = "abuse" }), func() bool { return s.project().Suspended == "" }},
	}
}

func takenFromCluster(s *restoredSite) []takenAccess {
	by := func(ch api.Change) func() { return func() { s.change(ch) } }
	return []takenAccess{
		{"sudo and key", by(api.Change{Users: []api.User{{Name: "mallory", Keys: []string{benSecondKey}}}}), func() bool {
			mallory := account(s.cluster(), "mallory")
			return mallory.Admin || !slices.Equal(mallory.Keys, []string{benSecondKey})
		}},
		{"account", by(api.Change{RemoveUsers: []string{"alice"}}), func() bool { return !account(s.cluster(), "alice").Gone }},
		{"all members", by(api.Change{AllMembers: new(false)}), func() bool { return s.cluster().Spec.AllMembers }},
		{"port", by(api.Change{Expose: &[]string{}}), func() bool { return len(s.cluster().Spec.Expose) > 0 }},
		{"reach", by(api.Change{ReachFrom: &[]string{"192.0.2.7"}}), s.isOpen},
	}
}

func TestWhatTheTrailKnowsAsTakenAwayStaysSoAfterARestore(t *testing.T) {
	subjects := map[string]func(*restoredSite) []takenAccess{"credentials": takenCredentials, "project": takenFromProject, "cluster": takenFromCluster}
	for subject, prepare := range subjects {
		for _, state := range []string{"booked", "active", "parked"} {
			t.Run(subject+"/"+state, func(t *testing.T) {
				s := newRestoredSite(t, state)
				ways := prepare(s)
				saved := s.view()
				expect := func(when string, held bool) {
					for _, w := range ways {
						if w.held() != held {
							t.Errorf("%s: held is %t %s", w.name, !held, when)
						}
					}
				}
				for _, w := range ways {
					w.take()
				}
				for range 2 {
					s.Restore(saved)
					expect("in the snapshot", true)
					s.repeat()
					expect("after the restore", false)
				}
			})
		}
	}
}

func TestTheLastChangeOfAGrantDecidesAndNeverWidensIt(t *testing.T) {
	s := newRestoredSite(t, "booked")
	s.editProject(func(p *model.Project) { p.Reach = []string{"192.0.2.0/24"} })
	saved := s.view()
	s.setRole("studio", "")
	s.setRole("studio", api.RoleMember)
	s.editProject(func(p *model.Project) { p.Suspended, p.Reach = "abuse", []string{"none"} })
	s.editProject(func(p *model.Project) { p.Suspended, p.Reach = "", []string{"192.0.2.7", "198.51.100.7"} })
	s.change(api.Change{RemoveUsers: []string{"mallory"}})
	s.change(api.Change{Users: []api.User{{Name: "mallory", Keys: []string{benSecondKey}}}})
	s.Restore(saved)
	s.repeat()
	if p := s.project(); p.Suspended != "" || !slices.Equal(p.Reach, []string{"192.0.2.7"}) {
		t.Errorf("the project is %+v", p)
	}
	if u := account(s.cluster(), "mallory"); u.Gone || u.Admin || len(u.Keys) != 1 {
		t.Errorf("mallory is %+v", u)
	}
	if role := s.view().RoleIn("studio", s.ben); role != api.RoleMember {
		t.Errorf("ben is %q", role)
	}
	s.setRole("studio", api.RoleManager)
	s.repeat()
	if role := s.view().RoleIn("studio", s.ben); role != api.RoleManager {
		t.Errorf("ben is %q, though he was raised after the restore", role)
	}
}

func TestASnapshotFromBeforeTheRepetitionBringsNothingBack(t *testing.T) {
	s := newRestoredSite(t, "booked")
	saved := s.view()
	s.setRole("studio", "")
	s.Restore(saved)
	s.Restore(s.view())
	if list := s.repeat(); s.view().RoleIn("studio", s.ben) != "" || !strings.Contains(list, "the member Dr ben was removed") {
		t.Errorf("ben is %q, and the list is %s", s.view().RoleIn("studio", s.ben), list)
	}
}

func TestARemovedProjectGoesAgainUnlessThatDeletesSomething(t *testing.T) {
	s := newRestoredSite(t, "booked")
	s.Apply2(fsm.ProjectSet{Project: model.Project{Name: "empty"}})
	saved := s.view()
	s.Apply2(fsm.ReservationRelease{ID: s.lab})
	s.Apply2(fsm.ProjectRemove{Name: "empty"})
	s.Apply2(fsm.ProjectRemove{Name: "studio"})
	s.Apply2(fsm.ProjectSet{Project: model.Project{Name: "studio"}})
	s.setRole("studio", api.RoleManager) // in the namesake
	s.Restore(saved)
	s.repeat()
	if s.view().HasProject("empty") || s.project().Suspended == "" || len(s.view().Roster("studio")) > 0 {
		t.Errorf("the projects are %+v, with %+v", s.view().Projects(), s.view().Roster("studio"))
	}
	s.Apply2(fsm.ProjectSet{Project: model.Project{Name: "empty"}})
	s.repeat()
	if !s.view().HasProject("empty") {
		t.Error("a later project of the name was removed")
	}
}

func TestAForgottenHostStaysOutAndKeepsItsDisks(t *testing.T) {
	s := newRestoredSite(t, "active")
	saved := s.view()
	h, _ := saved.Host(s.cluster().Nodes[0].Location().Server())
	s.Apply2(fsm.HostStatusSet{Host: h.ID, Status: model.HostDead})
	s.Apply2(fsm.HostForget{Host: h.ID, Notice: "signed"})
	s.Restore(saved)
	list := s.repeat()
	if out := s.view().ExpelledHosts(); len(out) != 1 || out[0].Notice != "signed" || s.Control.RegisterHost(t.Context(), h) == nil {
		t.Errorf("the host is admitted; expelled are %+v", out)
	}
	if !s.cluster().Running() || !strings.Contains(list, "vcnctl host forget "+h.Name) {
		t.Errorf("the cluster is %s, and the list is %s", s.cluster().State, list)
	}
}

func TestAccessIsUncheckedUntilEachLivingHostHasAnsweredAndALateTrailCounts(t *testing.T) {
	s := newRestoredSite(t, "booked")
	saved := s.view()
	s.setRole("studio", "")
	s.Restore(saved)
	s.failure = errors.New("no answer")
	for _, gossip := range []string{model.HostAlive, model.HostDead} {
		s.Gossip.Set(s.keeper, gossip)
		if _, err := control.RepeatRevocations(s.Control, t.Context(), nil); err == nil || !s.view().AccessUnchecked() {
			t.Fatalf("access counts as checked while gossip says %s: %v", gossip, err)
		}
	}
	s.Apply2(fsm.HostStatusSet{Host: s.keeper, Status: model.HostDead})
	if list := s.repeat(); s.view().AccessUnchecked() || !strings.Contains(list, "audit trail no living host has one") {
		t.Fatalf("without the host the list is %s", list)
	}
	s.Merge(nil)
	s.failure = nil
	s.Gossip.Set(s.keeper, model.HostAlive)
	answerRecovery(t, s.Rig, nil)
	if role := s.view().RoleIn("studio", s.ben); role != "" {
		t.Errorf("ben is %s", role)
	}
}

func TestAssignmentsKeepAClusterClosedAndAMemberOutWithoutAnyTrail(t *testing.T) {
	for name, withRecords := range map[string]bool{"records": true, "work alone": false} {
		t.Run(name, func(t *testing.T) {
			s := newRestoredSite(t, "active")
			s.keeper = ""
			saved := s.view()
			s.change(api.Change{RemoveUsers: []string{"mallory"}})
			s.setRole("studio", "")
			s.Apply2(fsm.ProfileSet{Person: s.cy, Account: "cy", Keys: []string{benSecondKey}})
			step(t, s.Rig)
			s.editProject(func(p *model.Project) { p.Suspended, p.Reach = "abuse", []string{"none"} })
			held := s.Holdings()
			for i := range held {
				if !withRecords {
					held[i].Assignment.Records = model.Records{}
				}
			}
			s.Restore(saved)
			s.repeat(held...)
			due, _ := s.view().AccountsDue(s.cluster())
			if len(due) != 2 || due[1].Name != "cy" || len(due[1].Keys) > 0 {
				t.Errorf("the cluster is due the accounts %+v", due)
			}
			if s.isOpen() {
				t.Error("the cluster is open")
			}
			if withRecords && (s.project().Suspended == "" || s.cluster().Spec.Reach != nil) {
				t.Errorf("the project is %+v, and the cluster's own reach %v", s.project(), s.cluster().Spec.Reach)
			}
		})
	}
}

func TestHostsThatKeepAProjectsRecordHearOfItsSuspension(t *testing.T) {
	s := newRestoredSite(t, "active")
	s.editProject(func(p *model.Project) { p.Suspended = "abuse" })
	if a := s.view().AssignmentFor(s.cluster().Nodes[0].Host); a.Version != a.Index {
		t.Errorf("the assignment has version %d at index %d", a.Version, a.Index)
	}
}

func TestAMergedRecordBringsBackNothingThatWasRevokedLater(t *testing.T) {
	s := newRestoredSite(t, "active")
	saved := s.view()
	s.change(api.Change{Users: []api.User{{Name: "dave", Keys: []string{controltest.Key}}}})
	held := s.Holdings()
	s.change(api.Change{RemoveUsers: []string{"mallory"}})
	s.Restore(saved)
	allowMerge(t, s.Rig)
	if got, lasts := answerRecovery(t, s.Rig, held); lasts {
		t.Fatalf("the recovery lasts: %+v", got)
	}
	if r := s.cluster(); r.HasAccount("mallory") || !r.HasAccount("dave") {
		t.Errorf("the accounts are %+v", r.Spec.Users)
	}
}

func TestOnlyChangesThatNoHostHasRecordedAreListedAsLost(t *testing.T) {
	s := newRestoredSite(t, "active")
	saved := s.view()
	s.change(api.Change{Extend: new("1h")})
	_, err := s.Control.Reserve(s.ctx, caller.Caller{Token: "op"}, specAt("later", 1, at(50*time.Hour, "1h")))
	s.check(err)
	held := s.Holdings()
	s.Restore(saved)
	if list := s.repeat(held...); !strings.HasPrefix(list, "[{change studio later reservation book by Olga") || strings.Count(list, "{") != 1 {
		t.Errorf("the list is %s", list)
	}
}
