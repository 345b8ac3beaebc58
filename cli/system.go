package cli

import (
	"strings"

	"github.com/spf13/pflag"

	"vcn/api"
)

// osValue is a flag that names an operating system, in any of its usual spellings.
type osValue string

func (v *osValue) String() string { return string(*v) }
func (v *osValue) Type() string   { return "system" }

func (v *osValue) Set(text string) error {
	*v = osValue(api.NormalOS(text))
	return nil
}

// osFlag makes the flag --os, whose default is the operator's.
func osFlag(fl *pflag.FlagSet, to *string, what string) {
	fl.Var((*osValue)(to), "os", what+": "+strings.Join(api.Systems(), " or ")+" (default: see vcnctl policy show)")
}
