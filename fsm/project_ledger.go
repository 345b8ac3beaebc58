package fsm

import (
	"fmt"
	"iter"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// The ledger has what clusters and data volumes have booked and used, by day in UTC. It outlives them.
// Each save of a reservation or data volume writes down what has accrued since the last one (project_metering.go).
// Readers add what has accrued since, so time alone writes nothing.

// Sum is resources multiplied by seconds. Sizes count in MiB, because byte seconds would overflow.
type Sum [sumColumns]int64

// The columns of a Sum. Their numbers are stored: they are append-only.
const (
	SumClusters = iota
	SumNodes
	SumCores
	SumMemory
	SumStorage
	sumColumns
)

// columnOf has the column of each resource but the rates, which nobody pays for.
var columnOf = [calendar.Resources]int{
	calendar.Cores: SumCores, calendar.Memory: SumMemory, calendar.Storage: SumStorage, calendar.Units: SumClusters,
}

// SumOf returns what amounts come to in some seconds.
func SumOf(a Amounts, seconds int64) (s Sum) {
	for r := range calendar.Resources {
		if r.Info().Use == calendar.ByTraffic {
			continue
		} else if r.Info().Bytes {
			a[r] >>= 20
		}
		s[columnOf[r]] = a[r] * seconds
	}
	return s
}

// Of returns the seconds of one resource: core seconds, or MiB seconds of a size.
func (s Sum) Of(r calendar.Resource) int64 { return s[columnOf[r]] }

// Plus returns s with n times b added.
func (s Sum) Plus(b Sum, n int64) Sum {
	for i := range s {
		s[i] += b[i] * n
	}
	return s
}

// Tally is what was booked, what ran, and the part of the booked that is refunded.
type Tally struct {
	Booked, Ran, Refunded Sum
	Idle                  Sum `json:",omitzero"` // the part of Ran in which nodes were quiet
}

// Plus returns the sum of two tallies.
func (a Tally) Plus(b Tally) Tally {
	return Tally{a.Booked.Plus(b.Booked, 1), a.Ran.Plus(b.Ran, 1), a.Refunded.Plus(b.Refunded, 1), a.Idle.Plus(b.Idle, 1)}
}

// Charged returns what is booked and not refunded.
func (a Tally) Charged() Sum { return a.Booked.Plus(a.Refunded, -1) }

// Account says whose usage something is. ID and Name are those of a reservation or a data volume; they
// are empty once a month is summed. Later Owner is empty, too. See LedgerDetail.
type Account struct {
	Project, Owner, ID, Name string
	Volume                   bool
	// Pool is set in a further account for the devices of one pool. Its sums have nothing but their seconds, as Units.
	Pool string `json:",omitempty"`
	// PricesFrom is the Unix time at which the prices of this usage began; 0 before the first. Each change of prices
	// begins a further account, so sums of days and months never mix two prices.
	PricesFrom int64 `json:",omitempty"`
}

// summed returns the account that a has once its month is summed.
func (a Account) summed() Account {
	return Account{Project: a.Project, Owner: a.Owner, Pool: a.Pool, PricesFrom: a.PricesFrom}
}

// Span is a tally that is spread evenly over the seconds [From, Until) of Unix time.
type Span struct {
	From, Until int64
	Tally
}

const daySeconds = 24 * 60 * 60

// part returns what falls into [from, until). Adjacent parts add up to the whole without a remainder.
func (s Span) part(from, until int64) Span {
	p := Span{From: max(from, s.From), Until: min(until, s.Until)}
	if p.From >= p.Until {
		return p
	}
	if p.From == s.From && p.Until == s.Until {
		return s
	}
	length, a, b := s.Until-s.From, p.From-s.From, p.Until-s.From
	share := func(whole Sum) Sum {
		for i, n := range whole {
			whole[i] = n/length*(b-a) + n%length*b/length - n%length*a/length
		}
		return whole
	}
	p.Tally = Tally{share(s.Booked), share(s.Ran), share(s.Refunded), share(s.Idle)}
	return p
}

func (s Span) empty() bool { return s.From >= s.Until || s.Tally == Tally{} }

// Days yields the beginning of each day of the span, with its part of the tally.
func (s Span) Days() iter.Seq2[time.Time, Tally] {
	return func(yield func(time.Time, Tally) bool) {
		for day := s.From - s.From%daySeconds; day < s.Until; day += daySeconds {
			if !yield(time.Unix(day, 0).UTC(), s.part(day, day+daySeconds).Tally) {
				return
			}
		}
	}
}

// month is a month in UTC, such as 202612.
type month int

func monthOf(t time.Time) month {
	year, m, _ := t.UTC().Date()
	return month(year*100 + int(m))
}

// plus returns the beginning of the n-th month after m.
func (m month) plus(n int) time.Time {
	return time.Date(int(m/100), time.Month(int(m%100)+n), 1, 0, 0, 0, 0, time.UTC)
}

// ledgerRow is one month of an account.
type ledgerRow struct {
	Account
	Month month
	Runs  []ledgerRun
}

// ledgerRun is the sum of adjacent days with equal tallies. So a steady cluster or disk has one run a
// month. A month that is summed has one run over all its days.
type ledgerRun struct {
	Day, More int // its first day, from 0, and the number of further days
	Tally
}

// span returns the run as a span, in the month that begins at a second.
func (r *ledgerRun) span(begin int64) Span {
	from := begin + int64(r.Day)*daySeconds
	return Span{from, from + int64(1+r.More)*daySeconds, r.Tally}
}

const tabLedger table[ledgerRow] = "ledger"

var _ = registerTable(tabLedger, schema[ledgerRow]{
	place: 25, since: 6,
	id: (*ledgerRow).id,
	indexes: []index[ledgerRow]{
		{"due", func(r *ledgerRow) string { return key(r.due()) + r.id() }},
	},
	checks: []func(*View) error{(*View).checkLedger},
})

func (r *ledgerRow) id() string {
	id := key(r.Project, int(r.Month), r.Owner, r.ID, r.Pool)
	if r.PricesFrom != 0 {
		id += key(uint64(r.PricesFrom))
	}
	return id
}

// due returns when the row is summed into a coarser one, or is dropped.
func (r *ledgerRow) due() time.Time {
	switch {
	case r.ID != "":
		return r.Month.plus(1 + model.LedgerDayMonths)
	case r.Owner != "":
		return r.Month.ownersUntil()
	}
	return r.Month.january().plus(12 * (1 + model.LedgerYears))
}

func (m month) january() month { return m/100*100 + 1 }

// ownersUntil returns until when the ledger names people in a month.
func (m month) ownersUntil() time.Time { return m.january().plus(12 * (1 + model.LedgerOwnerYears)) }

// LedgerDetail returns from when on the ledger has days and clusters, and from when on it has owners.
// Before that it has sums of whole months.
func LedgerDetail(now time.Time) (days, owners time.Time) {
	m := monthOf(now)
	return m.plus(-model.LedgerDayMonths), m.january().plus(-12 * model.LedgerOwnerYears)
}

// ledgerRow returns a copy of an account's month, or a new one.
func (t *tx) ledgerRow(a Account, m month) *ledgerRow {
	row := &ledgerRow{Account: a, Month: m}
	if old, ok := first[ledgerRow](t.reader, tabLedger, "id", row.id()); ok {
		row.Runs = old.Runs
	}
	return row
}

// record adds a span to the ledger.
func (t *tx) record(a Account, s Span) { t.splitByPrice(a, s, t.recordPart) }

func (t *tx) recordPart(a Account, s Span) {
	for !s.empty() {
		m := monthOf(time.Unix(s.From, 0))
		begin, end := m.plus(0).Unix(), m.plus(1).Unix()
		row := t.ledgerRow(a, m)
		var days [31]Tally
		add := func(s Span) {
			for day, tally := range s.Days() {
				i := (day.Unix() - begin) / daySeconds
				days[i] = days[i].Plus(tally)
			}
		}
		for i := range row.Runs {
			add(row.Runs[i].span(begin))
		}
		add(s.part(begin, end))
		row.Runs = runsOf(days[:])
		t.put(tabLedger, row)
		s = s.part(end, s.Until)
	}
}

func runsOf(days []Tally) (runs []ledgerRun) {
	for i, day := range days {
		switch {
		case day == Tally{}:
		case i > 0 && day == days[i-1]:
			last := &runs[len(runs)-1]
			last.More, last.Tally = last.More+1, last.Plus(day)
		default:
			runs = append(runs, ledgerRun{Day: i, Tally: day})
		}
	}
	return slices.Clone(runs) // without spare room
}

// ageLedger sums the rows that are due into coarser ones, and drops the oldest.
func (t *tx) ageLedger() {
	for {
		due := all(upTo(scan[ledgerRow](t.reader, tabLedger, "due", ""), func(r *ledgerRow) bool { return !r.due().After(t.now) }))
		if len(due) == 0 {
			return
		}
		for _, r := range due {
			r, _ = first[ledgerRow](t.reader, tabLedger, "id", r.id()) // an earlier one may have been summed into it
			t.del(tabLedger, r)
			switch {
			case r.ID != "":
				t.sumInto(r.summed(), r)
			case r.Owner != "":
				t.sumInto(Account{Project: r.Project, Pool: r.Pool, PricesFrom: r.PricesFrom}, r)
			}
		}
	}
}

func (t *tx) sumInto(a Account, r *ledgerRow) {
	row := t.ledgerRow(a, r.Month)
	whole := ledgerRun{More: r.Month.plus(1).AddDate(0, 0, -1).Day() - 1}
	for _, run := range slices.Concat(row.Runs, r.Runs) {
		whole.Tally = whole.Plus(run.Tally)
	}
	row.Runs = []ledgerRun{whole}
	t.put(tabLedger, row)
}

// Ledger yields what a project has booked and used in the days [from, until), with what has accrued until
// now. An account may come many times. Of a month that is summed, each day has an equal share.
func (r reader) Ledger(project string, since, until, now time.Time) iter.Seq2[Account, Span] {
	return func(yield func(Account, Span) bool) {
		more := true
		give := func(a Account, s Span) {
			if s = s.part(since.Unix(), until.Unix()); more && !s.empty() {
				more = yield(a, s)
			}
		}
		for row := range r.ledgerRows(project, since, until) {
			if !more {
				break
			}
			begin := row.Month.plus(0).Unix()
			for i := range row.Runs {
				give(row.Account, row.Runs[i].span(begin))
			}
		}
		r.unrecorded(project, now, func(a Account, s Span) { r.splitByPrice(a, s, give) })
	}
}

// ledgerRows yields a project's rows of the months that overlap [since, until).
func (r reader) ledgerRows(project string, since, until time.Time) iter.Seq[*ledgerRow] {
	last := monthOf(until.Add(-time.Second))
	return func(yield func(*ledgerRow) bool) {
		for row := range from(r, tabLedger, "id", key(project, int(monthOf(since)))) {
			if row.Project != project || row.Month > last || !yield(row) {
				return
			}
		}
	}
}

// total returns the sum of the row's days.
func (r *ledgerRow) total() (sum Tally) {
	for i := range r.Runs {
		sum = sum.Plus(r.Runs[i].Tally)
	}
	return sum
}

// RanEver returns the seconds that a project's nodes and their cores have run until now, as far back as the ledger goes.
func (v *View) RanEver(project string, now time.Time) (nodeSeconds, cpuSeconds int64) {
	var ran Sum
	for row := range v.ledgerRows(project, time.Time{}, Forever) {
		ran = ran.Plus(row.total().Ran, 1)
	}
	for r := range scan(v.reader, tabReservations, "metered", key(project)) {
		unrecordedOf(r, now, func(_ Account, s Span) {
			if !s.empty() {
				ran = ran.Plus(s.Ran, 1)
			}
		})
	}
	return ran[SumNodes], ran[SumCores]
}

// Charged returns what is booked and not refunded in the days [from, until), up to now. With an owner it
// is that owner's part of the project.
func (v *View) Charged(project, owner string, from, until, now time.Time) Sum {
	return v.charged(project, owner, "", from, until, now)
}

func (r reader) charged(project, owner, pool string, from, until, now time.Time) (sum Sum) {
	for a, s := range r.Ledger(project, from, until, now) {
		if a.Pool == pool && (owner == "" || a.Owner == owner) {
			sum = sum.Plus(s.Charged(), 1)
		}
	}
	return sum
}

// LedgerProjects returns the projects of which Ledger may yield something, in order.
func (v *View) LedgerProjects() []string {
	names := slices.Concat(
		projectsIn(v.reader, tabLedger, "id", func(r *ledgerRow) string { return r.Project }),
		projectsIn(v.reader, tabReservations, "metered", func(r *model.Reservation) string { return r.Project }),
		projectsIn(v.reader, tabDataVolumes, "name", func(d *model.DataVolume) string { return d.Project }))
	slices.Sort(names)
	return slices.Compact(names)
}

// projectsIn returns the projects in an index whose keys begin with the project. It reads one row of each.
func projectsIn[T any](r reader, tab table[T], ix string, project func(*T) string) (names []string) {
	for next, found := "", true; found; {
		found = false
		for row := range from[T](r, tab, ix, next) {
			names, next, found = append(names, project(row)), project(row)+"\x01", true
			break
		}
	}
	return names
}

// checkLedger checks that runs are in order within their month, and that no more is refunded than was booked.
func (v *View) checkLedger() error {
	for r := range scan[ledgerRow](v.reader, tabLedger, "id", "") {
		begin, end := r.Month.plus(0).Unix(), r.Month.plus(1).Unix()
		free := begin
		for i := range r.Runs {
			s := r.Runs[i].span(begin)
			charged := s.Charged()
			if s.From < free || s.Until > end || min(slices.Min(charged[:]), slices.Min(s.Ran[:]), slices.Min(s.Refunded[:])) < 0 {
				return fmt.Errorf("ledger of %+v in %d: run %+v is out of order or negative", r.Account, r.Month, r.Runs[i])
			}
			free = s.Until
		}
	}
	return nil
}
