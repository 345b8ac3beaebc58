package fsm

import (
	"cmp"
	"maps"
	"slices"

	"vcn/api"
)

// A person's role in a project is the highest of those that these rows give:
//
//	Member                           somebody has added the person
//	Project.Groups × Person.Groups   a rule names one of the person's groups
//
// Many commands write these rows. followRoles runs after each of them, so none can forget what
// depends on a role.

// RolesOf returns a person's role in each of their projects, by project.
func (v *View) RolesOf(person string) []Member {
	added := list(scan[Member](v.reader, tabMembers, "person", key(person)))
	p, ok := first[Person](v.reader, tabPeople, "id", key(person))
	if !ok || len(p.Groups) == 0 {
		return added
	}
	roles := map[string]Member{}
	for _, m := range added {
		roles[m.Project] = m
	}
	for project := range scan[Project](v.reader, tabProjects, "id", "") {
		if rule, ok := project.ruleFor(p); ok && !roles[project.Name].Role.Includes(rule.Role) {
			m := roles[project.Name]
			m.Project, m.Person, m.Role = project.Name, person, rule.Role
			roles[project.Name] = m
		}
	}
	return slices.SortedFunc(maps.Values(roles), func(a, b Member) int { return cmp.Compare(a.Project, b.Project) })
}

// RoleIn returns a person's role in a project. It is empty if the person has none.
func (v *View) RoleIn(project, person string) api.ProjectRole {
	return v.standing(project, person).Role
}

// ruleFor returns the rule that gives a person the highest role.
func (p *Project) ruleFor(person *Person) (best api.GroupRule, ok bool) {
	for _, rule := range p.Groups {
		rule.Role = cmp.Or(rule.Role, api.RoleMember)
		if !best.Role.Includes(rule.Role) && slices.Contains(person.Groups, rule.Group) {
			best, ok = rule, true
		}
	}
	return best, ok
}

// followRoles ends the tokens whose makers have lost their role by the writes of a command, and notes
// that accounts may be behind.
func (t *tx) followRoles() {
	var makers []string // prefixes in the index of tokens by maker
	for _, w := range t.writes {
		if movesAccounts(w) {
			t.state.MembersIndex = t.index
		}
		switch row := cmp.Or(w.old, w.row).(type) {
		case *Member:
			makers = append(makers, key(row.Person))
		case *Person:
			makers = append(makers, key(row.ID))
		case *Project:
			if len(row.Groups) > 0 {
				makers = append(makers, "")
			}
		}
	}
	for _, prefix := range makers {
		for _, k := range all(scan[Token](t.reader, tabTokens, "maker", prefix)) {
			if !t.backed(k) {
				t.del(tabTokens, k)
				t.eventOf(k.Project, "", "", "token.revoked", "%s token %s has ended: the person who made it has lost the role %s", k.Kind, k.ID, k.makerRole())
			}
		}
	}
}

// makerRole returns the role that a person needs to make a token.
func (k *Token) makerRole() api.ProjectRole {
	if k.Kind == api.TokenFeed {
		return api.RoleMember
	}
	return api.RoleManager
}

// backed reports whether the person who made a token could still make it. It is true if no person did.
func (r reader) backed(k *Token) bool {
	return k.Maker == "" || r.standing(k.Project, k.Maker).Role.Includes(k.makerRole())
}

func tokenByMaker(k *Token) string {
	if k.Maker == "" {
		return ""
	}
	return key(k.Maker, k.ID)
}

// Operates reports whether a token has all rights of an operator.
func (k Token) Operates() bool { return k.Kind == api.TokenOperator && k.Role == "" }

// Shown returns a token as the API shows it.
func (k Token) Shown() api.Token {
	if k.Kind == api.TokenProject {
		k.Role = cmp.Or(k.Role, api.RoleMember)
	}
	return api.Token{ID: k.ID, Kind: k.Kind, Project: k.Project, Note: k.Note, Created: k.Created, Expires: k.Expires, Role: k.Role, Maker: k.Maker}
}
