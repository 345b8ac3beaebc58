package fsm

import (
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

func TestAgainstShortensOnlyChangesThatKeepTheOrder(t *testing.T) {
	// Each letter is an account.
	accounts := func(names string) (users []api.User) {
		for _, name := range names {
			users = append(users, api.User{Name: string(name)})
		}
		return users
	}
	was := &model.Reservation{Spec: api.Spec{Users: accounts("abc")}}
	for names, wantShort := range map[string]bool{
		"abc": true, "abcx": true, "bc": true, "ac": true, "acx": true, "abx": true,
		"xabc": false, "abxc": false, "axc": false, "bac": false,
	} {
		c := ReservationChange{Spec: api.Spec{Users: accounts(names)}}.Against(was)
		got := c.Spec.Users
		if c.Accounts != nil {
			got = c.Accounts.applyTo(was.Spec.Users)
		}
		if isShort := c.Accounts != nil; isShort != wantShort || !SameAccounts(got, accounts(names)) {
			t.Errorf("from abc to %s: short is %t, want %t; the accounts become %v", names, isShort, wantShort, got)
		}
	}
}
