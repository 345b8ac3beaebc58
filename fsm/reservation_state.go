package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// nextStates has the states that may follow each state of a reservation. docs/design/state.md draws them.
var nextStates = map[api.State][]api.State{
	api.StateWaitlisted:   {api.StateBooked, api.StateFailed, api.StateCancelled},
	api.StateBooked:       {api.StateProvisioning, api.StateParked, api.StateEnding, api.StateFailed, api.StateCancelled},
	api.StateProvisioning: {api.StateReady, api.StateEnding},
	api.StateReady:        {api.StateActive, api.StateProvisioning, api.StateEnding},
	api.StateActive:       {api.StateProvisioning, api.StateEnding},
	api.StateEnding:       {api.StateParked, api.StateEnded, api.StateFailed, api.StateCancelled},
	api.StateParked:       {api.StateBooked, api.StateEnding},
}

// Waitlist makes the record of a new reservation ask for a place in the waitlist.
func Waitlist(r *model.Reservation, w model.Wait) { r.State, r.Wait = api.StateWaitlisted, &w }

// enter gives a new reservation its first state.
func enter(r *model.Reservation) {
	if r.State != api.StateWaitlisted {
		r.State, r.Wait = api.StateBooked, nil
	}
}

// setState alone changes the state of a reservation. A step that the table lacks has the whole command refused.
func (t *tx) setState(r *model.Reservation, to api.State) {
	if to != r.State && !slices.Contains(nextStates[r.State], to) {
		t.illegal = fmt.Errorf("reservation %q is %s, and cannot become %s: %w", r.ID, r.State, to, ErrState)
	}
	r.State = to
}
