package fsm

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

const lapseDay = 24 * time.Hour

func (w *world) lapseAfter(d time.Duration) {
	p := Policy{}.OrDefault()
	p.LapseAfter = d
	w.must(PolicySet{Policy: p})
}

// lapsingSite has the manager ana of physics, with a token of hers.
func lapsingSite(t *testing.T) (w *world, ana string) {
	w = formed(t)
	ana = w.logIn("ana", "first")
	w.staff("physics", []api.GroupRule{{Group: "staff"}}, model.Member{Project: "physics", Person: ana, Role: api.RoleManager})
	w.must(TokenCreate{Token: model.Token{ID: "ci", Kind: api.TokenProject, Project: "physics", Maker: ana, Hash: make([]byte, 32), Expires: w.now.Add(1000 * lapseDay)}})
	return w, ana
}

// live lets time pass as a leader does, from deadline to deadline.
func (w *world) live(d time.Duration) {
	w.t.Helper()
	until := w.now.Add(d)
	for at, ok := w.f.View().NextDeadline(); ok && at.Before(until); at, ok = w.f.View().NextDeadline() {
		w.pass(max(at.Sub(w.now), time.Second))
	}
	w.pass(until.Sub(w.now))
}

// wantLapse compares a person's role, and what the person was told so far.
func (w *world) wantLapse(person string, role api.ProjectRole, told ...string) {
	w.t.Helper()
	v := w.f.View()
	var kinds []string
	for _, e := range v.Events(0, math.MaxInt, "") {
		if e.Person == person {
			kinds = append(kinds, e.Kind)
		}
	}
	if got := v.RoleIn("physics", person); got != role || !slices.Equal(kinds, told) {
		w.t.Fatalf("the role is %q after %v, want %q after %v", got, kinds, role, told)
	}
}

func TestRolesLapseAfterAWarningAndComeBackWithALogin(t *testing.T) {
	w, ana := lapsingSite(t)
	w.live(100 * lapseDay)
	w.lapseAfter(30 * lapseDay) // the time before does not count
	w.live(15 * lapseDay)
	w.wantLapse(ana, api.RoleManager)
	w.live(14 * lapseDay)
	w.wantLapse(ana, api.RoleManager, EventRolesLapsing)
	w.live(3 * lapseDay)
	w.wantLapse(ana, "", EventRolesLapsing, EventRolesLapsed)
	if _, ok := w.f.View().TokenByID("ci"); ok {
		t.Error("her token outlasts her role")
	}

	w.lapseAfter(0)
	w.must(MemberSet{Member: model.Member{Project: "physics", Person: ana, Role: api.RoleManager}})
	w.live(400 * lapseDay) // her record is not erased, which would wake the role
	w.wantLapse(ana, "")
	w.logIn("ana", "second")
	w.wantLapse(ana, api.RoleManager)
}

func TestALoginOrTheEndOfThePolicyAvertsALapse(t *testing.T) {
	for name, avert := range map[string]func(*world){
		"login":  func(w *world) { w.logIn("ana", "second") },
		"policy": func(w *world) { w.lapseAfter(0) },
	} {
		t.Run(name, func(t *testing.T) {
			w, ana := lapsingSite(t)
			w.lapseAfter(30 * lapseDay)
			w.live(29 * lapseDay)
			avert(w)
			w.live(15 * lapseDay)
			w.wantLapse(ana, api.RoleManager, EventRolesLapsing)
		})
	}
}

func TestALateWarningLeavesTheWholeNotice(t *testing.T) {
	w, ana := lapsingSite(t)
	w.lapseAfter(30 * lapseDay)
	w.pass(40 * lapseDay)
	w.live(api.LapseNotice - 2*time.Hour)
	w.wantLapse(ana, api.RoleManager, EventRolesLapsing)
}

func TestRolesLastAsLongAsASession(t *testing.T) {
	w, ana := lapsingSite(t)
	w.lapseAfter(30 * lapseDay)
	long := w.session("long")
	long.Expires = w.now.Add(90 * lapseDay)
	w.must(SessionBegin{Session: long, Claims: &Claims{Issuer: testIssuer, Subject: "ana"}})
	w.live(89 * lapseDay)
	w.wantLapse(ana, api.RoleManager, EventRolesLapsing)
}

func TestOnlyThoseAreWarnedOfTheirGroupsWhoHaveARoleByThem(t *testing.T) {
	w, ana := lapsingSite(t)
	w.lapseAfter(180 * lapseDay)
	w.logIn("ana", "second", "other")
	ben := w.logIn("ben", "third", "staff")
	w.live(89 * lapseDay)
	w.wantLapse(ana, api.RoleManager)
	w.wantLapse(ben, api.RoleMember, EventRolesLapsing)
	w.live(89 * lapseDay)
	w.wantLapse(ana, api.RoleManager, EventRolesLapsing)
	w.wantLapse(ben, "", EventRolesLapsing)
}

func TestTheLastLoginOfAnEarlierReleaseIsThatOfItsSession(t *testing.T) {
	w := formed(t)
	w.format = formatFifthRelease
	ana := w.logIn("ana", "old")
	lastLogin := func() string {
		p, _ := w.f.View().Person(ana)
		return fmt.Sprint(w.f.View().LastLogin(&p).Round(time.Minute))
	}
	if got, want := lastLogin(), fmt.Sprint(w.now.Round(time.Minute)); got != want {
		t.Errorf("the last login is %s, want %s", got, want)
	}
	w.must(SessionEnd{Person: ana})
	if got := lastLogin(); got != fmt.Sprint(time.Time{}) {
		t.Errorf("without a session the last login is %s", got)
	}
}
