package fsm

import (
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

func TestACommandRevokesAccessOnlyIfSomethingIsNoLongerAllowed(t *testing.T) {
	w := linkedCourse(t)
	var last Applied
	w.f.SetWitness(func(a Applied) { last = a })
	check := func(what string, cmd Command, want bool) {
		t.Helper()
		w.must(cmd)
		if last.RevokesAccess() != want {
			t.Errorf("%s: revokes access is %t, by %+v", what, !want, last.AccessChanges())
		}
	}
	project := func(p model.Project) Command {
		old, _ := w.f.View().Project("ward")
		p.Name = "ward"
		return ProjectSet{Project: p, Was: old.Modified}
	}
	member := func(role api.ProjectRole) Command {
		return MemberSet{Member: model.Member{Project: "ward", Person: "p-1", Role: role}}
	}
	keys := func(keys ...string) Command {
		return AccountKeysSet{Course: "s", Holder: HolderOf(linkedBen), Keys: keys}
	}
	check("a new project", project(model.Project{}), false)
	check("closing", project(model.Project{Reach: []string{"192.0.2.7"}}), true)
	check("wider rules", project(model.Project{Reach: []string{"192.0.2.0/24"}}), false)
	check("other rules", project(model.Project{Reach: []string{"198.51.100.0/24"}}), true)
	check("a suspension", project(model.Project{Suspended: "abuse"}), true)
	check("its end", project(model.Project{}), false)
	check("a new member", member(api.RoleMember), false)
	check("a higher role", member(api.RoleManager), false)
	check("a lower role", member(api.RoleViewer), true)
	check("a removed member", member(""), true)
	check("a removed project", ProjectRemove{Name: "ward"}, true)
	check("more keys", keys("k1", "k2"), false)
	check("fewer keys", keys("k2"), true)
	check("a mailed link", LinksChange{Course: "s", Mail: []string{"anna"}}, false)
	check("a replaced link", LinksChange{Course: "s", Replace: w.newLinks("anna")}, true)
}
