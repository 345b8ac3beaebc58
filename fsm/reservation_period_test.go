package fsm

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// period is the i-th of n periods of r1.
func (w *world) period(i, n int) model.Period {
	w.t.Helper()
	r := w.get("r1")
	if len(r.Periods) != n {
		w.t.Fatalf("%d periods, want %d: %+v", len(r.Periods), n, r.Periods)
	}
	return r.Periods[i]
}

func TestPeriodEndsWithAnEarlyReleaseAndKeepsThePlannedSlot(t *testing.T) {
	w := formed(t)
	w.must(w.lab("lab"))
	w.work(3, abc...)
	r := w.state("r1", api.StateActive)
	w.now = w.now.Add(2 * time.Minute)
	w.must(ReservationRelease{ID: "r1", By: "op"})
	w.work(3, abc...)
	w.state("r1", api.StateEnded)
	p := w.period(0, 1)
	if !p.Start.Equal(r.ReadyAt) || p.End.Sub(p.Start) < 2*time.Minute || p.End.Sub(p.Start) > 3*time.Minute || p.Reason != "released early by op" {
		t.Errorf("ran from %s to %s because %q, was ready at %s", p.Start, p.End, p.Reason, r.ReadyAt)
	}
	if !p.PlannedStart.Equal(r.Start) || !p.PlannedEnd.Equal(r.End) {
		t.Errorf("planned from %s to %s, want %s to %s", p.PlannedStart, p.PlannedEnd, r.Start, r.End)
	}
	if s := p.Ran.Seconds; s < 120 || s > 180 || p.Ran.NodeSeconds != 3*s || p.Ran.CPUSeconds != 3*s || p.Ran.MemoryMiBSeconds != 3*1024*s {
		t.Errorf("ran %+v", p.Ran)
	}
}

func TestPeriodBeforeAParkingIsKeptWhenTheClusterComesBack(t *testing.T) {
	w, r := parkedLab(t)
	first := w.period(0, 1)
	if first.End.IsZero() || !strings.HasPrefix(first.Reason, "parked") || !first.PlannedEnd.After(first.End) {
		t.Fatalf("before it was parked: %+v", first)
	}
	w.must(resumeOf(&r, w.now, 0, time.Hour))
	w.bind()
	w.work(4, abc...)
	w.state("r1", api.StateActive)
	if again := w.period(1, 2); !again.End.IsZero() || !again.Start.After(first.End) || w.period(0, 2) != first {
		t.Fatalf("after it came back: %+v, before: %+v, want %+v", again, w.period(0, 2), first)
	}
	var b bytes.Buffer
	if err := w.f.View().WriteSnapshot(&b); err != nil {
		t.Fatal(err)
	}
	f := New(quiet())
	if err := f.Restore(io.NopCloser(&b)); err != nil {
		t.Fatal(err)
	}
	if r, _ := f.View().Reservation("r1"); len(r.Periods) != 2 || r.Periods[0] != first {
		t.Errorf("a snapshot keeps %+v", r.Periods)
	}
}

func TestPeriodCountsWorkersThatJoinOnceTheyAreReady(t *testing.T) {
	w, c := running(t)
	before := len(c.Nodes)
	w.must(joining(c))
	w.now = w.now.Add(time.Hour)
	w.must(ClockAdvance{}) // it runs with as many as before
	if p := w.period(0, 1); p.Size.Nodes != before {
		t.Fatalf("%d nodes count while one joins, want %d", p.Size.Nodes, before)
	}
	w.work(4, abc...)
	grown := w.now
	w.now = w.now.Add(time.Hour)
	w.must(ReservationRelease{ID: "r1"})
	p := w.period(0, 1)
	want := int64(before)*p.Ran.Seconds + int64(w.now.Sub(grown)/time.Second)
	if d := p.Ran.NodeSeconds - want; d < -60 || d > 60 {
		t.Errorf("%d node seconds, want about %d", p.Ran.NodeSeconds, want)
	}
}

func TestPeriodIsNotLongerThanWhatWasBookedWhereNobodyLed(t *testing.T) {
	w := formed(t)
	w.must(w.lab("lab"))
	w.work(3, abc...)
	r := w.state("r1", api.StateActive)
	w.pass(7 * 24 * time.Hour)
	if p := w.period(0, 1); !p.End.Equal(r.End) || p.Reason != "its slot is over" {
		t.Errorf("ended at %s because %q, booked until %s", p.End, p.Reason, r.End)
	}
}

func TestPeriodGoesOnThroughTheGrace(t *testing.T) {
	w := formed(t)
	w.must(w.create(want{name: "lab", front: "a", workers: []string{"b", "c"}, disks: []string{"a", "b"}, so: time.Hour, grace: 10 * time.Minute}))
	w.work(3, abc...)
	r := w.state("r1", api.StateActive)
	w.pass(time.Hour)
	w.state("r1", api.StateEnding)
	if p := w.period(0, 1); !p.End.IsZero() {
		t.Fatalf("it ended at %s, and its nodes still run", p.End)
	}
	w.pass(10 * time.Minute)
	if p := w.period(0, 1); !p.End.Equal(r.End.Add(r.Grace)) {
		t.Errorf("ended at %s, want %s", p.End, r.End.Add(r.Grace))
	}
}

func TestOldPeriodsBecomeOneAndLoseNothingThatRan(t *testing.T) {
	var list []model.Period
	for i := range model.PeriodsMax + 3 {
		at := epoch.Add(time.Duration(i) * time.Hour)
		list = append(list, model.Period{Start: at, End: at.Add(time.Minute), Reason: "parked", Ran: model.Ran{Seconds: 60, NodeSeconds: 180, CPUSeconds: 360, MemoryMiBSeconds: 60}})
	}
	few := fewPeriods(list)
	if len(few) != model.PeriodsMax || !few[0].Start.Equal(epoch) || !few[0].End.Equal(list[3].End) || few[0].Ran != (model.Ran{Seconds: 240, NodeSeconds: 720, CPUSeconds: 1440, MemoryMiBSeconds: 240}) || few[1] != list[4] {
		t.Errorf("%d periods, the first one %+v", len(few), few[0])
	}
}

func TestWhatIsToBeginAsSoonAsItCanIsActiveOnceItIsReady(t *testing.T) {
	for asap, state := range map[bool]api.State{true: api.StateActive, false: api.StateReady} {
		w := formed(t)
		c := w.create(starting(10 * time.Minute))
		c.Reservations[0].Asap = asap
		w.must(c)
		w.work(3, abc...)
		r := w.state("r1", state)
		if asap && !w.period(0, 1).Start.Equal(r.ReadyAt) {
			t.Errorf("it counts from %s, and was ready at %s", w.period(0, 1).Start, r.ReadyAt)
		}
		w.pass(10 * time.Minute)
		if now := w.state("r1", api.StateActive); !now.Start.Equal(r.Start) || !now.End.Equal(r.End) {
			t.Errorf("its slot moved from %s-%s to %s-%s", r.Start, r.End, now.Start, now.End)
		}
	}
}

// starting is a cluster that is provisioned now, for a start after its lead time.
func starting(lead time.Duration) want {
	return want{name: "lab", front: "a", workers: []string{"b", "c"}, disks: []string{"a", "b"}, in: lead, lead: lead, so: time.Hour}
}
