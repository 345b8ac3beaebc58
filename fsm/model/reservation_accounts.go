package model

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
)

// SyncsMembers reports whether a reservation has accounts of members, and people can use them now or later.
func (r *Reservation) SyncsMembers() bool {
	return (r.TakesCodes() || !r.StopAt.IsZero()) && (r.Spec.AllMembers || slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Member != "" }))
}

// TakesCodes reports whether accounts may come to a reservation with one-time codes.
func (r *Reservation) TakesCodes() bool { return r.Live() && r.State != api.StateEnding }

// HasAccount reports whether a reservation has an account of this name now.
func (r *Reservation) HasAccount(name string) bool {
	return slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Name == name })
}

// CodeOf returns the one-time code of an account. ok is false if there is none.
func (r *Reservation) CodeOf(account string) (k Code, ok bool) {
	if i := r.CodeIndex(account); i >= 0 {
		return r.Codes[i], true
	}
	return k, false
}

func (r *Reservation) CodeIndex(account string) int {
	return slices.IndexFunc(r.Codes, func(k Code) bool { return k.Account == account })
}

// CodesEnd returns when the codes of a reservation expire: when its slot ends, wherever that moves.
func (r *Reservation) CodesEnd() time.Time {
	switch {
	case r.State == api.StateWaitlisted && r.Wait != nil:
		return r.Wait.Latest.Add(r.Wait.Length)
	case r.State == api.StateParked:
		return r.ParkedUntil
	}
	return r.End
}

// Removed returns the homes of the accounts that a reservation had and has no more.
func (r *Reservation) Removed() []api.Home {
	var out []api.Home
	for _, u := range r.Users {
		if u.Gone {
			out = append(out, api.User{Name: u.Name, Keys: u.Keys, Admin: u.Admin, Person: r.Left[u.Name], Member: r.LeftMembers[u.Name]}.Home())
		}
	}
	return out
}

// HasHomesOn reports whether a reservation mounts a data volume as its homes.
func (r *Reservation) HasHomesOn(v *DataVolume) bool {
	return r.Project == v.Project && slices.Contains(r.Mounts(), api.VolumeMount{Name: v.Name, Mount: api.HomeMount})
}

// Course returns the id of the reservation's series or of the course that it opens, or else its own.
func (r *Reservation) Course() string { return cmp.Or(r.Series, r.Opens, r.ID) }

// Access says for how long in a week the people of a course may open it, and for how long after its last date.
type Access struct{ Weekly, After time.Duration }

// Lingers reports whether a date is over, and still keeps the accounts and links of its course.
func (r *Reservation) Lingers() bool { return !r.LingersUntil.IsZero() }

// KeepsLinks reports whether the links of its accounts work.
func (r *Reservation) KeepsLinks() bool { return r.Live() || r.Lingers() }

// Over returns the end of the slot, or when the reservation was closed if that was earlier.
func (r *Reservation) Over() time.Time {
	if r.Live() {
		return r.End
	}
	return Earliest(r.End, r.Closed)
}

// Account returns the account of a name that a reservation has now.
func (r *Reservation) Account(name string) (api.User, bool) {
	if i := slices.IndexFunc(r.Spec.Users, func(u api.User) bool { return u.Name == name }); i >= 0 {
		return r.Spec.Users[i], true
	}
	return api.User{}, false
}

// ProjectGroup returns the names of the accounts in the project's Unix group: those of members, and those of admins,
// who can reach all files anyway. Students and guests are not in it. The one account of an access to files is a
// member's, or was asked for by somebody who may mount the volume.
func (r *Reservation) ProjectGroup() (names []string) {
	for _, u := range r.Spec.Users {
		if u.Member != "" || u.Admin || r.IsFileAccess() {
			names = append(names, u.Name)
		}
	}
	return names
}

// User is an account with its number.
type User struct {
	Name  string
	UID   int
	Keys  []string
	Admin bool
	// Gone means that the account was removed. Its number is given to nobody else, because its
	// home stays; an account of the same name gets both back.
	Gone bool
}

// Equal reports whether two accounts have the same value in each field. Nil keys differ from an empty list of keys.
func (u *User) Equal(other *User) bool {
	sameAccount := u.Name == other.Name && u.UID == other.UID && u.Gone == other.Gone
	sameKeys := (u.Keys == nil) == (other.Keys == nil) && slices.Equal(u.Keys, other.Keys)
	return sameAccount && u.Admin == other.Admin && sameKeys
}

// Code is a one-time code, with which somebody sets the key of an account that a reservation does
// not have yet. It ends when the account is there, which is how it is used, and with the reservation.
type Code struct {
	Account string
	Admin   bool
	Hash    []byte       // SHA-256 of the code's whole text
	Person  api.Identity `json:",omitzero"`
}

// Holder says whose an account is. Accounts of one name on two dates may be those of namesakes.
type Holder struct {
	Account string
	Person  api.Identity `json:",omitzero"`
	Member  string       `json:",omitempty"`
}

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

// LinkMail is the last mail of a link.
type LinkMail struct {
	State api.LinkState // mailing, mailed or mailFailed
	Asked time.Time     // tells the mail from an earlier one
	Due   time.Time     `json:",omitzero"` // of the next try, while mailing
	Tries int           `json:",omitempty"`
	Why   string        `json:",omitempty"` // the last try has failed
}
