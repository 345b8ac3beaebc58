package api

import (
	"math"
	"strconv"
	"strings"
	"time"

	"vcn/internal/lazyregexp"
)

// People type lengths and sizes in many ways. Flags, files and forms take these ways, and send the one spelling
// that hosts of all versions read: the replicated state keeps lengths as text.

// typedNumber has at most two digits after a comma, because 1,000 is a thousand in English.
const typedNumber = `(\d{1,9}(?:\.\d{1,9}|,\d{1,2})?)`

var (
	// thousands matches 5.000, which is five in English and five thousand in German.
	thousands   = lazyregexp.New(`(?:^|[^\d.])([1-9]\d{0,2}\.\d{3})(?:$|\D)`)
	typedClock  = lazyregexp.New(`^(\d{1,4}):([0-5]\d)(?: ?h)?$`)
	typedLength = lazyregexp.New(`^` + typedNumber + ` ?([A-Za-z]+)(?:,? and |,? )?`)
	typedSize   = lazyregexp.New(`^` + typedNumber + ` ?([kmgt])(?:i?b?)$`)
)

// lengthWords are the units of lengths, without the s of their plurals.
var lengthWords = map[string]time.Duration{
	"sec": time.Second, "second": time.Second, "min": time.Minute, "minute": time.Minute,
	"h": time.Hour, "hr": time.Hour, "hour": time.Hour, "d": day, "day": day, "week": week, "year": year,
}

// NormalLength returns a length such as "2 hours", "1:30", "1.5h" or "1 day 6 h" as [ParseDuration] reads
// it. It returns any other text as it is, and so one that [CheckDecimalPoint] refuses.
func NormalLength(text string) string {
	if thousands.MatchString(text) {
		return text
	}
	rest := strings.Join(strings.Fields(text), " ")
	if _, err := ParseDuration(rest); err == nil {
		return rest
	}
	if rest == "0" {
		return "0s"
	} else if rest == "" {
		return text
	}
	rest = typedClock.ReplaceAllString(rest, "${1}h${2}m")
	seconds := 0.0
	for rest != "" {
		m := typedLength.FindStringSubmatch(rest)
		if m == nil {
			return text
		}
		unit, ok := durationUnits[m[2]] // not M, which may be months
		if !ok {
			unit, ok = lengthWords[strings.TrimSuffix(strings.ToLower(m[2]), "s")]
		}
		if !ok {
			return text
		}
		seconds, rest = seconds+decimal(m[1])*unit.Seconds(), rest[len(m[0]):]
	}
	if seconds > 0 && seconds < 1 || seconds > (100*year).Seconds() {
		return text
	}
	return FormatDuration(time.Duration(math.Round(seconds)) * time.Second)
}

// normalSize returns a size such as "2 GB", "512m" or "1.5 GiB" as [ParseQuantity] reads it. All units are
// binary, as they are for memory, and a fraction is rounded up to the next smaller unit. It returns any
// other text as it is.
func normalSize(text string) string {
	m := typedSize.FindStringSubmatch(strings.ToLower(strings.TrimSpace(text)))
	if m == nil {
		return text
	}
	smaller := Quantity(1) << (10 * strings.Index("kmgt", m[2]))
	n := Quantity(math.Ceil(decimal(m[1]) * 1024))
	if n > math.MaxInt64/smaller {
		return text
	}
	return (n * smaller).String()
}

// ParseSize reads a size as people type it. The error is a FieldError without a field.
func ParseSize(text string) (Quantity, error) {
	if err := CheckDecimalPoint(text); err != nil {
		return 0, err
	}
	return ParseQuantity(normalSize(text))
}

// CheckDecimalPoint refuses a text with a number such as 5.000, whose point may separate thousands.
// The error is a FieldError without a field.
func CheckDecimalPoint(text string) error {
	m := thousands.FindStringSubmatch(text)
	if m == nil {
		return nil
	}
	fraction := strings.TrimSuffix(strings.TrimRight(m[1], "0"), ".")
	if fraction == m[1] {
		fraction += "0" // a fourth digit shows that it is a fraction
	}
	with := func(number string) string { return Hide(strings.Replace(text, m[1], number, 1)) }
	return FieldError{Value: text, Want: with(strings.ReplaceAll(m[1], ".", "")) + " or " + with(fraction) + ", because " + m[1] + " can mean both"}
}

// WantRate says what a rate is.
const WantRate = "bytes a second, not bits, with a unit such as MiB or GiB: 10 Gbit/s are 1192MiB"

// ParseRate reads bytes a second, such as 200MiB or "1 GB/s". The unit must end in B, because 10G and 10Gb may
// mean bits. The error is a FieldError without a field.
func ParseRate(text string) (Quantity, error) {
	if err := CheckDecimalPoint(text); err != nil {
		return 0, err
	}
	size := strings.TrimSuffix(strings.TrimSpace(text), "/s")
	q, err := ParseQuantity(normalSize(size))
	if err != nil || q != 0 && !strings.HasSuffix(size, "B") {
		return 0, FieldError{Value: text, Want: WantRate}
	}
	return q, nil
}

// decimal reads a typedNumber.
func decimal(number string) float64 {
	f, _ := strconv.ParseFloat(strings.Replace(number, ",", ".", 1), 64)
	return f
}
