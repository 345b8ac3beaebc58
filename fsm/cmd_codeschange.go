package fsm

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
)

// Code is a one-time code, with which somebody sets the key of an account that a reservation does
// not have yet. It ends when the account is there, which is how it is used, and with the reservation.
type Code struct {
	Account string
	Admin   bool
	Hash    []byte       // SHA-256 of the code's whole text
	Person  api.Identity `json:",omitzero"`
}

// CodesChange makes one-time codes for new accounts of a reservation, and ends others: all of it or
// nothing. A new code for an account replaces its old one.
type CodesChange struct {
	ID  string
	New []Code
	End []string // accounts
	By  string
}

var _ = register[CodesChange](TypeCodesChange, "CodesChange")

// Type is the command's number.
func (CodesChange) Type() Type { return TypeCodesChange }

func (c CodesChange) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if !old.TakesCodes() {
		return fmt.Errorf("reservation %q is %s: %w", old.ID, old.State, ErrState)
	}
	if n := len(c.New) + len(c.End); n == 0 || n > accountsMax(t.rules) {
		return invalid("%d codes: want 1 to %d", n, accountsMax(t.rules))
	}
	r := clone(old)
	r.Codes = slices.Clone(old.Codes)
	for _, account := range c.End {
		i := r.code(account)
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
		if j := r.code(k.Account); j >= 0 {
			r.Codes[j] = k
		} else {
			r.Codes = append(r.Codes, k)
		}
	}
	if sum := len(r.Spec.Users) + len(r.Codes); len(c.New) > 0 && sum > accountsMax(t.rules) {
		return fmt.Errorf("reservation %q would have %d accounts and codes, at most %d: %w", r.ID, sum, accountsMax(t.rules), ErrTooLarge)
	}
	if len(names) > 0 {
		t.event(r.ID, "", "codes.created", "%s: %s: %s", r.Name, by("one-time codes made", c.By), fewOf(names))
	}
	if len(c.End) > 0 {
		t.event(r.ID, "", "codes.revoked", "%s: %s: %s", r.Name, by("one-time codes revoked", c.By), fewOf(c.End))
	}
	t.save(r)
	return nil
}

// TakesCodes reports whether accounts may come to a reservation with one-time codes.
func (r *Reservation) TakesCodes() bool { return r.Live() && r.State != api.StateEnding }

// HasAccount reports whether a reservation has an account of this name now.
func (r *Reservation) HasAccount(name string) bool {
	return slices.ContainsFunc(r.Spec.Users, func(u api.User) bool { return u.Name == name })
}

// CodeOf returns the one-time code of an account. ok is false if there is none.
func (r *Reservation) CodeOf(account string) (k Code, ok bool) {
	if i := r.code(account); i >= 0 {
		return r.Codes[i], true
	}
	return k, false
}

func (r *Reservation) code(account string) int {
	return slices.IndexFunc(r.Codes, func(k Code) bool { return k.Account == account })
}

// CodesEnd returns when the codes of a reservation expire: when its slot ends, wherever that moves.
func (r *Reservation) CodesEnd() time.Time {
	switch {
	case r.State == api.StateWaitlisted && r.Wait != nil:
		return r.Wait.Latest.Add(r.Wait.Length)
	case r.State == api.StateParked:
		return r.ParkedUntil
	}
	return r.End
}

// endCodes ends those codes of which the account is there, and all with their reservation.
func (r *Reservation) endCodes() {
	if len(r.Codes) == 0 {
		return
	}
	var left []Code
	for _, k := range r.Codes {
		if r.Live() && !r.HasAccount(k.Account) {
			left = append(left, k)
		}
	}
	r.Codes = left
}
