package fsm

import (
	"maps"
	"math/big"
	"slices"
	"sort"

	"vcn/api"
	"vcn/internal/calendar"
)

// Prices has a whole price list for each change of prices, the earliest first.
type Prices []api.PriceList

// Prices returns the past, present and future prices.
func (r reader) Prices() (out Prices) {
	var rates map[string]string
	for change := range scan(r, tabPrices, "id", "") {
		rates = overlay(rates, change.Rates)
		out = append(out, api.PriceList{From: change.From, Currency: change.Currency, Rates: rates})
	}
	return out
}

// After returns the lists that begin after a second of Unix time.
func (p Prices) After(second int64) Prices {
	return p[sort.Search(len(p), func(i int) bool { return p[i].From.Unix() > second }):]
}

// At returns the list that holds in a second of Unix time. It is zero before the first.
func (p Prices) At(second int64) api.PriceList {
	if n := len(p) - len(p.After(second)); n > 0 {
		return p[n-1]
	}
	return api.PriceList{}
}

// splitByPrice cuts a span where prices change, and gives each part with the account of its prices.
func (r reader) splitByPrice(a Account, s Span, give func(Account, Span)) {
	if s.empty() {
		return
	}
	for change := range scan(r, tabPrices, "id", "") {
		give(a, s.part(a.PricesFrom, change.From.Unix()))
		a.PricesFrom = change.From.Unix()
	}
	give(a, s.part(a.PricesFrom, s.Until))
}

// Bill is an exact sum of money, by currency. It counts in parts: see api.AmountParts.
type Bill map[string]*big.Int

// Add adds the price of a sum. pool is that of its Account.
func (b Bill) Add(l api.PriceList, pool string, s Sum) {
	if l.Currency == "" {
		return
	} else if b[l.Currency] == nil {
		b[l.Currency] = new(big.Int)
	}
	total := b[l.Currency]
	if pool != "" {
		total.Add(total, l.Parts(api.DeviceResource(pool), s.Of(calendar.Units)))
		return
	}
	for _, name := range []string{api.BudgetCores, api.BudgetMemory, api.BudgetStorage, api.BudgetClusters} {
		if l.Rate(name) != "0" {
			total.Add(total, l.Parts(name, s.Of(budgetResources[name])))
		}
	}
}

// Money returns the bill rounded. It is nil if nothing had a price list.
func (b Bill) Money() api.Money {
	if len(b) == 0 {
		return nil
	}
	out := api.Money{}
	for _, currency := range slices.Sorted(maps.Keys(b)) {
		out[currency] = api.FormatAmount(api.AmountOf(b[currency]))
	}
	return out
}
