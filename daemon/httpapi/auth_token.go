package httpapi

import (
	"context"
	"fmt"
	"net/http"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/internal/caller"
)

type tokenRoutes group[tokenControl]

type tokenControl interface {
	CreateToken(ctx context.Context, who caller.Caller, req api.TokenRequest) (api.Token, error)
	RevokeToken(ctx context.Context, who caller.Caller, id string) error
	SignJoin(ctx context.Context, req api.JoinRequest, remote string) (api.JoinResponse, error)
}

// remoteKey is the context key of the first asker's address.
type remoteKey struct{}

func remoteOf(ctx context.Context) string {
	r, _ := ctx.Value(remoteKey{}).(string)
	return r
}

func (s tokenRoutes) registerTokens() {
	add(s, operation("listTokens", http.MethodGet, api.PathTokens, "The tokens there are, without their secrets", "A manager sees those of the own project.", 200, caller.ManageTokens), s.listTokens)
	add(s, operation("getOwnToken", http.MethodGet, api.PathTokens+"/self", "The token that asks", "Without its secret. It tells a program what it may do.", 200, caller.ReadSite), s.ownToken)
	addRequest(s, repeats(never, operation("createToken", http.MethodPost, api.PathTokens, "Make a token", "The secret is in this answer and cannot be had again. A manager makes tokens of the own project only.", 201, caller.ManageTokens)), s.createToken)
	add(s, repeats(always, operation("revokeToken", http.MethodDelete, api.PathTokens+"/{id}", "Revoke a token",
		"With the id of a person, an operator ends all sessions of that person. 409: it is the last operator token. Make another first.", 204, caller.ManageTokens, http.StatusNotFound, http.StatusConflict)), s.revokeToken)
	add(s, operation("getJoinInfo", http.MethodGet, api.PathJoin, "What a server must know before it joins", "vcnd join calls this with a join token.", 200, caller.Join), s.joinInfo)
	addRequest(s, repeats(never, operation("join", http.MethodPost, api.PathJoin, "Make a host a member",
		"vcnd join calls this with a join token.", 200, caller.Join)), s.join)
}

func (s tokenRoutes) listTokens(ctx context.Context, _ *nothing) (*listOf[api.Token], error) {
	v := s.cfg.State.View()
	var out []api.Token
	for _, t := range v.Tokens() {
		if callerOf(ctx).Reaches(t.Project) {
			out = append(out, v.ShowToken(&t, time.Now()))
		}
	}
	return listAt(v.Index(), out), nil
}

func (s tokenRoutes) ownToken(ctx context.Context, _ *nothing) (*oneOf[api.Token], error) {
	v := s.cfg.State.View()
	if who := callerOf(ctx); who.Person != "" {
		return answerOf(s, showSession(v, who.Token), nil)
	}
	t, _ := v.TokenByID(callerOf(ctx).Token)
	shown := v.ShowToken(&t, time.Now())
	shown.Suspended = callerOf(ctx).Suspended[t.Project]
	return &oneOf[api.Token]{at(v.Index()), shown}, nil
}

func (s tokenRoutes) createToken(ctx context.Context, _ *BodyIn, req api.TokenRequest) (*oneOf[api.Token], error) {
	who := callerOf(ctx)
	if req.Kind != api.TokenProject && !who.Reaches(caller.Site) {
		return nil, newProblem(http.StatusForbidden, api.CodeForbidden, "a manager makes only tokens of kind project", "ask an operator")
	}
	if err := checkOwner(who, req.Project); err != nil {
		return nil, err
	}
	t, err := s.control.CreateToken(ctx, who, req)
	return answerOf(s, t, err)
}

func (s tokenRoutes) revokeToken(ctx context.Context, in *idIn) (*struct{}, error) {
	who := callerOf(ctx)
	if p, ok := s.cfg.State.View().Person(in.ID); ok && who.Reaches(caller.Site) {
		return nil, s.sessions.LogOut(ctx, p.ID, "")
	}
	if t, _ := s.cfg.State.View().TokenByID(in.ID); !who.Reaches(t.Project) {
		return nil, newProblem(http.StatusNotFound, api.CodeNotFound, "there is no token "+in.ID, "").
			Advise(wording.Listed("token list"))
	}
	return nil, s.control.RevokeToken(ctx, who, in.ID)
}

// hostNameBytesMax is the length of the longest DNS name. A host's name goes into its certificate.
const hostNameBytesMax = 253

func (s tokenRoutes) join(ctx context.Context, _ *BodyIn, req api.JoinRequest) (*oneOf[api.JoinResponse], error) {
	if len(req.Name) > hostNameBytesMax {
		return nil, oneWrong("name", req.Name, fmt.Sprintf("at most %d bytes", hostNameBytesMax))
	}
	res, err := s.control.SignJoin(ctx, req, remoteOf(ctx))
	return answerOf(s, res, err)
}
