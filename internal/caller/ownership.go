package caller

import (
	"slices"
	"strings"
)

// Ownership says whose a cluster, a series, a data volume or a request is.
type Ownership struct {
	Project string
	// Owner is the id of a person. Any other value, such as the id of a token, means that the object belongs to the
	// project's tokens and managers.
	Owner    string
	CoOwners []string // ids of people
	Shared   bool     // all members may mount and copy the volume
}

// PersonPrefix begins the id of each person.
const PersonPrefix = "p-"

// OfProject reports whether the object belongs to no person.
func (o Ownership) OfProject() bool { return !strings.HasPrefix(o.Owner, PersonPrefix) }

// reading are the actions for which the role decides alone.
var reading = []Action{Read, ReadPeople, ReadMetrics, ReadFeed}

// MayDo reports whether both the caller's role and the ownership of an object allow an action on it.
// docs/reference/rights.md has the resulting table.
func (c Caller) MayDo(a Action, o Ownership) bool { return c.May(a, o.Project) && c.Entitled(a, o) }

// Entitled is the rule of ownership. It reports whether a caller whose role allows an action may do it to this object.
func (c Caller) Entitled(a Action, o Ownership) bool {
	switch {
	case slices.Contains(reading, a), c.May(a, Site), c.May(ActAsOwner, o.Project):
		return true
	case a == MountVolume && o.Shared:
		return true
	case a == EraseVolume: // a token that has leaked must not destroy the backups, too
		return c.Person != "" && c.Controls(o)
	case a == NameCoOwners:
		return c.owns(o)
	}
	return c.Controls(o)
}

// Controls reports whether the caller is the object's owner or one of its co-owners. It does not look at roles.
func (c Caller) Controls(o Ownership) bool {
	return c.owns(o) || c.Person != "" && slices.Contains(o.CoOwners, c.Person)
}

func (c Caller) owns(o Ownership) bool {
	if c.Person == "" {
		return o.OfProject() && !c.Link
	}
	return c.Person == o.Owner
}
