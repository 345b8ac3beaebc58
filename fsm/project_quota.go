package fsm

import (
	"fmt"
	"math"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// projectHolder returns the ID under which the timeline has a project's line. No ID of a host or a stock
// begins with a slash.
func projectHolder(project string) string { return "/" + project }

// limited returns the row of a project that has a quota. Only such a project has a line.
func (r reader) limited(project string) (*model.Project, bool) {
	p, ok := r.project(project)
	return p, ok && !p.Quota.Unlimited()
}

// redraw makes a project's line anew from its rows.
func (t *tx) redraw(project string) {
	var line calendar.Line
	if _, ok := t.limited(project); ok {
		line = t.sumShares(project).Line
	}
	holder := projectHolder(project)
	t.replace(holder, all(scan[timelinePart](t.reader, tabTimeline, "id", key(holder))), line)
}

// reshare replaces a share in a project's line. If the command asks for it, it must be within the quota.
func (t *tx) reshare(p *model.Project, had, want model.Share) error {
	var parts []*timelinePart
	holder, both := projectHolder(p.Name), had.Line.Plus(want.Line)
	if steps := both.Steps(); len(steps) > 0 {
		parts = t.parts(holder, steps[0].At, both.Last())
	}
	var devices model.DeviceLines
	if t.asks && len(want.Devices) > 0 && len(limitedPools(p.Quota)) > 0 { // the rows are written already
		devices = t.sumShares(p.Name).Devices.Minus(want.Devices).Plus(had.Devices)
	}
	a := allowanceOf(p, joined(parts), devices).Replacing(had)
	if t.asks && !t.approved {
		if err := a.Check(want, t.now); err != nil {
			return err
		}
	}
	if !slices.Equal(had.Line.Steps(), want.Line.Steps()) {
		t.replace(holder, parts, a.room.Held.Plus(want.Line))
	}
	return nil
}

// Allowance is what a project's quota, and its budgets, leave to one asker. The planner and the state machine
// both decide by its Check. Its methods return changed copies.
type Allowance struct {
	project        *model.Project
	longest, ahead time.Duration // 0: no limit
	room           calendar.Limited
	devices        model.DeviceLines // held beside room.Held; right only for pools that the quota limits
	had            model.Share       // the asker's own; it is not in room.Held
	onlyBudgets    bool              // the project has no quota, and no line
	purses         []*purse          // see View.Limits
	debit          debit             // without its want
	// Zone is the zone of times in refusals.
	Zone *time.Location
}

// Allowance returns what a project's quota leaves. ok is false if the project has no quota.
func (v *View) Allowance(project string) (a Allowance, ok bool) {
	p, ok := v.limited(project)
	if !ok {
		return a, false
	}
	var devices model.DeviceLines
	if len(limitedPools(p.Quota)) > 0 {
		devices = v.sumShares(project).Devices
	}
	return allowanceOf(p, v.line(projectHolder(project)), devices), true
}

func allowanceOf(p *model.Project, held calendar.Line, devices model.DeviceLines) Allowance {
	a := Allowance{project: p, room: calendar.Limited{Capacity: capacityOf(p.Quota, limitsOf), Held: held}, devices: devices, Zone: time.UTC}
	if p.Quota.Longest != "" {
		a.longest, _ = api.ParseDuration(p.Quota.Longest) // it was validated
	}
	if p.Quota.Ahead != "" {
		a.ahead, _ = api.ParseDuration(p.Quota.Ahead)
	}
	return a
}

// capacityOf returns the limits of a quota over time. limitsOf reads those of one period.
func capacityOf(q api.Quota, limitsOf func(p api.QuotaPeriod, base Amounts) Amounts) calendar.Line {
	base := limitsOf(q.Base(), calendar.Unlimited())
	steps := []Step{{At: math.MinInt64, Amounts: base}}
	for _, p := range slices.SortedFunc(slices.Values(q.Periods), func(a, b api.QuotaPeriod) int {
		x, _ := a.Span()
		y, _ := b.Span()
		return x.Compare(y)
	}) {
		from, until := p.Span()
		if steps[len(steps)-1].At == from.UnixNano() { // it follows another period at once
			steps = steps[:len(steps)-1]
		}
		steps = append(steps, Step{At: from.UnixNano(), Amounts: limitsOf(p, base)}, Step{At: until.UnixNano(), Amounts: base})
	}
	return calendar.LineOf(steps)
}

// Replacing returns the allowance of an asker who gives up a share that the project holds. The asker may
// keep it, also where the quota was lowered since.
func (a Allowance) Replacing(had model.Share) Allowance {
	if a.had = a.had.Plus(had); !had.Free {
		a.debit.had = a.debit.had.Plus(had)
	}
	return a.Without(had)
}

// Without returns the allowance that is left once the project has given up a share.
func (a Allowance) Without(s model.Share) Allowance {
	a.room.Held, a.devices = a.room.Held.Minus(s.Line), a.devices.Minus(s.Devices)
	return a
}

// Beside returns the allowance that is left once the project holds another share.
func (a Allowance) Beside(s model.Share) Allowance {
	if a.room.Held, a.devices = a.room.Held.Plus(s.Line), a.devices.Plus(s.Devices); !s.Free && len(a.purses) > 0 {
		a.debit.beside = a.debit.beside.Plus(s)
	}
	return a
}

// Alone returns the allowance that the asker would have if the project held nothing else.
func (a Allowance) Alone() Allowance {
	a.room.Held, a.devices, a.debit.alone = calendar.Line{}, nil, true
	return a
}

// Check returns a *LimitError if quota or budgets do not allow the asker to hold want from now on.
func (a Allowance) Check(want model.Share, now time.Time) error {
	reason := ""
	var storage *StorageShortage
	if most := a.longestSlot(); want.Longest > most {
		reason = fmt.Sprintf("needs a slot of %s, and the quota allows at most %s", api.FormatDuration(want.Longest), api.FormatDuration(a.longest))
	} else if last := a.lastStart(now); want.Latest.After(last) {
		reason = fmt.Sprintf("starts at %s, and the quota allows a start at most %s ahead; it can be booked from %s",
			a.clock(want.Latest), api.FormatDuration(a.ahead), a.clock(want.Latest.Add(-a.ahead)))
	} else if x, over := a.exceeds(want, now); over {
		reason = a.excessText(x)
		if x.pool == "" && x.Resource == calendar.Storage {
			storage = &StorageShortage{Project: a.project.Name, At: time.Unix(0, x.At)}
		}
	} else {
		return a.afford(want)
	}
	return &LimitError{Project: a.project.Name, Limit: LimitQuota, Reason: reason, Storage: storage}
}

func (a Allowance) longestSlot() time.Duration {
	if a.longest == 0 {
		return model.SlotMax
	}
	return max(a.longest, a.had.Longest)
}

func (a Allowance) lastStart(now time.Time) time.Time {
	switch last := now.Add(a.ahead); {
	case a.ahead == 0:
		return Forever
	case last.After(a.had.Latest):
		return last
	}
	return a.had.Latest
}

// excess says that a quota is exceeded. pool is empty unless that is one of devices.
type excess struct {
	calendar.Excess
	pool string
}

// text returns an amount of what is exceeded, with its name.
func (x excess) text(n int64) string {
	if x.pool != "" {
		return calendar.Kind(x.pool).Info().Count(n)
	}
	return quotaText(x.Resource, n)
}

func (a Allowance) exceeds(want model.Share, now time.Time) (excess, bool) {
	if a.onlyBudgets {
		return excess{}, false
	}
	if x, over := a.room.Exceeds(&want.Line, &a.had.Line, calendar.Instant(now)); over || want.Devices == nil {
		return excess{Excess: x}, over
	}
	for _, pool := range limitedPools(a.project.Quota) {
		stock := a.stock(pool)
		if x, over := stock.Exceeds(new(want.Of(pool)), new(a.had.Of(pool)), calendar.Instant(now)); over {
			return excess{x, pool}, true
		}
	}
	return excess{}, false
}

func (a Allowance) clock(t time.Time) string { return t.In(a.Zone).Format(time.RFC3339) }

func (a Allowance) excessText(x excess) string {
	need, at := "needs "+x.text(x.Want), a.clock(time.Unix(0, x.At))
	if x.Held == 0 {
		return fmt.Sprintf("%s, and at %s the quota is %s", need, at, a.capacityText(x))
	}
	return fmt.Sprintf("%s, and at %s the project holds %s beside it; the quota is %s", need, at, x.text(x.Held), a.capacityText(x))
}

// capacityText returns the limit that is exceeded, with the name of its period.
func (a Allowance) capacityText(x excess) string {
	text := x.text(x.Capacity)
	for _, p := range a.project.Quota.Periods {
		if from, until := p.Span(); calendar.Instant(from) <= x.At && x.At < calendar.Instant(until) {
			return text + " (period " + p.Name + ")"
		}
	}
	return text
}

// quotaInfo returns the words for a resource of a project. Its units are clusters.
func quotaInfo(r calendar.Resource) calendar.Info {
	info := r.Info()
	if r == calendar.Units {
		info.One, info.Name = "cluster", "clusters"
	}
	return info
}

// quotaText returns an amount that a quota limits, with its name.
func quotaText(r calendar.Resource, n int64) string {
	if info := quotaInfo(r); info.Bytes {
		return api.Quantity(n).Short() + " of " + info.Name
	}
	return quotaInfo(r).Count(n)
}

// FirstStart returns the first start within [from, last] that the limits allow. at returns the demand
// for a start; all of them are equally long.
func (a Allowance) FirstStart(at func(start time.Time) model.Demand, from, last, now time.Time) (time.Time, bool) {
	for last = model.Earliest(last, a.lastStart(now)); !from.After(last); {
		want := at(from).Share()
		if want.Longest > a.longestSlot() {
			break
		}
		x, over := a.exceeds(want, now)
		if !over {
			next := a.affordableFrom(want, from)
			if next.Equal(from) {
				return from, true
			}
			from = next
			continue
		}
		if x.At < calendar.Instant(from) { // its parked disks cannot be kept until then
			break
		}
		from = time.Unix(0, x.Until).In(from.Location()) // each start before it would overlap the excess
	}
	return time.Time{}, false
}

// LastEnd returns the latest end, at most that of d, that the limits allow. It is d's start if there is
// none. Disks that are parked after the end stay parked for as long.
func (a Allowance) LastEnd(d model.Demand, now time.Time) time.Time {
	for end := model.Earliest(d.End, d.Start.Add(a.longestSlot())); end.After(d.Start) && !d.Start.After(a.lastStart(now)); {
		if !d.DisksUntil.IsZero() {
			d.DisksUntil = end.Add(d.DisksUntil.Sub(d.End))
		}
		d.End = end
		x, over := a.exceeds(d.Share(), now)
		if !over {
			return a.affordableEnd(d)
		}
		after := d.Grace
		if x.Resource.Info().Use == calendar.ByDisk {
			after = d.Disks().Until.Sub(d.End)
		}
		end = time.Unix(0, x.At).In(end.Location()).Add(-after)
	}
	return d.Start
}

// checkProjectLines compares the line of each project with the shares of its rows.
func (v *View) checkProjectLines() error {
	lines := map[string]bool{}
	for _, p := range v.Projects() {
		if p.Quota.Unlimited() {
			continue
		}
		lines[projectHolder(p.Name)] = true
		if have, want := v.line(projectHolder(p.Name)), v.sumShares(p.Name).Line; !slices.Equal(have.Steps(), want.Steps()) {
			return fmt.Errorf("the line of project %s is %v, its rows say %v", p.Name, have.Steps(), want.Steps())
		}
	}
	for part := range scan[timelinePart](v.reader, tabTimeline, "id", projectHolder("")) {
		if !lines[part.Host] {
			return fmt.Errorf("%s has a line, and no quota", part.Host)
		}
	}
	return nil
}
