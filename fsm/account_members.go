package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// An account whose User.Member is set belongs to a person. It has the keys of the person's profile,
// unless OwnKeys is set, and lasts as long as the person is a member or a manager of the project.
//
//	a role, a profile or such an account changes ──▶ MembersIndex ──▶ the leader ──▶ AccountsFollow

// MembersIndex returns the Raft index of the last change after which accounts may be behind.
func (v *View) MembersIndex() uint64 { return v.state().MembersIndex }

// movesAccounts reports whether a write may leave the accounts of some reservation behind.
func movesAccounts(w write) bool {
	switch now := w.row.(type) {
	case *model.Person:
		old, ok := w.old.(*model.Person)
		if !ok || old.HasLapsed() != now.HasLapsed() {
			return true
		}
		return old.Account != now.Account || !slices.Equal(old.Keys, now.Keys) || !slices.Equal(old.Groups, now.Groups)
	case *model.Reservation: // it was planned on an earlier state
		old, ok := w.old.(*model.Reservation)
		return now.SyncsMembers() && (!ok || !old.SyncsMembers() || old.Spec.AllMembers != now.Spec.AllMembers || !slices.EqualFunc(old.Spec.Users, now.Spec.Users, sameAccount))
	}
	return w.table.name == string(tabMembers) || w.table.name == string(tabProjects)
}

func sameAccount(a, b api.User) bool {
	return a.Name == b.Name && a.Member == b.Member && slices.Equal(a.Keys, b.Keys)
}

// AccountHolder returns a person who may have an account in the clusters of a project.
func (r reader) AccountHolder(project, person string) (model.Person, bool) {
	s := r.Standing(project, person)
	return s.Person, s.Role.Includes(api.RoleMember)
}

// PersonByAccount returns the person whose profile has an account name.
func (v *View) PersonByAccount(name string) (model.Person, bool) {
	if p, ok := first[model.Person](v.reader, tabPeople, "account", key(name)); ok {
		return *p, true
	}
	return model.Person{}, false
}

// AccountsDue returns the accounts that a reservation shall have now. full says that some members
// get none, because the reservation has no room for more.
func (v *View) AccountsDue(r *model.Reservation) (users []api.User, full bool) {
	return v.accountsDue(r, v.rules())
}

func (r reader) accountsDue(res *model.Reservation, rules ruleSet) (users []api.User, full bool) {
	served, named := map[string]bool{}, res.Spec.Users
	if res.Opens != "" {
		named = r.accountsOfOpening(res)
	}
	for _, u := range named {
		if u.Member != "" {
			p, ok := r.AccountHolder(res.Project, u.Member)
			if !ok {
				continue
			}
			if served[u.Member] = true; !u.OwnKeys {
				u.Keys = p.Keys
			}
		}
		users = append(users, u)
	}
	if !res.Spec.AllMembers || res.State == api.StateEnding {
		return users, false
	}
	ever, names := len(res.Users), r.NamesIn(res)
	for _, s := range r.Roster(res.Project) {
		p := s.Person
		if served[p.ID] || !s.Role.Includes(api.RoleMember) || p.Account == "" {
			continue
		}
		name := p.Account
		if rules.has(homeMembers) {
			name = names.Of(p)
		}
		// A name that goes now is given anew only in a later entry, so that the nodes see it go.
		if res.HasAccount(name) || res.CodeIndex(name) >= 0 {
			continue
		}
		names.Take(name, p.ID)
		if !slices.ContainsFunc(res.Users, func(u model.User) bool { return u.Name == name }) {
			ever++
		}
		if len(users)+len(res.Codes) >= accountsMax(rules) || ever > accountsEverMax(rules) {
			return users, true
		}
		users = append(users, api.User{Name: name, Keys: p.Keys, Member: p.ID})
	}
	return users, false
}

// AccountsBehind returns the accounts that a reservation shall have, if it has others.
func (v *View) AccountsBehind(r *model.Reservation) (users []api.User, behind bool) {
	return v.accountsBehind(r, v.rules())
}

func (r reader) accountsBehind(res *model.Reservation, rules ruleSet) ([]api.User, bool) {
	if !res.SyncsMembers() && reservationIfOpen(res) == "" {
		return nil, false
	}
	users, _ := r.accountsDue(res, rules)
	return users, !slices.EqualFunc(users, res.Spec.Users, func(a, b api.User) bool {
		return sameAccount(a, b) && (res.Opens == "" || a.Admin == b.Admin && a.Link == b.Link && a.Person == b.Person)
	})
}
