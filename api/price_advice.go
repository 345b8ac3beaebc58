package api

import (
	"math/big"
	"strings"

	"vcn/internal/lazyregexp"
)

const wantPrice = "the price of one hour, such as 0.02 or 0, without sign or currency, and with at most 9 digits on each side of the point"

// longNumber matches what spreadsheets and calculators print.
var longNumber = lazyregexp.New(`^(\d{1,9}|\d{0,9}[.,]\d{1,40})(e[-+]?\d{1,2})?$`)

// These say how many hours, and how many bytes, a unit of a price has.
var (
	hoursIn = map[string]int64{"h": 1, "hour": 1, "d": 24, "day": 24, "week": 168, "mo": 730, "month": 730, "year": 8760}
	bytesIn = map[string]int64{"mib": 1 << 20, "gib": 1 << 30, "tib": 1 << 40, "gb": 1e9, "tb": 1e12}
)

// advisePrice returns what to type in the place of a price such as 6.8e-5 or 10/TiB/month.
func advisePrice(resource, text string) string {
	parts := strings.Split(strings.ToLower(text), "/")
	if !longNumber.MatchString(parts[0]) || thousandsShape.MatchString(parts[0]) || len(parts) > 3 {
		return wantPrice
	}
	unit, bySize := "hour", resource == BudgetMemory || resource == BudgetStorage
	if bySize {
		unit = "GiB hour"
	}
	price := exact(strings.Replace(parts[0], ",", ".", 1))
	for _, per := range parts[1:] {
		switch {
		case hoursIn[per] > 0:
			price.Mul(price, big.NewRat(1, hoursIn[per]))
		case bytesIn[per] > 0 && bySize:
			price.Mul(price, big.NewRat(1<<30, bytesIn[per]))
		default:
			return wantPrice
		}
	}
	rounded := decimalText(price, 9)
	if rounded == "0" || !priceShape.MatchString(rounded) {
		return wantPrice
	}
	return rounded + ": the price of one " + unit + ", with at most 9 digits after the point"
}
