package fsm

import (
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// estimate is what some reservations hold as they are, and with all workers that autoscaling may add.
type estimate struct{ least, most model.Share }

func (e *estimate) add(r *model.Reservation) {
	e.least, e.most = e.least.Plus(r.Share()), e.most.Plus(r.ShareAtMost())
}

// CostOf returns what it costs to turn some reservations of one owner into what they are in after, which is a dry
// run on v. It is nil if they hold the same.
func (v *View) CostOf(after *View, now time.Time, ids ...string) *api.Cost {
	var had, want estimate
	var last *model.Reservation
	for _, id := range ids {
		if r, ok := first(v.reader, tabReservations, "id", key(id)); ok {
			had.add(r)
		}
		if r, ok := first(after.reader, tabReservations, "id", key(id)); ok {
			want.add(r)
			last = r
		}
	}
	e := estimate{want.least.Minus(had.least), want.most.Minus(had.most)}
	end := later(lastChange(&want.most.Line), lastChange(&had.most.Line))
	if last == nil || e.least.Empty() && e.most.Empty() {
		return nil
	}
	cost := v.Prices().cost(e, last, now)
	cost.KeepsHomes = cost.KeepsHomes && had.least.Empty() // else they are no news
	for _, p := range v.purses(last.Project, now, last.Owner) {
		for _, b := range p.budgets {
			for from, until := b.Period(now); from.Before(end); from, until = b.Period(until) {
				if least, most := p.cost(&e.least, b, from, until), p.cost(&e.most, b, from, until); least != 0 || most != 0 {
					use := api.BudgetUse{Balance: p.balance(b, from), Uses: inHours(b, least)}
					use.UsesMax = max(use.Uses, min(inHours(b, most), use.Left))
					cost.Budgets = append(cost.Budgets, use)
				}
			}
		}
	}
	return cost
}

// PricedOffer returns an offer with its cost. A hold stores none, because prices may change while it lasts.
func (v *View) PricedOffer(o model.HeldOffer) api.Offer {
	var e estimate
	r := &model.Reservation{}
	for _, p := range o.Parts {
		r = o.Booked(p)
		e.add(r)
	}
	o.Offer.Cost = v.Prices().cost(e, r, time.Unix(0, 0))
	return o.Offer
}

// cost returns what an estimate comes to from an instant on. last is its last reservation.
func (p Prices) cost(e estimate, last *model.Reservation, from time.Time) *api.Cost {
	cores := func(s model.Share) float64 {
		return inHours(api.Budget{}, sumWithin(s.Line, from, Forever).Of(calendar.Cores))
	}
	// A change may take more from the bound of autoscaling than from what is booked. That bound was never charged, so
	// nothing of it is saved.
	if cores(e.most) < cores(e.least) {
		e.most = e.least
	}
	homes := Bill{}
	if l := p.At(last.End.Unix()); l.Rate(api.BudgetStorage) != "0" {
		homes.Add(l, "", SumOf(model.DiskNeeds(int64(last.Spec.HomeSize())), daySeconds))
	}
	return &api.Cost{CoreHours: cores(e.least), CoreHoursMax: cores(e.most), Money: p.money(e.least, from), MoneyMax: p.money(e.most, from),
		KeepsHomes: last.Spec.KeptHomes() != "", HomesPerDay: homes.Money()}
}

// money returns the price of a share from an instant on.
func (p Prices) money(s model.Share, from time.Time) api.Money {
	bill := Bill{}
	p.charge(bill, s, from)
	return bill.Money()
}

// charge adds the price of a share from an instant on to a bill.
func (p Prices) charge(bill Bill, s model.Share, from time.Time) {
	until := Forever
	for _, l := range slices.Backward(p) {
		for _, pool := range append(s.Devices.Pools(), "") {
			if sum := sumWithin(s.Of(pool), later(from, l.From), until); sum != (Sum{}) {
				bill.Add(l, pool, sum)
			}
		}
		if until = l.From; !until.After(from) {
			break
		}
	}
}

// Spending is what something was charged, and will be if it runs to its end.
type Spending struct {
	CoreHours float64
	Bill      Bill
}

// Spendings returns the spending of some reservations, summed by the keys that groupOf gives them.
func (v *View) Spendings(reservations []*model.Reservation, groupOf func(*model.Reservation) string, now time.Time) map[string]Spending {
	type part struct {
		group, pool string
		pricesFrom  int64
	}
	prices, charged := v.Prices(), map[part]Sum{}
	groups, since := map[string]string{}, map[string]time.Time{}
	seconds, bills := map[string]int64{}, map[string]Bill{}
	addCharged := func(group string, a Account, t Tally) {
		k := part{group, a.Pool, a.PricesFrom}
		charged[k] = charged[k].Plus(t.Charged(), 1)
	}
	for _, r := range reservations {
		group, share := groupOf(r), r.Share()
		if bills[group] == nil {
			bills[group] = Bill{}
		}
		seconds[group] += sumWithin(share.Line, now, Forever).Of(calendar.Cores)
		prices.charge(bills[group], share, now)
		if first, ok := since[r.Project]; !ok || r.Created.Before(first) {
			since[r.Project] = r.Created
		}
		groups[r.ID] = group
		unrecordedOf(r, now, func(a Account, whole Span) {
			v.splitByPrice(a, whole, func(a Account, s Span) {
				if !s.empty() {
					addCharged(group, a, s.Tally)
				}
			})
		})
	}
	for _, project := range slices.Sorted(maps.Keys(since)) {
		for row := range v.ledgerRows(project, since[project], Forever) {
			if group, ok := groups[row.ID]; ok && !row.Volume && len(row.Runs) > 0 {
				addCharged(group, row.Account, row.total())
			}
		}
	}
	for k, sum := range charged {
		if k.pool == "" {
			seconds[k.group] += sum.Of(calendar.Cores)
		}
		bills[k.group].Add(prices.At(k.pricesFrom), k.pool, sum)
	}
	out := make(map[string]Spending, len(bills))
	for group, bill := range bills {
		out[group] = Spending{inHours(api.Budget{}, seconds[group]), bill}
	}
	return out
}
