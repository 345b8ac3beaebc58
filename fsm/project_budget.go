package fsm

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sort"
	"strconv"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// A budget has no counter. What is spent in a period is what the ledger has charged until now, and what the
// project's rows will be charged from now on. So a release refunds because its row is gone, and a fault
// because the ledger does not charge it.

// LimitBudget is the Limit of a LimitError that a budget of the project or of a member causes.
const LimitBudget = "budget"

// budgetResources has the resource of each name in a budget.
var budgetResources = map[string]calendar.Resource{
	api.BudgetCores: calendar.Cores, api.BudgetMemory: calendar.Memory, api.BudgetStorage: calendar.Storage, api.BudgetClusters: calendar.Units,
}

// resourceOf returns the resource in which a budget's lines and sums count. Devices are the Units of their pool.
func resourceOf(b api.Budget) calendar.Resource {
	if b.Pool() != "" {
		return calendar.Units
	}
	return budgetResources[b.Of()]
}

// purse has the budgets of a project, or of one member in it. It remembers what it has read of the
// state, so one goroutine uses it.
type purse struct {
	reader
	project, owner string        // owner is empty for the project's own budgets
	member         *model.Member // of owner
	budgets        []api.Budget
	now            time.Time
	future         *model.Share      // nil until it is needed
	past           map[[2]string]Sum // by Budget.Per and pool: charged in the present period
}

// purses returns the budgets that bind some owners in a project: the project's first.
func (r reader) purses(project string, now time.Time, owners ...string) (out []*purse) {
	p, ok := r.project(project)
	if !ok {
		return nil
	}
	if len(p.Budgets) > 0 {
		out = append(out, &purse{reader: r, project: project, budgets: p.Budgets, now: now})
	}
	for _, owner := range owners {
		if m, ok := first[model.Member](r, tabMembers, "id", key(project, owner)); ok && len(m.Budgets) > 0 {
			out = append(out, &purse{reader: r, project: project, owner: owner, member: m, budgets: m.Budgets, now: now})
		}
	}
	return out
}

// payer returns the owner who is charged for a row. ok is false for a hold: an offer costs nothing
// until it is taken.
func payer(row sharer) (owner string, ok bool) {
	switch row := row.(type) {
	case *model.Reservation:
		return row.Owner, true
	case *model.DataVolume:
		return row.Owner, true
	}
	return "", false
}

func (p *purse) pays(row sharer) bool {
	owner, ok := payer(row)
	return ok && (p.owner == "" || p.owner == owner)
}

// booked returns what the purse's rows hold over time.
func (p *purse) booked() *model.Share {
	switch {
	case p.future != nil:
	case p.followsProjectLine():
		line := p.line(projectHolder(p.project))
		for hold := range scan(p.reader, tabHolds, "name", key(p.project)) {
			line = line.Minus(hold.Share().Line)
		}
		p.future = &model.Share{Line: line}
	default:
		p.future = new(p.sumRows(p.project, p.pays))
	}
	return p.future
}

// followsProjectLine reports whether the purse can read the line that the state keeps for its project's quota, instead
// of summing all rows. That line also has the project's holds, and has no devices.
func (p *purse) followsProjectLine() bool {
	_, hasLine := p.limited(p.project)
	return hasLine && p.owner == "" && !slices.ContainsFunc(p.budgets, func(b api.Budget) bool { return b.Pool() != "" })
}

// used returns what the ledger has charged in a period of a budget.
func (p *purse) used(b api.Budget, from, until time.Time) int64 {
	if from.After(p.now) {
		return 0
	}
	k := [2]string{b.Per, b.Pool()}
	sum, ok := p.past[k]
	if !ok {
		if sum = p.charged(p.project, p.owner, b.Pool(), from, until, p.now); p.past == nil {
			p.past = map[[2]string]Sum{}
		}
		p.past[k] = sum
	}
	return sum.Of(resourceOf(b))
}

// cost returns what a share comes to in a period of a budget, from now on.
func (p *purse) cost(share *model.Share, b api.Budget, from, until time.Time) int64 {
	return sumWithin(share.Of(b.Pool()), later(from, p.now), until).Of(resourceOf(b))
}

// sumWithin returns what a line comes to in [from, until). It counts whole seconds, as the ledger does.
func sumWithin(l calendar.Line, from, until time.Time) (sum Sum) {
	var held Amounts
	var since int64
	for s := range l.Within(calendar.Instant(from), calendar.Instant(until)) {
		at := s.At / int64(time.Second)
		sum, held, since = sum.Plus(SumOf(held, at-since), 1), s.Amounts, at
	}
	return sum.Plus(SumOf(held, until.Unix()-since), 1)
}

// hour returns what one of a budget's hours is in a Sum.
func hour(b api.Budget) int64 {
	if resourceOf(b).Info().Bytes {
		return 3600 << 10
	}
	return 3600
}

// debit is a change of what a purse's rows hold: want replaces had.
type debit struct {
	had, want model.Share
	beside    model.Share // is about to be booked, too
	written   bool        // the rows have want already, and had no longer
	alone     bool        // the other rows do not count
}

// overdraft is a period of a budget that cannot pay for a debit.
type overdraft struct {
	budget      api.Budget
	from, until time.Time
	need, left  int64 // beyond what the debit had in the period
	had         int64
}

// overdraft returns the first period of a budget in which a debit costs more than it did, and more than
// is left. So what is booked stays when a budget is lowered, and may still be shortened.
func (p *purse) overdraft(d debit) (overdraft, bool) {
	steps := d.want.Line.Steps()
	if len(steps) == 0 || slices.Equal(steps, d.had.Line.Steps()) && d.want.Devices == nil {
		return overdraft{}, false
	}
	begin, end := later(time.Unix(0, steps[0].At), p.now), time.Unix(0, d.want.Line.Last())
	if !end.Before(Forever) { // a data volume without an end: after the last change all years are alike
		end = later(p.now, later(lastChange(&d.want.Line), later(lastChange(&d.had.Line), lastChange(&p.booked().Line)))).AddDate(2, 0, 0)
	}
	for _, b := range p.budgets {
		for from, until := b.Period(begin); from.Before(end); from, until = b.Period(until) {
			o := overdraft{budget: b, from: from, until: until, had: p.cost(&d.had, b, from, until)}
			if o.need = p.cost(&d.want, b, from, until) - o.had; o.need <= 0 {
				continue
			}
			o.left = b.Hours*hour(b) - p.used(b, from, until) - p.cost(&d.beside, b, from, until)
			if !d.alone {
				o.left -= p.cost(p.booked(), b, from, until)
			}
			if d.written {
				o.left += o.need
			}
			if o.need > o.left {
				return o, true
			}
		}
	}
	return overdraft{}, false
}

// lastChange returns the last step of a line before Forever.
func lastChange(l *calendar.Line) time.Time {
	if i := l.Find(calendar.Instant(Forever) - 1); i >= 0 {
		return time.Unix(0, l.Steps()[i].At)
	}
	return time.Time{}
}

// check returns a *LimitError if the purse cannot pay for a debit.
func (p *purse) check(d debit) error {
	o, over := p.overdraft(d)
	if !over {
		return nil
	}
	tenth := float64(hour(o.budget)) / 10 // what is needed is rounded up, and what is left down
	number := func(tenths float64) string { return strconv.FormatFloat(tenths/10, 'f', -1, 64) }
	left, whose, when := "none", "", "until "+o.until.Format("2 January")
	if tenths := math.Floor(float64(o.left) / tenth); tenths > 0 {
		left = number(tenths)
	}
	member := ""
	if p.owner != "" {
		member = p.memberName(p.member)
		whose = " to " + member
	}
	if o.from.After(p.now) {
		when = "from " + o.from.Format("2 January 2006") + " " + when
	}
	more := ""
	if o.had > 0 {
		more = " more"
	}
	return &LimitError{Project: p.project, Limit: LimitBudget, Member: member,
		Reason: fmt.Sprintf("needs %s%s %s, %s are left%s %s", number(math.Ceil(float64(o.need)/tenth)), more, o.budget.Unit(), left, whose, when)}
}

// debit returns a *LimitError if the rows that a command has written overdraw a budget.
func (t *tx) debit(c *projectChange) error {
	var owners []string
	for _, w := range c.rows {
		if owner, ok := payer(cmp.Or(w.row, w.old).(sharer)); ok && !slices.Contains(owners, owner) {
			owners = append(owners, owner)
		}
	}
	for _, p := range t.purses(c.name, t.now, owners...) {
		var had, want model.Share
		for _, w := range c.rows { // the two versions of a row have different payers after a hand-over
			if old, ok := w.old.(sharer); ok && p.pays(old) {
				had = had.Plus(old.Share())
			}
			if row, ok := w.row.(sharer); ok && p.pays(row) {
				want = want.Plus(row.Share())
			}
		}
		if err := p.check(debit{had: had, want: want, written: true}); err != nil {
			return err
		}
	}
	return nil
}

// Limits returns what a project's quota and budgets leave to one who pays, a person or a token. ok is
// false if no limit binds them.
func (v *View) Limits(project, payer string, now time.Time) (a Allowance, ok bool) {
	purses := v.purses(project, now, payer)
	if a, ok = v.Allowance(project); !ok && len(purses) > 0 {
		a, ok = Allowance{onlyBudgets: true, project: &model.Project{Name: project}, Zone: time.UTC}, true
	}
	a.purses = purses
	return a, ok
}

// afford returns a *LimitError if a budget cannot pay for want.
func (a Allowance) afford(want model.Share) error {
	a.debit.want = want
	for _, p := range a.purses {
		if err := p.check(a.debit); err != nil {
			return err
		}
	}
	return nil
}

// affordableFrom returns start if the budgets can pay for want, which begins then. Else it returns the first
// start from which the slot takes no more of the short period than is left.
func (a Allowance) affordableFrom(want model.Share, start time.Time) time.Time {
	a.debit.want = want
	for _, p := range a.purses {
		o, over := p.overdraft(a.debit)
		if !over {
			continue
		}
		line := want.Of(o.budget.Pool())
		rate := SumOf(line.Peak(calendar.Instant(o.from), calendar.Instant(o.until)), 1).Of(resourceOf(o.budget))
		next := o.until.Add(-time.Duration((o.had+max(o.left, 0))/rate) * time.Second)
		if !next.After(start) { // the period is short of disks that are parked before the slot, and stays so
			return Forever.Add(1)
		}
		return next.In(start.Location())
	}
	return start
}

// affordableEnd returns the latest end, at most that of d, that the budgets can pay for.
func (a Allowance) affordableEnd(d model.Demand) time.Time {
	if len(a.purses) == 0 || a.afford(d.Share()) == nil {
		return d.End
	}
	seconds := sort.Search(int(d.End.Sub(d.Start)/time.Second), func(n int) bool {
		shorter := d
		if shorter.End = d.Start.Add(time.Duration(n+1) * time.Second); !d.DisksUntil.IsZero() {
			shorter.DisksUntil = shorter.End.Add(d.DisksUntil.Sub(d.End))
		}
		return a.afford(shorter.Share()) != nil
	})
	return d.Start.Add(time.Duration(seconds) * time.Second)
}

// Balances returns what is spent and left of each budget of a project and of its members, in the present
// periods.
func (v *View) Balances(project string, now time.Time) (out []api.Balance) {
	for _, p := range v.allPurses(project, now) {
		for _, b := range p.budgets {
			out = append(out, p.balance(b, now))
		}
	}
	return out
}

// laterBalancesMax bounds the later periods that are shown of one budget.
const laterBalancesMax = 12

// LaterBalances returns the same for the next periods in which something is booked.
func (v *View) LaterBalances(project string, now time.Time) (out []api.Balance) {
	for _, p := range v.allPurses(project, now) {
		for _, b := range p.budgets {
			end, most := lastChange(&p.booked().Line), len(out)+laterBalancesMax
			for _, at := b.Period(now); at.Before(end) && len(out) < most; _, at = b.Period(at) {
				if x := p.balance(b, at); x.Booked > 0 {
					out = append(out, x)
				}
			}
		}
	}
	return out
}

func (r reader) allPurses(project string, now time.Time) []*purse {
	var people []string
	for m := range scan[model.Member](r, tabMembers, "id", key(project)) {
		people = append(people, m.Person)
	}
	return r.purses(project, now, people...)
}

// balance returns that of the period which has an instant. The period must not be over.
func (p *purse) balance(b api.Budget, at time.Time) api.Balance {
	x := api.Balance{Budget: b, Person: p.owner}
	if x.From, x.Until = b.Period(at); p.owner != "" {
		x.Name = p.memberName(p.member)
	}
	used, booked := p.used(b, x.From, x.Until), p.cost(p.booked(), b, x.From, x.Until)
	x.Used, x.Booked, x.Left = inHours(b, used), inHours(b, booked), inHours(b, b.Hours*hour(b)-used-booked)
	return x
}

func inHours(b api.Budget, seconds int64) float64 {
	return math.Round(float64(seconds)/float64(hour(b))*1000) / 1000
}
