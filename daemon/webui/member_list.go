package webui

import (
	"cmp"
	"net/url"
	"slices"
	"time"

	"vcn/api"
)

// rolesByRank has the roles of a project, the highest first.
var rolesByRank = []api.ProjectRole{api.RoleManager, api.RoleMember, api.RoleViewer}

// memberTable returns the list of a project's members. A manager's has a column for actions.
func memberTable(project string, manages bool) *listTable[api.ProjectMember] {
	byRank := func(a, b api.ProjectMember) int {
		return slices.Index(rolesByRank, cmp.Or(a.Role, api.RoleViewer)) - slices.Index(rolesByRank, cmp.Or(b.Role, api.RoleViewer))
	}
	name := textColumn("name", "Person", func(m api.ProjectMember) string { return cmp.Or(m.Name, m.Mail, m.Subject) })
	t := &listTable[api.ProjectMember]{Path: "/projects/" + url.PathEscape(project), Anchor: "#members", Noun: "member", SearchHint: "Name, mail or account", defaultSort: "role",
		searched: func(m api.ProjectMember) []string { return []string{m.Name, m.Mail, m.Subject, m.Account} },
		Columns: []tableColumn[api.ProjectMember]{
			name,
			{Key: "role", Head: "Role", compare: func(a, b api.ProjectMember) int { return cmp.Or(byRank(a, b), name.compare(a, b)) }},
			textColumn("account", "Account", func(m api.ProjectMember) string { return m.Account }),
			textColumn("budget", "Budget", api.ProjectMember.BudgetText),
		},
		Filters: []tableFilter[api.ProjectMember]{{Name: "role", Label: "Role", Choices: roleChoices(),
			passes: func(m api.ProjectMember, role string) bool { return string(m.Role) == role }}}}
	if manages {
		t.Columns = append(t.Columns, tableColumn[api.ProjectMember]{Head: "Actions"})
	}
	return t
}

func roleChoices() []choice {
	choices := []choice{{"", "Any"}}
	for _, role := range rolesByRank {
		choices = append(choices, choice{string(role), string(role)})
	}
	return choices
}

// peopleTable returns the list of all people of the site.
func peopleTable(projects []api.Project) *listTable[api.Person] {
	projectsOf := func(p api.Person) (names []string) {
		for _, m := range p.Projects {
			names = append(names, m.Project)
		}
		return names
	}
	hasRole := func(p api.Person, role string) bool {
		return slices.ContainsFunc(p.Projects, func(m api.PersonRole) bool { return string(m.Role) == role })
	}
	lastLogin := timeColumn("login", "Last login", func(p api.Person) time.Time { return p.LastLogin })
	lastLogin.largestFirst = true
	return &listTable[api.Person]{Path: "/people", Noun: "person", SearchHint: "Name, mail or account", defaultSort: "name",
		searched: func(p api.Person) []string { return []string{p.Name, p.Mail, p.Subject, p.Account} },
		Columns: []tableColumn[api.Person]{
			textColumn("name", "Person", func(p api.Person) string { return cmp.Or(p.Name, p.Shown()) }),
			textColumn("mail", "Mail", func(p api.Person) string { return p.Mail }),
			{Key: "roles", Head: "Roles", compare: func(a, b api.Person) int { return slices.Compare(a.Roles(), b.Roles()) }},
			lastLogin,
		},
		Filters: []tableFilter[api.Person]{projectFilter(projects, projectsOf), {Name: "role", Label: "Role", Choices: roleChoices(), passes: hasRole}}}
}
