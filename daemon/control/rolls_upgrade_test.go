package control_test

import (
	"slices"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/fsm"
)

func TestNewRollsAreBookedOnlyOnceAllHostsHaveThem(t *testing.T) {
	for format, want := range map[byte][]string{7: {"base@1.4", "users@1.3"}, 8: {"base@1.5", "users@1.4"}, fsm.FormatReads: {"base@1.6", "users@1.5"}} {
		r := reserve(t, controltest.New(t, controltest.Options{Format: format}), controltest.Spec("lab", 1))
		if !slices.Equal(r.Rolls[:2], want) {
			t.Errorf("log format %d: %v, want %v", format, r.Rolls, want)
		}
	}
}
