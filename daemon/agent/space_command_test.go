package agent

import (
	"testing"

	"vcn/fsm/model"
	"vcn/rolls"
	"vcn/rolls/guestapi"
)

func TestANodeIsAskedForItsSpaceAsItsRollsDeclare(t *testing.T) {
	builtin, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	a := &Agent{cfg: Config{Catalog: builtin}}
	for base, want := range map[string]string{"base@1.4": timeoutProgram, "base@1.5": guestapi.Space.Path(), "base@99": timeoutProgram} {
		command := a.spaceCommand(t.Context(), model.NodeWork{Appliance: rolls.ApplianceWorker}, model.ClusterWork{Rolls: []string{base}})
		if command[0] != want {
			t.Errorf("with %s: %q", base, command)
		}
	}
}
