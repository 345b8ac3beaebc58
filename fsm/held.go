package fsm

import (
	"fmt"
	"math"
	"time"

	"vcn/api"
	"vcn/internal/calendar"
)

// Held returns what a project holds of each resource, now and at most from now on. over says when the
// project first holds more than its quota; it is empty if it never does.
func (v *View) Held(project string, now time.Time) (held []api.Held, over string) {
	a, limited := v.Allowance(project)
	if !limited {
		a = allowanceOf(&Project{}, v.sumShares(project))
	}
	line, from := a.room.Held, calendar.Instant(now)
	limit := func(at int64, r calendar.Resource) *int64 {
		if n := a.room.Capacity.At(at)[r]; n != calendar.Unlimited()[r] {
			return &n
		}
		return nil
	}
	for r := range calendar.Resources {
		at := line.PeakAt(from, math.MaxInt64, r)
		h := api.Held{Resource: quotaInfo(r).Name, Now: line.At(from)[r], Limit: limit(from, r), Peak: line.At(at)[r], PeakLimit: limit(at, r)}
		if at > from {
			h.PeakAt = time.Unix(0, at).UTC()
		}
		held = append(held, h)
	}
	if x, exceeds := a.Alone().exceeds(Share{Line: line}, now); exceeds {
		over = fmt.Sprintf("at %s it holds %s, and the quota is %s", a.clock(time.Unix(0, x.At)), quotaText(x.Resource, x.Want), a.capacityText(x))
	}
	return held, over
}
