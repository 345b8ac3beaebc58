package fsm

import (
	"bytes"
	"iter"
	"maps"
	"reflect"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/lists"
)

// The occurrences and openings of a course usually have the same accounts, and a thousand accounts take some hundred
// KiB. Each reservation still has its own fields for them, so readers need not know of this file. But reservations of one
// course with equal accounts share them in memory, and a snapshot has them once.

// accountSet holds the fields of a reservation that grow with the number of its people.
type accountSet struct {
	Requested   []api.User
	Users       []model.User
	Codes       []model.Code
	Left        map[string]api.Identity
	LeftMembers map[string]string
}

func accountSetOf(r *model.Reservation) accountSet {
	return accountSet{r.Spec.Users, r.Users, r.Codes, r.Left, r.LeftMembers}
}

// assignTo replaces the accounts of r.
func (a accountSet) assignTo(r *model.Reservation) {
	r.Spec.Users, r.Users, r.Codes, r.Left, r.LeftMembers = a.Requested, a.Users, a.Codes, a.Left, a.LeftMembers
}

// withoutAccounts returns a shallow copy of r that has no accounts.
func withoutAccounts(r *model.Reservation) *model.Reservation {
	bare := *r
	accountSet{}.assignTo(&bare)
	return &bare
}

// accountsRef identifies the memory that holds some accounts. It is valid only while a reservation with them is reachable.
// It differs between hosts, so it may save work but must never decide a result of Apply.
type accountsRef [5]struct {
	address uintptr
	length  int
}

func (a accountSet) ref() (ref accountsRef) {
	fields := [len(ref)]reflect.Value{
		reflect.ValueOf(a.Requested), reflect.ValueOf(a.Users), reflect.ValueOf(a.Codes), reflect.ValueOf(a.Left), reflect.ValueOf(a.LeftMembers),
	}
	for i, field := range fields {
		ref[i].address, ref[i].length = field.Pointer(), field.Len()
	}
	return ref
}

// equal reports whether a snapshot would have the same bytes for a and b. Apply compares many lists, and
// reflect.DeepEqual is too slow for that.
func (a accountSet) equal(b accountSet) bool {
	return SameAccounts(a.Requested, b.Requested) &&
		lists.Equal(a.Users, b.Users, (*model.User).Equal) &&
		lists.Equal(a.Codes, b.Codes, equalCodes) &&
		maps.Equal(a.Left, b.Left) &&
		maps.Equal(a.LeftMembers, b.LeftMembers)
}

func equalCodes(a, b *model.Code) bool {
	sameAccount := a.Account == b.Account && a.Person == b.Person && a.Admin == b.Admin
	return sameAccount && bytes.Equal(a.Hash, b.Hash)
}

// withoutRepeatedAccounts removes each reservation that has the same accounts as the one before it. It changes the slice.
func withoutRepeatedAccounts(rows []*model.Reservation) []*model.Reservation {
	return slices.CompactFunc(rows, func(a, b *model.Reservation) bool { return accountSetOf(a).equal(accountSetOf(b)) })
}

// SameAccounts reports whether two lists of accounts are equal. It takes constant time if they share their memory.
func SameAccounts(a, b []api.User) bool { return lists.Equal(a, b, (*api.User).Equal) }

// DifferingAccounts returns two lists without the accounts with which both begin, and those with which both end. What
// is left of a large course after a change is usually a few accounts.
func DifferingAccounts(a, b []api.User) (restOfA, restOfB []api.User) {
	prefix, suffix := lists.CommonEnds(a, b, (*api.User).Equal)
	return a[prefix : len(a)-suffix], b[prefix : len(b)-suffix]
}

// findEqualAccounts returns the first of the candidates that has the same accounts as r, or nil.
func findEqualAccounts(r *model.Reservation, candidates iter.Seq[*model.Reservation]) *model.Reservation {
	wanted := accountSetOf(r)
	wantedRef, compared := wanted.ref(), map[accountsRef]bool{}
	for candidate := range candidates {
		has := accountSetOf(candidate)
		ref := has.ref()
		if ref == wantedRef || !compared[ref] && wanted.equal(has) {
			return candidate
		}
		compared[ref] = true
	}
	return nil
}

// putReservation stores r. If another reservation of its course has equal accounts, r shares their memory.
func (t *tx) putReservation(r *model.Reservation) {
	stored, ok := first(t.reader, tabReservations, "id", key(r.ID))
	if unchanged := ok && accountSetOf(stored).ref() == accountSetOf(r).ref(); !unchanged {
		course := append(t.datesEver(r.Course()), t.openingsEver(r.Course())...)
		if twin := findEqualAccounts(r, slices.Values(course)); twin != nil {
			accountSetOf(twin).assignTo(r)
		}
	}
	t.put(tabReservations, r)
}

// accountHolders has, for each course, one reservation for each distinct set of accounts.
type accountHolders map[string][]*model.Reservation

// add returns the earlier reservation of r's course that has the same accounts. If there is none, it remembers r and returns nil.
func (h accountHolders) add(r *model.Reservation) *model.Reservation {
	holder := findEqualAccounts(r, slices.Values(h[r.Course()]))
	if holder == nil {
		h[r.Course()] = append(h[r.Course()], r)
	}
	return holder
}
