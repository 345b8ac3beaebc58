package control_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/internal/caller"
)

func TestARotationIsRefusedWhileItWouldShutHostsOut(t *testing.T) {
	for format, want := range map[byte]string{fsm.FormatSecondRelease: "older program", fsm.FormatReads: "not known: h0, h1, h2"} {
		r := controltest.New(t, controltest.Options{Format: format})
		err := r.Control.RotateCA(t.Context(), caller.Caller{Name: "op"})
		if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, want) || p.Next == "" {
			t.Errorf("log format %d: %v, want %q", format, err, want)
		}
	}
}
