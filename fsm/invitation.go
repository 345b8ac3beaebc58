package fsm

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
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

// Invitation is a link that works once.
type Invitation struct {
	Project, Name string
	Role          api.ProjectRole `json:",omitempty"`
	// Provider says that the link makes a member of whoever is logged in. Any other link logs its
	// holder in, as the person with the subject Project/Name.
	Provider bool `json:",omitempty"`
	Again    bool `json:",omitempty"` // that person exists, and keeps roles and profile
	Operator bool `json:",omitempty"` // an operator made the link
	Hash     []byte
	By       string
	Expires  time.Time
}

const tabInvitations table[Invitation] = "invitations"

var _ = registerTable(tabInvitations, schema[Invitation]{
	place: 24, since: 6,
	id: func(i *Invitation) string { return key(i.Project, i.Name) },
	indexes: []index[Invitation]{
		{"hash", func(i *Invitation) string { return key(hex.EncodeToString(i.Hash)) }},
		{"due", func(i *Invitation) string { return key(i.Expires, i.Project, i.Name) }},
	},
})

// Invitations returns the invitations of a project by name. Some may have expired.
func (v *View) Invitations(project string) []Invitation {
	return list(scan[Invitation](v.reader, tabInvitations, "id", key(project)))
}

// InvitationByHash returns the invitation whose code has a hash. It may have expired.
func (v *View) InvitationByHash(hash []byte) (Invitation, bool) {
	if i, ok := first[Invitation](v.reader, tabInvitations, "hash", key(hex.EncodeToString(hash))); ok {
		return *i, true
	}
	return Invitation{}, false
}

// Subject returns the subject of the person whom the link logs in.
func (i *Invitation) Subject() string { return i.Project + "/" + i.Name }

// checkInvitation is asked when a link is made, and again when it is used.
func (t *tx) checkInvitation(i *Invitation) error {
	if _, ok := t.project(i.Project); !ok {
		return fmt.Errorf("project %q: %w", i.Project, ErrNotFound)
	}
	if i.Provider {
		return nil
	}
	roles := all(scan[Member](t.reader, tabMembers, "person", key(PersonID(api.IssuerInvited, i.Subject()))))
	switch {
	case !i.Again && len(roles) > 0:
		return fmt.Errorf("%s: %w", i.Subject(), ErrHasRoles)
	case i.Again && len(roles) == 0:
		return fmt.Errorf("%s: %w", i.Subject(), ErrNoRole)
	case !i.Operator && slices.ContainsFunc(roles, func(m *Member) bool { return m.Project != i.Project }):
		return fmt.Errorf("%s has a role in another project: %w", i.Subject(), ErrElsewhere)
	}
	return nil
}

// endInvitations ends all invitations of a project.
func (t *tx) endInvitations(project string) {
	for _, i := range all(scan[Invitation](t.reader, tabInvitations, "id", key(project))) {
		t.del(tabInvitations, i)
	}
}
