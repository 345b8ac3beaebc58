package fsm

import (
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// When the ledger sums a month, the division of its days is summed too, and the figures of its jobs are deleted.
// The shares stay as long as the ledger names owners.

// sharesRow has the divided part of the summed ledgerRow with the same account and month.
type sharesRow struct {
	Account
	Month  month
	Shares []monthShare
}

type monthShare struct {
	Part api.LedgerPart
	Submitter
	Tally
}

const tabShares table[sharesRow] = "ledgershares"

var _ = registerTable(tabShares, schema[sharesRow]{
	place: 48, since: 9, restless: true,
	id: (*sharesRow).id,
	indexes: []index[sharesRow]{
		{"due", func(r *sharesRow) string { return key(r.due()) + r.id() }},
	},
})

func (r *sharesRow) id() string { return (&ledgerRow{Account: r.Account, Month: r.Month}).id() }

func (r *sharesRow) due() time.Time { return r.Month.ownersUntil() }

// sharesOf returns the shares of the summed month that an account belongs to. The account may still name its cluster,
// because the ledger sums only what it has written down, and an open period is written late.
func (r reader) sharesOf(a Account, m month) (*sharesRow, bool) {
	return first(r, tabShares, "id", (&sharesRow{Account: a.summed(), Month: m}).id())
}

// summedMonths collects what the ledger has for each row of shares, in the order of their coming.
type summedMonths struct {
	rows   []*sharesRow
	wholes map[*sharesRow]Tally
}

func (m *summedMonths) add(row *sharesRow, tally Tally) {
	if _, exists := m.wholes[row]; !exists {
		m.rows = append(m.rows, row)
	}
	m.wholes[row] = m.wholes[row].Plus(tally)
}

// divide gives the shares of a month, and what they leave of its whole. They never exceed that.
func (r *sharesRow) divide(whole Tally, give func(Share, Span)) {
	fit := func(of func(Tally) Sum) []Sum {
		claims := make([]Sum, len(r.Shares))
		for i := range r.Shares {
			claims[i] = of(r.Shares[i].Tally)
		}
		return fitClaims(claims, of(whole))
	}
	charged, ran, refunded := fit(Tally.Charged), fit(func(t Tally) Sum { return t.Ran }), fit(func(t Tally) Sum { return t.Refunded })
	from, until := r.Month.plus(0).Unix(), r.Month.plus(1).Unix()
	for i, share := range r.Shares {
		part := Tally{Booked: charged[i].Plus(refunded[i], 1), Ran: ran[i], Refunded: refunded[i]}
		give(Share{r.Account, share.Part, share.Submitter}, Span{from, until, part})
		whole = whole.minus(part)
	}
	give(Share{Account: r.Account}, Span{from, until, whole})
}

// ageJobUse sums the division of the months that are due, and drops the oldest shares. It must run before ageLedger,
// which deletes the days.
func (t *tx) ageJobUse() {
	days, _ := LedgerDetail(t.now)
	due := all(upTo(scan(t.reader, tabJobUse, "day", ""), func(r *jobUseRow) bool { return r.Day < dayOf(days) }))
	type projectMonth struct {
		project string
		month   month
	}
	summed := map[projectMonth]bool{}
	for _, row := range due {
		if k := (projectMonth{row.Project, monthOf(beginOfDay(row.Day))}); !summed[k] {
			t.sumDivision(k.project, k.month)
			summed[k] = true
		}
	}
	for _, row := range due {
		t.del(tabJobUse, row)
	}
	for _, row := range dueRows(t, tabShares, "due", (*sharesRow).due) {
		t.del(tabShares, row)
	}
}

// sumDivision stores the division of a project's month.
func (t *tx) sumDivision(project string, m month) {
	var rows []*sharesRow
	rowOf, places, named := map[Account]*sharesRow{}, map[Share]int{}, 0
	for share, s := range t.DividedLedger(project, m.plus(0), m.plus(1), t.now) {
		if share.Part == "" {
			continue
		}
		share.Account = share.summed()
		row := rowOf[share.Account]
		if row == nil {
			row = &sharesRow{Account: share.Account, Month: m}
			rows, rowOf[share.Account] = append(rows, row), row
		}
		if _, exists := places[share]; !exists && share.Part == api.LedgerJobs {
			if named++; named > model.JobSharesMax {
				share.Submitter = Submitter{}
			}
		}
		if _, exists := places[share]; !exists {
			places[share] = len(row.Shares)
			row.Shares = append(row.Shares, monthShare{Part: share.Part, Submitter: share.Submitter})
		}
		sum := &row.Shares[places[share]]
		sum.Tally = sum.Plus(s.Tally)
	}
	for _, row := range rows {
		t.put(tabShares, row)
	}
}
