package api

import (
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
				t.Errorf("%.40q: errors are %v, want one of %s", run, errs, field)
			}
		}
	}
}
