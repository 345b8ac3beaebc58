package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// AskApproval asks the operators for a cluster or a series that only the project's limits refuse.
func (c *Control) AskApproval(ctx context.Context, who caller.Caller, req api.ApprovalRequest) (model.Approval, error) {
	if errs := req.Validate(); len(errs) > 0 {
		return model.Approval{}, api.Invalid("", errs)
	}
	req.Spec = settled(req.Spec.Defaults(), who) // beyond the limits nothing is to spare for larger defaults
	if err := c.checkMounts(who, req.Spec.Project, req.Spec.Volumes); err != nil {
		return model.Approval{}, err
	}
	if err := checkNewHome(who); req.Home && err != nil {
		return model.Approval{}, err
	}
	q, done, err := c.begin(ctx, who.Key, req.Spec.Project, req)
	if err != nil {
		return model.Approval{}, err
	}
	defer done()
	return commit(c, q, c.approvalOf, func() (model.Approval, error) {
		var booking plan.Ask = &plan.Reserve{Spec: req.Spec, Owner: who.Owner()}
		if req.Spec.Several() {
			booking = &plan.Series{Spec: req.Spec, Owner: who.Owner()}
		}
		_, err := c.preview(ctx, booking)
		if err == nil {
			return model.Approval{}, refuse(api.CodeConflict, req.Spec.Name+" is within the limits of its project, and needs no approval", "reserve it")
		}
		refused, ok := errors.AsType[*api.Problem](err)
		if !ok || refused.Limit == "" {
			return model.Approval{}, err
		}
		a := &plan.AskApproval{Spec: req.Spec, Owner: who.Owner(), Asked: q.Requested,
			Asking: model.Asking{By: who.Name, Reason: req.Reason, Beyond: refused.Reasons, Home: req.Home}}
		if _, err := c.carryOut(ctx, a); err != nil {
			return model.Approval{}, err
		}
		if same, ok, _ := c.approvalOf(q); ok { // the same request may have been answered elsewhere meanwhile
			return same, nil
		}
		made, _ := c.cfg.State.View().Approval(a.ID)
		return made, nil
	})
}

// approvalOf returns what a request made when it came before, while that is pending.
func (c *Control) approvalOf(q request) (model.Approval, bool, error) {
	if _, held, err := c.answered(q); !held {
		return model.Approval{}, false, err
	}
	v := c.cfg.State.View()
	h, _ := v.HoldByKey(q.project, q.Key)
	a, ok := v.Approval(h.ID)
	return a, ok, nil
}

// CloseApproval approves, denies or withdraws a pending request. To do the same again changes nothing.
func (c *Control) CloseApproval(ctx context.Context, who caller.Caller, id string, state api.ApprovalState, d api.Decision) (model.Approval, error) {
	if errs := d.Validate(state); len(errs) > 0 {
		return model.Approval{}, api.Invalid("", errs)
	}
	if a, ok := c.cfg.State.View().Approval(id); ok && state == api.ApprovalWithdrawn {
		if err := rights.Check(c.cfg.State.View(), who, caller.Release, "the request for "+a.Offer.Name, caller.Ownership{Project: a.Project, Owner: a.Owner}); err != nil {
			return model.Approval{}, err
		}
	}
	var err error
	if a, _ := c.cfg.State.View().Approval(id); a.State == api.ApprovalPending {
		decision := &model.Decision{By: who.Name, Reason: d.Reason}
		switch state {
		case api.ApprovalApproved:
			err = c.bookApproved(ctx, &a, decision)
		case api.ApprovalDenied:
			_, err = c.apply(ctx, fsm.HoldRelease{ID: id, Denied: decision})
		default:
			_, err = c.apply(ctx, fsm.HoldRelease{ID: id})
		}
	}
	switch a, ok := c.cfg.State.View().Approval(id); { // somebody else may have been quicker
	case !ok:
		return a, advise(api.CodeNotFound, "there is no request for approval "+id, wording.Listed("approval list"))
	case a.State == state:
		return a, nil
	case a.State == api.ApprovalPending:
		return a, problem(err)
	default:
		return a, advise(api.CodeConflict, fmt.Sprintf("the request for %s is %s, and no longer pending", a.Offer.Name, a.State), wording.See("approval show "+id, ""))
	}
}

// bookApproved books a request. Its owner may have lost the right to mount a volume since it was made.
func (c *Control) bookApproved(ctx context.Context, a *model.Approval, decision *model.Decision) error {
	v := c.cfg.State.View()
	_, offer, _ := v.OfferByID(a.Offer.ID)
	if err := rights.CheckMounts(v, v.AsOwner(a.Project, a.Owner), a.Project, offer.Spec.Volumes); err != nil {
		return err
	}
	var booking plan.Ask = &plan.Take{Offer: a.Offer.ID, Project: a.Project, Owner: a.Owner, Approved: decision}
	if a.Series != nil {
		release, err := c.claimSeriesName(ctx, a.Project, a.Offer.Name, false)
		if err != nil {
			return err
		}
		defer release()
		booking = &plan.Series{Spec: offer.Spec, Owner: a.Owner, Request: a.ID, Approved: decision}
	}
	r, err := c.commitAsk(ctx, request{}, booking)
	if err == nil {
		c.makeApprovedLinks(ctx, r.Course(), decision.By)
	}
	return err
}

// makeApprovedLinks makes the personal links of an approved booking, because the client that asked for it is gone. If that
// fails, the booking stays, and the course's page offers to make them.
func (c *Control) makeApprovedLinks(ctx context.Context, course, by string) {
	cmd := fsm.LinksChange{Course: course, By: by}
	accounts := c.cfg.State.View().CourseAccounts(course)
	wanted := false
	for _, name := range slices.Sorted(maps.Keys(accounts)) {
		wanted = wanted || accounts[name].User.Link
		cmd.Make = append(cmd.Make, newLink(name))
	}
	if !wanted {
		return
	}
	if _, err := c.apply(context.WithoutCancel(ctx), cmd); err != nil {
		c.cfg.Log.Warn("cannot make the links of an approved booking", "course", course, "err", err)
	}
}
