package fsm

import (
	"errors"
	"maps"
	"math"
	"testing"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// sharedLab returns a world in which a lab of three cores runs for a year. Alice is no member. Bob is one, and has left.
func sharedLab(t *testing.T) *world {
	w := formed(t)
	c := w.create(want{name: "lab", front: "a", workers: []string{"b", "c"}, disks: []string{"a", "b"}, so: 365 * day})
	r := &c.Reservations[0]
	r.Users, r.LeftMembers = append(r.Users, model.User{Name: "bob", UID: 2001, Gone: true}), map[string]string{"bob": "p-bob"}
	w.must(c)
	w.work(3, abc...)
	w.now = w.now.Truncate(day).Add(2 * day)
	return w
}

// usedYesterday returns a note with the core seconds of alice and bob.
func (w *world) usedYesterday(meter, alice, bob int64) JobUseNote {
	note := JobUseNote{Host: "a", Use: model.JobUse{Reservation: "r1", Meter: meter}}
	for i, cores := range []int64{alice, bob} {
		note.Use.Figures = append(note.Use.Figures, model.JobFigure{Day: dayOf(w.now) - 1, UID: w.get("r1").Users[i].UID, JobSeconds: model.JobSeconds{Cores: cores}})
	}
	return note
}

// wantJobs checks the charged core seconds of each submitter, and that all shares add up to the ledger.
func (w *world) wantJobs(want map[string]int64) {
	w.t.Helper()
	var sum Tally
	got := map[string]int64{}
	for share, s := range w.f.View().DividedLedger("studio", time.Time{}, Forever, w.now) {
		if sum = sum.Plus(s.Tally); share.Part == api.LedgerJobs {
			got[share.Submitter.Person+share.Submitter.Account] += s.Charged()[SumCores]
		}
	}
	if !maps.Equal(got, want) || sum != w.tally() {
		w.t.Fatalf("jobs have %v, want %v; the shares add up to %v, want %v", got, want, sum, w.tally())
	}
}

func TestFiguresOfOneMeterCountOnceAndThoseOfTwoAddUp(t *testing.T) {
	w := sharedLab(t)
	w.must(w.usedYesterday(1, 100, 500))
	w.must(w.usedYesterday(1, 300, 500))
	w.must(w.usedYesterday(1, 200, 400)) // it comes late
	w.wantJobs(map[string]int64{"alice": 300, "p-bob": 500})
	w.must(w.usedYesterday(2, 10, 0))
	w.wantJobs(map[string]int64{"alice": 310, "p-bob": 500})
	if news, err := w.f.View().NewsOf(w.usedYesterday(1, 300, 501), w.now); err != nil || len(news.Use.Figures) != 1 {
		t.Errorf("the news are %+v, %v", news, err)
	}
}

func TestAbsurdFiguresGetNoMoreThanTheDayHas(t *testing.T) {
	w := sharedLab(t)
	before := w.tally()
	for meter := range int64(2 * model.JobUseMetersMax) {
		note := w.usedYesterday(meter, math.MaxInt64, math.MinInt64)
		for _, f := range []model.JobFigure{{Day: dayOf(w.now) + 1, UID: 2001}, {Day: -1, UID: 2001}, {Day: dayOf(w.now) - 1, UID: 0}} {
			f.Cores = 5
			note.Use.Figures = append(note.Use.Figures, f)
		}
		w.must(note)
	}
	w.wantJobs(map[string]int64{"alice": 3 * daySeconds})
	if rows := w.f.View().count(tabJobUse); rows != model.JobUseMetersMax || w.tally() != before {
		t.Errorf("there are %d rows, and the ledger has %v, want %v", rows, w.tally(), before)
	}
	foreign := w.usedYesterday(1, 1, 1)
	if foreign.Host = "b"; !errors.Is(w.do(foreign).Err, ErrState) {
		t.Error("another host tells the figures")
	}
}

func TestSharesOutliveTheirDaysAndGoWithTheOwners(t *testing.T) {
	w := sharedLab(t)
	w.must(w.usedYesterday(1, 100, 500))
	w.pass(150 * day)
	if rows := w.f.View().count(tabJobUse); rows != 0 {
		t.Errorf("%d rows of days are left", rows)
	}
	w.wantJobs(map[string]int64{"alice": 100, "p-bob": 500})
	w.must(ReservationRelease{ID: "r1"})
	w.work(3, abc...)
	w.pass(200 * day)
	w.wantJobs(map[string]int64{"alice": 100, "p-bob": 500})
	w.pass(100 * day)
	w.wantJobs(map[string]int64{})
}

func TestADayIsDividedAcrossOwnersRefundsAndPools(t *testing.T) {
	use := accountUse{UID: 2000, Submitter: Submitter{Account: "alice"}, JobSeconds: model.JobSeconds{Cores: 900, Devices: map[string]int64{"a100": 40}}}
	t1 := Tally{Booked: Sum{SumCores: 400}, Ran: Sum{SumCores: 400}, Refunded: Sum{SumCores: 200}}
	t2 := Tally{Booked: Sum{SumCores: 600}, Ran: Sum{SumCores: 600}}
	got := map[string]Tally{}
	for _, d := range []*dayTallies{
		{clusterDay{"r1", "", 1}, []Account{{Owner: "old"}, {Owner: "new"}}, []Tally{t1, t2}},
		{clusterDay{"r1", "a100", 1}, []Account{{Owner: "gpu"}}, []Tally{{Booked: Sum{100}}}},
	} {
		d.divide([]accountUse{use}, func(share Share, s Span) { got[share.Owner+" "+string(share.Part)] = s.Tally })
	}
	want := map[string]Tally{
		"old jobs": {Booked: Sum{SumCores: 300}, Ran: Sum{SumCores: 360}, Refunded: Sum{SumCores: 100}},
		"old idle": {Booked: Sum{SumCores: 100}, Ran: Sum{SumCores: 40}, Refunded: Sum{SumCores: 100}},
		"new jobs": {Booked: Sum{SumCores: 600}, Ran: Sum{SumCores: 540}},
		"new idle": {Ran: Sum{SumCores: 60}},
		"gpu jobs": {Booked: Sum{40}},
		"gpu idle": {Booked: Sum{60}},
	}
	if !maps.Equal(got, want) {
		t.Errorf("the shares are %v, want %v", got, want)
	}
}
