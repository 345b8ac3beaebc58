package api

import (
	"fmt"
	"slices"
	"strings"
)

const sameSlot = "the clusters for each person all have the same slot"

// Several is true of a specification of several reservations: the dates of a series, or a
// cluster for each of several people.
func (s Spec) Several() bool { return s.Slot.Repeat != "" || len(s.Each) > 0 }

// EachName returns the name of the cluster that an account of Each gets.
func (s Spec) EachName(account string) string {
	return s.Name + "-" + strings.TrimRight(strings.ReplaceAll(account, "_", "-"), "-")
}

// For returns the specification of the cluster of one of the people in Each. An account that
// Users has too stays as it is there. One with neither a key nor Link comes to be when its owner sets a key.
func (s Spec) For(u User) Spec {
	s.Name, s.Each = s.EachName(u.Name), nil
	if (len(u.Keys) > 0 || u.Link) && !slices.ContainsFunc(s.Users, func(had User) bool { return had.Name == u.Name }) {
		s.Users = append(slices.Clone(s.Users), u)
	}
	return s
}

// Equal reports whether two accounts have the same value in each field. Nil keys differ from an empty list of keys.
func (u *User) Equal(other *User) bool {
	samePerson := u.Name == other.Name && u.Member == other.Member && u.Person == other.Person
	sameRights := u.Admin == other.Admin && u.Link == other.Link
	sameKeys := u.OwnKeys == other.OwnKeys && (u.Keys == nil) == (other.Keys == nil) && slices.Equal(u.Keys, other.Keys)
	return samePerson && sameRights && sameKeys
}

// SharesKey is true of accounts that the same ssh key opens.
func (u User) SharesKey(other User) bool {
	return slices.ContainsFunc(u.Keys, func(a string) bool {
		return slices.ContainsFunc(other.Keys, func(b string) bool { return SameKey(a, b) })
	})
}

// each checks the people who get clusters of their own.
func (c *checker) each(s Spec) {
	if len(s.Each) == 0 {
		return
	}
	if s.Slot.Repeat != "" {
		c.unusable("slot.repeat", s.Slot.Repeat, sameSlot)
	}
	if s.Slot.Latest != "" {
		c.unusable("slot.latest", s.Slot.Latest, sameSlot)
	}
	if len(s.Volumes) > 0 {
		c.unusable("volumes", mountsText(s.Volumes), "each person gets a cluster, and only one cluster at a time can mount a data volume")
	}
	if s.AllMembers {
		c.unusable("allMembers", "true", "each person gets a cluster of their own")
	}
	c.users("each", s.Each, len(s.Users) > 0)
	if len(s.Name) > NameSizeMax { // that is reported already, and each fault below would repeat the name
		return
	}
	names := map[string]bool{}
	for i, u := range s.Each {
		name := s.EachName(u.Name)
		switch {
		case len(name) > NameSizeMax:
			c.bad(fmt.Sprintf("each[%d].name", i), u.Name, fmt.Sprintf("a shorter one: the cluster's name, %s, has at most %d characters", name, NameSizeMax))
		case names[name]:
			c.bad(fmt.Sprintf("each[%d].name", i), u.Name, "another one: the cluster "+name+" is somebody else's")
		}
		names[name] = true
	}
}
