package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// CodesChange makes one-time codes for new accounts of a reservation, and ends others: all of it or
// nothing. A new code for an account replaces its old one.
type CodesChange struct {
	ID  string
	New []model.Code
	End []string // accounts
	By  string
}

var _ = register[CodesChange](TypeCodesChange)

func (c CodesChange) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if !old.TakesCodes() {
		return fmt.Errorf("reservation %q is %s: %w", old.ID, old.State, ErrState)
	}
	if old.IsFileAccess() {
		return onlyFiles(old)
	}
	if n := len(c.New) + len(c.End); n == 0 || n > accountsMax(t.ruleSet) {
		return invalid("%d codes: want 1 to %d", n, accountsMax(t.ruleSet))
	}
	r := clone(old)
	r.Codes = slices.Clone(old.Codes)
	for _, account := range c.End {
		i := r.CodeIndex(account)
		if i < 0 {
			return fmt.Errorf("code for the account %q of reservation %q: %w", account, r.ID, ErrNotFound)
		}
		r.Codes = slices.Delete(r.Codes, i, i+1)
	}
	names := make([]string, len(c.New))
	for i, k := range c.New {
		if api.AccountFault(k.Account) != "" || r.HasAccount(k.Account) || slices.Contains(names[:i], k.Account) {
			return invalid("a code for the account %q of reservation %q", k.Account, r.ID)
		}
		if len(k.Hash) != 32 {
			return invalid("hash of %d bytes for a code: want a SHA-256", len(k.Hash))
		}
		names[i] = k.Account
		if j := r.CodeIndex(k.Account); j >= 0 {
			r.Codes[j] = k
		} else {
			r.Codes = append(r.Codes, k)
		}
	}
	if sum := len(r.Spec.Users) + len(r.Codes); len(c.New) > 0 && sum > accountsMax(t.ruleSet) {
		return fmt.Errorf("reservation %q would have %d accounts and codes, at most %d: %w", r.ID, sum, accountsMax(t.ruleSet), ErrTooLarge)
	}
	if len(names) > 0 {
		t.emit(r.ID, "", event.CodesCreated{Cluster: r.Name, Accounts: event.Few(names), By: actorOf(c.By)})
	}
	if len(c.End) > 0 {
		t.emit(r.ID, "", event.CodesRevoked{Cluster: r.Name, Accounts: event.Few(c.End), By: actorOf(c.By)})
	}
	t.save(r)
	return nil
}

// endCodes ends those codes of which the account is there, and all with their reservation.
func endCodes(r *model.Reservation) {
	if len(r.Codes) == 0 {
		return
	}
	var left []model.Code
	for _, k := range r.Codes {
		if r.Live() && !r.HasAccount(k.Account) {
			left = append(left, k)
		}
	}
	r.Codes = left
}
