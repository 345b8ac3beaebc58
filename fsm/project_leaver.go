package fsm

import (
	"vcn/api"
	"vcn/internal/caller"
)

// HasLeft reports whether an owner is a person who is neither a member or manager of a project, nor an operator.
func (r reader) HasLeft(project, owner string) bool {
	if (caller.Ownership{Owner: owner}).OfProject() {
		return false
	}
	s := r.Standing(project, owner)
	return !s.Role.Includes(api.RoleMember) && !s.Person.Operator
}
