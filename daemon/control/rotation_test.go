package control_test

import (
	"strings"
	"testing"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

func TestARotationIsRefusedWhileItWouldShutHostsOut(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	err := r.Control.RotateCA(t.Context(), caller.Caller{Name: "op"})
	if p := problem(t, err, api.CodeConflict); !strings.Contains(p.Detail, "not known: h0, h1, h2") || p.Next == "" {
		t.Errorf("got %v, want a refusal that names the hosts", err)
	}
}
