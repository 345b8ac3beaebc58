package api

import (
	"fmt"
	"strings"
	"testing"
)

func TestWrongRunNamesItsField(t *testing.T) {
	command := []string{"make"}
	for field, runs := range map[string][]Run{
		"run.command":  {{}, {Command: []string{""}}, {Command: []string{"a", "\xff"}}, {Command: []string{strings.Repeat("a", RunCommandBytesMax+1)}}},
		"run.dir":      {{Command: command, Dir: "a\x00"}},
		"run.upload":   {{Command: command, Upload: "../a"}},
		"run.fetch[1]": {{Command: command, Fetch: []string{"a/*", "/etc"}}, {Command: command, Fetch: []string{".", "a/../.."}}},
	} {
		for _, run := range runs {
			s := Spec{Name: "lab", Slot: Slot{Start: StartAsap, For: "1h"}, Workers: []WorkerGroup{{Count: 1}}, AllMembers: true, Run: &run}
			if errs := s.Defaults().Validate(); len(errs) != 1 || errs[0].Field != field {
				t.Errorf("%.120s: errors are %v, want one of %s", fmt.Sprintf("%#v", run), errs, field)
			}
		}
	}
}

func TestOnlyARunMayHaveNoWorkers(t *testing.T) {
	run := &Run{Command: []string{"make"}}
	for name, c := range map[string]struct {
		run     *Run
		groups  []WorkerGroup
		refused string
	}{
		"a run":                   {run, []WorkerGroup{{}}, ""},
		"as answers have it":      {run, Spec{Workers: []WorkerGroup{{}}}.ForAnswer().Workers, ""},
		"beside a login node":     {run, []WorkerGroup{{}, {Name: "login", Appliance: LoginAppliance, Count: 1}}, ""},
		"no run":                  {nil, []WorkerGroup{{}}, "workers[0].count"},
		"beside other workers":    {run, []WorkerGroup{{}, {Name: "big", Count: 1}}, "workers[0].count"},
		"no login node":           {run, []WorkerGroup{{}, {Name: "login", Appliance: LoginAppliance}}, "workers[1].count"},
		"fewer than none":         {run, []WorkerGroup{{Count: -1}}, "workers[0].count"},
		"none that is to netboot": {run, []WorkerGroup{{Boot: BootNetwork}}, "workers[0].boot"},
	} {
		s := Spec{Name: "lab", Slot: Slot{Start: StartAsap, For: "1h"}, Workers: c.groups, AllMembers: true, Run: c.run}.Defaults()
		refused := ""
		if errs := s.Validate(); len(errs) > 0 {
			refused = errs[0].Field
		}
		if refused != c.refused || refused == "" && !s.HasNoWorkers() {
			t.Errorf("%s: %q is refused of %+v, want %q", name, refused, s.Workers, c.refused)
		}
	}
}
