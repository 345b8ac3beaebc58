package control

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/fsm"
)

// causedProblem is a problem that keeps its cause.
type causedProblem struct {
	*api.Problem
	cause error
}

func (e *causedProblem) Unwrap() []error { return []error{e.Problem, e.cause} }

// status returns the HTTP status that goes with a code.
func status(code api.Code) int {
	switch code {
	case api.CodeInvalid:
		return http.StatusUnprocessableEntity
	case api.CodeNotFound:
		return http.StatusNotFound
	case api.CodeForming, api.CodeNoLeader:
		return http.StatusServiceUnavailable
	}
	return http.StatusConflict
}

// refuse returns a problem. next says what to do about it.
func refuse(code api.Code, detail, next string) *api.Problem {
	return &api.Problem{Status: status(code), Title: http.StatusText(status(code)), Code: code, Detail: detail, Next: next}
}

// advise returns a problem whose remedies have commands or flags. The pages show those in their own way.
func advise(code api.Code, detail string, remedies ...api.Remedy) *api.Problem {
	return refuse(code, detail, "").Advise(remedies...)
}

// stateSays returns a refusal of the state without the command's name, in which the state has wrapped it.
func stateSays(err error) string { return cmp.Or(errors.Unwrap(err), err).Error() }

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
		p := refuse(api.CodeNoFit, fsm.ErrAddress.Error(), "ask for less time, or book without --keep-address; an operator can enlarge the pool (vcnctl pool add)")
		if p.Reasons, p.WaitsInVain = []string{address.Reason}, true; address.Overlap {
			p.Next = "leave more time between the dates, or book without --keep-address"
		}
		return &causedProblem{p, err}
	case plan.Stale(err):
		p := refuse(api.CodeConflict, fmt.Sprintf("the state changed under the plan %d times in a row", planTriesMax), "try again in a moment")
		p.Reasons = []string{err.Error()}
		return &causedProblem{p, err}
	case errors.Is(err, fsm.ErrRecovery):
		return refuse(api.CodeConflict, fsm.ErrRecovery.Error(), "clusters run on, and nothing expires; try again when an operator has ended the recovery (vcnctl doctor)")
	case errors.Is(err, fsm.ErrKeyReused):
		return refuse(api.CodeConflict, "this Idempotency-Key was used before, for another request", "use a new key for a new reservation")
	case errors.Is(err, fsm.ErrQuota):
		p := refuse(api.CodeConflict, reasonOf(err), "give back what is not needed, or ask the operator (vcnctl policy show)")
		if errors.Is(err, fsm.ErrWaitlistFull) {
			p.Kind = api.CauseWaitlistFull
		}
		return p
	case errors.Is(err, fsm.ErrRemoved):
		return advise(api.CodeConflict, stateSays(err), wording.Run("an operator can let them in again", "person admit PERSON"))
	case errors.Is(err, fsm.ErrRole):
		return refuse(api.CodeConflict, reasonOf(err), "ask a manager of the project for that role")
	case errors.Is(err, fsm.ErrBuilds):
		return refuse(api.CodeConflict, reasonOf(err), "wait until some are built (vcnctl image list), release reservations that wait for them, or use rolls and packages that have an image")
	case errors.Is(err, fsm.ErrApprovals):
		return refuse(api.CodeConflict, reasonOf(err), "withdraw one (vcnctl approval list), or ask the operator to raise the project's limits")
	case errors.Is(err, fsm.ErrState):
		return advise(api.CodeConflict, reasonOf(err), wording.See("show NAME", "tells its state"))
	case errors.Is(err, fsm.ErrNameTaken):
		return refuse(api.CodeConflict, reasonOf(err), "choose another name")
	case errors.Is(err, fsm.ErrNotFound):
		return advise(api.CodeNotFound, reasonOf(err), wording.Listed("list --all"))
	case errors.Is(err, fsm.ErrTooLarge):
		p := api.Invalid("this is too much for one request", nil)
		p.Next = "ask for fewer dates, workers, users or keys at a time"
		return p
	}
	return err
}

// reasonOf returns the text of an error without the name of the refused command, which means nothing to people.
func reasonOf(err error) string {
	if refusal, ok := errors.AsType[*fsm.RefusalError](err); ok {
		return strings.Replace(err.Error(), refusal.Error(), refusal.Reason.Error(), 1)
	}
	return err.Error()
}
