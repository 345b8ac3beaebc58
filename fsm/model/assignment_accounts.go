package model

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"vcn/api"
)

// The accounts of a course are nearly all of its volume's record, and each snapshot has the same ones. So an assignment
// is sent and stored in a folded form, which has each list once.

// VolumeAccounts are the fields of a DataVolume that grow with its accounts.
type VolumeAccounts struct {
	Homes []api.Home `json:",omitempty"`
	// Latest has the indexes of the homes whose PersonUntil is that of the AccountsRef. Each snapshot of a course
	// that runs has another time there, and is otherwise equal.
	Latest []int `json:",omitempty"`
	// HomesKnown is here so that a record without its list does not claim to have no homes.
	HomesKnown bool     `json:",omitempty"`
	LastUse    *LastUse `json:",omitzero"`
}

// AccountsRef names the accounts of one volume.
type AccountsRef struct {
	Digest      string
	PersonUntil time.Time `json:",omitzero"`
}

// FoldedAccounts has what Fold has taken out of the records of data volumes.
type FoldedAccounts struct {
	Volumes map[string]AccountsRef    // by id
	Lists   map[string]VolumeAccounts `json:",omitempty"` // by digest
}

// accountsPlace identifies accounts by their place in memory. Rows are constants, so equal places have equal content.
type accountsPlace struct {
	first   *api.Home
	count   int
	known   bool
	lastUse *LastUse
}

// AccountFolder folds assignments. It remembers the last one, so the next costs only its new accounts.
type AccountFolder struct {
	refs  map[accountsPlace]AccountsRef
	lists map[string]VolumeAccounts
}

// Fold returns the assignment with the accounts of its volumes in Accounts. Unfold undoes that.
func (f *AccountFolder) Fold(a Assignment) (Assignment, error) {
	next := AccountFolder{map[accountsPlace]AccountsRef{}, map[string]VolumeAccounts{}}
	byID, volumes := map[string]AccountsRef{}, slices.Clone(a.Records.DataVolumes)
	for i := range volumes {
		v := &volumes[i]
		if len(v.Homes) < 2 { // a person's home would not get shorter
			continue
		}
		place := accountsPlace{&v.Homes[0], len(v.Homes), v.HomesKnown, v.LastUse}
		ref, known := f.refs[place]
		list := f.lists[ref.Digest]
		if !known {
			var err error
			if ref, list, err = accountsOf(v); err != nil {
				return Assignment{}, err
			}
		}
		next.refs[place], next.lists[ref.Digest], byID[v.ID] = ref, list, ref
		v.Homes, v.HomesKnown, v.LastUse = nil, false, nil
	}
	if *f = next; len(byID) > 0 {
		a.Records.DataVolumes, a.Accounts = volumes, &FoldedAccounts{byID, maps.Clone(next.lists)}
	}
	return a, nil
}

func accountsOf(v *DataVolume) (ref AccountsRef, list VolumeAccounts, err error) {
	list = VolumeAccounts{Homes: slices.Clone(v.Homes), HomesKnown: v.HomesKnown, LastUse: v.LastUse}
	ref.PersonUntil = slices.MaxFunc(v.Homes, func(x, y api.Home) int { return x.PersonUntil.Compare(y.PersonUntil) }).PersonUntil
	for i := range list.Homes {
		if until := &list.Homes[i].PersonUntil; !until.IsZero() && until.Equal(ref.PersonUntil) {
			*until, list.Latest = time.Time{}, append(list.Latest, i)
		}
	}
	text, err := json.Marshal(list)
	sum := sha256.Sum256(text)
	ref.Digest = base64.RawURLEncoding.EncodeToString(sum[:18])
	return ref, list, err
}

// Unfold undoes Fold. It reports false if a list is missing. Such a record says that its accounts are unknown.
func (a Assignment) Unfold() (_ Assignment, whole bool) {
	folded := a.Accounts
	if folded == nil {
		return a, true
	}
	a.Records.DataVolumes, a.Accounts, whole = slices.Clone(a.Records.DataVolumes), nil, true
	for i := range a.Records.DataVolumes {
		v := &a.Records.DataVolumes[i]
		ref, ok := folded.Volumes[v.ID]
		if !ok {
			continue
		}
		list, found := folded.Lists[ref.Digest]
		v.Homes, v.HomesKnown, v.LastUse = slices.Clone(list.Homes), list.HomesKnown, list.LastUse
		for _, at := range list.Latest {
			if at >= 0 && at < len(v.Homes) {
				v.Homes[at].PersonUntil = ref.PersonUntil
			}
		}
		whole = whole && found
	}
	return a, whole
}
