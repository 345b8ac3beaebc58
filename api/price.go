package api

import (
	"cmp"
	"fmt"
	"maps"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
)

// PriceRatesMax bounds the resources of one PriceRequest.
const PriceRatesMax = 100

// PriceList has the prices that hold from an instant until the next list begins.
type PriceList struct {
	From     time.Time         `json:"from"`
	Currency string            `json:"currency"`
	Rates    map[string]string `json:"rates" doc:"the decimal price of one hour, by resource; what has none is free"`
}

// Prices has the past, present and future prices of a site.
type Prices struct {
	Items []PriceList `json:"items" doc:"the earliest first"`
	WarningList
}

// PriceRequest changes the prices of some resources. The others keep theirs.
type PriceRequest struct {
	From     string            `json:"from,omitempty" doc:"a future day in UTC, or a time with its zone; default: now"`
	Currency string            `json:"currency,omitempty" doc:"code of ISO 4217; default: the one that holds then"`
	Rates    map[string]string `json:"rates" doc:"the decimal price of one hour of cores, clusters or device:POOL, or of one GiB hour of memory or storage"`
}

var (
	rateSeparator  = lazyregexp.New(`,\s*([a-z])`) // a comma before a digit is a decimal one
	currencyShape  = lazyregexp.New(`^[A-Z]{3}$`)
	priceShape     = lazyregexp.New(`^(\d{1,9}|\d{0,9}[.,]\d{1,9})$`)
	thousandsShape = lazyregexp.New(`^[1-9]\d{0,2},\d{3}$`)
)

// ParsePriceTime reads the beginning of a price list. A day begins in UTC, as those of the ledger do.
func ParsePriceTime(text string) (time.Time, []FieldError) {
	for _, rest := range []string{"", "T00:00Z"} {
		if t, err := ParseTime(text + rest); err == nil {
			return t.UTC().Truncate(time.Second), nil
		}
	}
	return time.Time{}, []FieldError{{Field: "from", Value: text, Want: "a day such as 2030-01-01, or a time such as 2030-01-01T08:00+01:00"}}
}

// ParseRates reads words such as cores=0.02 into the rates of a PriceRequest. Spaces or commas separate them.
func ParseRates(text string) (map[string]string, []FieldError) {
	rates := map[string]string{}
	for word := range strings.FieldsSeq(rateSeparator.ReplaceAllString(text, " $1")) {
		resource, price, ok := strings.Cut(word, "=")
		if _, twice := rates[resource]; twice || !ok {
			return nil, []FieldError{{Field: "rates", Value: word, Want: "RESOURCE=PRICE, such as cores=0.02, once for each resource"}}
		}
		rates[resource] = price
	}
	return rates, nil
}

// Resolve checks a request, and returns it in the spelling that is stored.
func (q PriceRequest) Resolve() (PriceList, []FieldError) {
	var c checker
	l := PriceList{Currency: strings.ToUpper(strings.TrimSpace(q.Currency)), Rates: map[string]string{}}
	if q.From != "" && q.From != "now" {
		l.From, c.errs = ParsePriceTime(q.From)
	}
	if l.Currency != "" && !currencyShape.MatchString(l.Currency) {
		c.bad("currency", q.Currency, "three letters of ISO 4217, such as EUR or USD")
	}
	if len(q.Rates) == 0 || len(q.Rates) > PriceRatesMax {
		c.bad("rates", "", fmt.Sprintf("1 to %d prices, such as cores=0.02", PriceRatesMax))
		return l, c.errs
	}
	for _, resource := range slices.Sorted(maps.Keys(q.Rates)) {
		text := strings.TrimSpace(q.Rates[resource])
		dotted := strings.Replace(text, ",", ".", 1)
		switch {
		case !slices.Contains(budgetResources, resource) && !ValidPoolName(Budget{Resource: resource}.Pool()):
			c.bad("rates", resource, wantResource)
		case !priceShape.MatchString(text):
			c.bad("rates."+resource, text, advisePrice(resource, text))
		case thousandsShape.MatchString(text):
			c.bad("rates."+resource, text, dotted+" or "+strings.Replace(text, ",", "", 1)+": the comma could mean either")
		default:
			l.Rates[resource] = decimalText(exact(dotted), ratePlaces)
		}
	}
	return l, c.errs
}

// String returns the rates as they are typed.
func (l PriceList) String() string {
	var words []string
	for _, resource := range slices.Sorted(maps.Keys(l.Rates)) {
		words = append(words, resource+"="+l.Rates[resource])
	}
	return strings.Join(words, " ")
}

// Rate returns the price of one hour of a resource.
func (l PriceList) Rate(resource string) string { return cmp.Or(l.Rates[resource], "0") }

// ratePlaces is the largest number of decimal places in a rate.
const ratePlaces = 9

// AmountParts is the number of parts in one unit of a currency. The price of a second, also of a MiB second, is a whole
// number of parts. Sums of parts are therefore exact, and much cheaper than sums of fractions.
const AmountParts = 1e9 * 3600 * 1024

// Amount returns the exact price of some seconds of a resource. Those of memory and storage are MiB seconds.
func (l PriceList) Amount(resource string, seconds int64) *big.Rat {
	return AmountOf(l.Parts(resource, seconds))
}

// AmountOf returns the amount of a number of parts. See AmountParts.
func AmountOf(parts *big.Int) *big.Rat { return new(big.Rat).SetFrac(parts, big.NewInt(AmountParts)) }

// Parts returns what Amount returns, as a number of parts.
func (l PriceList) Parts(resource string, seconds int64) *big.Int {
	whole, fraction, _ := strings.Cut(l.Rate(resource), ".")
	rate, _ := strconv.ParseInt(whole+(fraction + "000000000")[:ratePlaces], 10, 64) // Resolve has checked the rate
	parts := new(big.Int).Mul(big.NewInt(rate), big.NewInt(seconds))
	if resource == BudgetMemory || resource == BudgetStorage {
		return parts // the rate is that of 1024 MiB
	}
	return parts.Lsh(parts, 10)
}

// Money has a decimal amount for each currency, rounded to six places. vcn converts no currency.
type Money map[string]string

// FormatAmount returns an amount as Money has it.
func FormatAmount(amount *big.Rat) string { return decimalText(amount, 6) }

// String returns the amounts for people, with two places. An amount that would look like nothing keeps all.
func (m Money) String() string {
	var parts []string
	for _, currency := range slices.Sorted(maps.Keys(m)) {
		text := exact(m[currency]).FloatString(2)
		if exact(text).Sign() == 0 {
			text = m[currency]
		}
		parts = append(parts, text+" "+currency)
	}
	return strings.Join(parts, " + ")
}

// exact returns the value of a decimal, and 0 for any other text.
func exact(decimal string) *big.Rat {
	if r, ok := new(big.Rat).SetString(decimal); ok {
		return r
	}
	return new(big.Rat)
}

func decimalText(r *big.Rat, places int) string {
	return strings.TrimSuffix(strings.TrimRight(r.FloatString(places), "0"), ".")
}
