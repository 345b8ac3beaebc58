package people_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

func TestAMemberIsNamedInManyWays(t *testing.T) {
	r := staffed(t, controltest.Options{})
	cleo := r.Person("cleo")
	r.Person("Dr ann") // this subject is ann's name
	r.Person("twin")
	r.Person("Twin")
	add := func(who, issuer string) (api.ProjectMember, error) {
		return r.Control.People().SetMember(t.Context(), memberOperator, "studio", api.MemberRequest{Who: who, Issuer: issuer})
	}
	for _, c := range []struct{ who, issuer, want string }{
		{"cleo", "", cleo}, {cleo, "", cleo}, {"dr cleo", "", cleo}, {"CLEO@example.org", "", cleo},
		{"Dr ann", "", fsm.PersonID(controltest.Issuer, "Dr ann")},
		{"later", "", fsm.PersonID(controltest.Issuer, "later")},
		{"Dr ben", controltest.Issuer, fsm.PersonID(controltest.Issuer, "Dr ben")},
	} {
		if m, err := add(c.who, c.issuer); err != nil || m.ID != c.want || m.Role != api.RoleMember {
			t.Errorf("%q of %q is %+v (%v), want the member %s", c.who, c.issuer, m, err, c.want)
		}
	}
	_, err := add("twin@example.org", "")
	wantRefusalWith(t, err, "2 people")
	_, err = add("other/ana", api.IssuerInvited)
	wantRefusalWith(t, err, "invite")
	r.Person("dora", "staff")
	_, err = r.Control.People().RemoveMember(t.Context(), memberOperator, "studio", "dora", "")
	wantRefusalWith(t, err, "comes from the group staff")
}

func TestManagersSetTheBudgetsOfOthersOnly(t *testing.T) {
	r := staffed(t, controltest.Options{})
	ann := caller.Caller{Person: fsm.PersonID(controltest.Issuer, "ann"), Grants: []caller.Grant{{Role: caller.Manager, Project: "studio"}}}
	budgets := []api.Budget{{Hours: 10, Per: "month"}}
	if m, err := r.Control.People().SetMember(t.Context(), ann, "studio", api.MemberRequest{Who: "ben", Budgets: budgets}); err != nil || !slices.Equal(m.Budgets, budgets) {
		t.Errorf("ben is %+v: %v", m, err)
	}
	token, err := r.Control.CreateToken(t.Context(), ann, api.TokenRequest{Kind: api.TokenProject, Project: "studio", Role: api.RoleManager})
	if err != nil {
		t.Fatal(err)
	}
	for _, who := range []caller.Caller{ann, {Token: token.ID, Grants: ann.Grants}} {
		_, err = r.Control.People().SetMember(t.Context(), who, "studio", api.MemberRequest{Who: "ann", Budgets: budgets})
		wantRefusalWith(t, err, "own budgets")
	}
	removeMember(t, r, "ann")
	if _, ok := r.FSM.View().TokenByID(token.ID); ok {
		t.Error("ann has left, and her token has not ended")
	}
}

func TestARemovalEndsInvitationsAndListsWhatRemains(t *testing.T) {
	r := staffed(t, controltest.Options{})
	bookAs(t, r, managerAnn, api.User{Name: "ann"}, bob, api.User{Name: "kim", Link: true, Person: api.Identity{Name: "Kim"}})
	r.Settle()
	for name, who := range map[string]caller.Caller{"spare": managerAnn, "cleo": memberOperator} {
		if _, err := r.Control.People().Invite(t.Context(), who, "studio", api.InvitationRequest{Name: name}, false); err != nil {
			t.Fatal(err)
		}
	}
	m, err := r.Control.People().RemoveMember(t.Context(), memberOperator, "studio", "ann", "")
	got := ""
	for _, rest := range m.Remains {
		got += fmt.Sprint(rest.Kind, rest.Names)
	}
	if want := "accounts[bob]links[bob kim]root[]"; err != nil || got != want {
		t.Errorf("%s remain (%v), want %s", got, err, want)
	}
	if left := r.Control.People().Invitations("studio"); len(left) != 1 || left[0].Name != "cleo" {
		t.Errorf("the invitations are %+v, want the operator's alone", left)
	}
}

func TestAnAccountForAColleagueStaysAndIsListed(t *testing.T) {
	ben, keys := fsm.PersonID(controltest.Issuer, "ben"), []string{secondKey}
	for _, u := range []api.User{{Name: "ben", Admin: true, Keys: keys}, {Name: "ben", Member: ben, OwnKeys: true, Keys: []string{controltest.Key}}} {
		r := staffed(t, controltest.Options{})
		r.Apply2(fsm.ProfileSet{Person: ben, Account: "ben", Keys: keys})
		id := bookAs(t, r, managerAnn, u)
		m, err := r.Control.People().RemoveMember(t.Context(), memberOperator, "studio", "ann", "")
		if err != nil || len(m.Remains) == 0 || m.Remains[0].Kind != "accounts" {
			t.Errorf("%+v is not among %+v: %v", u, m.Remains, err)
		}
		wantAccounts(t, r, id, "ben:1")
	}
}

func TestALoginDerivesAFreeAccountName(t *testing.T) {
	r := staffed(t, controltest.Options{})
	long := strings.Repeat("a", 40)
	for i, c := range [][3]string{{"Jürgen Müller", "", "juergen-mueller"}, {"Ann", "", "ann-2"}, {"root", "", "u-root"}, {"", "4711@example.org", "u-4711"},
		{"", "", "person"}, {long, "", long[:31]}, {long, "", long[:27] + "-2"}} {
		_, err := r.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: fmt.Sprint(i), Name: c[0], Mail: c[1]}, time.Hour)
		if p, _ := r.FSM.View().Person(fsm.PersonID(controltest.Issuer, fmt.Sprint(i))); err != nil || p.Account != c[2] {
			t.Errorf("%q gets %q: %v", c, p.Account, err)
		}
	}
}

func TestASubjectThatLooksLikeAnotherIsRefused(t *testing.T) {
	r := staffed(t, controltest.Options{})
	for _, req := range []api.MemberRequest{{Who: "ben "}, {Who: " ben"}, {Who: "ben\u00a0"}, {Who: "b\u200ben"}, {Who: "ben", Issuer: controltest.Issuer + " "}} {
		_, err := r.Control.People().SetMember(t.Context(), memberOperator, "studio", req)
		wantRefusalWith(t, err, "no space at either end")
	}
}
