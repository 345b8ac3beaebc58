package fsm

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// A link that no longer works still says whose it was. The record of a person has the last links that they have used,
// and an invitation that has expired stays until its erasure, or until its project needs the room.

// usedLinksMax bounds the links in the record of one person.
const usedLinksMax = 5

// noteUsedLink adds an invitation to the record of the person who has used it.
func (t *tx) noteUsedLink(person string, i *model.Invitation) {
	if !t.has(pastInvitations) {
		return
	}
	p, _ := get(t.reader, tabPeople, key(person))
	kept := p.UsedLinks[max(len(p.UsedLinks)+1-usedLinksMax, 0):]
	p.UsedLinks = append(slices.Clip(kept), model.UsedLink{Project: i.Project, Hash: i.Hash, Used: t.now})
	t.putPerson(p)
}

// sweepInvitations removes expired invitations before a project gets a new one.
func (t *tx) sweepInvitations(project string) {
	if !t.has(pastInvitations) {
		sweep(t, tabInvitations, func(i *model.Invitation) time.Time { return i.Expires })
		return
	}
	if rows := all(scan(t.reader, tabInvitations, "id", key(project))); len(rows) >= InvitationsMax {
		for _, i := range rows {
			if !i.Expires.After(t.now) {
				t.del(tabInvitations, i)
			}
		}
	}
}

// HolderOfLink returns the person who has used the link with a hash, or for whom it was made, and its project.
func (v *View) HolderOfLink(hash []byte) (p model.Person, project string, ok bool) {
	if i, unused := v.InvitationByHash(hash); unused {
		return v.invitee(&i, v.peopleByAddress()), i.Project, true
	}
	for p := range v.EachPerson() {
		for _, link := range p.UsedLinks {
			if bytes.Equal(link.Hash, hash) {
				return *p, link.Project, true
			}
		}
	}
	return model.Person{}, "", false
}

// PeopleAndInvitees returns AllPeople, and after them those of whom the site has only an invitation.
func (v *View) PeopleAndInvitees() []model.Person {
	people, byAddress, listed := v.AllPeople(), v.peopleByAddress(), map[string]bool{}
	for _, p := range people {
		listed[p.ID] = true
	}
	for i := range scan(v.reader, tabInvitations, "id", "") {
		if p := v.invitee(i, byAddress); !listed[p.ID] {
			people = append(people, p)
		}
	}
	return people
}

// InvitationsFor returns the unused invitations that are for a person. Some may have expired.
func (v *View) InvitationsFor(p *model.Person) (invitations []model.Invitation) {
	for i := range scan(v.reader, tabInvitations, "id", "") {
		if PersonID(api.IssuerInvited, i.Subject()) == p.ID || p.HasAddress(i.Name) {
			invitations = append(invitations, *i)
		}
	}
	return invitations
}

// peopleByAddress returns the people whose addresses are verified, by these in small letters, as invitations have them.
func (v *View) peopleByAddress() map[string]*model.Person {
	people := map[string]*model.Person{}
	for p := range v.EachPerson() {
		if address := strings.ToLower(p.Mail); p.HasAddress(address) {
			people[address] = p
		}
	}
	return people
}

// invitee returns the person whom an invitation is for. One who has never logged in has no time Created.
func (v *View) invitee(i *model.Invitation, byAddress map[string]*model.Person) model.Person {
	if p, known := byAddress[i.Name]; known && i.Provider {
		return *p
	}
	id := PersonID(api.IssuerInvited, i.Subject())
	if p, known := v.Person(id); known {
		return p
	}
	return model.Person{ID: id, Issuer: api.IssuerInvited, Subject: i.Subject(), Name: cmp.Or(i.Shown, i.Name)}
}
