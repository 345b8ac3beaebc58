package model

import (
	"slices"

	"vcn/api"
)

// LastUse is what a data volume remembers of its clusters, which the state forgets after ClosedLife. A nil
// *LastUse means that nothing is known, and allows nothing. Methods return changed copies.
type LastUse struct {
	// Reach and ReachFrom are the rules that held for the last cluster. Both are empty if it was open.
	Reach, ReachFrom []string `json:",omitempty"`
	// Members are those who have had an account in a cluster that could write to the volume.
	Members []VolumeMember `json:",omitempty"`
}

// VolumeMember says where a member's files are on a data volume.
type VolumeMember struct {
	Person, Account string
	Mount           string // api.HomeMount if the member has ever had a home on it
	Admin           bool   `json:",omitzero"` // in the last cluster
}

// Perimeter returns the most that a frontend may do which has the volume outside a cluster's slot.
func (u *LastUse) Perimeter() *api.Perimeter {
	if u == nil {
		return &api.Perimeter{}
	}
	return (*api.Perimeter)(nil).Narrow(u.Reach, u.ReachFrom)
}

// Allows reports whether a perimeter is no wider than that of the last cluster.
func (u *LastUse) Allows(p *api.Perimeter) bool {
	if p == nil {
		return u.Perimeter() == nil
	}
	return len(u.Perimeter().Widened(p.Texts())) == 0
}

// Member returns the record of a person.
func (u *LastUse) Member(person string) (VolumeMember, bool) {
	members := u.members()
	if i := slices.IndexFunc(members, func(m VolumeMember) bool { return m.Person == person }); i >= 0 {
		return members[i], true
	}
	return VolumeMember{}, false
}

// HasHomes reports whether a member has had a home directory on the volume.
func (u *LastUse) HasHomes() bool {
	return slices.ContainsFunc(u.members(), func(m VolumeMember) bool { return m.Mount == api.HomeMount })
}

func (u *LastUse) members() []VolumeMember {
	if u == nil {
		return nil
	}
	return u.Members
}

// Equal reports whether two records say the same.
func (u *LastUse) Equal(o *LastUse) bool {
	if u == nil || o == nil {
		return u == o
	}
	return slices.Equal(u.Reach, o.Reach) && slices.Equal(u.ReachFrom, o.ReachFrom) && slices.Equal(u.Members, o.Members)
}

// with returns the record with other rules, and with sudo only for those who had it and may keep it.
func (u *LastUse) with(p *api.Perimeter, keepsSudo func(person string) bool) *LastUse {
	next := &LastUse{Members: slices.Clone(u.members())}
	next.Reach, next.ReachFrom = p.Texts()
	for i, m := range next.Members {
		next.Members[i].Admin = m.Admin && keepsSudo(m.Person)
	}
	return next
}

func nobody(string) bool    { return false }
func everybody(string) bool { return true }

// Closed returns the record of a volume whose last cluster is unknown. Its members still have their files there.
func (u *LastUse) Closed() *LastUse { return u.with(&api.Perimeter{}, nobody) }

// After returns the record once a reservation with this perimeter has the volume. A cluster that only reads it can
// narrow the record, and never widen it. A frontend on demand is no cluster: it only says who has files.
func (u *LastUse) After(r *Reservation, mount api.VolumeMount, p *api.Perimeter) *LastUse {
	var members []VolumeMember
	admins := map[string]bool{}
	for _, user := range r.Spec.Users {
		if user.Member != "" {
			members = append(members, VolumeMember{Person: user.Member, Account: user.Name, Mount: mount.Mount, Admin: user.Admin})
			admins[user.Member] = admins[user.Member] || user.Admin
		}
	}
	switch {
	case r.OnDemand() && mount.ReadOnly:
		return u
	case r.OnDemand():
		return u.with(u.Perimeter(), everybody).withNewMembers(members)
	case mount.ReadOnly:
		return u.with(u.Perimeter().Narrow(p.Texts()), func(person string) bool { return admins[person] })
	}
	next := u.with(p, nobody)
	next.Members = mergeMembers(next.Members, members)
	return next
}

// Restored returns the record once the volume has the content of another, or an earlier one of its own.
func (u *LastUse) Restored(from *LastUse) *LastUse {
	return u.with(u.Perimeter().Narrow(from.Perimeter().Texts()), everybody).withNewMembers(from.members())
}

// withNewMembers adds, without sudo, those members whose persons and accounts the record does not have. It changes u.
func (u *LastUse) withNewMembers(members []VolumeMember) *LastUse {
	persons, accounts := map[string]bool{}, map[string]bool{}
	for _, m := range u.Members {
		persons[m.Person], accounts[m.Account] = true, true
	}
	for _, m := range members {
		if m.Admin = false; !persons[m.Person] && !accounts[m.Account] {
			u.Members = append(u.Members, m)
			persons[m.Person], accounts[m.Account] = true, true
		}
	}
	return u
}

// mergeMembers returns the members of earlier clusters with those of the last one. Files go by the names of accounts,
// so whoever's name another member has now is forgotten.
func mergeMembers(earlier, last []VolumeMember) []VolumeMember {
	holders := map[string]string{}
	for _, m := range last {
		holders[m.Account] = m.Person
	}
	out := slices.DeleteFunc(earlier, func(m VolumeMember) bool { return holders[m.Account] != "" && holders[m.Account] != m.Person })
	at := map[string]int{}
	for i, m := range out {
		at[m.Person] = i
	}
	for _, m := range slices.Backward(last) { // of a member's accounts the first one counts
		switch i, known := at[m.Person]; {
		case !known:
			at[m.Person], out = len(out), append(out, m)
		case out[i].Mount == api.HomeMount && m.Mount != api.HomeMount:
			out[i].Admin = m.Admin
		default:
			out[i] = m
		}
	}
	return out
}
