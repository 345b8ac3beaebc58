package control

import (
	"errors"
	"fmt"
	"net/http"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/daemon/refusal"
	"vcn/fsm"
)

// causedProblem is a problem that keeps its cause.
type causedProblem struct {
	*api.Problem
	cause error
}

func (e *causedProblem) Unwrap() []error { return []error{e.Problem, e.cause} }

// Short names for the calls that most use cases make.
var (
	refuse   = refusal.New
	advise   = refusal.Advise
	reasonOf = refusal.Reason
	status   = refusal.Status
)

// refusalIn returns the planner's refusal in err, or the one that stands for a limit of the state, or nil.
func refusalIn(err error) *plan.Refusal {
	if refused, ok := errors.AsType[*plan.Refusal](err); ok {
		return refused
	}
	if limit, ok := errors.AsType[*fsm.LimitError](err); ok {
		return plan.LimitRefusal(limit)
	}
	if data, ok := errors.AsType[*fsm.DataQuotaError](err); ok {
		return plan.DataQuotaRefusal(data)
	}
	return nil
}

// problem turns a refusal of the planner or of the state into one for the person who asked. It
// returns other errors as they are.
func problem(err error) error {
	var known *api.Problem
	var address *fsm.AddressError
	var access *fsm.AccessError
	switch refused := refusalIn(err); {
	case err == nil || errors.As(err, &known):
		return err
	case refused != nil:
		p := refused.Problem
		p.Status, p.Title, p.Reasons = status(p.Code), http.StatusText(status(p.Code)), wording.Reasons(p.Causes)
		return &causedProblem{p.Advise(p.Remedies...), refused}
	case errors.As(err, &access):
		return refuse(api.CodeConflict, access.Reason, access.Next)
	case errors.As(err, &address):
		p := advise(api.CodeNoFit, fsm.ErrAddress.Error(), wording.Flag("", "ask for less time, or book without a fixed address", "(--keep-address)"), plan.EnlargePool)
		if p.Reasons, p.WaitsInVain = []string{address.Reason}, true; address.Overlap {
			p.Advise(wording.Flag("", "leave more time between the dates, or book without a fixed address", "(--keep-address)"))
		}
		return &causedProblem{p, err}
	case plan.Stale(err):
		p := refuse(api.CodeConflict, fmt.Sprintf("the state changed under the plan %d times in a row", planTriesMax), "try again in a moment")
		p.Reasons = []string{err.Error()}
		return &causedProblem{p, err}
	case errors.Is(err, fsm.ErrRecovery):
		return advise(api.CodeConflict, fsm.ErrRecovery.Error(), wording.Do("clusters run on, and nothing expires"),
			api.Step("try again when an operator has ended the recovery%s", api.Hint("vcnctl doctor")))
	case errors.Is(err, fsm.ErrKeyReused):
		return refuse(api.CodeConflict, "this Idempotency-Key was used before, for another request", "use a new key for a new reservation")
	case errors.Is(err, fsm.ErrQuota):
		p := advise(api.CodeConflict, reasonOf(err), plan.GiveBack)
		if errors.Is(err, fsm.ErrWaitlistFull) {
			p.Kind = api.CauseWaitlistFull
		}
		return p
	case errors.Is(err, fsm.ErrRemoved):
		return advise(api.CodeConflict, reasonOf(err), wording.Run("an operator can let them in again", "person admit PERSON"))
	case errors.Is(err, fsm.ErrRole):
		return refuse(api.CodeConflict, reasonOf(err), "ask a manager of the project for that role")
	case errors.Is(err, fsm.ErrBuilds):
		return advise(api.CodeConflict, reasonOf(err),
			api.Step("wait until some are built%s, release reservations that wait for them, or use rolls and packages that have an image", api.Hint("vcnctl image list")))
	case errors.Is(err, fsm.ErrApprovals):
		return advise(api.CodeConflict, reasonOf(err), api.Step("withdraw one%s, or ask the operator to raise the project's limits", api.Hint("vcnctl approval list")))
	case errors.Is(err, fsm.ErrState):
		return advise(api.CodeConflict, reasonOf(err), wording.See("show NAME", "tells its state"))
	case errors.Is(err, fsm.ErrNameTaken):
		return refuse(api.CodeConflict, reasonOf(err), "choose another name")
	case errors.Is(err, fsm.ErrNotFound):
		return advise(api.CodeNotFound, reasonOf(err), wording.Listed("list --all"))
	case errors.Is(err, fsm.ErrTooLarge):
		return api.Invalid("this is too much for one request", nil).Advise(wording.Do("ask for fewer dates, workers, users or keys at a time"))
	}
	return err
}
