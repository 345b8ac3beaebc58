package fsm

import (
	"errors"
	"fmt"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

var annID = PersonID(testIssuer, "ann")

// comesWith logs a person in who is in some groups.
func (w *world) comesWith(subject string, groups ...string) {
	w.t.Helper()
	w.must(SessionBegin{Session: model.Session{ID: fmt.Sprint(api.SessionPrefix, len(w.log)), Hash: make([]byte, 32), Expires: w.now.Add(time.Hour)},
		Claims: &Claims{Issuer: testIssuer, Subject: subject, Groups: groups}})
}

// staff sets the rules and the members of a project.
func (w *world) staff(project string, rules []api.GroupRule, members ...model.Member) {
	w.t.Helper()
	was, _ := w.f.View().Project(project)
	for i := range members {
		members[i].Project = project
	}
	w.must(ProjectSet{Project: model.Project{Name: project, Groups: rules}, Members: members, SetMembers: true, Was: was.Modified})
}

func TestAPersonHasTheHighestRoleThatMembershipOrARuleGives(t *testing.T) {
	w := formed(t)
	w.comesWith("ann", "staff", "all")
	w.staff("added", nil, model.Member{Person: annID})
	w.staff("both", []api.GroupRule{{Group: "all", Role: api.RoleViewer}}, model.Member{Person: annID, Role: api.RoleManager})
	w.staff("other", []api.GroupRule{{Group: "guests"}}, model.Member{Person: "ben"})
	w.staff("raised", []api.GroupRule{{Group: "staff"}}, model.Member{Person: annID, Role: api.RoleViewer})
	w.staff("ruled", []api.GroupRule{{Group: "staff", Role: api.RoleManager}, {Group: "all", Role: api.RoleViewer}})
	got := ""
	for _, m := range w.f.View().RolesOf(annID) {
		got += fmt.Sprintf("%s:%s ", m.Project, m.Role)
		if one := w.f.View().RoleIn(m.Project, annID); one != m.Role {
			t.Errorf("RoleIn(%s) is %q, and RolesOf says %q", m.Project, one, m.Role)
		}
	}
	if want := "added:member both:manager raised:member ruled:manager "; got != want {
		t.Errorf("roles are %q, want %q", got, want)
	}
}

func TestATokenEndsWhenItsMakerLosesTheRole(t *testing.T) {
	heads := []api.GroupRule{{Group: "heads", Role: api.RoleManager}}
	for name, c := range map[string]struct {
		happens func(*world)
		left    string
	}{
		"the person is added as well": {func(w *world) { w.staff("studio", nil, model.Member{Person: annID, Role: api.RoleManager}) }, "project feed "},
		"the person becomes a member": {func(w *world) { w.staff("studio", nil, model.Member{Person: annID}) }, "feed "},
		"the rule goes":               {func(w *world) { w.staff("studio", nil) }, ""},
		"the person leaves the group": {func(w *world) { w.comesWith("ann") }, ""},
	} {
		w := formed(t)
		w.comesWith("ann", "heads")
		w.staff("studio", heads)
		token := func(kind api.TokenKind) TokenCreate {
			return TokenCreate{Token: model.Token{ID: string(kind), Kind: kind, Project: "studio", Maker: annID, Hash: make([]byte, 32), Expires: w.now.Add(time.Hour)}}
		}
		w.must(token(api.TokenProject))
		w.must(token(api.TokenFeed))
		c.happens(w)
		left := ""
		for _, kind := range []api.TokenKind{api.TokenProject, api.TokenFeed} {
			if _, ok := w.f.View().TokenByID(string(kind)); ok {
				left += string(kind) + " "
			} else if err := w.do(token(kind)).Err; !errors.Is(err, ErrRole) {
				t.Errorf("%s: a new %s token: %v, want ErrRole", name, kind, err)
			}
		}
		if left != c.left {
			t.Errorf("%s: the tokens %q are left, want %q", name, left, c.left)
		}
	}
}
