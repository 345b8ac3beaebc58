package app

import (
	"cmp"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
	"vcn/internal/lazyregexp"
)

// Repeatable marks a flag that keeps every value which it is given.
type Repeatable interface{ Repeatable() }

// WatchRepeats makes each flag that keeps one value remember the others, for FlagNotes.
func WatchRepeats(set *pflag.FlagSet) {
	set.VisitAll(func(f *pflag.Flag) {
		switch f.Value.(type) {
		case pflag.SliceValue, Repeatable:
		default:
			f.Value = &single{Value: f.Value}
		}
	})
}

type single struct {
	pflag.Value
	texts []string
}

func (s *single) Set(text string) error {
	s.texts = slices.Compact(append(s.texts, text))
	return s.Value.Set(text)
}

// FlagNotes says where a flag may not do what was meant. Such flags are not refused, because scripts rely on them.
func FlagNotes(f *pflag.Flag) (notes []string) {
	flag := "--" + f.Name
	var amounts []string // the values that may have sizes, lengths or rates
	switch v := f.Value.(type) {
	case *single:
		if len(v.texts) > 1 { // the values may be secrets
			notes = append(notes, flag+" is given more than once, and only its last value counts")
		}
		if takesAmount(v.Value) {
			amounts = v.texts
		}
	case *LimitsValue:
		amounts = v.texts
		if v.overlaps() {
			notes = append(notes, flag+" gives a rate more than once, and is read as "+cmp.Or(v.String(), api.Unlimited))
		} else if v.empty {
			notes = append(notes, flag+" is empty, and is read as "+api.Unlimited)
		}
	case rulesValue:
		if len(*v.ListValue) == 0 {
			notes = append(notes, flag+" is empty, which leaves a cluster as open as its project; to close it write "+flag+" none")
		}
		for _, warning := range api.RuleWarnings(*v.ListValue) {
			notes = append(notes, flag+": "+warning)
		}
	case *DeviceLimitsValue:
		if v.replaced {
			notes = append(notes, flag+" has values that do not go together, and only the last one counts")
		}
	case pflag.SliceValue:
		for _, text := range v.GetSlice() {
			if strings.Contains(text, "=") {
				amounts = append(amounts, text)
			}
			if key := KeyTwice(groupPrefix.ReplaceAllString(text, "")); key != "" {
				notes = append(notes, KeyTwiceNote(flag, key))
			}
		}
	}
	all := strings.Join(amounts, ",")
	if err := api.CheckRateUnits(f.Name + "=" + all); err != nil {
		notes = append(notes, flag+" is read as "+api.WantRate)
	}
	if warning := api.DecimalPointWarning(all); warning != "" {
		notes = append(notes, flag+": "+warning)
	}
	return notes
}

func takesAmount(v pflag.Value) bool {
	switch v.(type) {
	case *QuantityValue, *RateValue, *SpanValue, *DurationValue, lengthText:
		return true
	}
	return false
}

// groupPrefix matches what stands before the pairs in big:count=2,cpus=4.
var groupPrefix = lazyregexp.New(`^[^=:,]*:`)

// KeyTwice returns a key that a text such as cpus=2,memory=4GiB has twice. It is empty if there is none.
func KeyTwice(text string) string {
	seen := map[string]bool{}
	for part := range strings.SplitSeq(text, ",") {
		key, _, _ := strings.Cut(part, "=")
		plain := strings.ToLower(strings.ReplaceAll(strings.TrimSpace(key), "-", ""))
		if seen[plain] && plain != "" {
			return key
		}
		seen[plain] = true
	}
	return ""
}

// KeyTwiceNote returns the note for a flag that gives one key several values.
func KeyTwiceNote(flag, key string) string {
	return flag + ": " + key + " is given more than once, and only one value counts"
}

// NoteEmpty names those of some flags that were given an empty text, which changes nothing.
func (a *App) NoteEmpty(set *pflag.FlagSet, want string, names ...string) {
	for _, name := range names {
		if set.Changed(name) && set.Lookup(name).Value.String() == "" {
			a.Note("--%s is empty, and changes nothing; it takes %s", name, want)
		}
	}
}
