package api

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"time"
)

// Most returns the largest number of workers that the group may have.
func (g WorkerGroup) Most() int { return max(g.Count, g.UpTo) }

// Elastic reports whether a group of the specification follows the queue.
func (s Spec) Elastic() bool {
	return slices.ContainsFunc(s.Workers, func(g WorkerGroup) bool { return g.UpTo > 0 })
}

// ForAnswer returns the specification with ExtraOnly in place of each count of 0. Released programs may rely on a
// count of at least 1, and they can book this form again.
func (s Spec) ForAnswer() Spec {
	s.Workers = slices.Clone(s.Workers)
	for i := range s.Workers {
		if g := &s.Workers[i]; g.Count == 0 {
			g.Count, g.ExtraOnly = 1, true
		}
	}
	return s
}

// readExtraOnly undoes ForAnswer. It leaves any other use of ExtraOnly for the checks to refuse.
func (g *WorkerGroup) readExtraOnly() {
	if g.ExtraOnly && g.Count == 1 {
		g.Count, g.ExtraOnly = 0, false
	}
}

// UnmarshalJSON gives a group that has only extra workers the count 0.
func (g *WorkerGroup) UnmarshalJSON(b []byte) error {
	type fields WorkerGroup
	err := json.Unmarshal(b, (*fields)(g))
	g.readExtraOnly()
	return err
}

// Waiting says why the first job in a cluster's queue that needs extra workers does not get them.
type Waiting struct {
	Workers int       `json:"workers,omitempty" doc:"how many more the job needs"`
	From    time.Time `json:"from,omitzero" doc:"when hosts have room for them, by the present calendar. That is no promise"`
	Reason  string    `json:"reason" doc:"for people"`
}

// WaitingJobs says why the jobs with one size and time limit wait.
type WaitingJobs struct {
	Jobs string `json:"jobs" doc:"which jobs, for people" example:"2 jobs for 1 worker and 3d"`
	Waiting
}

// Cutoff says that extra workers must stop before their running jobs reach their time limits.
type Cutoff struct {
	Workers []string  `json:"workers"`
	Stop    time.Time `json:"stop" doc:"when they stop, by the present calendar and budgets"`
	Reason  string    `json:"reason" doc:"why they cannot stay longer, for people"`
}

// Text returns a sentence for people. clock formats a time.
func (w Waiting) Text(clock func(time.Time) string) string {
	more := fmt.Sprintf("%d more workers", w.Workers)
	switch w.Workers {
	case 0:
		return w.Reason
	case 1:
		more = "1 more worker"
	}
	if w.From.IsZero() {
		return "a job needs " + more + ": " + w.Reason
	}
	return more + " from " + clock(w.From) + ": " + w.Reason
}

// counts checks the numbers of a group's workers. With mayBeEmpty it need not have any.
func (c *checker) counts(at string, g WorkerGroup, mayBeEmpty bool) {
	if g.readExtraOnly(); g.ExtraOnly {
		c.unusable(at+".extraOnly", "true", "it applies only to a group with a count of 1")
	}
	if mayBeEmpty && g.Count == 0 && g.UpTo == 0 {
		if g.Netboot() {
			c.unusable(at+".boot", g.Boot, "there is no worker to install")
		}
		return
	}
	if g.UpTo == 0 {
		c.number(at+".count", g.Count, 1, WorkersMax)
		return
	}
	c.number(at+".count", g.Count, 0, WorkersMax)
	switch upTo := strconv.Itoa(g.UpTo); {
	case g.UpTo < max(g.Count, 1) || g.UpTo > WorkersMax:
		c.bad(at+".upTo", upTo, fmt.Sprintf("at least its count of %d and at most %d; or 0, so that it does not grow", g.Count, WorkersMax))
	case !g.RunsJobs():
		c.unusable(at+".upTo", upTo, "no job waits for login or data nodes")
	case g.Netboot():
		c.unusable(at+".upTo", upTo, "workers that install themselves cannot follow the queue. Leave it out, or set %s to clone", Field(at+".boot"))
	}
}

// bounds checks the new upTo of groups.
func (c Change) bounds(k *checker) {
	if len(c.UpTo) > WorkerGroupsMax {
		k.bad("upTo", fmt.Sprintf("%d groups", len(c.UpTo)), fmt.Sprintf("at most %d groups", WorkerGroupsMax))
		return
	}
	for _, g := range slices.Sorted(maps.Keys(c.UpTo)) {
		if !groupShape.MatchString(g) {
			k.bad("upTo", g, "names of worker groups")
			continue
		}
		k.number("upTo."+g, c.UpTo[g], 0, WorkersMax)
	}
}
