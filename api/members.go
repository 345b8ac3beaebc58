package api

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Limits of a project's people.
const (
	MembersMax    = 5000 // who were added; rules give roles to any number
	GroupRulesMax = 100
	subjectMax    = 255 // as in OpenID Connect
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

// RoleHelpdesk narrows an operator's token. It may read the state of the whole site and enlarge homes.
const RoleHelpdesk ProjectRole = "helpdesk"

var projectRoles = []ProjectRole{RoleViewer, RoleMember, RoleManager}

// Includes reports whether a role may do all that another one may. An empty role includes none.
func (r ProjectRole) Includes(other ProjectRole) bool {
	rank := slices.Index(projectRoles, r)
	return rank >= 0 && rank >= slices.Index(projectRoles, other)
}

// Allows reports whether a token of this kind can have a role. Each kind can have none.
func (k TokenKind) Allows(r ProjectRole) bool {
	switch {
	case r == "":
		return true
	case k == TokenOperator:
		return r == RoleMetrics || r == RoleHelpdesk
	case k == TokenProject:
		return r == RoleMetrics || slices.Contains(projectRoles, r)
	}
	return false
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

// MemberRequest adds a person to a project, or changes what they are there.
type MemberRequest struct {
	Who     string      `json:"who" doc:"a person's id or subject, or the name or mail address of one person who has logged in. Any other text is the subject of somebody who has not"`
	Issuer  string      `json:"issuer,omitempty" doc:"with it, who is a subject of this issuer; default: the site's provider"`
	Role    ProjectRole `json:"role,omitempty" doc:"viewer, member or manager; default: the role that the person was added with, or member"`
	Budgets []Budget    `json:"budgets,omitzero" doc:"what the person may spend of the project's budgets. Left out: they stay"`
}

// ProjectMember is somebody who has a role in a project.
type ProjectMember struct {
	ID      string      `json:"id" doc:"of the person"`
	Issuer  string      `json:"issuer"`
	Subject string      `json:"subject"`
	Known   bool        `json:"known" doc:"the person has logged in"`
	Name    string      `json:"name,omitempty"`
	Mail    string      `json:"mail,omitempty"`
	Account string      `json:"account,omitempty" doc:"the account name in the person's profile"`
	Keys    int         `json:"keys" doc:"how many ssh keys the profile has"`
	Role    ProjectRole `json:"role,omitempty" doc:"the highest of added and of what rules give; absent once the person has none"`
	Added   ProjectRole `json:"added,omitempty" doc:"the role that the person was added with; absent if only a rule gives one"`
	Group   string      `json:"group,omitempty" doc:"the group whose rule gives the role"`
	Budgets []Budget    `json:"budgets,omitempty"`
	Lapses  time.Time   `json:"lapses,omitzero" doc:"when the role ends, unless the person logs in before"`
	Lapsed  time.Time   `json:"lapsed,omitzero" doc:"since when the added role gives nothing; it counts again from the person's next login"`
	Remains []Remainder `json:"remains,omitempty" doc:"only in the answer that removes the person or makes them a viewer: the access that vcn cannot end"`
	Leaves  []Leftover  `json:"leaves,omitempty" doc:"in the same answer: their homes, clusters, series and runs in the project"`
}

// Remainder is a way in that a former member may still have.
type Remainder struct {
	Kind  string   `json:"kind" enum:"accounts,links,codes,notify,root,tokens,invited"`
	Of    string   `json:"of" doc:"name of the cluster, the series or the project"`
	Names []string `json:"names,omitempty" doc:"of the accounts, tokens or people"`
	Text  string   `json:"text" doc:"for people: what remains, and how to end it"`
	Parts Text     `json:"parts,omitempty" doc:"text in typed parts; absent if it has only words and times"`
}

// RoleText returns the role for people, with the group that gives it.
func (m ProjectMember) RoleText() string {
	if !m.Lapsed.IsZero() && m.Added != "" {
		return string(m.Added) + " (lapsed until the next login)"
	}
	if m.Group != "" {
		return fmt.Sprintf("%s (by group %s)", m.Role, m.Group)
	}
	return string(m.Role)
}

// BudgetText returns the budgets for people.
func (m ProjectMember) BudgetText() string {
	texts := make([]string, len(m.Budgets))
	for i, b := range m.Budgets {
		texts[i] = b.String()
	}
	return strings.Join(texts, ", ")
}

// Validate checks what can be checked without the state.
func (r MemberRequest) Validate() []FieldError {
	var c checker
	c.word("who", r.Who, "a person's id, subject, name or mail address")
	c.oneLine("issuer", r.Issuer, subjectMax)
	c.role("role", r.Role)
	c.budgets("budgets", r.Budgets)
	return c.errs
}

func (c *checker) members(at string, list []Member) {
	if len(list) > MembersMax {
		c.bad(at, fmt.Sprintf("%d members", len(list)), fmt.Sprintf("at most %d; a rule for a group takes any number", MembersMax))
		return
	}
	for i, m := range list {
		at := fmt.Sprintf("%s[%d]", at, i)
		c.word(at+".subject", m.Subject, "the person's subject at the provider")
		c.oneLine(at+".issuer", m.Issuer, subjectMax)
		c.role(at+".role", m.Role)
		c.budgets(at+".budgets", m.Budgets)
	}
}

func (c *checker) groupRules(at string, list []GroupRule) {
	if len(list) > GroupRulesMax {
		c.bad(at, fmt.Sprintf("%d rules", len(list)), fmt.Sprintf("at most %d", GroupRulesMax))
		return
	}
	for i, g := range list {
		at := fmt.Sprintf("%s[%d]", at, i)
		c.word(at+".group", g.Group, "the name of a group at the provider")
		c.role(at+".role", g.Role)
	}
}

// word checks a name that a provider has given. want says what is wanted instead of none.
func (c *checker) word(field, text, want string) {
	if text == "" {
		c.bad(field, "", want)
	}
	c.oneLine(field, text, subjectMax)
}

func (c *checker) role(field string, r ProjectRole) {
	if r != "" && !slices.Contains(projectRoles, r) {
		c.bad(field, string(r), "viewer, member or manager")
	}
}

// HasProfileKeys reports whether the keys of an account follow a member's profile.
func (u User) HasProfileKeys() bool { return u.Member != "" && !u.OwnKeys }

// KeysAmong reports whether an account has keys, and all of them are in a list. Comments do not count. A key
// with options is in no list: the list's key would do more.
func (u User) KeysAmong(keys []string) bool {
	return len(u.Keys) > 0 && !slices.ContainsFunc(u.Keys, func(own string) bool {
		_, plain := cutKey(own)
		return !plain || !slices.ContainsFunc(keys, func(k string) bool { return SameKey(own, k) })
	})
}

// OwnAccount returns the account that a person's profile describes, as a specification names it. ok is
// false if the profile lacks the name or the keys.
func (m Me) OwnAccount() (u User, ok bool) {
	u.Name = m.Profile.Account
	if m.Operator { // who books for projects without being a member
		u.Keys = m.Profile.Keys
	}
	return u, u.Name != "" && len(m.Profile.Keys) > 0
}

// AccountOf returns the name of a person's account in a cluster, or else that of the first account.
func (s Spec) AccountOf(person string) string {
	if len(s.Users) == 0 {
		return ""
	}
	return s.Users[max(slices.IndexFunc(s.Users, func(u User) bool { return person != "" && u.Member == person }), 0)].Name
}
