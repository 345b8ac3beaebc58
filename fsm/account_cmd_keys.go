package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// AccountKeysSet gives an account other ssh keys on all dates of a course that have it. It changes
// nothing else, so it cannot bring back an account that was removed meanwhile.
type AccountKeysSet struct {
	Course string
	Holder model.Holder
	Keys   []string `json:",omitempty"`
	By     string
}

// keysBytesMax bounds the keys of all accounts of a date, where their people set them. So they cannot
// make a reservation too large for its owner's changes.
const keysBytesMax = 1 << 20

var _ = register[AccountKeysSet](TypeAccountKeysSet)

func (c AccountKeysSet) apply(t *tx) error {
	if a := t.CourseAccounts(c.Course)[c.Holder.Account]; c.Holder.Member != "" && (a == nil || !a.OwnKeys) {
		return invalid("the account %q has the keys of a profile", c.Holder.Account)
	}
	found, told := false, false
	dates := t.Dates(c.Course)
	if course := t.Course(c.Course); course.Running != nil && !course.Last().KeepsLinks() {
		dates = append(dates, course.Last()) // the opening follows it
	}
	for _, date := range dates {
		old, err := t.reservation(date.ID) // to settle one date may write another
		if err != nil {
			return err
		}
		i := slices.IndexFunc(old.Spec.Users, func(u api.User) bool { return HolderOf(u) == c.Holder })
		if found = found || i >= 0; i < 0 || slices.Equal(old.Spec.Users[i].Keys, c.Keys) {
			continue
		}
		if err := c.set(t, old, i); err != nil {
			return err
		}
		if !told {
			told = true
			t.emit(old.ID, "", event.AccountKeysSet{Cluster: old.Name, Account: c.Holder.Account, By: actorOf(c.By)})
		}
	}
	if !found {
		return fmt.Errorf("account %q of course %q: %w", c.Holder.Account, c.Course, ErrNotFound)
	}
	return nil
}

// set gives the keys to account i of one date.
func (c AccountKeysSet) set(t *tx, old *model.Reservation, i int) error {
	if len(c.Keys) == 0 && !old.Spec.Users[i].Link {
		return invalid("the account %q needs a key on %s", c.Holder.Account, old.Name)
	}
	r := clone(old)
	r.Spec.Users = slices.Clone(old.Spec.Users)
	r.Spec.Users[i].Keys = c.Keys
	if size := keysBytes(r); size > keysBytesMax && size > keysBytes(old) {
		return fmt.Errorf("the keys of %s would have %d bytes, at most %d: %w", r.Name, size, keysBytesMax, ErrTooLarge)
	}
	r.Users = accountsAfter(r.Users, r.Spec)
	if r.Running() {
		t.reconfigure(changedFor(old, r))
	}
	if r.Placed() {
		t.touchAll(r.ID)
	}
	t.rewrite(r)
	t.settle(r.ID)
	return nil
}

func keysBytes(r *model.Reservation) (n int) {
	for _, u := range r.Spec.Users {
		for _, k := range u.Keys {
			n += len(k)
		}
	}
	return n
}
