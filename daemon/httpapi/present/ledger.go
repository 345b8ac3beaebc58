package present

import (
	"cmp"
	"iter"
	"slices"
	"strings"
	"time"

	iso4217 "golang.org/x/text/currency"

	"vcn/api"
	"vcn/api/warning"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/internal/calendar"
	"vcn/internal/caller"
)

// FillLedger gives a report its rows and its total. It reports false if there are more than api.LedgerRowsMax rows.
// With byPrices no row spans a change of prices.
func FillLedger(report *api.LedgerReport, v *fsm.View, who caller.Caller, projects []string, from, until, now time.Time, byPrices bool) bool {
	sums := newLedgerSums(report.By)
	sums.byPrices, sums.prices = byPrices, v.Prices()
	for _, l := range sums.prices {
		if !slices.Contains(report.Currencies, l.Currency) {
			report.Currencies = append(report.Currencies, l.Currency)
		}
	}
	for _, project := range projects {
		for share, span := range ledgerShares(v, who, project, from, until, now, sums.person) {
			if sums.add(share, span); len(sums.rows) > api.LedgerRowsMax {
				return false
			}
		}
	}
	report.Rows, report.Total = sums.sorted(v, who), ledgerTally(sums.total, sums.prices)
	return true
}

// ledgerShares yields a project's ledger, which it divides by jobs if asked to. It names those who ran the jobs only to
// themselves, and to callers who may list the cluster's jobs.
func ledgerShares(v *fsm.View, who caller.Caller, project string, from, until, now time.Time, divided bool) iter.Seq2[fsm.Share, fsm.Span] {
	if !divided {
		return func(yield func(fsm.Share, fsm.Span) bool) {
			v.Ledger(project, from, until, now)(func(a fsm.Account, s fsm.Span) bool { return yield(fsm.Share{Account: a}, s) })
		}
	}
	readable := map[fsm.Account]bool{}
	return func(yield func(fsm.Share, fsm.Span) bool) {
		for share, span := range v.DividedLedger(project, from, until, now) {
			if _, known := readable[share.Account]; !known && share.Part == api.LedgerJobs {
				readable[share.Account] = mayReadJobs(v, who, share.Account)
			}
			isOwn := who.Person != "" && who.Person == share.Submitter.Person
			if !isOwn && !readable[share.Account] {
				share.Submitter = fsm.Submitter{}
			}
			if !yield(share, span) {
				return
			}
		}
	}
}

// mayReadJobs reports whether a caller may list the jobs of an account's cluster. Once the reservation is deleted, only
// its owner is still known.
func mayReadJobs(v *fsm.View, who caller.Caller, a fsm.Account) bool {
	if who.MayDo(caller.ReadJobs, caller.Ownership{Project: a.Project, Owner: a.Owner}) {
		return true
	}
	r, exists := v.Reservation(a.ID)
	return exists && rights.OnCluster(v, who, &r).ReadJobs
}

// ledgerKey says which row of a report something belongs to.
type ledgerKey struct {
	fsm.Account
	part             api.LedgerPart
	account          string
	month, week, day time.Time
}

// ledgerSums collects the rows of a report.
type ledgerSums struct {
	project, person, owner, cluster, day, week, month, byPrices bool // what it is summed by

	rows   map[ledgerKey]tallies
	names  map[string]string // the latest of each cluster and volume
	total  tallies
	prices fsm.Prices
}

// tallies has a tally for each pool and price list.
type tallies map[tallyKey]fsm.Tally

type tallyKey struct {
	pool       string
	pricesFrom int64
}

func newLedgerSums(by []string) *ledgerSums {
	has := func(name string) bool { return slices.Contains(by, name) }
	return &ledgerSums{project: has(api.LedgerByProject), person: has(api.LedgerByPerson), owner: has(api.LedgerByOwner), cluster: has(api.LedgerByCluster),
		day: has(api.LedgerByDay), week: has(api.LedgerByWeek), month: has(api.LedgerByMonth),
		rows: map[ledgerKey]tallies{}, total: tallies{}, names: map[string]string{}}
}

func (l *ledgerSums) add(a fsm.Share, s fsm.Span) {
	part := tallyKey{a.Pool, a.PricesFrom}
	l.total[part] = l.total[part].Plus(s.Tally)
	k := ledgerKey{part: a.Part, account: a.Submitter.Account}
	if l.byPrices {
		k.PricesFrom = a.PricesFrom
	}
	if l.project || l.cluster || k.account != "" { // accounts of two projects are namesakes
		k.Project = a.Project
	}
	if a.Part == api.LedgerJobs {
		k.Owner = a.Submitter.Person
	} else if l.person || l.owner || l.cluster {
		k.Owner = a.Owner
	}
	if l.cluster {
		k.ID, k.Volume, l.names[a.ID] = a.ID, a.Volume, a.Name
	}
	if !l.day && !l.week && !l.month {
		l.addTo(k, part, s.Tally)
		return
	}
	for day, tally := range s.Days() {
		isSummed := a.ID == ""
		if l.day || l.month || isSummed {
			k.month = day.AddDate(0, 0, 1-day.Day())
		}
		if l.week && !isSummed {
			k.week = day.AddDate(0, 0, -(int(day.Weekday())+6)%7)
		}
		if l.day && !isSummed {
			k.day = day
		}
		l.addTo(k, part, tally)
	}
}

func (l *ledgerSums) addTo(k ledgerKey, part tallyKey, t fsm.Tally) {
	if l.rows[k] == nil {
		l.rows[k] = tallies{}
	}
	l.rows[k][part] = l.rows[k][part].Plus(t)
}

func (l *ledgerSums) sorted(v *fsm.View, who caller.Caller) []api.LedgerRow {
	rows := make([]api.LedgerRow, 0, len(l.rows))
	for k, tally := range l.rows {
		row := api.LedgerRow{Project: k.Project, Owner: k.Owner, ID: k.ID, Name: l.names[k.ID], LedgerTally: ledgerTally(tally, l.prices), PricesFrom: k.PricesFrom}
		row.OwnerName, row.Token = ledgerOwner(v, who, k.Owner)
		row.Part, row.Account, row.OwnerName = k.part, k.account, cmp.Or(k.account, row.OwnerName)
		if !k.week.IsZero() {
			row.Week = k.week.Format(time.DateOnly)
		}
		if !k.month.IsZero() {
			row.Month = k.month.Format("2006-01")
		}
		if !k.day.IsZero() {
			row.Day = k.day.Format(time.DateOnly)
		}
		if k.Volume {
			row.Kind = "volume"
		} else if k.ID != "" {
			row.Kind = "cluster"
		}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, func(a, b api.LedgerRow) int {
		return cmp.Or(cmp.Compare(max(a.Month, a.Week, a.Day), max(b.Month, b.Week, b.Day)), cmp.Compare(a.PricesFrom, b.PricesFrom),
			cmp.Compare(b.Booked.CPUSeconds, a.Booked.CPUSeconds), cmp.Compare(a.Project, b.Project), cmp.Compare(a.Owner, b.Owner),
			cmp.Compare(a.ID, b.ID), cmp.Compare(a.Part, b.Part), cmp.Compare(a.Account, b.Account))
	})
	return rows
}

// ledgerOwner returns what people call an owner. An operator's token keeps its note to operators.
func ledgerOwner(v *fsm.View, who caller.Caller, id string) (name string, token bool) {
	if p, ok := v.Person(id); ok {
		return cmp.Or(p.Name, p.Account), false
	}
	if t, ok := v.TokenByID(id); ok && who.Reaches(t.Project) {
		return t.Note, true
	}
	if id == api.OwnerProject {
		return "the project", false
	}
	return "", id != "" && !strings.HasPrefix(id, caller.PersonPrefix)
}

func ledgerTally(parts tallies, prices fsm.Prices) api.LedgerTally {
	all, bill := map[string]fsm.Tally{}, fsm.Bill{}
	for k, t := range parts {
		all[k.pool] = all[k.pool].Plus(t)
		bill.Add(prices.At(k.pricesFrom), k.pool, t.Charged())
	}
	sum := func(of func(fsm.Tally) fsm.Sum) api.LedgerSum {
		s := of(all[""])
		out := api.LedgerSum{NodeSeconds: s[fsm.SumNodes], CPUSeconds: s[fsm.SumCores], MemoryMiBSeconds: s[fsm.SumMemory], DiskMiBSeconds: s[fsm.SumStorage],
			ClusterSeconds: s[fsm.SumClusters]}
		for pool, t := range all {
			if pool == "" {
				continue
			} else if out.DeviceSeconds == nil {
				out.DeviceSeconds = map[string]int64{}
			}
			out.DeviceSeconds[pool] = of(t).Of(calendar.Units)
		}
		return out
	}
	return api.LedgerTally{Booked: sum(func(t fsm.Tally) fsm.Sum { return t.Booked }), Ran: sum(func(t fsm.Tally) fsm.Sum { return t.Ran }),
		Refunded: sum(func(t fsm.Tally) fsm.Sum { return t.Refunded }), Charged: sum(fsm.Tally.Charged), Cost: bill.Money()}
}

// Prices returns all prices. It warns of a pool in the last list that no host has.
func Prices(v *fsm.View) api.Prices {
	prices, pools := v.Prices(), map[string]int{}
	for resource, rate := range prices.At(fsm.Forever.Unix()).Rates {
		if rate != "0" {
			pools[api.Budget{Resource: resource}.Pool()] = 0
		}
	}
	out := api.Prices{Items: OrEmpty([]api.PriceList(prices))}
	var unknown []string
	for i, list := range prices {
		replaced := i+1 < len(prices) && prices[i+1].From.Before(time.Now())
		if _, err := iso4217.ParseISO(list.Currency); err != nil && !replaced {
			unknown = append(unknown, list.Currency)
		}
	}
	for _, currency := range slices.Compact(unknown) {
		out.Warn(warning.UnknownCurrency(currency))
	}
	for _, pool := range withoutHosts(v, pools) {
		out.Warn(warning.PriceWithoutDevices(pool))
	}
	return out
}
