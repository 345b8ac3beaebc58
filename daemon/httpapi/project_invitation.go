package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

func (s memberRoutes) registerInvitations() {
	path := api.PathProjects + "/{name}/invitations"
	add(s, operation("listInvitations", http.MethodGet, path, "The links to a project that nobody has used", "Without the links themselves.", 200, caller.ManageMembers, http.StatusNotFound), s.listInvitations)
	addBody[api.InvitationRequest](s, repeats(never, operation("invite", http.MethodPost, path, "Make a link that lets one person into a project",
		"The link is in this answer and cannot be had again. It works once, for seven days, and replaces an unused one for the same name. "+
			"With a provider, it makes a member of whoever logs in. Without one, it logs its holder in.", 201, caller.ManageMembers, http.StatusNotFound)), s.invite)
	add(s, repeats(always, operation("revokeInvitation", http.MethodDelete, path+"/{invitee}", "End a link", "", 204, caller.ManageMembers, http.StatusNotFound)), s.revokeInvitation)
}

func (s memberRoutes) listInvitations(ctx context.Context, in *ProjectIn) (*listOf[api.Invitation], error) {
	if _, err := findProject(s.cfg.State.View(), callerOf(ctx), in.Name); err != nil {
		return nil, err
	}
	return listAt(s.cfg.State.View().Index(), s.control.Invitations(in.Name)), nil
}

func (s memberRoutes) invite(ctx context.Context, in *projectBodyIn) (*oneOf[api.Invitation], error) {
	if _, err := findProject(s.cfg.State.View(), callerOf(ctx), in.Name); err != nil {
		return nil, err
	}
	var req api.InvitationRequest
	if err := in.read(ctx, &req); err != nil {
		return nil, err
	}
	made, err := s.control.Invite(ctx, callerOf(ctx), in.Name, req, s.cfg.Login.Provider != nil)
	return answerOf(s, made, err)
}

type invitationIn struct {
	ProjectIn
	Invitee string `path:"invitee" maxLength:"100" doc:"the name that the link was made for"`
}

func (s memberRoutes) revokeInvitation(ctx context.Context, in *invitationIn) (*struct{}, error) {
	if _, err := findProject(s.cfg.State.View(), callerOf(ctx), in.Name); err != nil {
		return nil, err
	}
	return nil, s.control.RevokeInvitation(ctx, callerOf(ctx), in.Name, in.Invitee)
}
