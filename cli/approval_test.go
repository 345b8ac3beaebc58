package cli

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/cli/app"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
)

func TestReserveAsksForApprovalAndShowsTheDecision(t *testing.T) {
	inVirtualTime(t, func(t *testing.T, h *realHost) {
		h.Apply(fsm.ProjectSet{Project: model.Project{Name: "studio", Budgets: []api.Budget{{Hours: 20, Per: api.PerMonth}}}})
		reserve := "reserve --project studio --key " + h.file(t, "key.pub", controltest.Key) + " --start 2035-05-07T09:00 --for "
		for _, step := range []struct {
			command string
			code    int
			want    string
		}{
			{reserve + "2d big", app.ExitNoFit, "--ask-approval"},
			{reserve + "2d big --ask-approval=", app.ExitUsage, "--ask-approval: want why"},
			{reserve + "2d big --ask-approval deadline --wait", app.ExitUsage, "which an operator makes later"},
			{reserve + "1h small --ask-approval deadline", 0, "Reserved small"},
			{reserve + "2d big --ask-approval deadline", 0, "It keeps its place"},
			{reserve + "2d big --ask-approval again", app.ExitError, "has a pending request for big"},
			{"approval list", 0, "pending"},
			{"approval deny big", app.ExitUsage, "--reason: want a line"},
			{"approval deny big --reason exams", 0, "is denied"},
			{"approval show big", 0, ": exams"},
			{"approval approve big", app.ExitError, "no longer pending"},
			{reserve + "2d big --ask-approval please -o json", 0, `"state": "pending"`},
			{"approval approve big", 0, "vcnctl watch"},
			{"show big", 0, "booked"},
			{"project show studio", 0, "20h/month  the project  0.0   0.0     20.0  core hours"},
			{"approval withdraw nothing", app.ExitNotFound, "vcnctl approval list"},
		} {
			if code, out, errs := h.vcnctl(t.Context(), strings.Fields(step.command)...); code != step.code || !strings.Contains(out+errs, step.want) {
				t.Fatalf("%s: exit %d, want %d and %q:\n%s%s", step.command, code, step.code, step.want, out, errs)
			} else {
				t.Logf("%s\n%s%s", step.command, out, errs)
			}
		}
	})
}
