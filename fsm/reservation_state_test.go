package fsm

import (
	"errors"
	"testing"

	"vcn/api"
)

func TestCommandThatLeavesTheTableOfStatesIsRefusedWhole(t *testing.T) {
	w, id := drainable(t)
	allowed := nextStates[api.StateActive]
	t.Cleanup(func() { nextStates[api.StateActive] = allowed })
	nextStates[api.StateActive] = nil
	if err := w.do(ReservationRelease{ID: id}).Err; !errors.Is(err, ErrState) {
		t.Errorf("the release answers %v", err)
	}
	w.state(id, api.StateActive)
}
