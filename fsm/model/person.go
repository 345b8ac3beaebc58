package model

import (
	"slices"
	"time"

	"vcn/api"
)

// PersonBar keeps a removed person from logging in, and from getting a role. It has only the id, so it can outlive
// the person's own record.
type PersonBar struct {
	Person string
	Since  time.Time
}

// HasLapsed reports whether a person's roles rest until the next login.
func (p *Person) HasLapsed() bool { return !p.Lapsed.IsZero() }

// GroupsLapseFirst reports whether a person's groups end before RolesUntil, and so long after a login that a warning
// is of use.
func (p *Person) GroupsLapseFirst() bool {
	lastLong := p.GroupsUntil.Sub(p.LastLogin) >= api.LapseAfterMin
	return lastLong && p.GroupsUntil.Before(p.RolesUntil)
}

// NextLapse returns the time that a person is warned of. It is zero at a site whose policy lets no roles lapse.
func (p *Person) NextLapse() time.Time {
	if len(p.Groups) > 0 && p.GroupsLapseFirst() {
		return p.GroupsUntil
	}
	return p.RolesUntil
}

// HasAddress reports whether the provider has verified that a mail address is the person's.
func (p *Person) HasAddress(mail string) bool {
	return p.MailVerified && mail != "" && SameAddress(p.Mail, mail)
}

// InAnyGroup reports whether the provider has named one of some groups for the person, and it has not lapsed.
func (p *Person) InAnyGroup(groups []string) bool {
	return slices.ContainsFunc(groups, func(group string) bool { return slices.Contains(p.Groups, group) })
}

// Holds reports whether an account is the person's: as a member's, or by the address on a list of people.
func (p *Person) Holds(u api.User) bool {
	if u.Member != "" {
		return u.Member == p.ID
	}
	return p.HasAddress(u.Person.Mail)
}

// MadeBy reports whether a person has made a token, in whatever role.
func (k *Token) MadeBy(person string) bool { return k.Maker == person || k.Author == person }

// SameAddress compares mail addresses without the case of ASCII letters. strings.EqualFold would also
// take the Kelvin sign for a k, and so give one person the accounts of another.
func SameAddress(a, b string) bool {
	lower := func(c byte) byte {
		if 'A' <= c && c <= 'Z' {
			return c + 'a' - 'A'
		}
		return c
	}
	if len(a) != len(b) {
		return false
	}
	for i := range len(a) {
		if lower(a[i]) != lower(b[i]) {
			return false
		}
	}
	return true
}
