package fsm

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

const testIssuer = "https://id.example.org"

func (w *world) session(name string) model.Session {
	return model.Session{ID: api.SessionPrefix + name, Hash: api.HashToken(name), Expires: w.now.Add(time.Hour)}
}

// logIn logs a person of the provider in, and returns their id.
func (w *world) logIn(subject, session string, groups ...string) string {
	w.must(SessionBegin{Session: w.session(session), Claims: &Claims{Issuer: testIssuer, Subject: subject, Groups: groups}})
	return PersonID(testIssuer, subject)
}

func (w *world) loggedIn(session string) bool {
	_, ok := w.f.View().Session(api.SessionPrefix + session)
	return ok
}

func (w *world) refusedWith(want error, c Command) {
	w.t.Helper()
	if err := w.do(c).Err; !errors.Is(err, want) {
		w.t.Fatalf("%+v: %v, want %v", c, err, want)
	}
}

func TestALoginRenewsTheClaimsAndKeepsTheProfile(t *testing.T) {
	w := formed(t)
	ana := w.logIn("ana", "1", "physics")
	w.must(ProfileSet{Person: ana, Account: "ana"})
	w.logIn("ana", "2", "chemistry")
	if p, _ := w.f.View().Person(ana); p.Account != "ana" || fmt.Sprint(p.Groups) != "[chemistry]" {
		t.Errorf("after the second login: %+v", p)
	}
	w.refusedWith(ErrInvalid, SessionBegin{Session: w.session("3"), Claims: &Claims{Issuer: api.IssuerInvited, Subject: "physics/ana"}})
}

func TestAnAccountNameIsOnePersons(t *testing.T) {
	w := formed(t)
	ana, ben := w.logIn("ana", "1"), w.logIn("ben", "2")
	w.must(ProfileSet{Person: ana, Account: "ana"})
	w.must(ProfileSet{Person: ana, Account: "ana"})
	w.must(ProfileSet{Person: ben})
	w.refusedWith(ErrNameTaken, ProfileSet{Person: ben, Account: "ana"})
	w.refusedWith(ErrInvalid, ProfileSet{Person: ben, Account: "root"})
	w.refusedWith(ErrInvalid, ProfileSet{Person: ben, Keys: []string{"no key"}})
}

func TestAConfirmedSessionEndsWithTheOneThatConfirmedIt(t *testing.T) {
	w := formed(t)
	ana, ends := w.logIn("ana", "browser"), w.now.Add(time.Hour)
	w.now = w.now.Add(50 * time.Minute)
	w.must(SessionBegin{Session: w.session("vcnctl"), From: "s-browser"})
	if s, _ := w.f.View().Session("s-vcnctl"); s.Person != ana || !s.Expires.Equal(ends) {
		t.Errorf("the session is %+v, want that of %s until %s", s, ana, ends)
	}
	w.must(SessionEnd{Person: ana, ID: "s-browser"})
	w.refusedWith(ErrNotFound, SessionBegin{Session: w.session("late"), From: "s-browser"})
	if w.must(SessionEnd{Person: "somebody else", ID: "s-vcnctl"}); !w.loggedIn("vcnctl") {
		t.Error("the session has ended with another one")
	}
}

func TestSessionsAreBoundedAndMakeNeitherEventsNorDeadlines(t *testing.T) {
	w := formed(t)
	events := w.f.View().count(tabEvents)
	deadline, _ := w.f.View().NextDeadline()
	for i := range SessionsMax + 1 {
		w.now = w.now.Add(time.Second)
		w.logIn("ana", fmt.Sprint(i))
	}
	if w.loggedIn("0") || !w.loggedIn("1") {
		t.Error("one session too many must end the oldest, and no other")
	}
	w.now = w.now.Add(2 * time.Hour)
	for i := range 3 {
		w.logIn("ben", fmt.Sprint("ben", i))
	}
	v := w.f.View()
	if next, _ := v.NextDeadline(); v.count(tabSessions) != 3 || v.count(tabEvents) != events || !next.Equal(deadline) {
		t.Errorf("%d sessions, %d new events, next deadline %s: want 3, 0, %s", v.count(tabSessions), v.count(tabEvents)-events, next, deadline)
	}
}

// invitation returns a manager's link for ana to physics. Its code is also the name of its session.
func (w *world) invitation(code string, edit func(*model.Invitation)) (InvitationSet, InvitationAccept) {
	i := model.Invitation{Project: "physics", Name: "ana", Role: api.RoleMember, Hash: api.HashToken(code), Expires: w.now.Add(time.Hour)}
	if edit(&i); i.Again {
		i.Role = ""
	}
	return InvitationSet{Invitation: i}, InvitationAccept{Hash: i.Hash, Session: new(w.session(code))}
}

func (w *world) invite(code string, edit func(*model.Invitation)) {
	set, accept := w.invitation(code, edit)
	w.must(set)
	w.must(accept)
}

// onlyMembers returns the command that makes these people all members of a project.
func (w *world) onlyMembers(project string, people ...string) ProjectSet {
	old, _ := w.f.View().Project(project)
	c := ProjectSet{Project: model.Project{Name: project}, SetMembers: true, Was: old.Modified}
	for _, p := range people {
		c.Members = append(c.Members, model.Member{Project: project, Person: p, Role: api.RoleMember})
	}
	return c
}

var invitedAna = PersonID(api.IssuerInvited, "physics/ana")

func TestAnInvitationWorksOnceAndInTime(t *testing.T) {
	w := formed(t)
	set, accept := w.invitation("first", func(*model.Invitation) {})
	w.refusedWith(ErrNotFound, set)
	w.must(w.onlyMembers("physics"))
	w.must(set)
	w.must(accept)
	if roles := w.f.View().RolesOf(invitedAna); len(roles) != 1 || roles[0].Role != api.RoleMember || !w.loggedIn("first") {
		t.Errorf("ana has the roles %+v", roles)
	}
	w.refusedWith(ErrNotFound, accept)
	w.refusedWith(ErrHasRoles, set)
	set, accept = w.invitation("late", func(i *model.Invitation) { i.Name = "ben" })
	w.must(set)
	w.now = w.now.Add(time.Hour)
	w.refusedWith(ErrNotFound, accept)
}

func TestANewLinkKeepsTheProfileAndANewPersonInheritsNothing(t *testing.T) {
	w := formed(t)
	w.must(w.onlyMembers("physics"))
	w.invite("first", func(*model.Invitation) {})
	w.must(ProfileSet{Person: invitedAna, Account: "ana"})
	w.invite("again", func(i *model.Invitation) { i.Again = true })
	if p, _ := w.f.View().Person(invitedAna); p.Account != "ana" || w.loggedIn("first") || !w.loggedIn("again") {
		t.Errorf("after a new link: %+v, want the profile and only the new session", p)
	}
	set, accept := w.invitation("left", func(i *model.Invitation) { i.Again = true })
	w.must(set)
	w.must(w.onlyMembers("physics"))
	w.refusedWith(ErrNoRole, accept)
	w.invite("namesake", func(*model.Invitation) {})
	if p, _ := w.f.View().Person(invitedAna); p.Account != "" || w.loggedIn("again") {
		t.Errorf("a namesake is %+v, want neither the profile nor the sessions of the former member", p)
	}
}

func TestAManagersLinkNeverReachesAnotherProject(t *testing.T) {
	w := formed(t)
	w.must(w.onlyMembers("physics"))
	w.invite("operator", func(i *model.Invitation) { i.Operator = true })
	set, accept := w.invitation("manager", func(i *model.Invitation) { i.Again = true })
	w.must(set)
	w.must(w.onlyMembers("chemistry", invitedAna))
	w.refusedWith(ErrElsewhere, accept) // the role came after the link
	w.refusedWith(ErrElsewhere, set)
	w.invite("operator-again", func(i *model.Invitation) { i.Again, i.Operator = true, true })
	w.must(w.onlyMembers("chemistry"))
	w.must(set)
	w.must(accept)
	w.refusedWith(ErrElsewhere, w.onlyMembers("chemistry", invitedAna)) // the role would come after the session
}

func TestAnInvitationForTheProviderLowersNoRoleAndLogsNobodyIn(t *testing.T) {
	w := formed(t)
	w.must(w.onlyMembers("physics"))
	ana := w.logIn("ana", "1")
	for _, step := range [][2]api.ProjectRole{{api.RoleViewer, api.RoleViewer}, {api.RoleManager, api.RoleManager}, {api.RoleMember, api.RoleManager}} {
		set, accept := w.invitation(string(step[0]), func(i *model.Invitation) { i.Provider, i.Role = true, step[0] })
		w.must(set)
		w.refusedWith(ErrInvalid, accept)
		w.must(InvitationAccept{Hash: accept.Hash, Person: ana})
		if got := w.f.View().RolesOf(ana)[0].Role; got != step[1] {
			t.Errorf("invited as %s, ana is %s, want %s", step[0], got, step[1])
		}
	}
}

// login is a step of random histories: people log in and out, set profiles, and make and use links.
func (h *history) login(*rapid.T) {
	flag := func(name string) bool { return rapid.Bool().Draw(h.rt, name) }
	code := rapid.SampledFrom([]string{"a", "b", "c"}).Draw(h.rt, "code")
	person := rapid.SampledFrom([]string{invitedAna, PersonID(testIssuer, "ana")}).Draw(h.rt, "person")
	set, accept := h.invitation(code, func(i *model.Invitation) {
		i.Again, i.Operator, i.Provider = flag("again"), flag("operator"), flag("provider")
	})
	accept.Person = person
	project := rapid.SampledFrom([]string{"physics", "chemistry"}).Draw(h.rt, "project")
	for _, c := range []Command{h.onlyMembers(project, person), set, accept, ProfileSet{Person: person, Account: code}, SessionEnd{Person: person},
		SessionBegin{Session: h.session(code), Claims: &Claims{Issuer: testIssuer, Subject: "ana"}}} {
		if flag("done") {
			h.do(c)
		}
	}
	h.do(rapid.SampledFrom([]Command{PersonAdmit{Person: person}, PersonAdmit{Person: person}, PersonRemove{Person: person}}).Draw(h.rt, "bar"))
}

func TestGroupsOfAnOlderLoginLapseCountedFromTheUpgrade(t *testing.T) {
	w := formed(t)
	entry, err := encodeInFormat(SessionBegin{Session: w.session("1"), Claims: &Claims{Issuer: testIssuer, Subject: "ana", Groups: []string{"g"}}}, w.now, formatThirdRelease)
	if err != nil {
		t.Fatal(err)
	}
	w.log = append(w.log, &raft.Log{Index: uint64(len(w.log) + 1), Type: raft.LogCommand, Data: entry})
	w.f.Apply(w.log[len(w.log)-1])
	w.pass(2 * groupsLife)
	if due, _ := w.f.View().NextDeadline(); !due.Equal(w.now.Add(groupsLife)) {
		t.Errorf("at %s the next deadline is %s", w.now, due)
	}
	w.pass(groupsLife)
	if p, _ := w.f.View().Person(PersonID(testIssuer, "ana")); len(p.Groups) > 0 {
		t.Errorf("the groups stay: %+v", p)
	}
}
