package fsm

import (
	"bytes"
	"encoding/json/v2"
	"fmt"
	"io"
	"reflect"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/google/go-cmp/cmp"

	"vcn/api"
	"vcn/fsm/model"
)

// bookSeries books the series s with three daily occurrences, r1 to r3. Each has the account carla.
func (w *world) bookSeries() {
	book := ReservationBook{Series: &model.Series{ID: "s", Name: "s", Project: "studio", Spec: api.Spec{Slot: api.Slot{Repeat: "FREQ=DAILY;COUNT=3"}}}}
	for day := 1; day <= 3; day++ {
		c := w.create(want{name: fmt.Sprint("s-", day), front: "a", workers: []string{"b"}, disks: []string{"a"}, in: time.Duration(day) * 24 * time.Hour, so: time.Hour})
		r := &c.Reservations[0]
		r.Series, r.Spec.Users = "s", []api.User{{Name: "carla", Keys: []string{"carla's key"}}}
		r.Users = Accounts(r.Spec)
		book.Images, book.Reservations = c.Images, append(book.Reservations, *r)
	}
	w.must(book)
}

// fromSnapshot returns the state that a snapshot gives.
func fromSnapshot(t *testing.T, snapshot []byte) *FSM {
	t.Helper()
	f := New(quiet())
	if err := f.Restore(io.NopCloser(bytes.NewReader(snapshot))); err != nil {
		t.Fatal(err)
	}
	return f
}

func wantSharedAccounts(t *testing.T, f *FSM) {
	t.Helper()
	dates := f.View().OfSeries("s")
	for _, r := range dates[1:] {
		if &r.Spec.Users[0] != &dates[0].Spec.Users[0] || &r.Users[0] != &dates[0].Users[0] {
			t.Errorf("%s has a copy of the accounts", r.Name)
		}
	}
}

func TestSeriesStoresChangedAccountsOnce(t *testing.T) {
	w := formed(t)
	w.bookSeries()
	w.must(AccountKeysSet{Course: "s", Holder: model.Holder{Account: "carla"}, Keys: []string{"the new key"}})
	wantSharedAccounts(t, w.f)

	snapshot := w.bytes()
	if n := bytes.Count(snapshot, []byte("the new key")); n != 2 { // in the specification, and beside the uid
		t.Errorf("the snapshot has the key %d times, want 2", n)
	}
	again := fromSnapshot(t, snapshot)
	wantSharedAccounts(t, again)
	for _, r := range again.View().OfSeries("s") {
		if was := w.get(r.ID); !cmp.Equal(accountSetOf(&was), accountSetOf(&r)) {
			t.Errorf("%s is restored with the accounts %+v", r.Name, accountSetOf(&r))
		}
	}
}

// Hosts of the previous release must be able to read a snapshot until the log's format is raised.
func TestSnapshotRepeatsAccountsUntilTheFormatIsRaised(t *testing.T) {
	w := formedIn(t, formatSixthRelease)
	w.bookSeries()
	snapshot := w.bytes()
	if n := bytes.Count(snapshot, []byte("carla's key")); n != 6 {
		t.Errorf("the snapshot has the key %d times, want 6", n)
	}
	wantSharedAccounts(t, fromSnapshot(t, snapshot))
}

// If equal overlooked a field, one occurrence could get the keys or the sudo of another.
func TestAccountsThatDifferInAnyFieldAreNotEqual(t *testing.T) {
	sample := func() *accountSet {
		return &accountSet{Requested: make([]api.User, 1), Users: make([]model.User, 1), Codes: make([]model.Code, 1)}
	}
	changed := sample()
	var try func(path string, field reflect.Value)
	try = func(path string, field reflect.Value) {
		switch kind := field.Kind(); {
		case kind == reflect.Struct:
			for i := range field.NumField() {
				try(path+"."+field.Type().Field(i).Name, field.Field(i))
			}
			return
		case kind == reflect.Slice && field.Len() > 0:
			try(path, field.Index(0))
			return
		case kind == reflect.Slice:
			field.Set(reflect.MakeSlice(field.Type(), 1, 1))
		case kind == reflect.Map:
			field.Set(reflect.MakeMap(field.Type()))
			field.SetMapIndex(reflect.ValueOf("x"), reflect.Zero(field.Type().Elem()))
		case kind == reflect.Bool:
			field.SetBool(true)
		case kind == reflect.Int:
			field.SetInt(1)
		default:
			field.SetString("x")
		}
		if changed.equal(*sample()) {
			t.Errorf("equal overlooks %s", path)
		}
		field.SetZero()
	}
	try("accounts", reflect.ValueOf(changed).Elem())
	if !changed.equal(*sample()) {
		t.Error("equal accounts differ")
	}
}

func TestCancelledOccurrencesAreTrimmed(t *testing.T) {
	w := formed(t)
	w.bookSeries()
	var revoked []model.AccessChange
	w.f.SetWitness(func(a Applied) { revoked = append(revoked, a.AccessChanges()...) })

	w.must(ReservationRelease{ID: "r3"})
	r := w.state("r3", api.StateCancelled)
	text, err := json.Marshal(r, jsonOptions)
	if err != nil || bytes.Contains(text, []byte("carla")) || len(r.Nodes) != 1 || !r.Trimmed {
		t.Errorf("the cancelled occurrence keeps %s, %v", text, err)
	}
	if other := w.get("r2"); !other.HasAccount("carla") || len(other.Nodes) != 2 {
		t.Errorf("another occurrence has become %+v", other)
	}

	w.must(ReservationRelease{ID: "r2"})
	w.must(ReservationRelease{ID: "r1"})
	if last := w.f.View().Course("s").Last(); last.ID != "r1" || last.Trimmed || !last.HasAccount("carla") {
		t.Errorf("the course has lost its accounts: %+v", last)
	}
	if len(revoked) > 0 {
		t.Errorf("the audit trail records revocations: %+v", revoked)
	}
}

func TestOccurrenceThatWasProvisionedKeepsItsAccounts(t *testing.T) {
	w := formed(t)
	w.bookSeries()
	w.pass(w.get("r1").Provision.Sub(w.now))
	w.state("r1", api.StateProvisioning)
	w.must(ReservationRelease{ID: "r1"})
	w.work(6, abc...)
	if r := w.state("r1", api.StateCancelled); r.Trimmed || !r.HasAccount("carla") {
		t.Errorf("it has become %+v", r)
	}
}

func TestDifferingAccountsLeavesOutEqualEnds(t *testing.T) {
	users := func(names string) []api.User {
		out := []api.User{}
		for _, name := range names {
			out = append(out, api.User{Name: strings.ToLower(string(name)), Admin: unicode.IsUpper(name)})
		}
		return out
	}
	for _, c := range [][4]string{
		{"abc", "abc", "", ""}, {"abc", "abcd", "", "d"}, {"abc", "ac", "b", ""}, {"abc", "aBc", "b", "B"}, {"abcd", "bc", "abcd", "bc"}, {"", "a", "", "a"},
	} {
		if a, b := DifferingAccounts(users(c[0]), users(c[1])); !cmp.Equal(a, users(c[2])) || !cmp.Equal(b, users(c[3])) {
			t.Errorf("%q and %q differ in %v and %v, want %q and %q", c[0], c[1], a, b, c[2], c[3])
		}
	}
}
