package httpapi

import (
	"context"
	"net/http"
	"slices"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// remoteKey is the context key of the first asker's address.
type remoteKey struct{}

func remoteOf(ctx context.Context) string {
	r, _ := ctx.Value(remoteKey{}).(string)
	return r
}

func (s *Server) registerOperator() {
	addRequest(s, repeats(never, operation("wantImages", http.MethodPost, api.PathImages, "Have images built before they are needed",
		"A project builds images of its own rolls and of those for everybody, in its turn, and not with fresh. 409: it has too many builds open, or the packages are too large.", 202, caller.BuildImages, http.StatusConflict)), s.wantImages)
	add(s, operation("listTokens", http.MethodGet, api.PathTokens, "The tokens there are, without their secrets", "A manager sees those of the own project.", 200, caller.ManageTokens), s.listTokens)
	add(s, operation("getOwnToken", http.MethodGet, api.PathTokens+"/self", "The token that asks", "Without its secret. It tells a program what it may do.", 200, caller.ReadSite), s.ownToken)
	addRequest(s, repeats(never, operation("createToken", http.MethodPost, api.PathTokens, "Make a token", "The secret is in this answer and cannot be had again. A manager makes tokens of the own project only.", 201, caller.ManageTokens)), s.createToken)
	add(s, repeats(always, operation("revokeToken", http.MethodDelete, api.PathTokens+"/{id}", "Revoke a token",
		"With the id of a person, an operator ends all sessions of that person. 409: it is the last operator token. Make another first.", 204, caller.ManageTokens, http.StatusNotFound, http.StatusConflict)), s.revokeToken)
	addRequest(s, repeats(never, operation("join", http.MethodPost, api.PathJoin, "Make a host a member",
		"vcnd join calls this with a join token.", 200, caller.Join)), s.join)
}

func (s *Server) wantImages(ctx context.Context, _ *BodyIn, req api.ImageRequest) (*listOf[api.Image], error) {
	who := callerOf(ctx)
	err := checkOwner(who, "")
	var recipes []string
	switch {
	case err != nil:
	case who.May(caller.BuildImages, caller.Site):
		recipes, err = s.cfg.Control.WantImages(ctx, req)
	default:
		recipes, err = s.cfg.Control.TryImages(ctx, who.Project, req)
	}
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	images := s.presenter(v).Images(func(i *model.Image) bool { return slices.Contains(recipes, i.Recipe) })
	return listAt(v.Index(), images), nil
}

func (s *Server) listTokens(ctx context.Context, _ *nothing) (*listOf[api.Token], error) {
	v := s.cfg.State.View()
	var out []api.Token
	for _, t := range v.Tokens() {
		if callerOf(ctx).Reaches(t.Project) {
			out = append(out, t.Shown())
		}
	}
	return listAt(v.Index(), out), nil
}

func (s *Server) ownToken(ctx context.Context, _ *nothing) (*oneOf[api.Token], error) {
	v := s.cfg.State.View()
	if who := callerOf(ctx); who.Person != "" {
		return answerOf(s, showSession(v, who.Token), nil)
	}
	t, _ := v.TokenByID(callerOf(ctx).Token)
	return &oneOf[api.Token]{at(v.Index()), t.Shown()}, nil
}

func (s *Server) createToken(ctx context.Context, _ *BodyIn, req api.TokenRequest) (*oneOf[api.Token], error) {
	who := callerOf(ctx)
	if req.Kind != api.TokenProject && !who.Reaches(caller.Site) {
		return nil, newProblem(http.StatusForbidden, api.CodeForbidden, "a manager makes only tokens of kind project", "ask an operator")
	}
	if err := checkOwner(who, req.Project); err != nil {
		return nil, err
	}
	t, err := s.cfg.Control.CreateToken(ctx, who, req)
	return answerOf(s, t, err)
}

func (s *Server) revokeToken(ctx context.Context, in *idIn) (*struct{}, error) {
	who := callerOf(ctx)
	if p, ok := s.cfg.State.View().Person(in.ID); ok && who.Reaches(caller.Site) {
		return nil, s.cfg.Control.LogOut(ctx, p.ID, "")
	}
	if t, _ := s.cfg.State.View().TokenByID(in.ID); !who.Reaches(t.Project) {
		return nil, newProblem(http.StatusNotFound, api.CodeNotFound, "there is no token "+in.ID, "vcnctl token list shows those there are")
	}
	return nil, s.cfg.Control.RevokeToken(ctx, who, in.ID)
}

func (s *Server) join(ctx context.Context, _ *BodyIn, req api.JoinRequest) (*oneOf[api.JoinResponse], error) {
	res, err := s.cfg.Control.SignJoin(ctx, req, remoteOf(ctx))
	return answerOf(s, res, err)
}
