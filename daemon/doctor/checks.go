package doctor

import "fmt"

// checks repeats what the probes of clusters' networks and the last check of each host have found.
func (e *exam) checks() {
	for _, f := range e.NetworkFaults {
		e.warn(f)
	}
	for _, c := range e.Checks {
		for _, f := range c.Problems {
			f.Problem = fmt.Sprintf("its last check has failed, at %s: %s", utc(c.Time), f.Problem)
			f.Remedy += "; then run vcnctl host check " + c.Host
			e.find(f)
		}
	}
}
