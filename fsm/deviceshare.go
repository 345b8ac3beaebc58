package fsm

import (
	"maps"
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/internal/calendar"
)

// deviceLines has a line of Units for each pool of devices. It is nil for most projects. Its methods return copies.
//
// Unlike a project's own line these are not stored. They are summed from the project's rows when a quota or a
// budget of devices is asked.
type deviceLines map[string]calendar.Line

// with returns f of both lines, for each pool of other.
func (d deviceLines) with(other deviceLines, f func(*calendar.Line, calendar.Line) calendar.Line) deviceLines {
	if len(other) == 0 {
		return d
	}
	out := deviceLines{}
	maps.Copy(out, d)
	for _, pool := range other.pools() {
		line := out[pool]
		out[pool] = f(&line, other[pool])
	}
	return out
}

func (d deviceLines) plus(o deviceLines) deviceLines  { return d.with(o, (*calendar.Line).Plus) }
func (d deviceLines) minus(o deviceLines) deviceLines { return d.with(o, (*calendar.Line).Minus) }

func (d deviceLines) pools() []string { return slices.Sorted(maps.Keys(d)) }

// deviceLinesOf returns the lines of devices that are held in [from, until).
func deviceLinesOf(devices api.Devices, from, until time.Time) (out deviceLines) {
	for pool, n := range devices.All() {
		if out == nil {
			out = deviceLines{}
		}
		out[pool] = calendar.Sum(&Booking{From: from, Until: until, Amounts: Amounts{calendar.Units: int64(n)}})
	}
	return out
}

// of returns the share's line of a pool; with "" its own.
func (s Share) of(pool string) calendar.Line {
	if pool == "" {
		return s.Line
	}
	return s.devices[pool]
}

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
	pools := slices.Concat(a.devices.pools(), limitedPools(a.project.Quota))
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
