package doctor

import (
	"fmt"

	"vcn/api"
	"vcn/api/warning"
)

// checks repeats what the probes of clusters' networks and the last check of each host have found.
//
// Findings of the kind check:
//   - "its last check has failed": The last `vcnctl host check` has found a problem on this host. The finding stays
//     until the host is checked again.
func (e *exam) checks() {
	for _, f := range e.NetworkFaults {
		e.warn(f.WithRemedy("%s", warning.CheckLine(f.Remedy)))
	}
	for _, c := range e.Checks {
		for _, f := range c.Problems {
			f.Problem = fmt.Sprintf("its last check has failed, at %s: %s", utc(c.Time), f.Problem)
			e.find(f.WithRemedy("%s; then run %s", warning.CheckLine(f.Remedy), api.Verbatim("vcnctl host check %s", c.Host)))
		}
	}
}
