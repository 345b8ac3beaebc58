package httpapi

import (
	"context"
	"net/http"
	"time"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/limit"
)

type codeRoutes group[codeControl]

type codeControl interface {
	CreateCodes(ctx context.Context, who caller.Caller, id string, req api.CodesRequest) ([]api.KeyCode, error)
	RevokeCode(ctx context.Context, who caller.Caller, id, account string) error
	SetKey(ctx context.Context, code string, req api.KeyRequest) (*model.Reservation, string, error)
}

// keyWaitMax is how long the answer to a code waits for the frontend. The code is used by then, so its
// owner cannot ask again. It is well below the time that released clients wait for an answer.
const keyWaitMax = 8 * time.Second

func (s codeRoutes) registerCodes() {
	codes := api.PathReservations + "/{id}/codes"
	byName := []int{http.StatusNotFound, http.StatusConflict} // none of that name, or several
	add(s, operation("listCodes", http.MethodGet, codes, "The one-time codes of a reservation that nobody has used", "Without the codes themselves.", 200, caller.Invite, byName...), s.listCodes)
	addRequest(s, repeats(never, operation("createCodes", http.MethodPost, codes, "Make one-time codes for new accounts",
		"With a code a person sets the ssh key of an account, which then comes to be. The codes are in this answer and cannot be had again. "+
			"A new code for an account replaces its old one. Codes end with the slot. A key that is set on a date of a series is set on the later dates, too.", 201, caller.Invite, http.StatusNotFound)), s.createCodes)
	add(s, repeats(always, operation("revokeCode", http.MethodDelete, codes+"/{account}", "End the one-time code of an account", "", 204, caller.Invite, byName...)), s.revokeCode)
	add(s, operation("getCode", http.MethodGet, api.PathKey, "The account that a one-time code is for", "The token is the code. It stays valid.", 200, caller.SetAccountKey), s.getCode)
	addRequest(s, repeats(never, operation("setKey", http.MethodPut, api.PathKey, "Set the ssh key of one's new account",
		"The token is a one-time code. It works once.", 200, caller.SetAccountKey)), s.setKey)
}

func (s codeRoutes) listCodes(ctx context.Context, in *FindIn) (*listOf[api.KeyCode], error) {
	v := s.cfg.State.View()
	r, err := ownedReservations.unguarded().find(v, callerOf(ctx), *in)
	if err != nil {
		return nil, err
	}
	var out []api.KeyCode
	for _, k := range r.Codes {
		out = append(out, api.KeyCode{Account: k.Account, Admin: k.Admin, Person: k.Person, Expires: r.CodesEnd()})
	}
	return listAt(v.Index(), out), nil
}

func (s codeRoutes) createCodes(ctx context.Context, in *findBodyIn, req api.CodesRequest) (*listOf[api.KeyCode], error) {
	who := callerOf(ctx)
	r, err := ownedReservations.find(s.cfg.State.View(), who, in.FindIn)
	if err != nil {
		return nil, err
	}
	codes, err := s.control.CreateCodes(ctx, who, r.ID, req)
	return listAt(s.cfg.State.View().Index(), codes), err
}

func (s codeRoutes) revokeCode(ctx context.Context, in *findAccountIn) (*struct{}, error) {
	who := callerOf(ctx)
	r, err := ownedReservations.find(s.cfg.State.View(), who, in.FindIn)
	if err != nil {
		return nil, err
	}
	return nil, s.control.RevokeCode(ctx, who, r.ID, in.Account)
}

func (s codeRoutes) getCode(ctx context.Context, _ *struct{}) (*oneOf[api.KeyAnswer], error) {
	v := s.cfg.State.View()
	id, account := api.SplitCodeID(callerOf(ctx).Token)
	r, _ := v.Reservation(id) // a code that was admitted has one
	return &oneOf[api.KeyAnswer]{at(v.Index()), api.KeyAnswer{Cluster: r.Name, Account: account, Start: r.Start, End: r.End}}, nil
}

func (s codeRoutes) setKey(ctx context.Context, _ *BodyIn, req api.KeyRequest) (*oneOf[api.KeyAnswer], error) {
	r, account, err := s.control.SetKey(ctx, callerOf(ctx).Token, req)
	if err != nil {
		return nil, err
	}
	out := api.KeyAnswer{Cluster: r.Name, Account: account, Start: r.Start, End: r.End}
	if !s.isOnCopy() {
		out.Config, out.ConfigMessage = s.awaitFrontend(ctx, r.ID)
	}
	v := s.cfg.State.View()
	shown := s.presenter(v).Reservation(*r)
	if out.BehindNAT = present.IsBehindNAT(v, r); shown.Frontend != nil && !out.BehindNAT {
		out.Address, out.HostKey = shown.Frontend.Address, shown.Frontend.HostKey
	}
	return &oneOf[api.KeyAnswer]{at(v.Index()), out}, nil
}

// awaitFrontend waits while a frontend takes a change, and returns how far it has come.
func (s codeRoutes) awaitFrontend(ctx context.Context, id string) (config, why string) {
	defer limit.Yield(ctx)()
	ctx, cancel := context.WithTimeout(ctx, keyWaitMax)
	defer cancel()
	for v := s.cfg.State.View(); ; {
		r, ok := v.Reservation(id)
		if !ok || !r.Running() {
			return "", ""
		}
		if config, why = v.Config(&r, &r.Nodes[0]); config != api.ConfigUpdating || ctx.Err() != nil {
			return config, why
		}
		v = s.cfg.State.WatchReservation(ctx, id, r.Modified)
	}
}
