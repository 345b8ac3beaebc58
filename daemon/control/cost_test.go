package control_test

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
)

func (s thrifty) price(from time.Time, currency, text string) {
	rates, _ := api.ParseRates(text)
	s.Apply(fsm.PriceSet{Change: api.PriceList{From: from, Currency: currency, Rates: rates}})
}

// passTo lets the leader and the hosts do all in time, until an instant.
func (s thrifty) passTo(end time.Time) {
	for time.Now().Before(end) {
		_, err := s.Control.Step(s.t.Context())
		s.ok(err)
		s.Settle()
		next, err := s.Control.Step(s.t.Context())
		if s.ok(err); next.IsZero() || next.After(end) {
			next = end
		}
		time.Sleep(max(time.Until(next), time.Millisecond))
	}
}

func (s thrifty) ok(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s thrifty) usage() api.LedgerTally {
	var r api.LedgerReport
	present.FillLedger(&r, s.FSM.View(), spenderAna, []string{"studio"}, in2000("01-01T00"), fsm.Forever, time.Now(), false)
	return r.Total
}

func TestCostOfADryRunIsWhatUsageShowsLater_NoRace(t *testing.T) {
	for seed := range uint64(25) {
		withBudgets(t, "", func(t *testing.T, s thrifty) {
			rng := rand.New(rand.NewPCG(seed, 1))
			equip(s.Rig, 1, gpus(6))
			for i := range 6 {
				rate := func() string { return fmt.Sprintf("0.%09d", rng.IntN(1e9)) }
				s.price(in2000("01-31T12").Add(time.Duration(rng.IntN(30000*(i+1)))*time.Second), []string{"EUR", "CHF"}[rng.IntN(2)],
					"cores="+rate()+" memory="+rate()+" storage="+rate()+" clusters="+rate()+" device:a100="+rate())
			}
			spec := tenCores("a", "01-31T20", fmt.Sprint(30+rng.IntN(900), "m"))
			spec.Workers[0].Count, spec.Workers[0].Devices = 1+rng.IntN(3), []api.Devices{"", "a100=2"}[rng.IntN(2)]
			spec.AtEnd = []*api.AtEnd{nil, {Grace: "7m"}, {Action: api.EndPark, ParkFor: "5h"}}[rng.IntN(3)]
			var cost *api.Cost
			if rng.IntN(3) == 0 {
				spec.Slot.Repeat, spec.Slot.Zone, spec.AtEnd = "FREQ=DAILY;COUNT=3", "UTC", nil
				dates, _, err := s.Control.ReserveSeries(t.Context(), spenderAna, spec, false, true)
				s.ok(err)
				_, _, err = s.Control.ReserveSeries(t.Context(), spenderAna, spec, false, false)
				s.ok(err)
				cost = dates.Cost
			} else {
				plan, err := s.Control.DryRun(t.Context(), spenderAna, spec)
				s.ok(err)
				offers, err := s.Control.Offers(t.Context(), spenderAna, api.OfferRequest{Spec: spec})
				s.ok(err)
				if cost = plan.Cost; !maps.Equal(offers.Items[0].Cost.Money, cost.Money) {
					t.Errorf("seed %d: the offer costs %v, and the dry run %v", seed, offers.Items[0].Cost, cost)
				}
				_, err = s.Control.TakeOffer(t.Context(), spenderAna, offers.Items[0].ID, "")
				s.ok(err)
			}
			for _, until := range []string{"01-31T19", "01-31T20", "02-01T01", "02-05T00"} {
				s.passTo(in2000(until))
				for _, spent := range s.FSM.View().Spendings(slices.Collect(s.FSM.View().EachReservation()), (*model.Reservation).Course, time.Now()) {
					if !maps.Equal(spent.Bill.Money(), cost.Money) || spent.CoreHours != cost.CoreHours {
						t.Errorf("seed %d, %s: lists show %v core hours for %v, and the dry run said %+v", seed, until, spent.CoreHours, spent.Bill.Money(), cost)
					}
				}
			}
			for range 3 { // by days, by months of owners, and by months of the project
				if got := s.usage(); len(got.Cost) == 0 || !maps.Equal(got.Cost, cost.Money) {
					t.Fatalf("seed %d, %s, %+v: usage shows %#v, and the dry run said %#v", seed, time.Now(), spec.AtEnd, got, cost)
				}
				s.price(time.Time{}, "", "cores=99")
				time.Sleep(400 * 24 * time.Hour)
				s.Apply(fsm.ClockAdvance{})
			}
		})
	}
}

func TestRefundedHoursCostNothing(t *testing.T) {
	withBudgets(t, "", func(t *testing.T, s thrifty) {
		s.price(time.Time{}, "EUR", "cores=5")
		s.price(in2000("01-02T01"), "", "cores=1")
		s.book(spenderAna, tenCores("a", "01-02T00", "4h"))
		time.Sleep(time.Until(in2000("01-02T02"))) // nobody leads
		s.passTo(in2000("01-03T00"))
		if got := s.usage().Cost.String(); got != "20.00 EUR" {
			t.Errorf("the last two hours cost %s", got)
		}
	})
}

func TestCostNamesEachBudgetAndTheRangeOfAutoscaling(t *testing.T) {
	withBudgets(t, "", func(t *testing.T, s thrifty) {
		s.set("100h/month", model.Member{Project: "studio", Person: spenderAna.Person, Subject: "ana", Role: api.RoleMember, Budgets: s.parse("50h/year")})
		s.price(time.Time{}, "EUR", "cores=0.02")
		says := func(c *api.Cost, err error, want ...string) {
			t.Helper()
			if got := strings.Join(c.Lines(), "\n"); err != nil || got != strings.Join(want, "\n") {
				t.Errorf("%v; the cost is\n%s", err, got)
			}
		}
		bens := s.book(spenderBen, tenCores("b", "02-10T00", "2h"))
		if later := s.FSM.View().LaterBalances("studio", time.Now()); len(later) != 1 || later[0].Booked != 20 {
			t.Errorf("later periods are %+v", later)
		}
		spec := tenCores("a", "01-31T23", "3h")
		spec.Workers[0].UpTo, spec.Rolls = 3, []string{"slurm"}
		plan, err := s.Control.DryRun(t.Context(), spenderAna, spec)
		says(plan.Cost, err, "Costs from 0.60 EUR up to 1.20 EUR (from 30 up to 60 core hours).",
			"Uses from 10 up to 20 of your project's 100 core hours for January 2000, and leaves at most 90.",
			"Uses from 20 up to 40 of your project's 100 core hours for February 2000, and leaves at most 60.",
			"Uses from 30 up to 50 of ana's own 50 core hours for the year from 1 January 2000, and leaves at most 20.")
		change, err := s.Control.PlanChange(t.Context(), managing(spenderAna), bens.ID, api.Change{Extend: new("1h")}, "")
		says(change.Cost, err, "Costs 0.20 EUR (10 core hours).", "Uses 10 of your project's 100 core hours for February 2000, and leaves 70.")
		change, err = s.Control.PlanChange(t.Context(), managing(spenderAna), bens.ID, api.Change{Title: new("T")}, "")
		says(change.Cost, err)

		spec = tenCores("c", "03-01T08", "1h")
		spec.Slot.Repeat, spec.Slot.Zone = "FREQ=DAILY;COUNT=3", "UTC"
		_, series, err := s.Control.ReserveSeries(t.Context(), spenderBen, spec, false, false)
		s.ok(err)
		dates, err := s.Control.ChangeSeries(t.Context(), spenderBen, series.ID, api.Change{Extend: new("1h")}, true)
		says(dates.Cost, err, "Costs 0.60 EUR (30 core hours).", "Uses 30 of your project's 100 core hours for March 2000, and leaves 40.")
	})
}

func TestAnEarlierEndSavesWhatTheBudgetGetsBack(t *testing.T) {
	spec := controltest.Spec("lab", 0)
	spec.Workers[0].UpTo, spec.Slot.For = 1, "4h"
	watch(t, controltest.Options{CPUs: 4}, spec, func(t *testing.T, w *watched) {
		thrifty{w.Rig, t}.set("100h/month")
		w.wantExtras("jobs 1 1 0 0 0 1800", 1) // it is booked for half an hour, and might be for the whole slot
		left := func() float64 { return w.FSM.View().Balances("studio", time.Now())[0].Left }
		before, earlier := left(), api.Change{Shorten: new("90m")}
		plan, err := w.Control.PlanChange(t.Context(), managing(spenderAna), w.id, earlier, "")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := w.Control.Change(t.Context(), managing(spenderAna), w.id, earlier, ""); err != nil {
			t.Fatal(err)
		}
		if back := left() - before; math.Abs(back+plan.Cost.CoreHours) > 0.01 || plan.Cost.Lines()[0] != "Saves 1.5 core hours." {
			t.Errorf("the budget got %.2f hours back, and the cost was %q", back, plan.Cost.Lines())
		}
	})
}
