package present

import (
	"cmp"
	"slices"
	"strings"
	"time"

	iso4217 "golang.org/x/text/currency"

	"vcn/api"
	"vcn/api/warning"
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
		for account, span := range v.Ledger(project, from, until, now) {
			if sums.add(account, span); len(sums.rows) > api.LedgerRowsMax {
				return false
			}
		}
	}
	report.Rows, report.Total = sums.sorted(v, who), ledgerTally(sums.total, sums.prices)
	return true
}

// ledgerKey says which row of a report something belongs to.
type ledgerKey struct {
	fsm.Account
	month, day time.Time
}

// ledgerSums collects the rows of a report.
type ledgerSums struct {
	project, person, cluster, day, month, byPrices bool // what it is summed by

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
	return &ledgerSums{project: has(api.LedgerByProject), person: has(api.LedgerByPerson), cluster: has(api.LedgerByCluster),
		day: has(api.LedgerByDay), month: has(api.LedgerByMonth), rows: map[ledgerKey]tallies{}, total: tallies{}, names: map[string]string{}}
}

func (l *ledgerSums) add(a fsm.Account, s fsm.Span) {
	part := tallyKey{a.Pool, a.PricesFrom}
	l.total[part] = l.total[part].Plus(s.Tally)
	var k ledgerKey
	if l.byPrices {
		k.PricesFrom = a.PricesFrom
	}
	if l.project || l.cluster {
		k.Project = a.Project
	}
	if l.person || l.cluster {
		k.Owner = a.Owner
	}
	if l.cluster {
		k.ID, k.Volume, l.names[a.ID] = a.ID, a.Volume, a.Name
	}
	if !l.day && !l.month {
		l.addTo(k, part, s.Tally)
		return
	}
	for day, tally := range s.Days() {
		k.month = day.AddDate(0, 0, 1-day.Day())
		if l.day && a.ID != "" {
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
		return cmp.Or(cmp.Compare(a.Month, b.Month), cmp.Compare(a.Day, b.Day), cmp.Compare(a.PricesFrom, b.PricesFrom), cmp.Compare(b.Booked.CPUSeconds, a.Booked.CPUSeconds),
			cmp.Compare(a.Project, b.Project), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.ID, b.ID))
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

// RanEver returns what has run for a project, as far back as the ledger goes.
func RanEver(v *fsm.View, project string) (nodeSeconds, cpuSeconds int64) {
	for _, s := range v.Ledger(project, time.Time{}, fsm.Forever, Now(v)) {
		nodeSeconds, cpuSeconds = nodeSeconds+s.Ran[fsm.SumNodes], cpuSeconds+s.Ran[fsm.SumCores]
	}
	return nodeSeconds, cpuSeconds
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
