package fsm

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"vcn/api"
)

// A course is a series, or a reservation outside any series. Its dates are its reservations that are
// not over. A personal link opens one account on all of them:
//
//	LinksChange ──▶ made ──▶ LinkUsed, LinkMailed
//	                 ├── LinksChange: replaced by another code, or revoked
//	                 └── followLinks: removed when no date has the account any more

// Holder says whose an account is. Accounts of one name on two dates may be those of namesakes.
type Holder struct {
	Account string
	Person  api.Identity `json:",omitzero"`
	Member  string       `json:",omitempty"`
}

// HolderOf returns whose an account is.
func HolderOf(u api.User) Holder { return Holder{u.Name, u.Person, u.Member} }

// Link is the personal link of one account of a course.
type Link struct {
	Course, Project string
	Holder
	// Code is the secret. It is empty once the link is revoked: the row stays, so that the account gets
	// no other link unless somebody names it.
	Code    string    `json:",omitempty"`
	Created time.Time // tells the link from the one that it has replaced
	Used    bool      `json:",omitempty"`
	Mail    LinkMail  `json:",omitzero"`
}

// LinkMail is the last mail of a link.
type LinkMail struct {
	State api.LinkState // mailing, mailed or mailFailed
	Asked time.Time     // tells the mail from an earlier one
	Due   time.Time     `json:",omitzero"` // of the next try, while mailing
	Tries int           `json:",omitempty"`
	Why   string        `json:",omitempty"` // the last try has failed
}

const tabLinks table[Link] = "links"

var _ = registerTable(tabLinks, schema[Link]{
	place: 29, since: 6,
	id: func(l *Link) string { return key(l.Course, l.Account) },
	indexes: []index[Link]{
		{"code", func(l *Link) string { return codeKey(l.Code) }},
		{"due", func(l *Link) string {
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

// State returns how far a link has come.
func (l *Link) State() api.LinkState {
	switch {
	case l.Code == "":
		return api.LinkRevoked
	case l.Used && l.Mail.State != api.LinkMailing:
		return api.LinkUsed
	}
	return cmp.Or(l.Mail.State, api.LinkMade)
}

// Link returns the link of an account in a course. It may be revoked.
func (v *View) Link(course, account string) (Link, bool) {
	return get[Link](v.reader, tabLinks, key(course, account))
}

// LinkByCode returns the link that has a code.
func (v *View) LinkByCode(code string) (Link, bool) {
	if l, ok := first[Link](v.reader, tabLinks, "code", codeKey(code)); ok {
		return *l, true
	}
	return Link{}, false
}

// NextLinkToMail returns the link whose mail is due first.
func (v *View) NextLinkToMail() (Link, bool) {
	for l := range scan[Link](v.reader, tabLinks, "due", "") {
		return *l, true
	}
	return Link{}, false
}

// Course returns the id of the reservation's series, or else its own.
func (r *Reservation) Course() string { return cmp.Or(r.Series, r.ID) }

// CourseName returns the name of a series or of a reservation.
func (v *View) CourseName(course string) string {
	if s, ok := v.Series(course); ok {
		return s.Name
	}
	r, _ := v.Reservation(course)
	return r.Name
}

// Account returns the account of a name that a reservation has now.
func (r *Reservation) Account(name string) (api.User, bool) {
	if i := slices.IndexFunc(r.Spec.Users, func(u api.User) bool { return u.Name == name }); i >= 0 {
		return r.Spec.Users[i], true
	}
	return api.User{}, false
}

// Dates returns the reservations of a course that are not over, the earliest first. They are constants.
func (v *View) Dates(course string) []*Reservation { return v.dates(course) }

func (r reader) dates(course string) []*Reservation {
	out := all(scan[Reservation](r, tabReservations, "series", key(course)))
	if one, ok := first[Reservation](r, tabReservations, "id", key(course)); ok && one.Series == "" {
		out = append(out, one)
	}
	out = slices.DeleteFunc(out, func(d *Reservation) bool { return !d.Live() })
	slices.SortStableFunc(out, func(a, b *Reservation) int { return a.Start.Compare(b.Start) })
	return out
}

// CourseAccount is an account of a course, as its first date has it.
type CourseAccount struct {
	api.User
	Dates int   // that have it
	Link  *Link // a constant; nil if it has never had one
}

// CourseAccounts returns the accounts of a course by name. Of namesakes on different dates it returns
// the one who has the link, or else the earlier one.
func (v *View) CourseAccounts(course string) map[string]*CourseAccount {
	return v.courseAccounts(course)
}

func (r reader) courseAccounts(course string) map[string]*CourseAccount {
	links, out := map[string]*Link{}, map[string]*CourseAccount{}
	for l := range scan[Link](r, tabLinks, "id", key(course)) {
		links[l.Account] = l
	}
	for _, date := range r.dates(course) {
		for _, u := range date.Spec.Users {
			switch a, l := out[u.Name], links[u.Name]; {
			case a == nil && (l == nil || l.Holder == HolderOf(u)):
				out[u.Name] = &CourseAccount{User: u, Dates: 1, Link: l}
			case a != nil && HolderOf(a.User) == HolderOf(u):
				a.Dates++
			}
		}
	}
	return out
}

// followLinks removes the links whose accounts have left the last date of their course by the writes
// of a command. It runs after each command, so none can forget it.
func (t *tx) followLinks() {
	var courses []string
	for _, w := range t.writes {
		old, ok := w.old.(*Reservation)
		if !ok || !old.Live() || !t.hasLinks(old.Course()) || slices.Contains(courses, old.Course()) {
			continue
		}
		now, ok := w.row.(*Reservation)
		if !ok || !now.Live() || !slices.EqualFunc(old.Spec.Users, now.Spec.Users, sameHolder) {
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

func (r reader) hasLinks(course string) bool {
	for range scan[Link](r, tabLinks, "id", key(course)) {
		return true
	}
	return false
}

// orphanedLinks returns the links of a course whose accounts no date has.
func (r reader) orphanedLinks(course string) []*Link {
	links := all(scan[Link](r, tabLinks, "id", key(course)))
	for _, date := range r.dates(course) {
		if len(links) == 0 {
			break
		}
		has := make(map[Holder]bool, len(date.Spec.Users))
		for _, u := range date.Spec.Users {
			has[HolderOf(u)] = true
		}
		links = slices.DeleteFunc(links, func(l *Link) bool { return has[l.Holder] })
	}
	return links
}

func (v *View) checkLinks() error {
	checked := ""
	for l := range scan[Link](v.reader, tabLinks, "id", "") {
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
