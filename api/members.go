package api

import (
	"fmt"
	"slices"
)

// ProjectRole is what a person or a token may do in a project.
type ProjectRole string

// The roles in a project. Each may do all that the one before may do.
const (
	RoleViewer  ProjectRole = "viewer"
	RoleMember  ProjectRole = "member"
	RoleManager ProjectRole = "manager"
)

// RoleMetrics is a role of tokens alone. It may read metrics, and nothing else.
const RoleMetrics ProjectRole = "metrics"

var projectRoles = []ProjectRole{RoleViewer, RoleMember, RoleManager}

// Includes reports whether a role may do all that another one may. An empty role includes none.
func (r ProjectRole) Includes(other ProjectRole) bool {
	rank := slices.Index(projectRoles, r)
	return rank >= 0 && rank >= slices.Index(projectRoles, other)
}

// Allows reports whether a token of this kind can have a role. Each kind can have none.
func (k TokenKind) Allows(r ProjectRole) bool {
	return r == "" || k == TokenOperator && r == RoleMetrics || k == TokenProject && (r == RoleMetrics || slices.Contains(projectRoles, r))
}

// Member is a person in a project.
type Member struct {
	Issuer  string      `json:"issuer,omitempty" doc:"default: the site's provider"`
	Subject string      `json:"subject"`
	Role    ProjectRole `json:"role,omitempty" doc:"viewer, member or manager; default: member"`
	Budgets []Budget    `json:"budgets,omitempty" doc:"what this member may spend of the project's budgets"`
}

// GroupRule gives a role to the people in a group of the site's provider.
type GroupRule struct {
	Group string      `json:"group"`
	Role  ProjectRole `json:"role,omitempty" doc:"viewer, member or manager; default: member"`
}

func (c *checker) members(at string, list []Member) {
	for i, m := range list {
		c.budgets(fmt.Sprintf("%s[%d].budgets", at, i), m.Budgets)
	}
}

func (c *checker) groupRules(at string, list []GroupRule) {
	for i, g := range list {
		c.oneLine(fmt.Sprintf("%s[%d].group", at, i), g.Group, DescriptionMax)
	}
}
