package fsm

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/api"
	"vcn/fsm/model"
)

// codesFor returns a command that makes codes.
func codesFor(reservation string, accounts ...string) CodesChange {
	c := CodesChange{ID: reservation, By: "op"}
	for _, a := range accounts {
		c.New = append(c.New, model.Code{Account: a, Hash: make([]byte, 32)})
	}
	return c
}

// codes makes and ends one-time codes for accounts that come and go in change.
func (h *history) codes(*rapid.T) {
	r, ok := h.pick("coded", any1)
	if !ok {
		return
	}
	accounts := rapid.SliceOfNDistinct(rapid.SampledFrom([]string{"anna", "ben", "carl"}), 1, 3, rapid.ID).Draw(h.rt, "accounts")
	c := codesFor(r.ID, accounts[1:]...)
	if rapid.Bool().Draw(h.rt, "end one") {
		c.End = accounts[:1]
	}
	h.do(c)
}

// coded returns the accounts of r1 that have codes.
func (w *world) coded() (accounts []string) {
	r := w.get("r1")
	for _, k := range r.Codes {
		accounts = append(accounts, k.Account)
	}
	return accounts
}

func TestCodesAreForNewAccountsOfALiveReservation(t *testing.T) {
	w, c := running(t)
	c.Spec.Users = []api.User{{Name: "alice"}}
	w.must(c)
	many := make([]string, api.AccountsMax)
	for i := range many {
		many[i] = fmt.Sprint("user", i)
	}
	for name, q := range map[string]struct {
		cmd  CodesChange
		want error
	}{
		"of no reservation":          {codesFor("nosuch", "anna"), ErrNotFound},
		"none":                       {codesFor("r1"), ErrInvalid},
		"of an account that exists":  {codesFor("r1", "anna", "alice"), ErrInvalid},
		"of the system's account":    {codesFor("r1", "root"), ErrInvalid},
		"two of one account":         {codesFor("r1", "anna", "anna"), ErrInvalid},
		"more than accounts can be":  {codesFor("r1", many...), ErrTooLarge},
		"whose secret is not hashed": {CodesChange{ID: "r1", New: []model.Code{{Account: "anna", Hash: []byte("secret")}}}, ErrInvalid},
		"ended, and never made":      {CodesChange{ID: "r1", End: []string{"anna"}}, ErrNotFound},
	} {
		if res := w.do(q.cmd); !errors.Is(res.Err, q.want) {
			t.Errorf("%s: got %v, want %v", name, res.Err, q.want)
		}
	}
	if got := w.coded(); got != nil {
		t.Errorf("%v have codes", got)
	}
}

func TestCodesFollowTheirReservation(t *testing.T) {
	w, _ := running(t)
	want := func(until time.Time, accounts ...string) {
		t.Helper()
		r := w.get("r1")
		if got := w.coded(); !slices.Equal(got, accounts) || !r.CodesEnd().Equal(until) {
			t.Errorf("%v have codes until %s, want %v until %s", got, r.CodesEnd(), accounts, until)
		}
	}
	w.must(codesFor("r1", "anna", "ben", "carl", "dora"))
	again := codesFor("r1", "ben")
	again.New[0].Hash[0], again.End = 1, []string{"dora"}
	w.must(again)
	r := w.get("r1")
	if k, ok := r.CodeOf("ben"); !ok || k.Hash[0] != 1 {
		t.Errorf("ben has the old code: %+v", k)
	}
	c := unchanged(&r)
	c.End = c.End.Add(time.Hour)
	c.Spec.Users = []api.User{{Name: "anna", Keys: []string{"k"}}}
	w.must(c)
	want(c.End, "ben", "carl")
	w.must(ReservationPark{ID: "r1", By: "op", For: 30 * 24 * time.Hour})
	if res := w.do(codesFor("r1", "dora")); !errors.Is(res.Err, ErrState) {
		t.Errorf("a code for a cluster that is being parked: %v", res.Err)
	}
	w.work(4, abc...)
	want(w.state("r1", api.StateParked).ParkedUntil, "ben", "carl")
	w.must(ReservationRelease{ID: "r1"})
	w.work(4, abc...)
	want(w.state("r1", api.StateEnded).End)
}
