package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// SessionBegin logs a person in: by the provider's word, or by another session of theirs. It writes
// no event, because the logins of a large site would push out all other events.
type SessionBegin struct {
	Session model.Session
	Claims  *Claims `json:",omitempty"`
	// From is the session that has confirmed this one. Both end at the same time, so that nobody
	// stays logged in without asking the provider again.
	From    string `json:",omitempty"`
	Account string `json:",omitempty"` // for a profile without an account name
}

// Claims are what the provider says of a person.
type Claims struct {
	Issuer, Subject string
	Name, Mail      string
	Groups          []string
	Operator        bool
	MailVerified    bool          // the provider has said so
	GroupsFor       time.Duration `json:",omitempty"` // how long the groups count; default: groupsLife
	GroupsWithheld  bool          `json:",omitempty"`
	ACR             string        `json:",omitempty"` // of this login; the session keeps it
}

// SessionEnd ends one session of a person, or all of them if ID is empty. Ending none is no error.
type SessionEnd struct {
	Person string
	ID     string `json:",omitempty"`
}

var (
	_ = register[SessionBegin](TypeSessionBegin)
	_ = register[SessionEnd](TypeSessionEnd)
)

func (c SessionBegin) apply(t *tx) error {
	s := c.Session
	if c.Claims != nil {
		if err := t.believe(*c.Claims, s.Expires); err != nil {
			return err
		}
		s.Person = PersonID(c.Claims.Issuer, c.Claims.Subject)
		s.ACR = clip(c.Claims.ACR)
		t.nameAccount(s.Person, c.Account)
		return t.logIn(s)
	}
	from, ok := first[model.Session](t.reader, tabSessions, "id", key(c.From))
	if !ok || !from.Expires.After(t.now) {
		return fmt.Errorf("session %q: %w", c.From, ErrNotFound)
	}
	s.Person, s.Expires, s.ACR = from.Person, from.Expires, from.ACR
	return t.addSession(s)
}

// logIn begins the session of a login at the provider, or by an invitation.
func (t *tx) logIn(s model.Session) error {
	if err := cmp.Or(t.checkNotRemoved(s.Person, "login"), t.addSession(s)); err != nil {
		return err
	}
	t.noteLogin(s.Person)
	return nil
}

// believe writes claims into the row of their person. The profile stays. The groups count at least until the session ends.
func (t *tx) believe(c Claims, sessionEnd time.Time) error {
	switch {
	case c.Issuer == "" || c.Issuer == api.IssuerInvited || c.Issuer != clip(c.Issuer):
		return invalid("issuer %.100q", c.Issuer)
	case c.Subject == "" || c.Subject != clip(c.Subject):
		return invalid("subject %.100q: want 1 to %d bytes", c.Subject, model.MessageBytesMax)
	case len(c.Groups) > GroupsMax:
		return invalid("%d groups: want at most %d", len(c.Groups), GroupsMax)
	}
	for _, g := range c.Groups {
		if g != clip(g) {
			return invalid("group %.100q: want at most %d bytes", g, model.MessageBytesMax)
		}
	}
	t.keepDefault(PersonID(c.Issuer, c.Subject))
	p := t.personOf(c.Issuer, c.Subject)
	p.Name, p.Mail, p.Operator = clip(c.Name), clip(c.Mail), c.Operator
	p.MailVerified = c.MailVerified && p.Mail == c.Mail
	p.Groups = slices.Compact(slices.Sorted(slices.Values(c.Groups)))
	p.GroupsUntil, p.GroupsWithheld = time.Time{}, c.GroupsWithheld
	if t.has(groupExpiry) && len(p.Groups) > 0 {
		p.GroupsUntil = t.now.Add(max(cmp.Or(c.GroupsFor, groupsLife), sessionEnd.Sub(t.now)))
	}
	t.putPerson(p)
	return nil
}

func (c SessionEnd) apply(t *tx) error {
	if c.ID == "" {
		t.endSessions(c.Person)
	} else if s, ok := first[model.Session](t.reader, tabSessions, "id", key(c.ID)); ok && s.Person == c.Person {
		t.del(tabSessions, s)
	}
	return nil
}
