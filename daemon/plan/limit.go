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
