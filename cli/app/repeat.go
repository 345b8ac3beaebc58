package app

import (
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
)

// Repeatable marks a flag that keeps every value which it is given.
type Repeatable interface{ Repeatable() }

// RefuseRepeats makes each flag that keeps one value refuse a second, other one.
func RefuseRepeats(set *pflag.FlagSet) {
	set.VisitAll(func(f *pflag.Flag) {
		switch f.Value.(type) {
		case pflag.SliceValue, Repeatable:
		default:
			f.Value = &single{Value: f.Value, name: f.Name}
		}
	})
}

type single struct {
	pflag.Value
	name  string
	first *string
}

func (s *single) Set(text string) error {
	if s.first != nil && *s.first != text { // the values may be secrets
		return Usage(fmt.Sprintf("--%s is given twice, with different values", s.name), "Nothing was changed. Give it once.")
	}
	s.first = &text
	return s.Value.Set(text)
}

// JoinedValue is a flag whose values are joined by commas.
type JoinedValue string

func (j *JoinedValue) String() string { return string(*j) }
func (j *JoinedValue) Type() string   { return "string" }
func (*JoinedValue) Repeatable()      {}
func (j *JoinedValue) Set(s string) error {
	*j = JoinedValue(strings.TrimPrefix(string(*j)+","+s, ","))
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

// RefuseEmpty refuses those of some flags that were given an empty text, which would change nothing.
func RefuseEmpty(set *pflag.FlagSet, want string, names ...string) error {
	var errs []api.FieldError
	for _, name := range names {
		if set.Changed(name) && set.Lookup(name).Value.String() == "" {
			errs = append(errs, api.FieldError{Field: "--" + name, Want: want})
		}
	}
	return UsageIf("a flag's value is empty", errs)
}
