package decimal

import (
	"github.com/spf13/pflag"

	"vcn/internal/lazyregexp"
)

// value is a flag of a whole number.
type value struct{ pflag.Value }

var zerosFirst = lazyregexp.New(`^([-+]?)0+([0-9]+)$`)

// Set reads the number.
func (v value) Set(s string) error { return v.Value.Set(zerosFirst.ReplaceAllString(s, "$1$2")) }

// Flags makes all whole numbers of a set decimal.
func Flags(set *pflag.FlagSet) {
	set.VisitAll(func(f *pflag.Flag) {
		if t := f.Value.Type(); t == "int" || t == "uint64" {
			f.Value = value{f.Value}
		}
	})
}
