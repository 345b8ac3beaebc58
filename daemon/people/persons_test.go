package people_test

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

var (
	ritasClaims  = fsm.Claims{Issuer: controltest.Issuer, Subject: "r7", Name: "Rita Lind", Mail: "rita@example.org", MailVerified: true, Groups: []string{"staff"}, Operator: true}
	ritaID       = fsm.PersonID(controltest.Issuer, "r7")
	operatorRita = caller.Caller{Person: ritaID, Project: "studio", Name: "Rita", Grants: memberOperator.Grants}
)

// siteWithRita has an operator who is a member of studio by her group, and the only manager of ward.
func siteWithRita(t *testing.T, o controltest.Options) *controltest.Rig {
	r := staffed(t, o)
	granted(r.Control.People().LogIn(t.Context(), ritasClaims, time.Hour))(t)
	r.Apply2(fsm.ProfileSet{Person: ritaID, Account: "rita", Keys: []string{secondKey}})
	r.Apply2(fsm.ProjectSet{Project: model.Project{Name: "ward"}})
	r.Apply2(fsm.MemberSet{Member: model.Member{Project: "ward", Person: ritaID, Role: api.RoleManager}})
	return r
}

func remainderKinds(remains []api.Leftover) (kinds []string) {
	for _, r := range remains {
		kinds = append(kinds, r.Kind+":"+r.Of)
	}
	return kinds
}

func TestARemovalEndsAllAccessInOneEntryAndNamesWhatIsLeft(t *testing.T) {
	r, ctx := siteWithRita(t, controltest.Options{}), t.Context()
	lab := bookAs(t, r, operatorRita, api.User{Name: "rita"}, api.User{Name: "guest", Keys: []string{controltest.Key, secondKey}})
	course := controltest.Spec("course", 1)
	course.Project, course.Users = "school", append(course.Users, api.User{Name: "r-lind", Link: true, Person: api.Identity{Mail: "Rita@example.org"}})
	class := granted(r.Control.Reserve(ctx, memberOperator, course))(t).ID
	granted(0, r.Control.MakeLinks(ctx, memberOperator, class, api.LinksRequest{}))(t)
	home := granted(r.Control.CreateVolume(ctx, operatorRita, api.VolumeRequest{Name: "home-rita", Project: "studio", Size: api.GiB, Home: true}))(t)
	token := granted(r.Control.CreateToken(ctx, operatorRita, api.TokenRequest{Kind: api.TokenOperator}))(t)
	granted(r.Control.CreateToken(ctx, caller.Caller{Token: token.ID, Grants: memberOperator.Grants}, api.TokenRequest{Kind: api.TokenProject, Project: "ward"}))(t)
	granted(r.Control.People().Invite(ctx, operatorRita, "ward", api.InvitationRequest{Name: "friend"}, false))(t)
	r.Settle()

	index := r.FSM.View().Index()
	planned := granted(r.Control.People().RemovePerson(ctx, memberOperator, "rita", true))(t)
	done := granted(r.Control.People().RemovePerson(ctx, memberOperator, "rita", false))(t)
	v := r.FSM.View()
	if planned.DryRun = false; v.Index() != index+1 || !reflect.DeepEqual(planned, done) {
		t.Errorf("%d entries; planned %+v, done %+v", v.Index()-index, planned, done)
	}
	if ends := done.Ends(); len(ends) != 9 { // 3 roles, the logins, 2 accounts, 2 tokens, 1 invitation
		t.Errorf("it ends %q", ends)
	}
	for _, want := range []string{"manager:ward", "home:home-rita", "cluster:lab", "keys:lab", "operator:"} {
		if kinds := remainderKinds(done.Leaves); !slices.Contains(kinds, want) {
			t.Errorf("%s is not among %v", want, kinds)
		}
	}
	_, linked := v.Link(class, "r-lind")
	left := api.PersonRemoval{Person: granted(r.Control.People().Person(memberOperator, ritaID))(t)}
	if linked || len(left.Ends()) > 0 || len(v.Invitations("ward")) > 0 || isFound(v.TokenByID(token.ID)) {
		t.Errorf("she keeps %q, and her link: %t", left.Ends(), linked)
	}
	if homes := left.Person.Homes; len(homes) != 1 || homes[0].ID != home.ID || len(left.Person.KeysIn) != 1 {
		t.Errorf("afterwards she has %+v", left.Person)
	}
	wantAccounts(t, r, lab, "guest:2")
	wantAccounts(t, r, class, "alice:1")
}

func TestARemovedPersonStaysOutUntilAnOperatorAdmitsThem(t *testing.T) {
	now := time.Now()
	r, ctx := siteWithRita(t, controltest.Options{Now: func() time.Time { return now }}), t.Context()
	granted(r.Control.People().RemovePerson(ctx, memberOperator, "Rita Lind", false))(t)
	_, err := r.Control.People().SetMember(ctx, managerAnn, "studio", api.MemberRequest{Who: "r7"})
	wantRefusalWith(t, err, "has removed this person")
	err = r.Control.ApplyProject(ctx, memberOperator, api.ProjectSpec{Name: "ward", Members: []api.Member{{Subject: "r7"}}}, false)
	wantRefusalWith(t, err, "vcnctl person admit")

	now = now.Add(model.PeopleLife + 48*time.Hour)
	r.Apply2(fsm.ClockAdvance{})
	if isFound(r.FSM.View().Person(ritaID)) {
		t.Error("her record is not erased")
	}
	_, err = r.Control.People().LogIn(ctx, ritasClaims, time.Hour)
	wantRefusalWith(t, err, "has removed you")

	granted(r.Control.People().AdmitPerson(ctx, memberOperator, "r7"))(t)
	granted(r.Control.People().LogIn(ctx, ritasClaims, time.Hour))(t)
	if got := fmt.Sprint(granted(r.Control.People().Person(memberOperator, "r7"))(t).Roles()); got != "[operator member of studio (by group staff)]" {
		t.Errorf("she is back as %s", got)
	}
}

func TestTheLastOperatorIsNotRemoved(t *testing.T) {
	r, ctx := siteWithRita(t, controltest.Options{}), t.Context()
	first := r.FSM.View().Tokens()
	granted(r.Control.CreateToken(ctx, operatorRita, api.TokenRequest{Kind: api.TokenOperator}))(t)
	for _, k := range first {
		r.Apply2(fsm.TokenRevoke{ID: k.ID})
	}
	for _, dryRun := range []bool{true, false} {
		_, err := r.Control.People().RemovePerson(ctx, operatorRita, "rita", dryRun)
		wantRefusalWith(t, err, "no other operator")
	}
	granted(r.Control.People().RemovePerson(ctx, operatorRita, "ben", false))(t)
	granted(r.Control.People().LogIn(ctx, fsm.Claims{Issuer: controltest.Issuer, Subject: "olga", Operator: true}, time.Hour))(t)
	granted(r.Control.People().RemovePerson(ctx, operatorRita, "rita", false))(t)
}

func TestAnUnverifiedAddressEndsNoAccountAndIsListed(t *testing.T) {
	r := staffed(t, controltest.Options{})
	r.Person("kim")
	lab := bookAs(t, r, managerAnn, api.User{Name: "ann"}, api.User{Name: "kim", Link: true, Person: api.Identity{Mail: "kim@example.org"}})
	removal := granted(r.Control.People().RemovePerson(t.Context(), memberOperator, "kim", false))(t)
	if kinds := remainderKinds(removal.Leaves); !slices.Equal(kinds, []string{"accounts:lab"}) {
		t.Errorf("%v remain", kinds)
	}
	wantAccounts(t, r, lab, "ann:1 kim:0")
}

func TestAPersonIsFoundByAnyNameAndOthersAreProposed(t *testing.T) {
	r := siteWithRita(t, controltest.Options{})
	for _, text := range []string{ritaID, "r7", "rita", "RITA@example.org", "rita lind"} {
		if p, err := r.Control.People().Person(memberOperator, text); err != nil || p.ID != ritaID || p.LastLogin.IsZero() {
			t.Errorf("%q is %+v: %v", text, p, err)
		}
	}
	granted(r.Control.People().LogIn(t.Context(), fsm.Claims{Issuer: controltest.Issuer, Subject: "r8", Name: "Rita Lind"}, time.Hour))(t)
	for text, want := range map[string]int{"Rita Lind": 2, "lind": 2, "rtia@example.org": 1, "nobody": 0} {
		_, err := r.Control.People().Person(memberOperator, text)
		if p, ok := errors.AsType[*api.Problem](err); !ok || len(p.Reasons) != want {
			t.Errorf("%q gets %+v, want %d candidates", text, p, want)
		}
	}
}

func TestPeopleDoNotLearnWhereAKeyIsInOtherProjects(t *testing.T) {
	r := staffed(t, controltest.Options{})
	bookAs(t, r, memberOperator, bob)
	stranger := r.Person("eve")
	r.Apply2(fsm.ProfileSet{Person: stranger, Keys: bob.Keys})
	own, whole := granted(r.Control.People().Person(caller.Caller{Person: stranger}, stranger))(t), granted(r.Control.People().Person(memberOperator, stranger))(t)
	if len(own.KeysIn) != 0 || len(whole.KeysIn) != 1 {
		t.Errorf("she sees %v, and an operator %v", own.KeysIn, whole.KeysIn)
	}
}
