package app

import (
	"strings"
	"time"

	"github.com/spf13/pflag"

	"vcn/api"
)

// DevicesValue is a flag that may be repeated.
type DevicesValue api.Devices

func (d *DevicesValue) String() string { return string(*d) }
func (d *DevicesValue) Type() string   { return "pool=n" }
func (d *DevicesValue) Set(s string) error {
	all, err := api.ParseDevices(strings.TrimPrefix(string(*d)+","+s, ","))
	*d = DevicesValue(all)
	return err
}

// LimitsValue is a flag that may be repeated.
type LimitsValue api.NodeLimits

func (l *LimitsValue) String() string { return api.NodeLimits(*l).String() }
func (l *LimitsValue) Type() string   { return "rates" }
func (l *LimitsValue) Set(s string) error {
	more, err := api.ParseNodeLimits(s)
	*l = LimitsValue(more.Or(api.NodeLimits(*l)))
	return err
}

// JoinedDevices reads devices inside a list with commas: a100:2+ib.
func JoinedDevices(text string) (api.Devices, error) {
	return api.ParseDevices(strings.NewReplacer("+", ",", ":", "=").Replace(text))
}

// JoinedLabels reads labels inside a list with commas: ib+fast.
func JoinedLabels(text string) api.Labels { return api.ParseLabels(strings.ReplaceAll(text, "+", ",")) }

// NamesIn returns the names in the entries of a flag, which people also part by spaces. The list is
// never nil.
func NamesIn(entries []string) []string {
	return append([]string{}, strings.Fields(strings.Join(entries, " "))...)
}

// QuantityValue and SpanValue are flags.
type QuantityValue api.Quantity

func (q *QuantityValue) String() string {
	if *q == 0 {
		return ""
	}
	return api.Quantity(*q).String()
}
func (q *QuantityValue) Type() string { return "size" }
func (q *QuantityValue) Set(s string) error {
	v, err := api.ParseQuantity(api.NormalSize(s))
	*q = QuantityValue(v)
	return err
}

type SpanValue time.Duration

func (d *SpanValue) String() string {
	if *d == 0 {
		return ""
	}
	return api.FormatDuration(time.Duration(*d))
}
func (d *SpanValue) Type() string { return "length" }
func (d *SpanValue) Set(s string) error {
	v, err := api.ParseDuration(api.NormalLength(s))
	*d = SpanValue(v)
	return err
}

// OSValue is a flag that names an operating system, in any of its usual spellings.
type OSValue string

func (v *OSValue) String() string { return string(*v) }
func (v *OSValue) Type() string   { return "system" }

func (v *OSValue) Set(text string) error {
	*v = OSValue(api.NormalOS(text))
	return nil
}

// OSFlag makes the flag --os, whose default is the operator's.
func OSFlag(fl *pflag.FlagSet, to *string, what string) {
	fl.Var((*OSValue)(to), "os", what+": "+strings.Join(api.Systems(), " or ")+" (default: see vcnctl policy show)")
}
