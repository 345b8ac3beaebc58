package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// A member's account is named after the profile, unless that name would hide the member's home or reach another's files:
//
//	the member has a home here                        its name
//	else the profile's name, if it is nobody else's   here or in the project
//	else a name that the member had in the project
//	else the profile's name with a number             ana-2

// accountSizeMax is the longest name that api.AccountFault accepts.
const accountSizeMax = 31

// AccountNames names the accounts of members in one cluster.
type AccountNames struct {
	reader
	project string
	// load returns the volume at /home, which may be zero, and the homes. Finding them reads all reservations.
	load   func() (model.DataVolume, []api.Home)
	volume model.DataVolume
	homes  map[string]api.Home // by account; nil until loaded
	own    map[string][]string // accounts by member, the latest last
}

// NamesIn returns the names for a reservation. One without an id is not booked yet, and has made no homes.
func (r reader) NamesIn(res *model.Reservation) *AccountNames {
	return &AccountNames{reader: r, project: res.Project, load: func() (volume model.DataVolume, homes []api.Home) {
		if d, ok := r.dataVolume(res.Project, res.Spec.HomeVolume()); ok {
			volume, homes = *d, r.Homes(*d)
		}
		if res.ID != "" {
			homes = withHomesOf(homes, res)
		}
		return volume, homes
	}}
}

// AccountOn returns the home that a person has on a data volume. If there is none, the result has only the name that
// the person's account would get there. That is empty if the profile has no name.
func (r reader) AccountOn(d model.DataVolume, person string) (home api.Home, has bool) {
	names := &AccountNames{reader: r, project: d.Project, load: func() (model.DataVolume, []api.Home) { return d, r.Homes(d) }}
	p, _ := get(r, tabPeople, key(person))
	p.ID = person
	name := names.Of(p)
	if h := names.Home(name); person != "" && h.Member == person {
		return h, true
	}
	return api.Home{Account: name}, false
}

// Home returns the record of an account's home. It is zero if there is none.
func (n *AccountNames) Home(account string) api.Home {
	if n.homes == nil {
		var homes []api.Home
		n.volume, homes = n.load()
		n.homes, n.own = make(map[string]api.Home, len(homes)), map[string][]string{}
		for _, h := range homes {
			if n.homes[h.Account] = h; h.Member != "" {
				n.own[h.Member] = append(n.own[h.Member], h.Account)
			}
		}
	}
	return n.homes[account]
}

// Take notes that a member gets a name, so that no other one is given it.
func (n *AccountNames) Take(account, member string) {
	if n.homes != nil && n.homes[account].Account == "" {
		n.homes[account] = api.Home{Account: account, Member: member}
	}
}

// Of returns the name of a person's account.
func (n *AccountNames) Of(p model.Person) string {
	if n.Home(p.Account).Member == p.ID {
		return p.Account
	}
	if own := n.own[p.ID]; len(own) > 0 {
		return own[len(own)-1]
	}
	if p.Account == "" || n.IsFreeFor(p.Account, p) {
		return p.Account
	}
	for _, row := range n.ownNames(n.project, p.ID) {
		if n.IsFreeFor(row.Name, p) {
			return row.Name
		}
	}
	for number := 2; ; number++ {
		name := numberedAccount(p.Account, number)
		if _, used := first(n.reader, tabUIDs, "id", key(n.project, name)); !used && n.Home(name).Account == "" {
			return name
		}
	}
}

// IsAnothers reports whether a name that somebody has chosen for a member's account would open another person's home.
// On a volume of the project, members may take turns with a name that is in no profile, such as "teacher".
func (n *AccountNames) IsAnothers(account string, p model.Person) bool {
	if !n.hasHomeOfAnother(account, p) {
		return false
	}
	row, _ := get(n.reader, tabUIDs, key(n.project, account))
	return n.volume.Person != "" || row.Own && row.Member != p.ID
}

// IsFreeFor reports whether a person can have a name without getting another's files, or losing their own.
func (n *AccountNames) IsFreeFor(account string, p model.Person) bool {
	if n.hasHomeOfAnother(account, p) {
		return false
	}
	row, used := first(n.reader, tabUIDs, "id", key(n.project, account))
	if !used || row.Member == p.ID {
		return true
	}
	return row.Member == "" && len(n.ownNames(n.project, p.ID)) == 0
}

func (n *AccountNames) hasHomeOfAnother(account string, p model.Person) bool {
	switch h := n.Home(account); {
	case h.Account == "":
		return false
	case h.Member != "":
		return h.Member != p.ID
	case isFromList(h):
		return !hasMail(p, h.Person.Mail)
	}
	isPrivateHome := n.volume.Person != "" && n.volume.Private()
	return isPrivateHome && n.volume.Person != p.ID // elsewhere the home of a guest goes by its name
}

func isFromList(h api.Home) bool { return h.Erased || h.Person != api.Identity{} }

func hasMail(p model.Person, mail string) bool { return mail != "" && strings.EqualFold(p.Mail, mail) }

// numberedAccount returns a valid account name that ends with a number.
func numberedAccount(account string, number int) string {
	suffix := "-" + strconv.Itoa(number)
	return account[:min(len(account), accountSizeMax-len(suffix))] + suffix
}

// isNamedAfter reports whether an account has the name of a profile, with or without a number.
func isNamedAfter(account, profile string) bool {
	number, err := strconv.Atoi(account[strings.LastIndexByte(account, '-')+1:])
	return profile != "" && (account == profile || err == nil && account == numberedAccount(profile, number))
}

// NameOwner returns the member whose profile has or had an account name in a project, or "".
func (r reader) NameOwner(project, account string) string {
	if row, ok := first(r, tabUIDs, "id", key(project, account)); ok && row.Own {
		return row.Member
	}
	return ""
}

// MemberNamed returns the person whom an account name without keys stands for, or "". A file may have a former name.
func (v *View) MemberNamed(project, account string) string {
	p, _ := v.PersonByAccount(account)
	return cmp.Or(p.ID, v.NameOwner(project, account))
}

// JoinsByTakenName reports whether a member without an account in a reservation asks for one by the profile's name,
// which another member's account has kept from earlier.
func (v *View) JoinsByTakenName(r *model.Reservation, u api.User, asker string) bool {
	if had, _ := r.Account(u.Name); had.Member == "" || u.Member != "" || len(u.Keys) > 0 {
		return false
	}
	p, isMember := v.AccountHolder(r.Project, asker)
	_, hasAccount := r.AccountOfMember(asker)
	return isMember && p.Account == u.Name && !hasAccount
}

// AccountMeant returns the account that a name stands for. That of a member may have another name than the profile.
func (v *View) AccountMeant(users []api.User, name string) string {
	p, isProfile := v.PersonByAccount(name)
	if !isProfile || slices.ContainsFunc(users, func(u api.User) bool { return u.Name == name && cmp.Or(u.Member, p.ID) == p.ID }) {
		return name
	}
	if i := slices.IndexFunc(users, func(u api.User) bool { return u.Member == p.ID }); i >= 0 {
		return users[i].Name
	}
	return name
}

// AccountWarning says which of the accounts that were asked for have other names in a reservation, and why. It also
// warns in a project that has given all its uids. It is empty if there is nothing to say.
func (v *View) AccountWarning(r *model.Reservation, asked []api.User) string {
	var all []string
	names, has := v.NamesIn(r), map[string]bool{}
	for _, u := range r.Spec.Users {
		has[u.Name] = true
	}
	for _, u := range asked {
		p, _ := v.PersonByAccount(u.Name)
		switch name := v.AccountMeant(r.Spec.Users, u.Name); {
		case name != u.Name && names.IsFreeFor(u.Name, p):
			all = append(all, fmt.Sprintf("the account %s is named %s here, because its home has that name", u.Name, name))
		case name != u.Name:
			all = append(all, fmt.Sprintf("the account %s is named %s here, because somebody else has or had the name %[1]s in project %[3]s", u.Name, name, r.Project))
		case !has[u.Name]:
			all = append(all, fmt.Sprintf("the account %s has its member's own name here, because the home %[1]s is somebody else's", u.Name))
		}
	}
	if len(asked) > 0 && !v.HasUIDsLeft(r.Project) {
		all = append(all, "project "+r.Project+" has no uids left, so data volumes are converted at the boot for each new account; use a new project")
	}
	return strings.Join(all, "; ")
}
