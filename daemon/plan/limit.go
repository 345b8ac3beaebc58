package plan

import (
	"fmt"

	"vcn/api"
	"vcn/fsm"
	"vcn/placement"
)

// LimitRefusal says to a person which limit of the project refuses a request.
func LimitRefusal(e *fsm.LimitError) *Refusal {
	reasons := []string{"it " + e.Reason}
	return &Refusal{Code: api.CodeNoFit, Limit: e.Limit, Reasons: reasons, short: &placement.NoFit{Reasons: reasons},
		Detail: fmt.Sprintf("this is beyond the %s of project %s", e.Limit, e.Project),
		Next:   "ask for less or for another time, or give back what is not needed; vcnctl project show " + e.Project + " has the limits"}
}

// limitError means that a limit of the project rules a slot out. It does not wrap the state's error, which
// would make the plan stale.
type limitError struct{ limit *fsm.LimitError }

func (e *limitError) Error() string { return e.limit.Error() }

// Unwrap makes it a refusal like any other of placement, so that another slot is looked for.
func (e *limitError) Unwrap() error { return LimitRefusal(e.limit).short }
