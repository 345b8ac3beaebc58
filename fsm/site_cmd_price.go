package fsm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// PriceSet changes the prices of some resources from an instant on, which is now if it is zero. Without rates it takes
// back the change at that instant. It refuses with an api.FieldError.
type PriceSet struct {
	Change api.PriceList
	By     string
}

var _ = register[PriceSet](TypePriceSet)

// A row has only the rates that were set for its instant. So a planned change does not undo one that is made before it.
const tabPrices table[api.PriceList] = "prices"

var _ = registerTable(tabPrices, schema[api.PriceList]{
	place: 37, since: 7,
	id:     func(l *api.PriceList) string { return key(l.From) },
	checks: []func(*View) error{(*View).checkCurrencies},
})

func (c PriceSet) apply(t *tx) error {
	now := t.now.UTC().Truncate(time.Second) // the ledger has nothing of this second yet
	from := cmp.Or(c.Change.From, now).UTC().Truncate(time.Second)
	when := from.Format(time.RFC3339)
	old, planned := first(t.reader, tabPrices, "id", key(from))
	switch {
	case len(c.Change.Rates) == 0 && (!planned || !from.After(now)):
		return api.FieldError{Field: "from", Value: when, Want: "the time of a change of prices that is still to come"}
	case len(c.Change.Rates) == 0:
		t.del(tabPrices, old)
		t.emit("", "", event.PricesWithdrawn{From: from, By: actorOf(c.By)})
		return t.checkCurrencies()
	case from.After(now.Add(model.HorizonMax)):
		return api.FieldError{Field: "from", Value: when, Want: "a time before " + now.Add(model.HorizonMax).Format(time.DateOnly)}
	case from.Before(now):
		return api.FieldError{Field: "from", Value: when, Want: "a time in the future, or none for now: past hours keep their price"}
	}
	before := t.Prices().At(from.Unix())
	row, wrong := api.PriceRequest{Currency: cmp.Or(c.Change.Currency, before.Currency), Rates: c.Change.Rates}.Resolve()
	switch row.From = from; {
	case len(wrong) > 0:
		return wrong[0]
	case row.Currency == "":
		return api.FieldError{Field: "currency", Want: "a currency for the first prices, such as EUR"}
	case from.Equal(now) && row.Currency == before.Currency && maps.Equal(overlay(before.Rates, row.Rates), before.Rates):
		return nil // the request was repeated
	case planned:
		if err := checkCurrency(*old, row); err != nil {
			return err
		}
		row.Rates = overlay(old.Rates, row.Rates)
	}
	t.put(tabPrices, &row)
	t.emit("", "", event.PricesSet{From: from, Rates: row.String(), Currency: row.Currency, By: actorOf(c.By)})
	return t.checkCurrencies()
}

func overlay(rates, newer map[string]string) map[string]string {
	out := map[string]string{}
	maps.Copy(out, rates)
	maps.Copy(out, newer)
	return out
}

// checkCurrencies checks that no price lasts into another currency.
func (r reader) checkCurrencies() error {
	prices := r.Prices()
	for change := range scan(r, tabPrices, "id", "") {
		if err := checkCurrency(prices.At(change.From.Unix()-1), *change); err != nil {
			return err
		}
	}
	return nil
}

func checkCurrency(before, change api.PriceList) error {
	for _, resource := range slices.Sorted(maps.Keys(before.Rates)) {
		if change.Currency != before.Currency && before.Rates[resource] != "0" && change.Rates[resource] == "" {
			return api.FieldError{Field: "rates." + resource, Want: "a price in " + change.Currency + " from " + change.From.Format(time.RFC3339) +
				", or 0: the one before would be in " + before.Currency + ", and vcn converts nothing"}
		}
	}
	return nil
}
