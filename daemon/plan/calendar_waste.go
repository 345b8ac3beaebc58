package plan

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

const week = 7 * 24 * time.Hour

// wasteKey names one row of api.Waste. pool is empty unless the resource is a device.
type wasteKey struct {
	week     time.Time
	pool     string
	resource calendar.Resource
}

// wasteSeconds is one row in the units of a fsm.Sum.
type wasteSeconds struct{ booked, used, refused int64 }

// Waste returns the booked, used and refused hours of all projects in the last weeks until now.
func Waste(v *fsm.View, weeks int, now time.Time) api.Waste {
	from := now.UTC().Truncate(week).Add(-time.Duration(weeks-1) * week) // the zero time is a Monday
	rows, out := map[wasteKey]wasteSeconds{}, api.Waste{Refused: []api.RefusedRequest{}}
	add := func(at time.Time, pool string, booked, used, refused fsm.Sum) {
		resources := []calendar.Resource{calendar.Cores, calendar.Memory}
		if pool != "" {
			resources = []calendar.Resource{calendar.Units}
		}
		for _, r := range resources {
			k := wasteKey{at.UTC().Truncate(week), pool, r}
			rows[k] = wasteSeconds{rows[k].booked + booked.Of(r), rows[k].used + used.Of(r), rows[k].refused + refused.Of(r)}
		}
	}
	for at := from; !at.After(now); at = at.Add(week) {
		add(at, "", fsm.Sum{}, fsm.Sum{}, fsm.Sum{})
	}
	for _, project := range v.LedgerProjects() {
		for account, span := range v.Ledger(project, from, from.Add(time.Duration(weeks)*week), now) {
			for day, t := range span.Days() {
				add(day, account.Pool, t.Charged(), t.Ran.Plus(t.Idle, -1), fsm.Sum{})
			}
		}
	}
	for q := range v.Refusals() {
		if q.Time.Before(from) {
			break
		}
		out.Refused = append(out.Refused, *q)
		spec := api.Spec{Frontend: q.Frontend, Workers: q.Workers}
		add(q.Time, "", fsm.Sum{}, fsm.Sum{}, fsm.SumOf(guestsOf(spec), q.Seconds))
		for pool, count := range spec.Devices().All() {
			add(q.Time, pool, fsm.Sum{}, fsm.Sum{}, fsm.SumOf(calendar.Amounts{calendar.Units: int64(count)}, q.Seconds))
		}
	}
	for _, k := range slices.SortedFunc(maps.Keys(rows), func(a, b wasteKey) int {
		return cmp.Or(b.week.Compare(a.week), cmp.Compare(a.pool, b.pool), cmp.Compare(a.resource, b.resource))
	}) {
		out.Weeks = append(out.Weeks, k.row(rows[k]))
	}
	return out
}

// guestsOf returns the cores and memory of all nodes of a specification.
func guestsOf(spec api.Spec) calendar.Amounts {
	sum := new(model.NodeOf(spec.Frontend)).Guest()
	for _, g := range spec.Workers {
		for r, n := range new(model.NodeOf(g.NodeShape)).Guest() {
			sum[r] += n * int64(g.Count)
		}
	}
	return sum
}

func (k wasteKey) row(s wasteSeconds) api.WasteRow {
	row, hour := api.WasteRow{Week: k.week.Format(time.DateOnly), Resource: "cores", Unit: "core hours"}, 3600.0
	if k.pool != "" {
		row.Resource, row.Unit = "device:"+k.pool, "device hours"
	} else if k.resource == calendar.Memory {
		row.Resource, row.Unit, hour = "memory", "GiB hours", 3600<<10
	}
	hours := func(seconds int64) float64 { return math.Round(float64(seconds)/hour*100) / 100 }
	// A cluster that is ready before its slot runs without being booked.
	row.Booked, row.Used, row.Refused = hours(s.booked), hours(min(s.used, s.booked)), hours(s.refused)
	return row
}
