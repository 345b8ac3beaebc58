package webui

import (
	"fmt"
	"html/template"
	"maps"
	"math"
	"math/big"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"vcn/api"
	"vcn/api/wording"
)

// number writes an amount as all pages do: 12,780 or 3.5. Only amounts below 100 keep a decimal.
func number[N int | int64 | float64](n N) string {
	x := float64(n)
	if math.Abs(x) < 100 {
		x = math.Round(x*10) / 10
	} else {
		x = math.Round(x)
	}
	if x == 0 {
		return "0" // also for the negative zero that rounding can leave
	}
	return humanize.Commaf(x)
}

// leadingInteger matches the integer part of a number at the start of a text.
var leadingInteger = regexp.MustCompile(`^-?[1-9]\d*`)

// withSeparators adds thousands separators to the number at the start of a text.
func withSeparators(text string) string {
	return leadingInteger.ReplaceAllStringFunc(text, func(digits string) string {
		n, _ := new(big.Int).SetString(digits, 10) // the pattern admits only integers
		return humanize.BigComma(n)
	})
}

// count writes a number of things, such as 1 core or 2,560 cores.
func count(n int, thing string) string { return english.Plural(n, thing, "") }

// hoursOf writes seconds as a number of hours.
func hoursOf(seconds int64) string { return number(float64(seconds) / 3600) }

// percentWords writes a share, of which 100 is the whole.
func percentWords(share float64) string { return number(math.Round(share)) + " %" }

// money writes the amount of each currency, such as 1,234.50 EUR. It returns "" if there is none.
func money(m api.Money) string {
	var parts []string
	for _, currency := range slices.Sorted(maps.Keys(m)) {
		parts = append(parts, withSeparators(api.Money{currency: m[currency]}.String()))
	}
	return strings.Join(parts, " + ")
}

// limitWords formats a limit of a quota: a count, or a size that is never rounded. nil is no limit.
func limitWords(limit reflect.Value) string {
	if limit.IsNil() {
		return api.Unlimited
	}
	size, isSize := reflect.TypeAssert[*api.Quantity](limit)
	if !isSize {
		return number(floatOf(limit))
	}
	short := wording.Size(*size)
	if meant, err := api.ParseSize(strings.ReplaceAll(short, " ", "")); err == nil && meant == *size {
		return short
	}
	return size.String()
}

// tightShare is the share of a limit from which its bar warns.
const tightShare = 0.9

// usedBar draws how much of a total is used, so that a full bar means the same on every page. The text beside it
// has the figures, so it says nothing to a screen reader.
func usedBar(used, total float64) template.HTML {
	if total <= 0 { // a limit of nothing leaves nothing
		used, total = 1, 1
	}
	class := ""
	if used >= tightShare*total {
		class = ` class="tight"`
	}
	attribute := func(x float64) string { return strconv.FormatFloat(math.Round(x*10)/10, 'f', -1, 64) }
	return template.HTML(`<progress max="` + attribute(total) + `" value="` + attribute(min(max(used, 0), total)) + `"` + class + ` aria-hidden="true"></progress>`)
}

// floatOf converts a number of any type, or a pointer to one. Templates cannot call generic functions.
func floatOf(v reflect.Value) float64 {
	switch v = reflect.Indirect(v); {
	case v.CanInt():
		return float64(v.Int())
	case v.CanUint():
		return float64(v.Uint())
	case v.CanFloat():
		return v.Float()
	}
	panic(fmt.Sprintf("%v is not a number", v)) // the template returns it as its error
}

// use is how much of something is in use.
type use struct {
	Used, Total int64
	Text        string
}

func useOf(total, free int64, text func(int64) string) use {
	used := max(total-free, 0)
	return use{used, total, text(used) + " of " + text(total)}
}
