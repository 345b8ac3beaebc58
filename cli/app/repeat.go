package app

import (
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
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
	var texts []string
	switch v := f.Value.(type) {
	case *single:
		if texts = v.texts; len(texts) > 1 { // the values may be secrets
			notes = append(notes, "--"+f.Name+" is given more than once, and only its last value counts")
		}
	case *LimitsValue:
		texts = v.texts
	case pflag.SliceValue:
		texts = v.GetSlice()
	}
	if err := api.CheckRateUnits(f.Name + "=" + strings.Join(texts, ",")); err != nil {
		notes = append(notes, "--"+f.Name+" is read as "+api.WantRate)
	}
	return notes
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

// NoteEmpty names those of some flags that were given an empty text, which changes nothing.
func (a *App) NoteEmpty(set *pflag.FlagSet, want string, names ...string) {
	for _, name := range names {
		if set.Changed(name) && set.Lookup(name).Value.String() == "" {
			a.Note("--%s is empty, and changes nothing; it takes %s", name, want)
		}
	}
}
