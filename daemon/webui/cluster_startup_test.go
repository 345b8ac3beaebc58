package webui

import (
	"strings"
	"testing"
	"time"

	"vcn/api"
)

func TestStepsOfAStartFollowEachOther(t *testing.T) {
	began := time.Date(2030, 1, 7, 9, 0, 0, 0, time.UTC)
	over := func(name string, seconds time.Duration) api.Phase {
		return api.Phase{Name: name, Start: began, End: new(began.Add(seconds * time.Second))}
	}
	open := func(name string) api.Phase { return api.Phase{Name: name, Start: began} }
	cut := over("volumes", 40)
	cut.Note = "not finished"
	for name, c := range map[string]struct {
		state       api.State
		phases      []api.Phase
		lead        string
		steps, says string
		percent     int
	}{
		"the network comes first": {api.StateProvisioning, []api.Phase{open("images"), over("networks", 1)}, "5m",
			"running 50 s, waiting, waiting, waiting", "Ready in about 4 min", 12},
		"nodes start": {api.StateProvisioning, []api.Phase{over("images", 30), over("networks", 1), over("volumes", 40), open("boot")}, "70s",
			"done 30 s, done 10 s, running 10 s, waiting", "Ready in less than a minute", 62},
		"it is late": {api.StateProvisioning, []api.Phase{open("images"), open("networks")}, "10s",
			"running 50 s, waiting, waiting, waiting", "The start takes longer than estimated", 12},
		"a disk fails": {api.StateFailed, []api.Phase{over("images", 30), over("networks", 1), cut}, "5m",
			"done 30 s, failed, waiting, waiting", "", 37},
	} {
		lead, _ := api.ParseDuration(c.lead)
		r := api.Reservation{State: c.state, Phases: c.phases, Provision: began, Lead: c.lead, Expected: new(began.Add(lead))}
		s := startupOf(r, &visit{Now: began.Add(50 * time.Second)})
		var steps []string
		for _, step := range s.Steps {
			steps = append(steps, strings.TrimSpace(step.State+" "+step.Took))
		}
		if got := strings.Join(steps, ", "); got != c.steps || s.Ready != c.says || s.Percent != c.percent {
			t.Errorf("%s: got %q, %q, %d %%; want %q, %q, %d %%", name, got, s.Ready, s.Percent, c.steps, c.says, c.percent)
		}
	}
}
