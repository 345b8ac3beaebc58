package fsm

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// cancelLargeBookings books and cancels n clusters with 1 000 accounts and 420 kB of keys each, a minute apart. It returns their ids.
func (w *world) cancelLargeBookings(n int) (ids []string) {
	users := make([]api.User, 1000)
	for i := range users {
		users[i] = api.User{Name: fmt.Sprint("u", i), Keys: []string{strings.Repeat("k", 420)}}
	}
	for i := range n {
		w.pass(time.Minute)
		c := w.create(want{name: fmt.Sprint("large-", i), front: "a", workers: []string{"b"}, disks: []string{"a"}, in: 10 * 24 * time.Hour, so: time.Hour})
		r := &c.Reservations[0]
		r.Spec.Users = users
		r.Users = Accounts(r.Spec)
		w.must(c)
		w.must(ReservationRelease{ID: r.ID})
		ids = append(ids, r.ID)
	}
	return ids
}

func TestProjectKeepsOnlyItsLatestCancellations(t *testing.T) {
	w := formed(t)
	w.bookSeries()
	for _, id := range []string{"r1", "r2", "r3"} {
		w.must(ReservationRelease{ID: id})
	}
	var revoked int
	w.f.SetWitness(func(a Applied) {
		if a.Type == TypeReservationRelease {
			revoked += len(a.AccessChanges())
		}
	})
	ids := w.cancelLargeBookings(12)

	v := w.f.View()
	for i, id := range ids {
		if _, kept := v.Reservation(id); kept != (i >= 3) {
			t.Errorf("cancellation %d of %d is kept: %t", i+1, len(ids), kept)
		}
	}
	if _, kept := v.Series("s"); kept || len(v.OfSeries("s")) > 0 {
		t.Error("the series that was cancelled first is kept")
	}
	if size := w.f.RecordSizes("studio").Total(); size > int64(api.PolicyRecordsDefault)/3 {
		t.Errorf("the cancellations take %d bytes", size)
	}
	if revoked > 0 {
		t.Errorf("the audit trail records %d revocations", revoked)
	}
}

// If it were forgotten, a further occurrence would get the accounts of an older one.
func TestCancellationThatStandsForACourseIsKept(t *testing.T) {
	w := formed(t)
	w.bookSeries()
	w.pass(w.get("r1").Provision.Sub(w.now))
	w.must(ReservationRelease{ID: "r1"})
	w.work(6, abc...)
	w.must(ReservationRelease{ID: "r2"})
	w.must(ReservationRelease{ID: "r3"})
	w.cancelLargeBookings(10)

	var kept []string
	for _, r := range w.f.View().OfSeries("s") {
		kept = append(kept, r.ID)
	}
	if fmt.Sprint(kept) != "[r1 r3]" {
		t.Errorf("the series keeps %v, want the provisioned and the last occurrence", kept)
	}
}

func TestOneCancellationCannotFillASmallLimit(t *testing.T) {
	w := formed(t)
	policy := DefaultPolicy()
	policy.RecordsMax = int64(api.PolicyRecordsMin)
	w.must(PolicySet{Policy: policy})
	id := w.cancelLargeBookings(1)[0]
	if size := w.f.RecordSizes("studio").Total(); size > policy.RecordsMax/4 || !w.get(id).Trimmed {
		t.Errorf("the cancellation takes %d bytes", size)
	}
}
