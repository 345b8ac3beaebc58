package webui

import (
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
)

// startup is how far a cluster has come that is starting, or has failed to.
type startup struct {
	Steps    []step
	Percent  int
	Ready    string // when it will be; empty if it has failed
	Installs bool   // it waits for images
}

// step is a part of a start, also one that has not begun.
type step struct {
	Text  string
	State string // done, running, waiting or failed
	Took  string
}

// startupSteps join the phases, which overlap, into steps that follow each other. The network is made at any time
// before the nodes start.
var startupSteps = []struct {
	text   string
	phases []string
}{
	{"Prepare software", []string{"images"}},
	{"Create disks and network", []string{"volumes", "networks"}},
	{"Start nodes", []string{"boot"}},
	{"Check that it works", []string{"ready"}},
}

// startupOf returns nil for a cluster that is not starting, and did not fail while it was. A step is done only when
// those before it are.
func startupOf(r api.Reservation, v *visit) *startup {
	hasFailed := r.State == api.StateFailed && r.ReadyAt == nil
	if r.State != api.StateProvisioning && !hasFailed || len(r.Phases) == 0 {
		return nil
	}
	s, began, done := &startup{}, r.Phases[0].Start, 0
	for i, part := range startupSteps {
		next := step{Text: part.text, State: "waiting"}
		switch end, isOver := endOfPhases(r, part.phases); {
		case i > done:
		case isOver:
			next.State, next.Took = "done", took(end.Sub(began))
			began, done = latest(began, end), done+1
		case hasFailed:
			next.State = "failed"
		default:
			next.State, next.Took = "running", took(v.Now.Sub(began))
		}
		s.Steps = append(s.Steps, next)
	}
	// The bar goes by steps. By the estimated time it would go back whenever that is too short.
	s.Percent = min(100, (100*done+50)/len(startupSteps))
	if !hasFailed {
		s.Ready, s.Installs = readyText(r, v), done == 0
	}
	return s
}

// endOfPhases returns when the last of some phases was finished. One that was cut short has a note.
func endOfPhases(r api.Reservation, names []string) (end time.Time, isOver bool) {
	for _, name := range names {
		i := slices.IndexFunc(r.Phases, func(p api.Phase) bool { return p.Name == name })
		if i < 0 || r.Phases[i].End == nil || r.Phases[i].Note != "" {
			return end, false
		}
		end = latest(end, *r.Phases[i].End)
	}
	return end, true
}

func latest(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

// readyText names no time once the planned one has passed. The hosts' estimate is then a guess that keeps growing.
func readyText(r api.Reservation, v *visit) string {
	if r.Expected == nil {
		return "The start is held up"
	}
	lead, _ := api.ParseDuration(r.Lead) // the hosts have written it
	if planned := latest(r.Start, r.Provision.Add(lead)); !planned.After(v.Now) {
		return "The start takes longer than estimated"
	}
	return "Ready " + within(r.Expected.Sub(v.Now))
}

// within says how soon something is expected, as in "in about 5 min".
func within(d time.Duration) string {
	if d < time.Minute {
		return "in less than a minute"
	}
	return "in about " + wording.Span(d)
}

// took is how long a step lasts, to the second while that says something.
func took(d time.Duration) string {
	if d < time.Minute {
		return fmt.Sprintf("%d s", max(d, 0)/time.Second)
	}
	return wording.Span(d)
}
