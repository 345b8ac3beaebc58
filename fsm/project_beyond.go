package fsm

import (
	"errors"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// Beyond returns a sentence for each limit that refuses want. Check stops at the first, so Beyond gives it
// one limit at a time.
func (a Allowance) Beyond(want model.Share, now time.Time) (reasons []string) {
	check := func(part model.Share, keep func(one *Allowance)) {
		one := a
		one.longest, one.ahead, one.onlyBudgets, one.purses = 0, 0, true, nil
		keep(&one)
		reasons = withReason(reasons, one.Check(part, now))
	}
	check(want, func(one *Allowance) { one.longest = a.longest })
	check(want, func(one *Allowance) { one.ahead = a.ahead })
	for r := range len(Amounts{}) {
		check(model.Share{Line: want.Line}, func(one *Allowance) {
			one.onlyBudgets = a.onlyBudgets
			one.room.Capacity = capacityOf(a.project.Quota, func(p api.QuotaPeriod, base Amounts) Amounts {
				base[r] = limitsOf(p, base)[r]
				return base
			})
		})
	}
	for _, pool := range limitedPools(a.project.Quota) {
		check(model.Share{Devices: model.DeviceLines{pool: want.Of(pool)}}, func(one *Allowance) { one.onlyBudgets = false })
	}
	for _, p := range a.purses {
		for _, b := range p.budgets {
			single := *p
			single.budgets, single.future = []api.Budget{b}, p.booked()
			check(want, func(one *Allowance) { one.purses = []*purse{&single} })
		}
	}
	return reasons
}

func withReason(reasons []string, err error) []string {
	if limit, ok := errors.AsType[*LimitError](err); ok {
		return append(reasons, "it "+limit.Reason)
	}
	return reasons
}

// Beyond returns a sentence for each limit that the request in a hold would exceed if it were approved now.
func (v *View) Beyond(h *model.Hold, now time.Time) (reasons []string) {
	spec, p := h.Offers[0].Spec, h.Offers[0].Parts[0]
	d := model.Demand{Size: model.SizeOf(p.Nodes), Devices: model.DevicesOf(p.Nodes), Start: p.Start, End: p.End, Grace: p.Grace}
	if late := now.Add(p.Lead).Sub(p.Start); late > 0 && spec.Slot.Start == api.StartAsap && spec.Slot.End == "" {
		d.Start, d.End = d.Start.Add(late), d.End.Add(late)
	}
	if spec.AtEnd != nil && spec.AtEnd.Action == api.EndPark {
		d.DisksUntil = d.End.Add(d.Grace + spec.ParkFor())
	}
	if left, ok := v.Limits(h.Project, h.Owner, now); ok {
		reasons = left.Beyond(d.Share(), now)
	}
	if spec.KeepAddress {
		reasons = withReason(reasons, v.checkAddressQuota(h.Project, now))
	}
	return reasons
}
