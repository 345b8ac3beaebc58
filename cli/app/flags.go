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

// DeviceLimitsValue is a flag of limits by pool that may be repeated. It joins its values, which
// api.Limits.With then checks.
type DeviceLimitsValue string

func (d *DeviceLimitsValue) String() string { return string(*d) }
func (d *DeviceLimitsValue) Type() string   { return "string" }
func (*DeviceLimitsValue) Repeatable()      {}
func (d *DeviceLimitsValue) Set(s string) error {
	if s == "" {
		return api.FieldError{Want: "pools with numbers, such as a100=4, or " + api.Unlimited}
	}
	*d = DeviceLimitsValue(strings.TrimPrefix(string(*d)+","+s, ","))
	return nil
}

// LimitsValue is a flag of rates that may be repeated. All its values together may name each rate once.
type LimitsValue struct {
	To      *api.NodeLimits
	Removed []string // rates that were given as 0 or unlimited
	texts   []string
}

func (l *LimitsValue) String() string { return l.To.String() }
func (l *LimitsValue) Type() string   { return "rates" }
func (*LimitsValue) Repeatable()      {}
func (l *LimitsValue) Set(s string) error {
	if s == "" {
		return api.FieldError{Want: "rates such as iops=5000, or " + api.Unlimited + " for none"}
	}
	l.texts = slices.Compact(append(l.texts, s))
	given, removed, err := api.ParseLimitsChange(strings.Join(l.texts, ","))
	*l.To, l.Removed = given.Or(*l.To), removed
	return err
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
	if strings.TrimSpace(s) == "" { // as from a variable that is not set; it would count as 0, which often means unlimited
		return api.FieldError{Want: "a size, such as 4GiB, or 0"}
	}
	v, err := api.ParseSize(s)
	*q = QuantityValue(v)
	return err
}

// RateValue is a flag of bytes a second.
type RateValue api.Quantity

func (r *RateValue) String() string { return (*QuantityValue)(r).String() }
func (r *RateValue) Type() string   { return "size" }
func (r *RateValue) Set(s string) error {
	v, err := api.ParseRate(s)
	*r = RateValue(v)
	return err
}

// lengthText is a flag whose length of time is sent as text. The check of the request refuses a wrong one.
type lengthText struct{ pflag.Value }

func (l lengthText) Set(s string) error {
	if err := api.CheckDecimalPoint(s); err != nil {
		return err
	}
	return l.Value.Set(api.NormalLength(s))
}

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
	if v, err := time.ParseDuration(s); err == nil && api.CheckDecimalPoint(s) == nil {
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
	if err := api.CheckDecimalPoint(s); err != nil {
		return err
	}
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

// ProjectRules is the value of --reach and --reach-from that gives a cluster the rules of its project.
const ProjectRules = "project"

// rulesValue is a flag of firewall rules. It refuses an empty value, because an unset variable must not open a cluster.
type rulesValue struct {
	*ListValue
	ofCluster bool // it takes ProjectRules
}

func (r rulesValue) Set(s string) error {
	switch empty := len(NamesIn(strings.Split(s, ","))) == 0; {
	case empty && r.ofCluster:
		return api.FieldError{Want: "none, all, rules, or " + ProjectRules + " for the rules of the project"}
	case empty:
		return api.FieldError{Want: "none, all, or rules"}
	case s == ProjectRules && r.ofCluster && len(*r.ListValue) == 0:
		*r.ListValue = ListValue{}
		return nil
	}
	return r.ListValue.Set(s)
}

// RulesVar makes a flag of a cluster's firewall rules.
func RulesVar(fl *pflag.FlagSet, to *[]string, name, usage string) {
	fl.Var(rulesValue{ListValue: (*ListValue)(to), ofCluster: true}, name, usage)
}

// ReachFlags makes the flags --reach and --reach-from of projects.
func ReachFlags(fl *pflag.FlagSet, reach, from *[]string, of string) {
	fl.Var(rulesValue{ListValue: (*ListValue)(reach)}, "reach", "what "+of+" may connect to: none, all, or rules such as 192.0.2.7:27000,192.0.2.0/24:53/udp")
	fl.Var(rulesValue{ListValue: (*ListValue)(from)}, "reach-from", "who may connect to "+of+": none, all, or rules such as 198.51.100.0/24,192.0.2.9:22")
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
