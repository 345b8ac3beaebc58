package plan

import (
	"testing"

	"vcn/fsm"
)

func TestBookingWithoutAnEndIsNotGivenADate(t *testing.T) {
	if got := new(changePlan).until(fsm.Forever); got != "without an end" {
		t.Errorf("it lasts %q", got)
	}
}
