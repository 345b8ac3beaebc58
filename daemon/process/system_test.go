package process

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlySystemdsStateStoppingIsAShutdown(t *testing.T) {
	dir := t.TempDir()
	t.Setenv("PATH", dir)
	if SystemIsStopping(t.Context()) {
		t.Error("a machine without systemctl is stopping")
	}
	if err := os.WriteFile(filepath.Join(dir, "systemctl"), []byte("#!/bin/sh\necho $STATE\n[ $STATE = running ]\n"), 0o755); err != nil {
		t.Fatal(err)
	}
	for state, want := range map[string]bool{"running": false, "degraded": false, "starting": false, "offline": false, "stopping": true} {
		t.Setenv("STATE", state)
		if got := SystemIsStopping(t.Context()); got != want {
			t.Errorf("in the state %s: %t, want %t", state, got, want)
		}
	}
}
