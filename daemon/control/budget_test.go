package control_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// thrifty is a site whose project studio has budgets. Its time begins on Saturday, 1 January 2000.
type thrifty struct {
	*controltest.Rig
	t *testing.T
}

var (
	spenderAna = caller.Caller{Person: "p-ana", Name: "ana", Project: "studio"}
	spenderBen = caller.Caller{Person: "p-ben", Name: "ben", Project: "studio"}
)

func withBudgets(t *testing.T, budgets string, f func(*testing.T, thrifty)) {
	synctest.Test(t, func(t *testing.T) {
		s := thrifty{controltest.New(t, controltest.Options{Hosts: 6, CPUs: 32}), t}
		s.set(budgets)
		f(t, s)
		if err := fsm.CheckInvariants(s.FSM.View()); err != nil {
			t.Error(err)
		}
	})
}

func (s thrifty) parse(texts string) (out []api.Budget) {
	for text := range strings.FieldsSeq(texts) {
		b, err := api.ParseBudget(text)
		if err != nil {
			s.t.Fatal(err)
		}
		out = append(out, b)
	}
	return out
}

func (s thrifty) set(budgets string, members ...model.Member) {
	p, _ := s.FSM.View().Project("studio")
	p.Name, p.Budgets = "studio", s.parse(budgets)
	s.Apply(fsm.ProjectSet{Project: p, Was: p.Modified, Members: members, SetMembers: true})
}

// tenCores is a cluster of ten cores, 2 GiB of memory and 40 GiB of disks. start is a month, day and hour
// of the year 2000, or asap.
func tenCores(name, start, length string) api.Spec {
	spec := controltest.Spec(name, 1)
	spec.Frontend = api.NodeShape{CPUs: 5, Memory: api.GiB, Disk: 20 * api.GiB}
	spec.Workers[0].NodeShape, spec.Slot = spec.Frontend, api.Slot{Start: start, For: length}
	spec.Frontend.Disk = 10 * api.GiB // and as much for the homes
	if start != api.StartAsap {
		spec.Slot.Start = in2000(start).Format(time.RFC3339)
	}
	return spec
}

func in2000(text string) time.Time {
	t, err := time.Parse("2006-01-02T15", "2000-"+text)
	if err != nil {
		panic(err)
	}
	return t
}

func (s thrifty) book(who caller.Caller, spec api.Spec) *model.Reservation {
	s.t.Helper()
	r, err := s.Control.Reserve(s.t.Context(), who, spec)
	if err != nil {
		s.t.Fatalf("reserve %s: %v", spec.Name, err)
	}
	return r
}

func (s thrifty) refuses(who caller.Caller, spec api.Spec, reason string) *api.Problem {
	s.t.Helper()
	_, err := s.Control.Reserve(s.t.Context(), who, spec)
	return s.refused(err, reason)
}

func (s thrifty) refused(err error, reason string) *api.Problem {
	s.t.Helper()
	p := problem(s.t, err, api.CodeNoFit)
	if p.Limit != fsm.LimitBudget || !strings.Contains(strings.Join(p.Reasons, "\n"), reason) {
		s.t.Errorf("limit %q refuses with %v; want the budget to say %q", p.Limit, p, reason)
	}
	return p
}

// left checks the hours that are left of each budget.
func (s thrifty) left(want ...float64) {
	s.t.Helper()
	var got []float64
	for _, b := range s.FSM.View().Balances("studio", time.Now()) {
		got = append(got, b.Left)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.t.Errorf("left are %v hours, want %v", got, want)
	}
}

// run makes a cluster that begins as soon as possible active, and waits for the start of its slot.
func (s thrifty) run(who caller.Caller, spec api.Spec) *model.Reservation {
	r := s.book(who, spec)
	s.Settle()
	time.Sleep(time.Until(r.Start))
	return r
}

func TestBudgetRefusalSaysWhatIsShortAndWhatWouldFit(t *testing.T) {
	withBudgets(t, "125h/month", func(t *testing.T, s thrifty) {
		spec := tenCores("big", "01-10T08", "8h")
		spec.Workers[0].Count, spec.Workers[0].CPUs = 5, 3
		p := s.refuses(spenderAna, spec, "needs 160 core hours, 125 are left until 1 February; 3 workers would fit")
		if !strings.Contains(p.Next, "--ask-approval") {
			t.Errorf("the refusal does not name approval: %s", p.Next)
		}
		spec.Workers[0].Count = 3
		s.book(spenderAna, spec)
		s.left(13)
	})
}

func TestBudgetsCountEachResourceInItsUnit(t *testing.T) {
	withBudgets(t, "1000h/year memory=25h/week storage=1000h/quarter clusters=12h/day", func(t *testing.T, s thrifty) {
		s.book(spenderAna, tenCores("a", "01-01T08", "10h"))
		s.left(900, 5, 600, 2)
		s.refuses(spenderAna, tenCores("b", "01-02T08", "3h"), "needs 6 GiB hours of memory, 5 are left until 3 January")
		s.refuses(spenderAna, tenCores("b", "01-01T20", "150m"), "needs 2.5 cluster hours, 2 are left until 2 January")
		parks := tenCores("b", "01-03T08", "1h")
		parks.AtEnd = &api.AtEnd{Action: api.EndPark, ParkFor: "1d"}
		s.refuses(spenderAna, parks, "needs 1000 GiB hours of storage, 600 are left until 1 April")
		_, err := s.Control.CreateVolume(t.Context(), spenderAna, api.VolumeRequest{Name: "data", Project: "studio", Size: api.GiB})
		s.refused(err, "needs 2184 GiB hours of storage, 600 are left")
	})
}

func TestVolumeWithoutAnEndMustFitIntoEveryPeriod(t *testing.T) {
	withBudgets(t, "storage=1000h/day", func(t *testing.T, s thrifty) {
		s.book(spenderAna, tenCores("a", "11-20T00", "24h"))
		_, err := s.Control.CreateVolume(t.Context(), spenderAna, api.VolumeRequest{Name: "data", Project: "studio", Size: 2 * api.GiB})
		s.refused(err, "needs 48 GiB hours of storage, 40 are left from 20 November 2000 until 21 November")
		if _, err := s.Control.CreateVolume(t.Context(), spenderAna, api.VolumeRequest{Name: "data", Project: "studio", Size: api.GiB}); err != nil {
			t.Error(err)
		}
	})
}

func TestSlotAcrossTwoPeriodsDebitsEachWithItsPart(t *testing.T) {
	withBudgets(t, "100h/month", func(t *testing.T, s thrifty) {
		s.book(spenderAna, tenCores("a", "01-31T21", "10h"))
		s.left(70)
		s.refuses(spenderAna, tenCores("b", "02-10T00", "4h"), "needs 40 core hours, 30 are left from 1 February 2000 until 1 March")
	})
}

func TestEarlyReleaseAndLostNodesAreRefunded(t *testing.T) {
	withBudgets(t, "100h/month", func(t *testing.T, s thrifty) {
		r := s.run(spenderAna, tenCores("a", api.StartAsap, "10h"))
		s.left(0)
		time.Sleep(time.Hour)
		for _, n := range r.Nodes {
			s.Apply(fsm.HostStatusSet{Host: n.Host, Status: model.HostDead})
		}
		time.Sleep(2 * time.Hour)
		s.left(20)
		if _, err := s.Control.Release(t.Context(), spenderAna, r.ID); err != nil {
			t.Fatal(err)
		}
		s.left(90)
		s.refuses(spenderAna, tenCores("b", "01-10T00", "10h"), "90 are left")
	})
}

func TestGraceIsDebited(t *testing.T) {
	withBudgets(t, "15h/month storage=100h/month", func(t *testing.T, s thrifty) {
		spec := tenCores("a", api.StartAsap, "30m")
		spec.AtEnd = &api.AtEnd{Action: api.EndPark, Grace: "1h", ParkFor: "1h"}
		s.run(spenderAna, spec)
		for range 4 { // in the slot, in the grace, and after it
			s.left(0, 0)
			time.Sleep(30 * time.Minute)
			s.Apply(fsm.ClockAdvance{})
			s.Settle()
		}
	})
}

func TestMemberBudgetBindsTheOwnerAndTheProjectBindsAll(t *testing.T) {
	withBudgets(t, "", func(t *testing.T, s thrifty) {
		s.set("100h/month", model.Member{Project: "studio", Person: spenderAna.Person, Subject: "ana", Role: api.RoleMember, Budgets: s.parse("30h/month")})
		anas := s.book(spenderAna, tenCores("a", "01-10T00", "2h"))
		bens := s.book(spenderBen, tenCores("b", "01-10T00", "5h"))
		s.left(30, 10)
		s.refuses(spenderAna, tenCores("c", "01-10T00", "2h"), "needs 20 core hours, 10 are left to ana until")
		_, err := s.Control.Change(t.Context(), managing(spenderBen), anas.ID, api.Change{Extend: new("2h")}, "")
		s.refused(err, "needs 20 more core hours, 10 are left to ana")
		_, err = s.Control.Change(t.Context(), managing(spenderAna), bens.ID, api.Change{Extend: new("4h")}, "")
		if p := s.refused(err, "needs 40 more core hours, 30 are left until"); p.Until != "2000-01-10T08:00:00Z" {
			t.Errorf("the longest possible end is %q", p.Until)
		}
		_, err = s.Control.Change(t.Context(), managing(spenderAna), bens.ID, api.Change{Workers: map[string]int{"compute": 4}}, "")
		s.refused(err, "needs 75 more core hours, 30 are left until 1 February; 2 workers would fit")
	})
}

func TestWhatIsBookedStaysWhenABudgetIsLowered(t *testing.T) {
	withBudgets(t, "100h/month", func(t *testing.T, s thrifty) {
		r := s.book(spenderAna, tenCores("a", "01-10T00", "10h"))
		s.set("10h/month")
		s.left(-90)
		for _, ch := range []api.Change{{Name: new("b")}, {Start: new("2000-01-12T00:00:00Z")}, {Shorten: new("1h")}} {
			if _, err := s.Control.Change(t.Context(), spenderAna, r.ID, ch, ""); err != nil {
				t.Errorf("a change that costs no more: %v", err)
			}
		}
		_, err := s.Control.Change(t.Context(), spenderAna, r.ID, api.Change{Extend: new("1h")}, "")
		s.refused(err, "none are left")
	})
}

func TestWhenAndWaitingFindTheNextPeriod(t *testing.T) {
	withBudgets(t, "100h/week", func(t *testing.T, s thrifty) {
		s.book(spenderAna, tenCores("a", "01-03T00", "8h"))
		spec := tenCores("b", "01-04T00", "10h")
		list, err := s.Control.Offers(t.Context(), spenderAna, api.OfferRequest{Spec: spec, LengthMin: "1h", Split: true, Hold: "0s"})
		if err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, o := range list.Items {
			for _, p := range o.Parts {
				got = append(got, o.Kind+" "+p.Start.UTC().Format("01-02T15:04 ")+api.FormatDuration(p.End.Sub(p.Start)))
			}
		}
		if want := "later 01-09T22:00 10h, shorter 01-04T00:00 2h, split 01-04T00:00 2h, split 01-10T00:00 8h"; strings.Join(got, ", ") != want {
			t.Errorf("offers are %q, want %s", got, want)
		}
		r, err := s.Control.ReserveWait(t.Context(), spenderAna, spec, "14d")
		if err != nil || !r.Start.Equal(in2000("01-09T22")) {
			t.Errorf("the waiting reservation is %+v (%v), want it booked across the week's end", r, err)
		}
	})
}

func TestOfferIsDebitedWhenItIsTaken(t *testing.T) {
	withBudgets(t, "100h/month", func(t *testing.T, s thrifty) {
		list, err := s.Control.Offers(t.Context(), spenderAna, api.OfferRequest{Spec: tenCores("a", "01-10T00", "8h")})
		if err != nil {
			t.Fatal(err)
		}
		s.left(100)
		other := s.book(spenderBen, tenCores("b", "01-10T00", "3h"))
		s.refuses(spenderAna, tenCores("a", "01-10T00", "8h"), "70 are left") // its own hold refunds nothing
		_, err = s.Control.TakeOffer(t.Context(), spenderAna, list.Items[0].ID, "")
		s.refused(err, "needs 80 core hours, 70 are left")
		if _, err := s.Control.Release(t.Context(), spenderBen, other.ID); err != nil {
			t.Fatal(err)
		}
		if _, err := s.Control.TakeOffer(t.Context(), spenderAna, list.Items[0].ID, ""); err != nil {
			t.Fatal(err)
		}
		s.left(20)
	})
}

func TestSeriesBooksTheDatesThatTheBudgetAllows(t *testing.T) {
	withBudgets(t, "50h/week", func(t *testing.T, s thrifty) {
		spec := tenCores("a", "01-07T08", "2h") // Friday to Monday
		spec.Slot.Repeat, spec.Slot.Zone = "FREQ=DAILY;COUNT=4", "UTC"
		got, _, err := s.Control.ReserveSeries(t.Context(), spenderAna, spec, true, false)
		if err != nil || len(got.Booked) != 3 || len(got.Missing) != 1 || got.Missing[0].Name != "a-20000109" {
			t.Errorf("the series is %+v (%v), want all but Sunday", got, err)
		}
	})
}

func TestResumeIsDebited(t *testing.T) {
	withBudgets(t, "100h/month", func(t *testing.T, s thrifty) {
		r := s.run(spenderAna, tenCores("a", api.StartAsap, "10h"))
		time.Sleep(6 * time.Hour)
		if _, err := s.Control.Park(t.Context(), spenderAna, r.ID, api.ParkRequest{For: "1d"}); err != nil {
			t.Fatal(err)
		}
		s.Settle()
		_, err := s.Control.Resume(t.Context(), spenderAna, r.ID, api.Slot{Start: api.StartAsap, For: "5h"})
		s.refused(err, "needs 50 core hours, 40 are left")
		if _, err := s.Control.Resume(t.Context(), spenderAna, r.ID, api.Slot{Start: api.StartAsap, For: "4h"}); err != nil {
			t.Fatal(err)
		}
		s.left(0)
	})
}

func TestBookingsAtTheSameInstantDoNotOverdraw(t *testing.T) {
	withBudgets(t, "100h/month", func(t *testing.T, s thrifty) {
		s.Applier.Delay = time.Millisecond // all plan before the first is applied
		var wg sync.WaitGroup
		errs := make([]error, 8)
		for i := range errs {
			wg.Go(func() {
				_, errs[i] = s.Control.Reserve(t.Context(), spenderAna, tenCores(fmt.Sprint("c", i), "01-10T00", "3h"))
			})
		}
		wg.Wait()
		for _, err := range errs {
			if err != nil {
				s.refused(err, "10 are left")
			}
		}
		s.left(10)
	})
}
