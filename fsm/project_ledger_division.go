package fsm

import (
	"iter"
	"math/bits"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/calendar"
)

// The figures of jobs divide each day of a cluster. An account gets the cores, memory and devices that its jobs have held,
// and the rest stays with who booked. If the figures claim more than the ledger has, all shrink in proportion. So no
// figure changes a sum of the ledger. Budgets and quotas do not read the division.

// Share is the part of an account that counts for one person.
type Share struct {
	Account
	Part      api.LedgerPart
	Submitter Submitter // of the part api.LedgerJobs
}

// DividedLedger yields the same as Ledger, divided by the jobs of each account. since and until must not cut a summed month.
func (r reader) DividedLedger(project string, since, until, now time.Time) iter.Seq2[Share, Span] {
	return func(yield func(Share, Span) bool) {
		more := true
		give := func(share Share, s Span) {
			if more && !s.empty() {
				more = yield(share, s)
			}
		}
		var days clusterDays
		months := summedMonths{wholes: map[*sharesRow]Tally{}}
		for a, whole := range r.Ledger(project, since, until, now) {
			begin := r.divisionBegin(a.ID).Unix()
			for m, s := range whole.months() {
				if row, ok := r.sharesOf(a, m); ok {
					months.add(row, s.Tally)
					continue
				}
				give(Share{Account: a}, s.part(s.From, begin))
				days.add(a, s.part(begin, s.Until))
			}
			if !more {
				return
			}
		}
		for _, row := range months.rows {
			row.divide(months.wholes[row], give)
		}
		for i := 0; i < len(days.list) && more; i++ {
			d := days.list[i]
			d.divide(r.usesOf(d.id, d.day), give)
		}
	}
}

// months yields the part of a span in each of its months.
func (s Span) months() iter.Seq2[month, Span] {
	return func(yield func(month, Span) bool) {
		for from := s.From; from < s.Until; {
			m := monthOf(time.Unix(from, 0))
			next := m.plus(1).Unix()
			if !yield(m, s.part(from, next)) {
				return
			}
			from = next
		}
	}
}

// divisionBegin returns the beginning of the first month for which a cluster has figures, or else Forever.
func (r reader) divisionBegin(id string) time.Time {
	for row := range scan(r, tabJobUse, "cluster", key(id)) {
		return monthOf(beginOfDay(row.Day)).plus(0)
	}
	return Forever
}

// clusterDay is one day of a cluster's devices of a pool or, without a pool, of all else.
type clusterDay struct {
	id, pool string
	day      int
}

// dayTallies has the accounts of a clusterDay. There are several after a hand-over or a change of prices.
type dayTallies struct {
	clusterDay
	accounts []Account
	tallies  []Tally
}

// clusterDays collects spans by day, in the order of their coming.
type clusterDays struct {
	list  []*dayTallies
	index map[clusterDay]*dayTallies
}

func (c *clusterDays) add(a Account, s Span) {
	if s.empty() {
		return
	}
	if c.index == nil {
		c.index = map[clusterDay]*dayTallies{}
	}
	for day, tally := range s.Days() {
		k := clusterDay{a.ID, a.Pool, dayOf(day)}
		d := c.index[k]
		if d == nil {
			d = &dayTallies{clusterDay: k}
			c.list, c.index[k] = append(c.list, d), d
		}
		if i := slices.Index(d.accounts, a); i >= 0 {
			d.tallies[i] = d.tallies[i].Plus(tally)
		} else {
			d.accounts, d.tallies = append(d.accounts, a), append(d.tallies, tally)
		}
	}
}

// usesOf returns the figures of a cluster's day, of all its meters.
func (r reader) usesOf(id string, day int) (uses []accountUse) {
	for row := range scan(r, tabJobUse, "cluster", key(id, day)) {
		uses = append(uses, row.Accounts...)
	}
	return uses
}

// divide gives the shares of one day. The figures have no time of day, so each account of the day is divided alike.
func (d *dayTallies) divide(uses []accountUse, give func(Share, Span)) {
	claims := make([]Sum, len(uses))
	for i, use := range uses {
		claims[i] = claimOf(use.JobSeconds, d.pool)
	}
	var whole Tally
	for _, tally := range d.tallies {
		whole = whole.Plus(tally)
	}
	// Refunds go to the rest first. Jobs get those for which it is too small, as when they went on without their frontend.
	charged, ran := fitClaims(claims, whole.Charged()), fitClaims(claims, whole.Ran)
	uncharged := make([]Sum, len(claims))
	for i := range claims {
		uncharged[i] = claims[i].Plus(charged[i], -1)
	}
	refunded := fitClaims(uncharged, whole.Refunded)
	begin := beginOfDay(d.day).Unix()
	for k, a := range d.accounts {
		tally, rest := d.tallies[k], d.tallies[k]
		for i, use := range uses {
			part := Tally{Ran: ran[i].scaled(tally.Ran, whole.Ran), Refunded: refunded[i].scaled(tally.Refunded, whole.Refunded)}
			part.Booked = charged[i].scaled(tally.Charged(), whole.Charged()).Plus(part.Refunded, 1)
			give(Share{a, api.LedgerJobs, use.Submitter}, Span{begin, begin + daySeconds, part})
			rest = rest.minus(part)
		}
		give(Share{Account: a, Part: api.LedgerIdle}, Span{begin, begin + daySeconds, rest})
	}
}

// claimOf returns what jobs claim of the account of a pool or, without a pool, of the cluster's main account.
func claimOf(s model.JobSeconds, pool string) Sum {
	if pool != "" {
		return SumOf(Amounts{calendar.Units: 1}, s.Devices[pool])
	}
	return Sum{SumCores: s.Cores, SumMemory: s.MemoryMiB}
}

// fitClaims returns the claims, of which each column is reduced in proportion if its sum exceeds limit.
func fitClaims(claims []Sum, limit Sum) []Sum {
	var total Sum
	for _, claim := range claims {
		total = total.Plus(claim, 1)
	}
	fitted := make([]Sum, len(claims))
	for i, claim := range claims {
		fitted[i] = claim.scaled(limit, total)
	}
	return fitted
}

// scaled returns each column of s multiplied by part/whole, and rounded down. It takes that ratio as between 0 and 1.
func (s Sum) scaled(part, whole Sum) Sum {
	for i := range s {
		switch {
		case part[i] <= 0:
			s[i] = 0
		case part[i] < whole[i]:
			high, low := bits.Mul64(uint64(s[i]), uint64(part[i]))
			quotient, _ := bits.Div64(high, low, uint64(whole[i]))
			s[i] = int64(quotient)
		}
	}
	return s
}

func (a Tally) minus(b Tally) Tally {
	return Tally{a.Booked.Plus(b.Booked, -1), a.Ran.Plus(b.Ran, -1), a.Refunded.Plus(b.Refunded, -1), a.Idle.Plus(b.Idle, -1)}
}
