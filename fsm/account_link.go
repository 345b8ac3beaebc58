package fsm

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"iter"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// A course is a series, or a reservation outside any series. Its dates are its reservations that are
// not over. A personal link opens one account on all of them:
//
//	LinksChange ──▶ made ──▶ LinkUsed, LinkMailed
//	                 ├── LinksChange: replaced by another code, or revoked
//	                 └── reconcileLinks: removed when no date has the account any more

// HolderOf returns whose an account is.
func HolderOf(u api.User) model.Holder {
	return model.Holder{Account: u.Name, Person: u.Person, Member: u.Member}
}

const tabLinks table[model.Link] = "links"

var _ = registerTable(tabLinks, schema[model.Link]{
	place: 29, since: 6,
	id: func(l *model.Link) string { return key(l.Course, l.Account) },
	indexes: []index[model.Link]{
		{"code", func(l *model.Link) string { return codeKey(l.Code) }},
		{"due", func(l *model.Link) string {
			if l.Mail.State != api.LinkMailing {
				return ""
			}
			return key(l.Mail.Due, l.Course, l.Account)
		}},
	},
	checks: []func(*View) error{(*View).checkLinks},
})

// codeKey hashes a code, so that the time of a look-up tells nothing about the codes that there are.
func codeKey(code string) string {
	if code == "" {
		return ""
	}
	sum := sha256.Sum256([]byte(code))
	return key(hex.EncodeToString(sum[:]))
}

// Link returns the link of an account in a course. It may be revoked.
func (v *View) Link(course, account string) (model.Link, bool) {
	return get[model.Link](v.reader, tabLinks, key(course, account))
}

// LinkByCode returns the link that has a code.
func (v *View) LinkByCode(code string) (model.Link, bool) {
	if l, ok := first[model.Link](v.reader, tabLinks, "code", codeKey(code)); ok {
		return *l, true
	}
	return model.Link{}, false
}

// NextLinkToMail returns the link whose mail is due first.
func (v *View) NextLinkToMail() (model.Link, bool) {
	for l := range scan[model.Link](v.reader, tabLinks, "due", "") {
		return *l, true
	}
	return model.Link{}, false
}

// CourseName returns the name of a series or of a reservation.
func (v *View) CourseName(course string) string {
	if s, ok := v.Series(course); ok {
		return s.Name
	}
	r, _ := v.Reservation(course)
	return r.Name
}

// Dates returns the reservations of a course that are not over, the earliest first. Its openings and a date that
// lingers are among them. They are constants.
func (r reader) Dates(course string) []*model.Reservation {
	out := slices.DeleteFunc(append(r.datesEver(course), r.openingsEver(course)...), func(d *model.Reservation) bool { return !d.KeepsLinks() })
	slices.SortStableFunc(out, func(a, b *model.Reservation) int { return a.Start.Compare(b.Start) })
	return out
}

// withAccounts returns the reservations that say who is in a course. Openings lag behind the dates, so they count
// only where no date is left.
func (r reader) withAccounts(course string) []*model.Reservation {
	rows := r.Dates(course)
	if dates := slices.DeleteFunc(slices.Clone(rows), func(d *model.Reservation) bool { return d.Opens != "" }); len(dates) > 0 {
		return dates
	}
	return rows
}

// CourseAccount is an account of a course, as its first date has it.
type CourseAccount struct {
	api.User
	Dates int         // that have it
	Link  *model.Link // a constant; nil if it has never had one
}

// CourseAccounts returns the accounts of a course by name. Of namesakes on different dates it returns
// the one who has the link, or else the earlier one.
func (r reader) CourseAccounts(course string) map[string]*CourseAccount {
	links, out := map[string]*model.Link{}, map[string]*CourseAccount{}
	for l := range scan[model.Link](r, tabLinks, "id", key(course)) {
		links[l.Account] = l
	}
	for users, dates := range r.accountLists(course) {
		for _, u := range users {
			switch a, l := out[u.Name], links[u.Name]; {
			case a == nil && (l == nil || l.Holder == HolderOf(u)):
				out[u.Name] = &CourseAccount{User: u, Dates: dates, Link: l}
			case a != nil && HolderOf(a.User) == HolderOf(u):
				a.Dates += dates
			}
		}
	}
	return out
}

// accountLists yields the accounts of the reservations that withAccounts returns. It yields a list once for
// consecutive reservations that have it, with their number.
func (r reader) accountLists(course string) iter.Seq2[[]api.User, int] {
	return func(yield func([]api.User, int) bool) {
		for dates := r.withAccounts(course); len(dates) > 0; {
			users, n := dates[0].Spec.Users, 1
			for n < len(dates) && SameAccounts(users, dates[n].Spec.Users) {
				n++
			}
			if dates = dates[n:]; !yield(users, n) {
				return
			}
		}
	}
}

// reconcileLinks removes the links whose accounts have left the last date of their course by the writes
// of a command. It runs after each command, so none can forget it.
func (t *tx) reconcileLinks() {
	var courses []string
	for _, w := range t.writes {
		old, ok := w.old.(*model.Reservation)
		if !ok || !old.KeepsLinks() || !t.hasLinks(old.Course()) || slices.Contains(courses, old.Course()) {
			continue
		}
		now, ok := w.row.(*model.Reservation)
		if !ok || !now.KeepsLinks() || !sameHolders(old.Spec.Users, now.Spec.Users) {
			courses = append(courses, old.Course())
		}
	}
	for _, course := range courses {
		for _, l := range t.orphanedLinks(course) {
			t.del(tabLinks, l)
		}
	}
}

func sameHolder(a, b api.User) bool { return HolderOf(a) == HolderOf(b) }

// sameHolders reports whether two lists have the same people's accounts in the same order.
func sameHolders(a, b []api.User) bool {
	return SameAccounts(a, b) || slices.EqualFunc(a, b, sameHolder)
}

func (r reader) hasLinks(course string) bool {
	for range scan[model.Link](r, tabLinks, "id", key(course)) {
		return true
	}
	return false
}

// orphanedLinks returns the links of a course whose accounts no date has.
func (r reader) orphanedLinks(course string) []*model.Link {
	links := all(scan[model.Link](r, tabLinks, "id", key(course)))
	orphaned := make(map[string]*model.Link, len(links))
	for _, l := range links {
		orphaned[l.Account] = l
	}
	for users := range r.accountLists(course) {
		for i := range users {
			if l := orphaned[users[i].Name]; l != nil && l.Holder == HolderOf(users[i]) {
				delete(orphaned, l.Account)
			}
		}
		if len(orphaned) == 0 {
			return nil
		}
	}
	return slices.DeleteFunc(links, func(l *model.Link) bool { return orphaned[l.Account] == nil })
}

func (v *View) checkLinks() error {
	checked := ""
	for l := range scan[model.Link](v.reader, tabLinks, "id", "") {
		if l.Mail.State == api.LinkMailing && (l.Code == "" || l.Person.Mail == "") {
			return fmt.Errorf("the link of %s in course %s is to be mailed, and lacks the code or the address", l.Account, l.Course)
		}
		if l.Course == checked {
			continue
		}
		if left := v.orphanedLinks(l.Course); len(left) > 0 {
			return fmt.Errorf("%s has a link, and is on no date of course %s", left[0].Account, l.Course)
		}
		checked = l.Course
	}
	return nil
}
