package httpapi

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"

	"vcn/api"
	"vcn/internal/caller"
)

// projectRoles gives each role of the API its row in the table of rights.
var projectRoles = map[api.ProjectRole]caller.Role{
	api.RoleMetrics: caller.MetricsReader,
	api.RoleViewer:  caller.Viewer,
	api.RoleMember:  caller.Member,
	api.RoleManager: caller.Manager,
}

// siteRoles is projectRoles for the roles that an operator's token can be narrowed to. An unknown role gives no right.
var siteRoles = map[api.ProjectRole]caller.Role{
	api.RoleMetrics:  caller.SiteMetricsReader,
	api.RoleHelpdesk: caller.Helpdesk,
}

// grantOf returns the grant of a role in a project. An unknown role gives no right.
func grantOf(role api.ProjectRole, project string) caller.Grant {
	return caller.Grant{Role: projectRoles[role], Project: project}
}

// tokenGrants returns the roles of a token.
func tokenGrants(b bearer) []caller.Grant {
	switch {
	case b.Person != "":
		return personGrants(b)
	case b.Kind == api.TokenProject:
		return []caller.Grant{grantOf(cmp.Or(b.Role, api.RoleMember), b.Project)}
	case b.Role != "":
		return []caller.Grant{{Role: siteRoles[b.Role]}}
	}
	for _, t := range tokenRoles {
		if t.kind == b.Kind {
			return []caller.Grant{{Role: t.role, Project: b.Project}}
		}
	}
	return nil
}

// personGrants returns the roles of a person.
func personGrants(b bearer) []caller.Grant {
	grants := []caller.Grant{{Role: caller.Person}}
	if b.Kind == api.TokenOperator {
		grants = append(grants, caller.Grant{Role: caller.Operator})
	}
	if b.Helpdesk {
		grants = append(grants, caller.Grant{Role: caller.Helpdesk})
	}
	for _, m := range b.Roles {
		grants = append(grants, grantOf(m.Role, m.Project))
	}
	return grants
}

// roleFor returns the least role in a project that may do an action. It is empty if none may.
func roleFor(action caller.Action) api.ProjectRole {
	for _, role := range []api.ProjectRole{api.RoleViewer, api.RoleMember, api.RoleManager} {
		if projectRoles[role].Has(action) {
			return role
		}
	}
	return ""
}

// needsRole refuses a caller whose role is too low for the action of its request. project is empty if
// the role is too low in every project.
func needsRole(who caller.Caller, project string) *api.Problem {
	for _, name := range slices.Sorted(maps.Keys(who.Suspended)) {
		if (project == "" || project == name) && who.Barred(who.Action, name) {
			return newProblem(http.StatusForbidden, api.CodeForbidden, fmt.Sprintf("project %s is suspended: %s", name, who.Suspended[name]),
				"it may only read and release; ask an operator")
		}
	}
	role, in := roleFor(who.Action), ""
	if role == "" {
		return newProblem(http.StatusForbidden, api.CodeForbidden, "only an operator may do this", "ask an operator")
	}
	if project != "" {
		in = " in project " + project
	}
	return newProblem(http.StatusForbidden, api.CodeForbidden, fmt.Sprintf("this needs the role %s%s", role, in),
		"ask a manager of the project, or an operator, for that role or for a token that has it")
}
