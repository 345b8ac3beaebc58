package webui

import (
	"cmp"
	"net/http"

	"vcn/api"
)

// The methods below tell what a role allows in a project, such as booking. What a visitor may do with one cluster or
// volume is in the field May of that object.

// Helpdesk reports whether the visitor has the role helpdesk, and is no operator.
func (v *visit) Helpdesk() bool {
	return v.Token.Role == api.RoleHelpdesk || v.person().Helpdesk && !v.Operator()
}

// Supports reports whether the visitor may look at all people, hosts and projects, and enlarge homes.
func (v *visit) Supports() bool { return v.Operator() || v.Helpdesk() }

// SeesSite reports whether the visitor's lists are of all projects. Those of a helpdesk's person who is also a member
// are of that project.
func (v *visit) SeesSite() bool { return v.Operator() || v.Helpdesk() && len(v.person().Projects) == 0 }

// Searches reports whether a search could find anything for the visitor.
func (v *visit) Searches() bool { return !v.Waits() }

// role returns the visitor's role in a project that the visitor sees.
func (v *visit) role(project string) api.ProjectRole {
	if v.Me == nil {
		return cmp.Or(v.Token.Role, api.RoleMember)
	}
	for _, m := range v.Me.Projects {
		if m.Project == project {
			return m.Role
		}
	}
	return ""
}

// Acts reports whether the visitor has a role that may book in a project.
func (v *visit) Acts(project string) bool {
	return v.Operator() || v.role(project).Includes(api.RoleMember) && v.Suspension(project) == ""
}

// Suspension returns why a project is suspended. It is empty for an operator, whom that does not bind.
func (v *visit) Suspension(project string) string {
	for _, m := range v.person().Projects {
		if m.Project == project && !v.Operator() {
			return m.Suspended
		}
	}
	return v.Token.Suspended
}

// Manages reports whether the visitor may add and remove the members of a project.
func (v *visit) Manages(project string) bool {
	return v.Operator() || v.role(project).Includes(api.RoleManager) && v.Suspension(project) == ""
}

// Books reports whether there is a project for which the visitor may book.
func (v *visit) Books() bool { return v.Acts(v.Token.Project) }

// forMembers refuses a page that consists of actions.
func (v *visit) forMembers(project string) error {
	if why := v.Suspension(project); why != "" {
		return &api.Problem{Status: http.StatusForbidden, Code: api.CodeForbidden, Detail: "Project " + project + " is suspended: " + why, Next: "Ask an operator."}
	}
	if v.Helpdesk() && v.SeesSite() {
		return &api.Problem{Status: http.StatusForbidden, Code: api.CodeForbidden, Detail: "The helpdesk may not do this.", Next: "Ask a manager of the project, or an operator."}
	}
	return &api.Problem{Status: http.StatusForbidden, Code: api.CodeForbidden, Detail: "This needs the role member.", Next: "Ask a manager of the project for that role."}
}

// forOperators returns load for a page that consists of an operator's actions. The helpdesk could read what it shows.
func forOperators[B any](load func(*http.Request, *visit) (B, error)) func(*http.Request, *visit) (B, error) {
	return func(r *http.Request, v *visit) (none B, err error) {
		if v.Helpdesk() {
			return none, &api.Problem{Status: http.StatusForbidden, Code: api.CodeForbidden, Detail: "Only an operator may do this.", Next: "Ask an operator."}
		}
		return load(r, v)
	}
}

// person returns who visits. It is zero for a token that is nobody's session.
func (v *visit) person() api.Me {
	if v.Me == nil {
		return api.Me{}
	}
	return *v.Me
}
