package control_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// course returns a series for alice and so many people of a list.
func course(people, dates int) api.Spec {
	s := controltest.Spec("course", 1)
	s.Slot = api.Slot{Start: time.Now().UTC().Add(24 * time.Hour).Format("2006-01-02T15:04"), For: "2h", Zone: "UTC", Repeat: fmt.Sprint("FREQ=DAILY;COUNT=", dates)}
	for i := range people {
		s.Users = append(s.Users, api.User{Name: fmt.Sprintf("anna-muster%04d", i), Keys: []string{secondKey},
			Person: api.Identity{Name: fmt.Sprintf("Anna Muster%04d", i), Mail: fmt.Sprintf("anna.muster%04d@students.uni.example", i)}})
	}
	return s
}

// logBytes returns how much a request adds to the log.
func logBytes(r *controltest.Rig, request func()) (n int) {
	r.Applier.SetHook(func(entry []byte) error { n += len(entry); return nil })
	defer r.Applier.SetHook(nil)
	request()
	return n
}

func bookCourse(ctx context.Context, r *controltest.Rig, spec api.Spec) (*model.Series, error) {
	_, row, err := r.Control.ReserveSeries(ctx, caller.Caller{Token: "op"}, spec, false, false)
	return row, err
}

func TestLogHasTheAccountsOfACourseOnce_NoRace(t *testing.T) {
	r, spec := controltest.New(t, controltest.Options{}), course(1000, 30)
	request, _ := json.Marshal(spec)
	var row *model.Series
	var err error
	if n := logBytes(r, func() { row, err = bookCourse(t.Context(), r, spec) }); err != nil || n > 3*len(request) {
		t.Fatalf("a request of %d bytes is %d in the log, %v", len(request), n, err)
	}
	ch := api.Change{Users: []api.User{bob}, RemoveUsers: []string{"anna-muster0007"}}
	if n := logBytes(r, func() { _, err = r.Control.ChangeSeries(t.Context(), caller.Caller{}, row.ID, ch, false) }); err != nil || n > len(request) {
		t.Fatalf("to change two accounts of all dates is %d bytes in the log, %v", n, err)
	}
	for _, d := range r.FSM.View().OfSeries(row.ID) {
		if len(d.Spec.Users) != 1001 || d.HasAccount("anna-muster0007") || !account(&d, "anna-muster0007").Gone || account(&d, "bob").UID != 3002 ||
			d.Spec.Users[999].Person != spec.Users[1000].Person {
			t.Fatalf("%s has %d accounts, the last ones are %+v", d.Name, len(d.Spec.Users), d.Spec.Users[max(len(d.Spec.Users)-2, 0):])
		}
	}
}

func TestRunningClusterGetsSecretsOfTheNewAccountAlone_NoRace(t *testing.T) {
	r, spec := controltest.New(t, controltest.Options{}), course(1000, 1)
	spec.Slot = api.Slot{Start: api.StartAsap, For: "8h"}
	id := reserve(t, r, spec).ID
	if more := booked(t, r, id).Lead - reserve(t, r, controltest.Spec("small", 1)).Lead; more != 400*time.Second {
		t.Errorf("its lead time is %v longer than that of a small cluster", more)
	}
	r.Settle()
	n := logBytes(r, func() { mustChange(t, r, id, api.Change{Users: []api.User{bob}}) })
	if now := booked(t, r, id); n > 16<<10 || now.Secrets["users/key/bob"] == nil || now.Secrets["users/key/anna-muster0999"] == nil {
		t.Errorf("the change has %d bytes, and the cluster %d secrets", n, len(now.Secrets))
	}
}

func TestSeriesWhoseAccountsAreTooLargeSaysHowManyDatesFit_NoRace(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	policy := fsm.Policy{}.OrDefault()
	policy.SeriesMax = model.SeriesMax
	r.Apply(fsm.PolicySet{Policy: policy})
	accounts, _ := json.Marshal(course(1000, 1).Users)
	wantDates := func(err error) {
		t.Helper()
		if p := problem(t, err, api.CodeInvalid); !strings.Contains(p.Error(), fmt.Sprintf("has at most %d dates, and this one has 400", 32<<20/len(accounts))) {
			t.Errorf("the refusal is %v", p)
		}
	}
	_, err := bookCourse(t.Context(), r, course(1000, 400))
	wantDates(err)
	row, err := bookCourse(t.Context(), r, course(1, 400))
	if err != nil {
		t.Fatal(err)
	}
	_, err = change(t, r, r.FSM.View().OfSeries(row.ID)[0].ID, api.Change{Users: course(1000, 1).Users})
	wantDates(err)
}

// BenchmarkCourse books 1 000 people for 30 dates, and adds one to all of them.
func BenchmarkCourse(b *testing.B) {
	for b.Loop() {
		r, spec := controltest.New(b, controltest.Options{}), course(1000, 30)
		empty, began := heap(), cpuTime(b)
		var row *model.Series
		var err error
		measure := func(what string, request func()) {
			began = cpuTime(b)
			n := logBytes(r, request)
			if err != nil {
				b.Fatal(err)
			}
			b.ReportMetric(float64((cpuTime(b) - began).Milliseconds()), what+"-cpu-ms")
			b.ReportMetric(float64(n>>10), what+"-log-KiB")
			b.ReportMetric(float64((heap()-empty)>>10), what+"-heap-KiB")
		}
		measure("book", func() { row, err = bookCourse(b.Context(), r, spec) })
		measure("add", func() {
			_, err = r.Control.ChangeSeries(b.Context(), caller.Caller{}, row.ID, api.Change{Users: []api.User{bob}}, false)
		})
		var snapshot bytes.Buffer
		if err := r.FSM.View().WriteSnapshot(&snapshot); err != nil {
			b.Fatal(err)
		}
		b.ReportMetric(float64(snapshot.Len()>>10), "snapshot-KiB")
	}
}
