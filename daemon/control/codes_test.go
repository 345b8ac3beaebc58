package control_test

import (
	"sync"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// codeID returns the id of a code's token.
func codeID(t *testing.T, k api.KeyCode) string {
	t.Helper()
	text, err := api.ParseToken(k.Code)
	if err != nil || text.Kind != api.TokenKey {
		t.Fatalf("%+v is no code: %v", k, err)
	}
	return text.ID
}

func TestACodeSetsTheKeyOfOneAccountOnce(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	owner := caller.Caller{Token: "op", Name: "op", Grants: operators}
	lab := reserve(t, r, controltest.Spec("lab", 1))
	ask := api.CodesRequest{Accounts: []api.CodeAccount{{Name: "anna"}, {Name: "ben", Admin: true}}}
	codes, err := r.Control.CreateCodes(t.Context(), owner, lab.ID, ask)
	if err != nil || len(codes) != 2 || !codes[0].Expires.Equal(lab.End) {
		t.Fatalf("codes are %+v, %v", codes, err)
	}
	key := api.KeyRequest{Keys: []string{classKeys[0]}}
	_, _, err = r.Control.SetKey(t.Context(), codeID(t, codes[1]), api.KeyRequest{Keys: []string{"nonsense"}})
	if p := problem(t, err, api.CodeInvalid); p.Errors[0].Field != "keys[0]" {
		t.Errorf("nonsense is a key: %+v", p)
	}
	now, account, err := r.Control.SetKey(t.Context(), codeID(t, codes[1]), key)
	if err != nil || account != "ben" {
		t.Fatalf("set the key of %q: %v", account, err)
	}
	if u := now.Spec.Users[len(now.Spec.Users)-1]; u.Name != "ben" || !u.Admin || u.Keys[0] != classKeys[0] {
		t.Errorf("the account is %+v", u)
	}
	mustChange(t, r, lab.ID, api.Change{RemoveUsers: []string{"ben"}})
	if _, _, err := r.Control.SetKey(t.Context(), codeID(t, codes[1]), key); err == nil {
		t.Error("whoever was removed comes back with the same code")
	}
	if err := r.Control.RevokeCode(t.Context(), owner, lab.ID, "anna"); err != nil {
		t.Fatal(err)
	}
	if _, _, err := r.Control.SetKey(t.Context(), codeID(t, codes[0]), key); err == nil {
		t.Error("a revoked code works")
	}
	problem(t, r.Control.RevokeCode(t.Context(), owner, lab.ID, "anna"), api.CodeNotFound)
}

func TestAKeySetOnOneDateIsSetOnTheLaterOnes(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	owner := caller.Caller{Token: "op", Name: "op", Grants: operators}
	spec := controltest.Spec("course", 1)
	spec.Slot = api.Slot{Start: "2030-01-07T09:00", Zone: "UTC", For: "1h", Repeat: "FREQ=DAILY;COUNT=4"}
	if _, _, err := r.Control.ReserveSeries(t.Context(), owner, spec, false, false); err != nil {
		t.Fatal(err)
	}
	date := func(day string) *model.Reservation {
		res, ok := r.FSM.View().ReservationByName(spec.Project, "course-203001"+day)
		if !ok {
			t.Fatalf("there is no date on day %s", day)
		}
		return &res
	}
	codes, err := r.Control.CreateCodes(t.Context(), owner, date("08").ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "anna"}}})
	if err != nil {
		t.Fatal(err)
	}
	mustChange(t, r, date("10").ID, api.Change{Users: []api.User{{Name: "anna", Keys: []string{classKeys[1]}}}})
	if _, _, err := r.Control.SetKey(t.Context(), codeID(t, codes[0]), api.KeyRequest{Keys: []string{classKeys[0]}}); err != nil {
		t.Fatal(err)
	}
	for day, want := range map[string]string{"07": "", "08": classKeys[0], "09": classKeys[0], "10": classKeys[1]} {
		got := ""
		for _, u := range date(day).Spec.Users {
			if u.Name == "anna" {
				got = u.Keys[0]
			}
		}
		if got != want {
			t.Errorf("on day %s anna has the key %q, want %q", day, got, want)
		}
	}
}

func TestOfManyWhoUseOneCodeAtOnceOneSetsTheKey(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	lab := reserve(t, r, controltest.Spec("lab", 1))
	codes, err := r.Control.CreateCodes(t.Context(), caller.Caller{Name: "op", Grants: operators}, lab.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "anna"}}})
	if err != nil {
		t.Fatal(err)
	}
	won := make(chan string, len(classKeys))
	var all sync.WaitGroup
	for _, k := range classKeys {
		all.Go(func() {
			if _, _, err := r.Control.SetKey(t.Context(), codeID(t, codes[0]), api.KeyRequest{Keys: []string{k}}); err == nil {
				won <- k
			}
		})
	}
	all.Wait()
	if len(won) != 1 {
		t.Fatalf("%d people set the key of one account", len(won))
	}
	now, _ := r.FSM.View().Reservation(lab.ID)
	if u := now.Spec.Users[len(now.Spec.Users)-1]; u.Name != "anna" || u.Keys[0] != <-won {
		t.Errorf("the account is %+v", u)
	}
}

func TestACodeTakesNobodysAccount(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	owner := caller.Caller{Token: "op", Name: "op", Grants: operators}
	lab := reserve(t, r, controltest.Spec("lab", 1))
	for _, name := range []string{"alice", "root", "Anna"} {
		_, err := r.Control.CreateCodes(t.Context(), owner, lab.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: name}}})
		if p := problem(t, err, api.CodeInvalid); p.Errors[0].Field != "accounts[0].name" {
			t.Errorf("%s: %+v", name, p)
		}
	}
	codes, err := r.Control.CreateCodes(t.Context(), owner, lab.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "anna"}, {Name: "ben"}}})
	if err != nil {
		t.Fatal(err)
	}
	mustChange(t, r, lab.ID, api.Change{Users: []api.User{{Name: "anna", Keys: []string{classKeys[1]}}}})
	key := api.KeyRequest{Keys: []string{classKeys[0]}}
	if _, _, err = r.Control.SetKey(t.Context(), codeID(t, codes[0]), key); err == nil {
		t.Error("a code changes the key that the owner gave an account")
	}
	if _, err := r.Control.Release(t.Context(), owner, lab.ID); err != nil {
		t.Fatal(err)
	}
	r.Settle()
	if _, _, err := r.Control.SetKey(t.Context(), codeID(t, codes[1]), key); err == nil {
		t.Error("a code works after its cluster")
	}
	if _, err := r.Control.CreateCodes(t.Context(), owner, lab.ID, api.CodesRequest{Accounts: []api.CodeAccount{{Name: "carl"}}}); err == nil {
		t.Error("there are codes for a cluster that is over")
	}
}
