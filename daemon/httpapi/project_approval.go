package httpapi

import (
	"cmp"
	"context"
	"iter"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type approvalRoutes group[approvalControl]

type approvalControl interface {
	AskApproval(ctx context.Context, who caller.Caller, req api.ApprovalRequest) (model.Approval, error)
	CloseApproval(ctx context.Context, who caller.Caller, id string, state api.ApprovalState, d api.Decision) (model.Approval, error)
}

var ownedApprovals = owned[model.Approval]{
	byID:    (*fsm.View).Approval,
	all:     func(v *fsm.View) iter.Seq[*model.Approval] { return pointers(v.Approvals()) },
	name:    func(a *model.Approval) (string, string) { return a.Project, a.Offer.Name },
	live:    func(_ *fsm.View, a *model.Approval) bool { return a.State == api.ApprovalPending },
	created: func(a *model.Approval) time.Time { return a.Created },
	missing: "there is no request for approval %.100s", whereListed: wording.Listed("approval list"),
	ambiguous: "%d projects ask for a cluster named %.100s", howChosen: api.Step("give the request's id, or name its project%s", api.Hint("?project=")),
}

func (s approvalRoutes) registerApprovals() {
	one := api.PathApprovals + "/{id}"
	byName := []int{http.StatusNotFound, http.StatusConflict}
	add(s, operation("listApprovals", http.MethodGet, api.PathApprovals, "The requests for approval",
		"Pending ones come first, the oldest first. The others follow, the latest first, for 30 days. A project's token sees its own project's.", 200, caller.Read), s.listApprovals)
	addRequest(s, repeats(withKey, operation("askApproval", http.MethodPost, api.PathApprovals, "Ask for a cluster beyond the project's limits",
		"It is for a reservation whose refusal names a limit. The request keeps its place on the hosts until an operator decides or it expires.", 201, caller.Book, http.StatusConflict)), s.askApproval)
	add(s, operation("getApproval", http.MethodGet, one, "One request for approval, by id or by its cluster's name", "", 200, caller.Read, byName...), s.getApproval)
	add(s, repeats(always, operation("withdrawApproval", http.MethodDelete, one, "Take a request for approval back", "", 200, caller.Book, byName...)), s.withdrawApproval)
	addRequest(s, repeats(always, operation("approve", http.MethodPost, one+"/approve", "Book what a request asks for",
		"Quota and budget are not checked. The reservation counts against both, as any other does.", 200, caller.ManageProjects, byName...)), s.decide(api.ApprovalApproved))
	addRequest(s, repeats(always, operation("deny", http.MethodPost, one+"/deny", "Refuse a request for approval", "", 200, caller.ManageProjects, byName...)), s.decide(api.ApprovalDenied))
}

type listApprovalsIn struct {
	Project string `query:"project" maxLength:"100" doc:"only those of this project"`
}

func (s approvalRoutes) listApprovals(ctx context.Context, in *listApprovalsIn) (*listOf[api.Approval], error) {
	v, who := s.cfg.State.View(), callerOf(ctx)
	if err := checkListedProject(s.cfg.State.View(), who, in.Project); err != nil {
		return nil, err
	}
	rows := slices.SortedFunc(ownedApprovals.list(v, who, in.Project), func(a, b *model.Approval) int {
		return cmp.Or(cmp.Or(b.Closed, fsm.Forever).Compare(cmp.Or(a.Closed, fsm.Forever)), a.Created.Compare(b.Created))
	})
	var out []api.Approval
	for _, a := range rows {
		out = append(out, present.Approval(v, who, a))
	}
	return listAt(v.Index(), out), nil
}

func (s approvalRoutes) getApproval(ctx context.Context, in *FindIn) (*oneOf[api.Approval], error) {
	a, err := ownedApprovals.find(s.cfg.State.View(), callerOf(ctx), *in)
	return s.approvalAnswer(ctx, a, err)
}

func (s approvalRoutes) approvalAnswer(ctx context.Context, a model.Approval, err error) (*oneOf[api.Approval], error) {
	if err != nil {
		return nil, err
	}
	return answerOf(s, present.Approval(s.cfg.State.View(), callerOf(ctx), &a), nil)
}

func (s approvalRoutes) askApproval(ctx context.Context, in *keyedIn, req api.ApprovalRequest) (*oneOf[api.Approval], error) {
	who := callerOf(ctx)
	if err := s.checkMaker(who, req.Spec.Project); err != nil {
		return nil, err
	}
	a, err := s.control.AskApproval(ctx, who.WithKey(in.Key), req)
	return s.approvalAnswer(ctx, a, err)
}

func (s approvalRoutes) withdrawApproval(ctx context.Context, in *FindIn) (*oneOf[api.Approval], error) {
	return s.closeApproval(ctx, *in, api.ApprovalWithdrawn, api.Decision{})
}

// decide returns the handler that brings a request into a state.
func (s approvalRoutes) decide(state api.ApprovalState) func(context.Context, *findBodyIn, api.Decision) (*oneOf[api.Approval], error) {
	return func(ctx context.Context, in *findBodyIn, d api.Decision) (*oneOf[api.Approval], error) {
		return s.closeApproval(ctx, in.FindIn, state, d)
	}
}

func (s approvalRoutes) closeApproval(ctx context.Context, in FindIn, state api.ApprovalState, d api.Decision) (*oneOf[api.Approval], error) {
	who := callerOf(ctx)
	a, err := ownedApprovals.find(s.cfg.State.View(), who, in)
	if err != nil {
		return nil, err
	}
	a, err = s.control.CloseApproval(ctx, who, a.ID, state, d)
	return s.approvalAnswer(ctx, a, err)
}
