package app

import (
	"slices"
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

func (*DevicesValue) Repeatable() {}

// DeviceLimitsValue is a flag of limits by pool that may be repeated. Its values add up if they name
// different pools. Otherwise the last one counts.
type DeviceLimitsValue struct {
	To       *string
	texts    []string
	replaced bool
}

func (d *DeviceLimitsValue) String() string { return *d.To }
func (d *DeviceLimitsValue) Type() string   { return "string" }
func (*DeviceLimitsValue) Repeatable()      {}
func (d *DeviceLimitsValue) Set(s string) error {
	d.texts = append(d.texts, s)
	*d.To = strings.TrimLeft(strings.Join(d.texts, ","), ",")
	_, wrong := api.Limits{}.With(api.LimitsText{Devices: *d.To})
	d.replaced = len(wrong) > 0 && *d.To != s
	if d.replaced {
		*d.To = s
	}
	return nil
}

// LimitsValue is a flag of rates that may be repeated. A later rate replaces an earlier one. A value
// removes no rate that another value sets.
type LimitsValue struct {
	To      *api.NodeLimits
	Removed []string // rates that were given as 0 or unlimited
	texts   []string
	empty   bool // the last value was, as that of an unset variable is
}

func (l *LimitsValue) String() string { return l.To.String() }
func (l *LimitsValue) Type() string   { return "rates" }
func (*LimitsValue) Repeatable()      {}
func (l *LimitsValue) Set(s string) error {
	given, _, err := api.ParseLimitsChange(s)
	if err != nil {
		return err
	}
	*l.To = given.Or(*l.To)
	l.empty = s == ""
	if s == api.Unlimited {
		s = ""
	}
	l.texts = slices.Compact(append(l.texts, s))
	_, removed, err := api.ParseLimitsChange(strings.Join(l.texts, ","))
	l.Removed = RatesNotIn(*l.To, removed)
	return err
}

// overlaps reports whether the values name a rate more than once. An empty value names all.
func (l *LimitsValue) overlaps() bool {
	if len(l.texts) > 1 && slices.Contains(l.texts, "") {
		return true
	}
	return KeyTwice(strings.ReplaceAll(strings.Join(l.texts, ","), ";", ",")) != ""
}

// RatesNotIn returns those of the named rates that the limits do not set.
func RatesNotIn(limits api.NodeLimits, names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return slices.Contains(limits.Names(), name) })
}

// RemovedLimits returns the rates that a flag removes. A command without the flag removes none.
func RemovedLimits(set *pflag.FlagSet, name string) []string {
	if !set.Changed(name) {
		return nil
	}
	return set.Lookup(name).Value.(*LimitsValue).Removed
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

// RateValue is a flag of bytes a second. It takes every size, and FlagNotes warns of those that may mean bits.
type RateValue api.Quantity

func (r *RateValue) String() string { return (*QuantityValue)(r).String() }
func (r *RateValue) Type() string   { return "size" }
func (r *RateValue) Set(s string) error {
	v, err := api.ParseRate(api.NormalSize(s))
	*r = RateValue(v)
	return err
}

// lengthText is a flag whose length of time is sent as text. The check of the request refuses a wrong one.
type lengthText struct{ pflag.Value }

func (l lengthText) Set(s string) error { return l.Value.Set(api.NormalLength(s)) }

// LengthVar is StringVar for a length of time, in any spelling.
func LengthVar(fl *pflag.FlagSet, to *string, name, value, usage string) {
	fl.StringVar(to, name, value, usage)
	fl.Lookup(name).Value = lengthText{fl.Lookup(name).Value}
}

// DurationValue is SpanValue for a flag that also takes Go's spellings, such as 500ms.
type DurationValue time.Duration

func (d *DurationValue) String() string { return time.Duration(*d).String() }
func (d *DurationValue) Type() string   { return "duration" }
func (d *DurationValue) Set(s string) error {
	if v, err := time.ParseDuration(s); err == nil {
		*d = DurationValue(v)
		return nil
	}
	return (*SpanValue)(d).Set(s)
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

// ListValue is a flag of words that may be repeated. It is nil only if the flag is not given.
type ListValue []string

func (l *ListValue) String() string { return strings.Join(*l, ",") }
func (l *ListValue) Type() string   { return "list" }
func (*ListValue) Repeatable()      {}
func (l *ListValue) Set(s string) error {
	*l = NamesIn(append(*l, strings.Split(s, ",")...))
	return nil
}

// rulesValue is a flag of firewall rules.
type rulesValue struct{ *ListValue }

// RulesVar makes a flag of firewall rules.
func RulesVar(fl *pflag.FlagSet, to *[]string, name, usage string) {
	fl.Var(rulesValue{(*ListValue)(to)}, name, usage)
}

// ReachFlags makes the flags --reach and --reach-from of projects.
func ReachFlags(fl *pflag.FlagSet, reach, from *[]string, of string) {
	RulesVar(fl, reach, "reach", "what "+of+" may connect to: none, all, or rules such as 192.0.2.7:27000,192.0.2.0/24:53/udp")
	RulesVar(fl, from, "reach-from", "who may connect to "+of+": none, all, or rules such as 198.51.100.0/24,192.0.2.9:22")
}

// sliceFunc is a flag of strings that hands its list on after each value.
type sliceFunc struct {
	pflag.Value
	pflag.SliceValue
	take func([]string)
}

func (s sliceFunc) Set(text string) error {
	if err := s.Value.Set(text); err != nil {
		return err
	}
	s.take(s.GetSlice())
	return nil
}

// StringSliceFunc is StringSliceVar for a list that is converted. take gets all entries that were given so far.
func StringSliceFunc(fl *pflag.FlagSet, name, usage string, take func([]string)) {
	fl.StringSlice(name, nil, usage)
	f := fl.Lookup(name)
	f.Value, f.DefValue = sliceFunc{f.Value, f.Value.(pflag.SliceValue), take}, ""
}
