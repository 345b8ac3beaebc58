package world

import (
	"fmt"
	"math"
	"strings"
	"time"

	"vcn/fsm"
)

// formatWarnsOfTokens is the first log format in which a token gets a warning before it expires.
const formatWarnsOfTokens = 9

// tokenLife is that of the partner's tokens. It is just too long for a short-lived one, so that long worlds see it end.
const tokenLife = 8 * oneDay

// checkTokenWarnings returns an error if the last entry has warned of a token that is not there, has had its warning, or
// is not near its end.
func checkTokenWarnings(before, v *fsm.View) error {
	for _, e := range v.Events(before.Index(), math.MaxInt, "") {
		if e.Kind != fsm.EventTokenExpiring {
			continue
		}
		k, known := before.TokenByID(strings.Fields(e.Message)[2])
		if left := k.Expires.Sub(e.Time); !known || k.WarnedIndex != 0 || left > 2*oneDay {
			return fmt.Errorf("a token with %s left, which was warned of at entry %d, gets the warning %q", left, k.WarnedIndex, e.Message)
		}
	}
	return nil
}

// tokenDebts lists the tokens in their last day whose holders have no warning.
func tokenDebts(v *fsm.View, now time.Time) (out []debt) {
	if v.Format() < formatWarnsOfTokens {
		return nil
	}
	for _, k := range v.Tokens() {
		left := k.Expires.Sub(now)
		inLastDay := left > 0 && left < oneDay
		if isOwed := k.Project == partner && k.WarnedIndex == 0; inLastDay && isOwed {
			out = append(out, debt{"nobody is warned that a token of " + k.Project + " expires", pollsWithin})
		}
	}
	return out
}
