package placement

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"time"

	"vcn/internal/calendar"
)

// EndsTriedMax is the number of ends that Longest plans in vain, latest first, before it bisects
// the rest.
const EndsTriedMax = 64

// longest is Longest on an inventory whose pauses are lifted already.
func (inv *Inventory) longest(r Request, min time.Duration) (time.Time, Plan, error) {
	if err := r.check(); err != nil {
		return time.Time{}, Plan{}, fmt.Errorf("longest: %w", err)
	}
	if min <= 0 || r.From.Add(min).After(r.Until) {
		return time.Time{}, Plan{}, fmt.Errorf("longest: %w: shortest length %s, slot %s", ErrInvalid, min, r.Until.Sub(r.From))
	}
	inv = inv.from(r.From)
	shortest := r
	shortest.Until = r.From.Add(min)
	try := func(until int64) *attempt {
		q := r
		q.Until = time.Unix(0, until).In(r.Until.Location())
		if a := inv.place(&q, true); a.complete() {
			return a
		}
		return nil
	}
	ends := inv.withRetentionEnds(&r, inv.ends(&r, calendar.Instant(shortest.Until)), calendar.Instant(shortest.Until))
	tried := ends[max(len(ends)-EndsTriedMax, 0):]
	for i := len(tried) - 1; i >= 0; i-- {
		if a := try(tried[i]); a != nil {
			return a.r.Until, a.plan(), nil
		}
	}
	plan, err := inv.Plan(shortest)
	if err != nil {
		return time.Time{}, Plan{}, err
	}
	// best is the latest end found; everything from hi on is too late.
	best, lo, hi := shortest.Until, 0, len(ends)-len(tried)
	for lo < hi {
		mid := (lo + hi) / 2
		if a := try(ends[mid]); a != nil {
			best, plan, lo = a.r.Until, a.plan(), mid+1
		} else {
			hi = mid
		}
	}
	return best, plan, nil
}

// ends returns the ends after from and not after r.Until that are worth a try, in order. An end is
// worth a try if all conditions are met until then, and a host has less free beyond it.
func (inv *Inventory) ends(r *Request, from int64) []int64 {
	conds := inv.conditions(r)
	if conds.lost {
		return nil
	}
	start, until := calendar.Instant(r.From), calendar.Instant(r.Until)
	sums, parts := make([]int64, len(conds.list)), make([]int64, len(conds.list))
	buffer := buffers.Get().(*buffer)
	changes := buffer.out[:0]
	defer func() {
		buffer.out = changes
		buffers.Put(buffer)
	}()
	for h := range inv.hosts {
		group := conds.group(inv, h)
		about, of := group.about(), conds.byGroup[group]
		if len(of) == 0 {
			continue
		}
		steps, i := inv.lines[h].Steps(), max(inv.lines[h].Find(start), 0)
		var peak calendar.Amounts
		for ; i < len(steps) && steps[i].At < from; i++ {
			peak.Raise(&steps[i].Amounts)
		}
		free := inv.caps[h].Minus(peak)
		for _, c := range of {
			parts[c] = conds.part(c, h, &free)
			sums[c] += parts[c]
		}
		for ; i < len(steps) && steps[i].At < until; i++ {
			if !exceeds(&steps[i].Amounts, &peak, about) {
				continue
			}
			peak.Raise(&steps[i].Amounts)
			free = inv.caps[h].Minus(peak)
			// A slot that ends at this instant still has what was free before it.
			changes = append(changes, change{at: steps[i].At, cond: -1})
			for _, c := range of {
				if n := conds.part(c, h, &free); n != parts[c] {
					changes = append(changes, change{steps[i].At, int32(n - parts[c]), int32(c)})
					parts[c] = n
				}
			}
		}
	}
	return conds.reached(changes, sums, from, until)
}

// reached returns the instants of changes after from, and until, in order. It stops where the sums
// do not suffice any more: they only fall.
func (c *conditions) reached(changes []change, sums []int64, from, until int64) []int64 {
	slices.SortFunc(changes, func(x, y change) int { return cmp.Compare(x.at, y.at) })
	var out []int64
	for i := 0; c.met(sums); {
		at := until
		if i < len(changes) {
			at = changes[i].at
		}
		if at > from || i == len(changes) {
			out = append(out, at)
		}
		if i == len(changes) {
			break
		}
		for ; i < len(changes) && changes[i].at == at; i++ {
			if changes[i].cond >= 0 {
				sums[changes[i].cond] += int64(changes[i].delta)
			}
		}
	}
	return out
}

// Most returns the largest n within lo-hi for which resizable(n) fits. It bisects, so it is exact
// where a larger n never fits if a smaller one does not, as with workers of one shape. Where
// resizable leaves slot, policy or clusters zero, those of r count. If lo does not fit, the error
// is the *NoFit of lo. It wraps ErrInvalid where that of Plan would, and if lo is above hi.
func (inv *Inventory) Most(r Request, resizable func(n int) Request, lo, hi int) (int, Plan, error) {
	if lo > hi {
		return 0, Plan{}, fmt.Errorf("most: %w: %d-%d", ErrInvalid, lo, hi)
	}
	try := func(n int) (Plan, error) {
		q := resizable(n)
		if q.From.IsZero() && q.Until.IsZero() {
			q.From, q.Until = r.From, r.Until
		}
		q.Policy = cmp.Or(q.Policy, r.Policy)
		q.Clusters = cmp.Or(q.Clusters, r.Clusters)
		return inv.Plan(q)
	}
	best, err := try(lo)
	if err != nil {
		return 0, Plan{}, fmt.Errorf("most: %w", err)
	}
	for lo < hi {
		mid := lo + (hi-lo+1)/2
		p, err := try(mid)
		var no *NoFit
		switch {
		case err == nil:
			best, lo = p, mid
		case errors.As(err, &no):
			hi = mid - 1
		default:
			return 0, Plan{}, fmt.Errorf("most: %w", err)
		}
	}
	return lo, best, nil
}
