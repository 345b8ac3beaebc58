package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// AccountsFollow gives a reservation the accounts that its project's members are due. It changes
// nothing else, so no limit, no lack of room and no end of a slot can keep a former member in a cluster.
type AccountsFollow struct {
	ID string
	// Binding has the secrets of the accounts in For. A running cluster needs them for new accounts.
	For     []string `json:",omitempty"`
	Binding Binding  `json:",omitzero"`
}

var _ = register[AccountsFollow](TypeAccountsFollow)

func (c AccountsFollow) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	users, behind := t.accountsBehind(old, t.ruleSet)
	if !behind {
		return fmt.Errorf("the accounts of reservation %q are up to date: %w", old.ID, ErrChanged)
	}
	r := clone(old)
	r.Spec.Users = users
	for _, u := range users {
		if r.Running() && !old.HasAccount(u.Name) && !slices.Contains(c.For, u.Name) {
			return fmt.Errorf("the account %q has no secrets: %w", u.Name, ErrChanged)
		}
	}
	r.Left, r.Users = leftAfter(old, r.Spec), accountsAfter(r.Users, r.Spec)
	t.recordAccounts(old, r)
	if r.Running() {
		r.Secrets = mergeSecrets(r.Secrets, c.Binding.Secrets)
		t.reconfigure(changedFor(old, r))
	}
	if r.Placed() { // also in its grace
		t.touchAll(r.ID)
	}
	t.emit(r.ID, "", event.AccountsSynced{Cluster: r.Name, ToCourse: r.Opens != "", Changes: accountChanges(old, r)})
	t.save(r)
	t.settle(r.ID)
	t.result, err = t.reservation(r.ID)
	return err
}

// accountChanges returns the accounts that a change removes and adds, and those whose keys it replaces.
func accountChanges(old, r *model.Reservation) event.AccountChanges {
	var removed, added, rekeyed []string
	for _, u := range old.Spec.Users {
		if !r.HasAccount(u.Name) {
			removed = append(removed, u.Name)
		}
	}
	for _, u := range r.Spec.Users {
		switch {
		case !old.HasAccount(u.Name):
			added = append(added, u.Name)
		case !slices.ContainsFunc(old.Spec.Users, func(had api.User) bool { return sameAccount(had, u) }):
			rekeyed = append(rekeyed, u.Name)
		}
	}
	return event.AccountChanges{Removed: event.Few(removed), Added: event.Few(added), Rekeyed: event.Few(rekeyed)}
}
