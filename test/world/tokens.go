package world

import (
	"fmt"
	"math"
	"strings"

	"vcn/fsm"
)

// tokenLife is that of the partner's tokens. It is just too long for a short-lived one, so that long worlds see it end.
const tokenLife = 8 * oneDay

// checkTokenWarnings returns an error if the last entry has warned of a token that is not there, has had its warning, or
// is not near its end.
func checkTokenWarnings(before, v *fsm.View) error {
	for _, e := range v.Events(before.Index(), math.MaxInt, "") {
		if e.Kind != fsm.EventTokenExpiring {
			continue
		}
		k, known := before.TokenByID(strings.Fields(e.Message())[3])
		if left := k.Expires.Sub(e.Time); !known || k.WarnedIndex != 0 || left > 2*oneDay {
			return fmt.Errorf("a token with %s left, which was warned of at entry %d, gets the warning %q", left, k.WarnedIndex, e.Message())
		}
	}
	return nil
}
