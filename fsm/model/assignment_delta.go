package model

import (
	"bytes"
	"errors"
	"maps"
	"slices"
)

// Each host of a cluster is told of all its nodes, accounts and keys. To send these again with each change
// would take bytes in proportion to hosts times nodes. So a host gets only what it does not have.

// SameWork says what a cluster has in common with its earlier assignment.
type SameWork struct {
	Nodes, Users sameEnds
	Dropped      []string `json:",omitempty"` // names of secrets; the others stay
}

// sameEnds counts the entries at the beginning and at the end of a list that have not changed.
type sameEnds struct{ Head, Tail int }

// ErrNoBase says that an assignment lacks parts which the earlier one does not have either.
var ErrNoBase = errors.New("the assignment does not fit the earlier one")

// Since returns the assignment without the large parts that an earlier one has. Onto undoes that.
func (a Assignment) Since(old Assignment) Assignment {
	a.Clusters, a.Networks = maps.Clone(a.Clusters), slices.Clone(a.Networks)
	for id, c := range a.Clusters {
		was, ok := old.Clusters[id]
		if !ok {
			continue
		}
		same, fresh := &SameWork{}, map[string][]byte{}
		c.Nodes, same.Nodes = middle(was.Nodes, c.Nodes, func(x, y Node) bool { return x == y })
		c.Users, same.Users = middle(was.Users, c.Users, func(x, y User) bool { return x.UID == y.UID && SameUser(x, y) })
		for name, secret := range c.Secrets {
			if had, ok := was.Secrets[name]; !ok || !bytes.Equal(had, secret) {
				fresh[name] = secret
			}
		}
		for name := range was.Secrets {
			if _, ok := c.Secrets[name]; !ok {
				same.Dropped = append(same.Dropped, name)
			}
		}
		c.Secrets, c.Same = fresh, same
		a.Clusters[id] = c
	}
	for i := range a.Networks {
		if n := &a.Networks[i]; len(n.Peers) > 0 && slices.Equal(n.Peers, old.peers(n.Reservation)) {
			n.Peers, n.SamePeers = nil, true
		}
	}
	a.Records.Clusters = slices.Clone(a.Records.Clusters)
	for i := range a.Records.Clusters {
		// The host may have got that version at an earlier index than old was computed at.
		if c := &a.Records.Clusters[i]; c.Reservation.Modified <= old.Version && old.recordOf(c.Reservation.ID) != nil {
			c.Reservation, c.Same = Reservation{ID: c.Reservation.ID}, true
		}
	}
	return a
}

// Onto completes the result of Since, VolumesSince and Fold. A whole assignment stays as it is.
func (a Assignment) Onto(old Assignment) (Assignment, error) {
	a, whole := a.Unfold()
	if !whole {
		return Assignment{}, ErrNoBase
	}
	a.Clusters, a.Networks = maps.Clone(a.Clusters), slices.Clone(a.Networks)
	for id, c := range a.Clusters {
		if c.Same == nil {
			continue
		}
		was, ok := old.Clusters[id]
		if !ok || !c.Same.Nodes.within(len(was.Nodes)) || !c.Same.Users.within(len(was.Users)) {
			return Assignment{}, ErrNoBase
		}
		secrets := was.Secrets
		if len(c.Secrets)+len(c.Same.Dropped) > 0 {
			secrets = make(map[string][]byte, len(was.Secrets))
			maps.Copy(secrets, was.Secrets)
			maps.Copy(secrets, c.Secrets)
			for _, name := range c.Same.Dropped {
				delete(secrets, name)
			}
		}
		c.Nodes, c.Users = between(was.Nodes, c.Nodes, c.Same.Nodes), between(was.Users, c.Users, c.Same.Users)
		c.Secrets, c.Same = secrets, nil
		a.Clusters[id] = c
	}
	for i := range a.Networks {
		if n := &a.Networks[i]; n.SamePeers {
			if n.Peers, n.SamePeers = old.peers(n.Reservation), false; len(n.Peers) == 0 {
				return Assignment{}, ErrNoBase
			}
		}
	}
	a.Records.Clusters = slices.Clone(a.Records.Clusters)
	for i := range a.Records.Clusters {
		if c := &a.Records.Clusters[i]; c.Same {
			was := old.recordOf(c.Reservation.ID)
			if was == nil {
				return Assignment{}, ErrNoBase
			}
			c.Reservation, c.Same = *was, false
		}
	}
	return a.volumesOnto(old)
}

func (a Assignment) recordOf(reservation string) *Reservation {
	for i := range a.Records.Clusters {
		if r := &a.Records.Clusters[i].Reservation; r.ID == reservation {
			return r
		}
	}
	return nil
}

func (a Assignment) peers(reservation string) []string {
	if i := slices.IndexFunc(a.Networks, func(n NetworkWork) bool { return n.Reservation == reservation }); i >= 0 {
		return a.Networks[i].Peers
	}
	return nil
}

func (s sameEnds) within(length int) bool {
	return s.Head >= 0 && s.Tail >= 0 && s.Head+s.Tail <= length
}

// middle returns a list without the beginning and the end that it shares with an older one.
func middle[T any](old, now []T, equal func(T, T) bool) (rest []T, same sameEnds) {
	n := min(len(old), len(now))
	for same.Head < n && equal(old[same.Head], now[same.Head]) {
		same.Head++
	}
	for same.Head+same.Tail < n && equal(old[len(old)-1-same.Tail], now[len(now)-1-same.Tail]) {
		same.Tail++
	}
	return now[same.Head : len(now)-same.Tail], same
}

// between undoes middle.
func between[T any](old, rest []T, same sameEnds) []T {
	if len(rest) == 0 && same.Head+same.Tail == len(old) {
		return old // the very same list is the quickest to compare
	}
	return slices.Concat(old[:same.Head], rest, old[len(old)-same.Tail:])
}

func SameUser(a, b User) bool {
	return a.Name == b.Name && a.Admin == b.Admin && a.Gone == b.Gone && slices.Equal(a.Keys, b.Keys)
}
