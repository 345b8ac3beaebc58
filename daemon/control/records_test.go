package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

const recordsRefusal = "the records of project studio take"

func setRecordsMax(t *testing.T, r *controltest.Rig, limit api.Quantity) {
	t.Helper()
	policy := r.Control.Policy()
	policy.RecordsMax = limit
	if err := r.Control.SetPolicy(t.Context(), memberOperator, policy); err != nil {
		t.Fatal(err)
	}
}

// largeBooking returns a future booking whose record takes about 100 KiB.
func largeBooking(n int) api.Spec {
	spec := course(250, 1)
	spec.Name = fmt.Sprint("large-", n)
	spec.Slot = api.Slot{Start: time.Now().UTC().AddDate(0, 0, 2+n).Format(time.RFC3339), For: "1h"}
	return spec
}

// fillRecords books until the project is refused, and returns that refusal.
func fillRecords(t *testing.T, r *controltest.Rig, from int) error {
	t.Helper()
	for n := from; n < from+30; n++ {
		if _, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, largeBooking(n)); err != nil {
			return err
		}
	}
	t.Fatalf("the project has %v, and is not refused", r.FSM.RecordSizes("studio"))
	return nil
}

func TestFullProjectBooksNothingNewAndKeepsItsCluster(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	running := inState(t, r, "active")
	setRecordsMax(t, r, api.MiB)
	wantRefusalWith(t, fillRecords(t, r, 0), "and the site allows 1MiB; reservations and their accounts take")

	_, _, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Token: "op"}, course(1, 2), false, true)
	wantRefusalWith(t, err, recordsRefusal)
	mustChange(t, r, running, api.Change{Extend: new("1h"), Users: []api.User{bob}})
	other := controltest.Spec("other", 1)
	other.Project = "forge"
	reserve(t, r, other)

	setRecordsMax(t, r, 2*api.MiB)
	reserve(t, r, largeBooking(100))
}

func TestFullProjectCanBookAgainOnceItHasCancelled_Slow(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	setRecordsMax(t, r, 12*api.MiB)
	var booked []string
	for n := 0; ; n++ {
		spec := largeBooking(n)
		spec.Users = course(1000, 1).Users
		made, err := r.Control.Reserve(t.Context(), caller.Caller{Token: "op"}, spec)
		if err != nil {
			wantRefusalWith(t, err, "reservations and their accounts take")
			break
		}
		booked = append(booked, made.ID)
	}
	for _, id := range booked {
		if _, err := r.Control.Release(t.Context(), caller.Caller{}, id); err != nil {
			t.Fatal(err)
		}
	}
	reserve(t, r, largeBooking(100))
}

func TestProjectBeyondItsReserveCanStillLockOutAndRelease(t *testing.T) {
	r := staffed(t, controltest.Options{})
	running := inState(t, r, "active")
	mustChange(t, r, running, api.Change{AllMembers: new(true), Users: []api.User{bob}})
	later := largeBooking(100)
	later.Users, later.AllMembers = nil, true
	future := reserve(t, r, later).ID
	setRecordsMax(t, r, 3*api.MiB/2)
	wantRefusalWith(t, fillRecords(t, r, 0), recordsRefusal)
	setRecordsMax(t, r, api.MiB)

	_, err := r.Control.Change(t.Context(), caller.Caller{}, running, api.Change{Extend: new("1h")}, "")
	wantRefusalWith(t, err, recordsRefusal)
	_, err = r.Control.Change(t.Context(), caller.Caller{}, running, api.Change{Users: []api.User{{Name: "guest", Keys: []string{secondKey}}}}, "")
	wantRefusalWith(t, err, recordsRefusal)
	_, err = r.Control.People().Invite(t.Context(), memberOperator, "studio", api.InvitationRequest{Name: "friend"}, false)
	wantRefusalWith(t, err, recordsRefusal)
	for _, narrows := range []api.Change{
		{Reach: &[]string{"none"}},
		{Users: []api.User{{Name: "bob", Keys: []string{secondKey}}}},
		{Shorten: new("5m")},
		{AtEnd: &api.AtEnd{KeepHomes: "saved"}},
		{AtEnd: &api.AtEnd{Action: api.EndPark}},
	} {
		mustChange(t, r, running, narrows)
	}
	mustChange(t, r, running, api.Change{RemoveUsers: []string{"bob"}})
	booked, _ := r.FSM.View().ReservationByName("studio", "large-0")
	mustChange(t, r, booked.ID, api.Change{RemoveUsers: []string{booked.Spec.Users[1].Name}})
	removeMember(t, r, "ben")
	wantAccounts(t, r, future, "ann:1")

	r.Apply2(fsm.ProfileSet{Person: fsm.PersonID(controltest.Issuer, "ann"), Account: "ann", Keys: []string{controltest.Key, secondKey}})
	wantAccounts(t, r, running, "alice:1 ann:2")
	wantAccounts(t, r, future, "ann:1")
	setRecordsMax(t, r, 2*api.MiB)
	wantAccounts(t, r, future, "ann:2")

	setRecordsMax(t, r, api.MiB)
	if _, err := r.Control.Release(t.Context(), caller.Caller{}, running); err != nil {
		t.Error(err)
	}
}

func TestCancelledSeriesKeepsItsAccountsOnce_Slow(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	series, err := bookCourse(t.Context(), r, course(1000, 100))
	if err != nil {
		t.Fatal(err)
	}
	check := func(step string) {
		t.Helper()
		var snapshot strings.Builder
		if err := r.FSM.View().WriteSnapshot(&snapshot); err != nil {
			t.Fatal(err)
		}
		if n := strings.Count(snapshot.String(), "anna.muster0500@"); n != 1 {
			t.Errorf("%s: the snapshot has a student's address %d times", step, n)
		}
		size := r.FSM.RecordSizes("studio").Total()
		if t.Logf("%s: %d KiB", step, size>>10); size > int64(api.PolicyRecordsDefault)/40 {
			t.Errorf("%s: the course takes %d bytes of the project's limit", step, size)
		}
	}
	check("booked")
	if err := r.Control.CancelSeries(t.Context(), caller.Caller{}, series.ID); err != nil {
		t.Fatal(err)
	}
	check("cancelled")
}
