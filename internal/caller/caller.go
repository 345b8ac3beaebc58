package caller

import (
	"cmp"
	"slices"
)

// Caller is whoever makes a request. Each request uses the fields that it needs.
type Caller struct {
	// Grants are the caller's roles. All rights come from them.
	Grants []Grant
	// Suspended has the reasons of the caller's projects that are suspended.
	Suspended map[string]string
	// Action is the action of the route that was called.
	Action Action
	// Project counts where a request names none. It gives no right.
	Project string
	// Token is the id of the token.
	Token string
	// Person is the id of the person who is logged in; empty for any other token.
	Person string
	// Link says that the token is a personal link. Token is then the id of its workspace.
	Link bool
	// Stale says that the token was checked without a leader, so it may have been revoked. Answers then have no secrets.
	Stale bool
	// Name tells people in events who it was.
	Name string
	// Key is the idempotency key. A repeated request with the same key returns what the first
	// one made. An empty key never repeats anything.
	Key string
}

// Grant is a role in a project. A role that holds everywhere needs no project.
type Grant struct {
	Role    Role
	Project string
}

// Site stands for the project of objects that have none, such as hosts and the rolls for everybody.
// Only roles that hold everywhere reach them.
const Site = ""

// May reports whether the caller may do an action to the objects of a project.
func (c Caller) May(a Action, project string) bool {
	for _, g := range c.Grants {
		r := roles[g.Role]
		if (r.everywhere || project != Site && project == g.Project && !c.Barred(a, project)) && slices.Contains(r.actions, a) {
			return true
		}
	}
	return false
}

// Barred reports whether the suspension of a project takes an action from the roles in it.
func (c Caller) Barred(a Action, project string) bool {
	return c.Suspended[project] != "" && !slices.Contains(whileSuspended, a)
}

// MaySomewhere reports whether there is a project in which the caller may do an action.
func (c Caller) MaySomewhere(a Action) bool {
	return slices.ContainsFunc(c.Grants, func(g Grant) bool { return c.May(a, g.Project) })
}

// Reaches reports whether the caller may do the action of its request in a project. It is the filter
// of all lists and look-ups.
func (c Caller) Reaches(project string) bool { return c.May(c.Action, project) }

// Sees reports whether an answer may name the objects of a project, whatever the request asks for.
func (c Caller) Sees(project string) bool { return c.May(Read, project) }

// Owner returns the id that owns what the caller makes: the person's, or else the token's.
func (c Caller) Owner() string { return cmp.Or(c.Person, c.Token) }

// WithKey returns the caller with the idempotency key of its request.
func (c Caller) WithKey(key string) Caller {
	c.Key = key
	return c
}
