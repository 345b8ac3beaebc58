package fsm

import (
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/internal/calendar"
)

// deviceLimits returns the limits that a period of a quota sets for a pool. Where it names none, those of base hold.
func deviceLimits(pool string) func(api.QuotaPeriod, Amounts) Amounts {
	return func(p api.QuotaPeriod, base Amounts) Amounts {
		if n, ok := p.Devices.Of(pool); ok {
			base[calendar.Units] = int64(n)
		}
		return base
	}
}

// limitedPools returns the pools that a quota limits at some time, sorted.
func limitedPools(q api.Quota) (out []string) {
	for _, p := range append(slices.Clone(q.Periods), q.Base()) {
		for pool := range p.Devices.All() {
			out = append(out, pool)
		}
	}
	slices.Sort(out)
	return slices.Compact(out)
}

// stock returns the project as a holder of a pool's devices.
func (a Allowance) stock(pool string) calendar.Limited {
	return calendar.Limited{Capacity: capacityOf(a.project.Quota, deviceLimits(pool)), Held: a.devices[pool]}
}

// heldDevices returns what a project holds of each pool that it uses, or that its quota limits.
func (a Allowance) heldDevices(now time.Time) (out []api.Held) {
	pools := slices.Concat(a.devices.Pools(), limitedPools(a.project.Quota))
	slices.Sort(pools)
	for _, pool := range slices.Compact(pools) {
		out = append(out, heldOf(a.stock(pool), calendar.Units, api.DeviceResource(pool), now))
	}
	return out
}

// heldOf returns what a holder has of one resource, now and at most from now on.
func heldOf(room calendar.Limited, r calendar.Resource, name string, now time.Time) api.Held {
	limit := func(at int64) *int64 {
		if n := room.Capacity.At(at)[r]; n != calendar.Unlimited()[r] {
			return &n
		}
		return nil
	}
	from := calendar.Instant(now)
	at := room.Held.PeakAt(from, math.MaxInt64, r)
	h := api.Held{Resource: name, Now: room.Held.At(from)[r], Limit: limit(from), Peak: room.Held.At(at)[r], PeakLimit: limit(at)}
	if at > from {
		h.PeakAt = time.Unix(0, at).UTC()
	}
	return h
}
