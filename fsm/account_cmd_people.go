package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// PeopleEdit gives accounts other identities on all dates of a course. A personal link follows its account. If the account
// loses its mail address, the link gets a new code, because the old one may have been sent to a stranger.
type PeopleEdit struct {
	Course string
	People []NewIdentity
	By     string
}

// NewIdentity is the identity that the account of a holder gets.
type NewIdentity struct {
	Holder model.Holder
	Person api.Identity
	Code   string // of the link, if that has to be replaced
}

var _ = register[PeopleEdit](TypePeopleEdit)

func (c PeopleEdit) apply(t *tx) error {
	dates := t.Dates(c.Course)
	if len(dates) == 0 {
		return fmt.Errorf("course %q has no date that is not over: %w", c.Course, ErrState)
	}
	if dates[0].IsFileAccess() {
		return onlyFiles(dates[0])
	}
	links := linksEdit{t, LinksChange{Course: c.Course, By: c.By}, dates[0], t.CourseAccounts(c.Course)}
	identities := map[model.Holder]api.Identity{}
	var edited []string
	var replaced []NewLink
	for _, p := range c.People {
		a := links.accounts[p.Holder.Account]
		if a == nil || HolderOf(a.User) != p.Holder {
			return fmt.Errorf("account %q of course %q: %w", p.Holder.Account, c.Course, ErrChanged)
		}
		if a.Member != "" {
			return invalid("the account %q is a member's", a.Name)
		}
		if a.Link != nil && a.Link.Code != "" && a.Person.LosesAddress(p.Person) {
			replaced = append(replaced, NewLink{a.Name, p.Code})
		}
		if a.Person = p.Person; a.Link != nil {
			links.store(a, *a.Link)
		}
		identities[p.Holder], edited = p.Person, append(edited, a.Name)
	}
	t.emit(dates[0].ID, "", event.PeopleEdited{Cluster: dates[0].Name, Accounts: event.Few(edited), By: actorOf(c.By)})
	t.setIdentities(c.Course, identities)
	return links.give(replaced, true)
}

// setIdentities writes new identities to each row from which a course can get its accounts.
func (t *tx) setIdentities(course string, identities map[model.Holder]api.Identity) {
	edit := func(users []api.User) (edited []api.User, differs bool) {
		edited = slices.Clone(users)
		for i, u := range edited {
			if person, ok := identities[HolderOf(u)]; ok {
				edited[i].Person, differs = person, true
			}
		}
		return edited, differs
	}
	rows := t.Dates(course)
	if last := t.Course(course).Last(); !last.KeepsLinks() { // an opening follows it
		rows = append(rows, last)
	}
	for _, old := range rows {
		if users, differs := edit(old.Spec.Users); differs {
			r := clone(old)
			r.Spec.Users = users
			t.rewrite(r)
		}
	}
	if s, _ := get(t.reader, tabSeries, key(course)); s.Ceiling != nil {
		s.Ceiling = new(*s.Ceiling)
		s.Ceiling.Users, _ = edit(s.Ceiling.Users)
		t.put(tabSeries, &s)
	}
}
