package fsm

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// InvitationsMax bounds the unused invitations of one project.
const InvitationsMax = 1000

// Refusals of invitations.
var (
	// ErrHasRoles: the link would make a new person, and somebody with a role has the name.
	ErrHasRoles = errors.New("somebody with this name has a role already")
	// ErrNoRole: the link would let a person in again who has no role.
	ErrNoRole = errors.New("nobody with this name has a role")
	// ErrElsewhere: a manager could become a person with rights in another project.
	ErrElsewhere = errors.New("a person whom a manager's link lets in can be in that project only")
)

const tabInvitations table[model.Invitation] = "invitations"

var _ = registerTable(tabInvitations, schema[model.Invitation]{
	place: 24, since: 6,
	id: func(i *model.Invitation) string { return key(i.Project, i.Name) },
	indexes: []index[model.Invitation]{
		{"hash", func(i *model.Invitation) string { return key(hex.EncodeToString(i.Hash)) }},
		{"maker", func(i *model.Invitation) string {
			if i.Maker == "" {
				return ""
			}
			return key(i.Maker, i.Project, i.Name)
		}},
		{"due", func(i *model.Invitation) string { return key(i.Expires, i.Project, i.Name) }},
	},
})

// Invitations returns the invitations of a project by name. Some may have expired.
func (v *View) Invitations(project string) []model.Invitation {
	return list(scan[model.Invitation](v.reader, tabInvitations, "id", key(project)))
}

// InvitationByHash returns the invitation whose code has a hash. It may have expired.
func (v *View) InvitationByHash(hash []byte) (model.Invitation, bool) {
	if i, ok := first[model.Invitation](v.reader, tabInvitations, "hash", key(hex.EncodeToString(hash))); ok {
		return *i, true
	}
	return model.Invitation{}, false
}

// checkInvitation is asked when a link is made, and again when it is used.
func (t *tx) checkInvitation(i *model.Invitation) error {
	if _, ok := t.project(i.Project); !ok {
		return fmt.Errorf("project %q: %w", i.Project, ErrNotFound)
	}
	if i.Maker != "" && t.Standing(i.Project, i.Maker).Role != api.RoleManager {
		return fmt.Errorf("%w %s in project %s", ErrRole, api.RoleManager, i.Project)
	}
	if err := t.checkNotRemoved(i.Author, "the maker of the link"); err != nil || i.Provider {
		return err
	}
	if err := t.checkNotRemoved(PersonID(api.IssuerInvited, i.Subject()), i.Subject()); err != nil {
		return err
	}
	roles := all(scan[model.Member](t.reader, tabMembers, "person", key(PersonID(api.IssuerInvited, i.Subject()))))
	switch {
	case !i.Again && len(roles) > 0:
		return fmt.Errorf("%s: %w", i.Subject(), ErrHasRoles)
	case i.Again && len(roles) == 0:
		return fmt.Errorf("%s: %w", i.Subject(), ErrNoRole)
	case !i.Operator && slices.ContainsFunc(roles, func(m *model.Member) bool { return m.Project != i.Project }):
		return fmt.Errorf("%s has a role in another project: %w", i.Subject(), ErrElsewhere)
	}
	return nil
}

// endInvitations ends all invitations of a project.
func (t *tx) endInvitations(project string) {
	for _, i := range all(scan[model.Invitation](t.reader, tabInvitations, "id", key(project))) {
		t.del(tabInvitations, i)
	}
}
