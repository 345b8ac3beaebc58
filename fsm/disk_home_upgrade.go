package fsm

import (
	"slices"

	"vcn/fsm/model"
	"vcn/internal/earlyhome"
)

// giveEarlyHomesTheirPeople records whose the homes are that only their names marked before log format 9.
// They are shared, because every member could read them.
func (t *tx) giveEarlyHomesTheirPeople() {
	accounts := t.accountsOfMembers()
	for _, v := range all(scan(t.reader, tabDataVolumes, "id", "")) {
		if t.isEarlyHome(v, accounts[v.Owner]) {
			t.setHomeOwner(v, model.HomeOwner{Person: v.Owner, Shared: true})
		}
	}
}

// accountsOfMembers returns the names that each person's accounts have in the clusters that the state still knows.
func (r reader) accountsOfMembers() map[string][]string {
	names := map[string][]string{}
	for res := range scan(r, tabReservations, "id", "") {
		for _, u := range res.Spec.Users {
			if u.Member != "" && !slices.Contains(names[u.Member], u.Name) {
				names[u.Member] = append(names[u.Member], u.Name)
			}
		}
	}
	return names
}

// isEarlyHome reports whether a person has made a volume, and it is named after an account that they have or had.
func (r reader) isEarlyHome(v *model.DataVolume, accountsInClusters []string) bool {
	maker, isPerson := get(r, tabPeople, key(v.Owner))
	if !isPerson || v.Person != "" || v.Shared != model.SharingUnstated {
		return false
	}
	if v.SnapshotOf() != "" || v.Replaces != "" { // it follows its original
		return false
	}
	accounts := append([]string{maker.Account}, accountsInClusters...)
	for _, h := range v.Homes { // these remember a former name for longer than clusters do
		if _, taken := first(r, tabPeople, "account", key(h.Account)); h.Admin && !taken {
			accounts = append(accounts, h.Account)
		}
	}
	return slices.ContainsFunc(accounts, func(account string) bool { return earlyhome.NamedAfter(v.Name, account) })
}
