package fsm

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// LinksChange makes, replaces, revokes and mails the personal links of a course: all of it or nothing.
// The state decides what exists already, so two equal requests at once do what one does.
type LinksChange struct {
	Course  string
	Make    []NewLink `json:",omitempty"` // an account that has a link, or a revoked one, keeps it
	Replace []NewLink `json:",omitempty"`
	Revoke  []string  `json:",omitempty"` // accounts
	// Mail names the accounts whose links are mailed, if they have an address. A link that was mailed
	// or used is mailed only with Again.
	Mail  []string `json:",omitempty"`
	Again bool     `json:",omitempty"`
	By    string
}

// NewLink is the code for an account.
type NewLink struct{ Account, Code string }

// LinkMailsMax bounds the mails of links that one project asks for within a day.
const LinkMailsMax = 3000

// ErrMails refuses mails beyond LinkMailsMax.
var ErrMails = errors.New("too many mails")

// MailCount counts the mails of a project for one day from the first. It outlives courses, so that
// booking anew gives no more of them.
type MailCount struct {
	Project string
	Count   int
	Expires time.Time
}

const tabMailCounts table[MailCount] = "mailcounts"

var _ = registerTable(tabMailCounts, schema[MailCount]{
	place: 30, since: 6,
	id:      func(m *MailCount) string { return key(m.Project) },
	indexes: []index[MailCount]{{"due", func(m *MailCount) string { return key(m.Expires, m.Project) }}},
})

var _ = register[LinksChange](TypeLinksChange)

// linksEdit is a LinksChange under way.
type linksEdit struct {
	*tx
	LinksChange
	next     *model.Reservation // the course's first date
	accounts map[string]*CourseAccount
}

func (c LinksChange) apply(t *tx) error {
	dates := t.Dates(c.Course)
	if len(dates) == 0 {
		return fmt.Errorf("course %q has no date that is not over: %w", c.Course, ErrState)
	}
	if dates[0].IsFileAccess() {
		return onlyFiles(dates[0])
	}
	e := linksEdit{t, c, dates[0], t.CourseAccounts(c.Course)}
	if err := e.give(c.Make, false); err != nil {
		return err
	}
	if err := e.give(c.Replace, true); err != nil {
		return err
	}
	if err := e.revoke(); err != nil {
		return err
	}
	return e.mail()
}

func (e linksEdit) account(name string) (*CourseAccount, error) {
	if a := e.accounts[name]; a != nil {
		return a, nil
	}
	return nil, fmt.Errorf("account %q of course %q: %w", name, e.Course, ErrNotFound)
}

// store writes the link of an account. A zero link becomes a revoked one.
func (e linksEdit) store(a *CourseAccount, l model.Link) {
	l.Course, l.Project, l.Holder = e.Course, e.next.Project, HolderOf(a.User)
	a.Link = &l
	e.put(tabLinks, a.Link)
}

func (e linksEdit) tell(change event.LinksChange, accounts []string) {
	if len(accounts) > 0 {
		e.emit(e.next.ID, "", event.LinksChanged{Cluster: e.next.Name, Change: change, Accounts: event.Few(accounts), By: actorOf(e.By)})
	}
}

func (e linksEdit) give(links []NewLink, replace bool) error {
	var names []string
	for _, n := range links {
		a, err := e.account(n.Account)
		if err != nil {
			return err
		}
		if a.Link != nil && !replace {
			continue
		}
		if _, taken := first[model.Link](e.reader, tabLinks, "code", codeKey(n.Code)); taken || len(n.Code) != api.LinkCodeSize || n.Code != clip(n.Code) {
			return invalid("the code for the account %q: want a new one of %d characters", n.Account, api.LinkCodeSize)
		}
		e.store(a, model.Link{Code: n.Code, Created: e.now})
		names = append(names, n.Account)
	}
	if replace {
		e.tell(event.LinksReplaced, names)
	} else {
		e.tell(event.LinksCreated, names)
	}
	return nil
}

func (e linksEdit) revoke() error {
	var names []string
	for _, name := range e.Revoke {
		a, err := e.account(name)
		if err != nil {
			return err
		}
		if a.Link == nil || a.Link.Code != "" {
			e.store(a, model.Link{Created: e.now})
			names = append(names, name)
		}
	}
	e.tell(event.LinksRevoked, names)
	return nil
}

// Mailable reports whether a mail of the account's link may be asked for. again also allows it for a
// link that was mailed or used.
func (a *CourseAccount) Mailable(again bool) bool {
	if a.Link == nil || a.Person.Mail == "" {
		return false
	}
	state := a.Link.State()
	return state == api.LinkMade || state == api.LinkMailFailed || again && slices.Contains([]api.LinkState{api.LinkMailed, api.LinkUsed}, state)
}

func (e linksEdit) mail() error {
	var names []string
	for _, name := range e.Mail {
		a, err := e.account(name)
		if err != nil {
			return err
		}
		if a.Mailable(e.Again) {
			l := *a.Link
			l.Mail = model.LinkMail{State: api.LinkMailing, Asked: e.now, Due: e.now}
			e.store(a, l)
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return nil
	}
	e.tell(event.LinksMailing, names)
	return e.countMails(e.next.Project, len(names))
}

func (t *tx) countMails(project string, n int) error {
	sweep(t, tabMailCounts, func(m *MailCount) time.Time { return m.Expires })
	m, _ := get[MailCount](t.reader, tabMailCounts, key(project))
	if !m.Expires.After(t.now) {
		m = MailCount{Project: project, Expires: t.now.Add(24 * time.Hour)}
	}
	if m.Count+n > LinkMailsMax {
		return fmt.Errorf("%w: project %s may send %d more until %s, and these are %d", ErrMails, project, LinkMailsMax-m.Count, m.Expires.UTC().Format(time.RFC3339), n)
	}
	m.Count += n
	t.put(tabMailCounts, &m)
	return nil
}
