package app

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
)

// Repeatable marks a flag that keeps every value which it is given.
type Repeatable interface{ Repeatable() }

// WatchRepeats makes each flag that keeps one value remember the others, for CheckFlag.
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

// CheckFlag refuses a flag that keeps one value and was given several.
func CheckFlag(f *pflag.Flag) error {
	if v, ok := f.Value.(*single); ok && len(v.texts) > 1 { // the values may be secrets, so none is repeated
		return Usage("--"+f.Name+" is given more than once", "Give it once")
	}
	return nil
}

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

// RefuseEmpty refuses those of some flags that were given an empty text, as that of an unset variable is.
func RefuseEmpty(set *pflag.FlagSet, want string, names ...string) error {
	var errs []api.FieldError
	for _, name := range names {
		if set.Changed(name) && set.Lookup(name).Value.String() == "" {
			errs = append(errs, api.FieldError{Field: "--" + name, Want: want + "; or leave the flag out"})
		}
	}
	return UsageIf("a flag is empty", errs)
}
