package fsm

import (
	"cmp"
	"encoding/hex"
	"fmt"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// InvitationSet makes an invitation, which replaces that of the same name. With Revoke it ends that one.
type InvitationSet struct {
	Invitation model.Invitation
	Revoke     bool `json:",omitempty"`
}

// InvitationAccept uses an invitation up. One with Provider takes the Person who is logged in, and
// any other takes the Session to begin.
type InvitationAccept struct {
	Hash    []byte
	Person  string         `json:",omitempty"`
	Session *model.Session `json:",omitempty"`
	Account string         `json:",omitempty"` // for a profile without an account name
}

var (
	_ = register[InvitationSet](TypeInvitationSet)
	_ = register[InvitationAccept](TypeInvitationAccept)
)

func (c InvitationSet) apply(t *tx) error {
	i := c.Invitation
	old, had := first[model.Invitation](t.reader, tabInvitations, "id", key(i.Project, i.Name))
	if had {
		t.del(tabInvitations, old)
	}
	if c.Revoke {
		if !had {
			return fmt.Errorf("invitation of %q: %w", i.Name, ErrNotFound)
		}
		t.emitForProject(i.Project, event.InvitationRevoked{Project: i.Project, Person: i.Name, By: actorOf(i.By)})
		return nil
	}
	if errs := (api.InvitationRequest{Name: i.Name, Role: i.Role, Again: i.Again}).Validate(); len(errs) > 0 {
		return invalid("%s", errs[0])
	}
	switch _, dup := first[model.Invitation](t.reader, tabInvitations, "hash", key(hex.EncodeToString(i.Hash))); {
	case len(i.Hash) != 32 || dup:
		return invalid("hash of an invitation: want a new SHA-256")
	case i.Again == (i.Role != "") || i.Again && i.Provider:
		return invalid("an invitation gives a role, or it lets an invited person in again")
	case !i.Expires.After(t.now) || i.Expires.After(t.now.Add(model.HorizonMax)):
		return invalid("expiry %s of an invitation: want a time ahead", i.Expires)
	}
	if err := t.checkInvitation(&i); err != nil {
		return err
	}
	t.sweepInvitations(i.Project)
	if n := len(all(scan[model.Invitation](t.reader, tabInvitations, "id", key(i.Project)))); n >= InvitationsMax {
		return fmt.Errorf("project %s has %d invitations that nobody has used: %w", i.Project, n, ErrTooLarge)
	}
	i.By, i.Expires = clip(i.By), i.Expires.UTC()
	t.put(tabInvitations, &i)
	t.emitForProject(i.Project, event.InvitationCreated{Project: i.Project, Person: i.Name, Role: i.Role, Again: i.Again, By: actorOf(i.By)})
	return nil
}

func (c InvitationAccept) apply(t *tx) error {
	i, ok := first[model.Invitation](t.reader, tabInvitations, "hash", key(hex.EncodeToString(c.Hash)))
	if !ok || !i.Expires.After(t.now) {
		return fmt.Errorf("invitation: %w", ErrNotFound)
	}
	if err := t.checkInvitation(i); err != nil {
		return err
	}
	t.del(tabInvitations, i)
	p, known := first[model.Person](t.reader, tabPeople, "id", key(c.Person))
	switch {
	case !i.Provider && c.Session != nil:
		var err error
		if p, err = t.letIn(i, *c.Session); err != nil {
			return err
		}
	case !i.Provider || !known:
		return invalid("the invitation of %s is for another way to log in", i.Name)
	}
	t.emitForProject(i.Project, event.InvitationAccepted{Project: i.Project, Person: i.Name, By: actorOf(p.Shown())})
	t.nameAccount(p.ID, c.Account)
	t.noteUsedLink(p.ID, i)
	if i.Again {
		return nil
	}
	return t.raiseMember(i.Project, p.ID, i.Role)
}

// letIn logs the holder of a link in. Whoever was this person before is logged out.
func (t *tx) letIn(i *model.Invitation, s model.Session) (*model.Person, error) {
	p := t.personOf(api.IssuerInvited, i.Subject())
	if !i.Again { // a former member of this name may be somebody else
		p.Name, p.Account, p.Keys, p.Only = clip(i.Shown), "", nil, ""
		p.UsedLinks = nil
	}
	if p.Name = cmp.Or(p.Name, i.Name); !i.Operator {
		p.Only = i.Project
	}
	t.putPerson(p)
	t.endSessions(p.ID)
	s.Person = p.ID
	return &p, t.logIn(s)
}

// raiseMember gives a person a role in a project, unless they were added with a higher one.
func (t *tx) raiseMember(project, person string, role api.ProjectRole) error {
	m := model.Member{Project: project, Person: person}
	if old, ok := first[model.Member](t.reader, tabMembers, "id", key(project, person)); ok {
		if m = *old; m.Role == api.RoleManager || role == api.RoleViewer {
			return nil
		}
	}
	if err := t.mayJoin(person, project); err != nil {
		return err
	}
	m.Role = role
	t.keepDefault(person)
	t.put(tabMembers, &m)
	return nil
}
