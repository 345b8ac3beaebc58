package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

type caRoutes group[caControl]

// caControl replaces the CA and the key of the gossip.
type caControl interface {
	CA() api.CA
	RotateCA(ctx context.Context, who caller.Caller) error
	RetireCA(ctx context.Context, who caller.Caller) error
}

func (s caRoutes) registerCA() {
	show := func(err error) (*oneOf[api.CA], error) { return answerOf(s, s.control.CA(), err) }
	add(s, operation("getCA", http.MethodGet, api.PathCA, "The certificate authority, and how far its replacement is", "", 200, caller.ReadSite),
		func(context.Context, *nothing) (*oneOf[api.CA], error) { return show(nil) })
	add(s, repeats(never, operation("rotateCA", http.MethodPost, api.PathCA+"/rotate", "Replace the CA and the key of the gossip",
		"Nothing stops, and clients notice nothing. It is done when getCA has no phase. 409: a rotation is under way, or a host has not run this version yet.",
		202, caller.ManageHosts, http.StatusConflict)),
		func(ctx context.Context, _ *nothing) (*oneOf[api.CA], error) {
			return show(s.control.RotateCA(ctx, callerOf(ctx)))
		})
	add(s, repeats(never, operation("retireCA", http.MethodPost, api.PathCA+"/retire", "Show clients the newest CA",
		"After a rotation clients are still shown the old CA. This ends it. 409: a rotation is under way, or there is no old CA.",
		202, caller.ManageHosts, http.StatusConflict)),
		func(ctx context.Context, _ *nothing) (*oneOf[api.CA], error) {
			return show(s.control.RetireCA(ctx, callerOf(ctx)))
		})
}
