package plan

import (
	"errors"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/placement"
)

// LimitRefusal says to a person which limit of the project refuses a request.
func LimitRefusal(e *fsm.LimitError) *Refusal {
	reason := "it " + e.Reason
	approval := askApproval("an operator can approve a new cluster beyond them")
	r := &Refusal{Code: api.CodeNoFit, Kind: api.CauseLimit, Limit: e.Limit, storage: e.Storage,
		Causes: []api.Cause{{Kind: api.CauseLimit, Text: reason}}, short: &placement.NoFit{Reasons: []string{reason}},
		Detail: fmt.Sprintf("this is beyond the %s of project %s", e.Limit, e.Project),
		Remedies: advice{wording.Do("ask for less or for another time"),
			wording.Run("see the limits, and give back what is not needed", "project show "+e.Project), approval}}
	if e.Member != "" {
		r.Detail = fmt.Sprintf("this is beyond the own budget of %s in project %s", e.Member, e.Project)
		r.Remedies = advice{r.Remedies[0], wording.Do("a manager of the project can raise it")}
	}
	return r
}

// askApproval returns the remedy of asking an operator.
func askApproval(text string) api.Remedy {
	approval := wording.Run(text, "reserve --ask-approval REASON")
	approval.Kind = api.RemedyApproval
	return approval
}

// UndeleteRefusal is LimitRefusal for a deleted volume, whose size and time are not the asker's choice.
func UndeleteRefusal(e *fsm.LimitError) *Refusal {
	r := LimitRefusal(e)
	r.Remedies = advice{wording.Run("give back what is not needed, or ask an operator for a higher "+e.Limit, "project show "+e.Project),
		wording.Run("try again before the volume is purged", "volume list --deleted")}
	return r
}

// withFewer returns the refusal of a limit with the number of workers that would fit after its reason.
func (r Refusal) withFewer() *Refusal {
	if i := slices.IndexFunc(r.Nearest, func(o api.Offer) bool { return o.Kind == api.OfferFewer }); i >= 0 && r.Limit != "" {
		r.Causes = slices.Clone(r.Causes)
		r.Causes[0].Text += "; " + wording.Count(r.Nearest[i].Workers, "worker") + " would fit"
	}
	return &r
}

// limitError means that a limit of the project rules a slot out. It does not wrap the state's error, which
// would make the plan stale.
type limitError struct {
	limit *fsm.LimitError // the first one
	quota *quota
	want  model.Share
}

// refusal names all limits that rule the slot out.
func (e *limitError) refusal() *Refusal {
	r := LimitRefusal(e.limit)
	for _, reason := range e.quota.left.Beyond(e.want, e.quota.now) {
		if !slices.Contains(r.short.Reasons, reason) {
			r.Causes, r.short.Reasons = append(r.Causes, api.Cause{Kind: api.CauseLimit, Text: reason}), append(r.short.Reasons, reason)
		}
	}
	return r
}

func (e *limitError) Error() string { return e.limit.Error() }

// Unwrap makes it a refusal like any other of placement, so that another slot is looked for.
func (e *limitError) Unwrap() error { return LimitRefusal(e.limit).short }

// withoutApproval replaces the advice to ask for approval, for a request that cannot be sent for one.
func withoutApproval(err error) error {
	if limit, ok := errors.AsType[*fsm.LimitError](err); ok {
		err = LimitRefusal(limit)
	}
	if r, ok := errors.AsType[*Refusal](err); ok {
		if i := slices.IndexFunc(r.Remedies, func(x api.Remedy) bool { return x.Kind == api.RemedyApproval }); i >= 0 {
			r.Remedies[i] = wording.Do("ask an operator to raise the limit for that time")
		}
	}
	return err
}
