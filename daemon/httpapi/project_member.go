package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/daemon/httpapi/present"
	"vcn/daemon/people"
	"vcn/internal/caller"
)

type memberRoutes group[memberControl]

// memberControl changes who is in a project.
type memberControl interface {
	SetMember(ctx context.Context, who caller.Caller, project string, req api.MemberRequest) (api.ProjectMember, error)
	RemoveMember(ctx context.Context, who caller.Caller, project, name, issuer string) (api.ProjectMember, error)
	Invite(ctx context.Context, who caller.Caller, project string, req api.InvitationRequest, provider bool) (api.Invitation, error)
	Invitations(project string) []api.Invitation
	RevokeInvitation(ctx context.Context, who caller.Caller, project, name string) error
}

type memberIn struct {
	ProjectIn
	Who    string `path:"who" maxLength:"255" doc:"id, subject, name or mail address"`
	Issuer string `query:"issuer" maxLength:"255" doc:"of the subject, where several people have it"`
}

func (s memberRoutes) registerMembers() {
	members := api.PathProjects + "/{name}/members"
	add(s, operation("listMembers", http.MethodGet, members, "Everybody who has a role in a project",
		"Also those who have it by a rule for one of their groups, once they have logged in.", 200, caller.Read, http.StatusNotFound), s.listMembers)
	addRequest(s, repeats(always, operation("setMember", http.MethodPost, members, "Add a person to a project, or change their role or budgets",
		"The same request changes nothing the second time. 409: several people have that name, or the project would have no manager; only an operator may cause that.", 200, caller.ManageMembers, http.StatusNotFound)), s.setMember)
	add(s, repeats(always, operation("removeMember", http.MethodDelete, members+"/{who}", "Remove a person from a project",
		"Their accounts in its clusters end, and so do the tokens and invitations that they made. Their runs that have not begun are cancelled. "+
			"The answer has the role that a rule still gives them, and what remains. "+
			"409: several members have that name, only a rule gives the role, or the project would have no manager; only an operator may cause that.", 200, caller.ManageMembers, http.StatusNotFound, http.StatusConflict)), s.removeMember)
	add(s, operation("listOrphans", http.MethodGet, api.PathOrphans, "The clusters, series and data volumes that former members own",
		"In the projects that the caller manages. Each is listed until it is handed over, ended or deleted, or until its owner is a member again. "+
			"Snapshots and homes are left out if they follow a listed object.", 200, caller.ManageMembers, http.StatusNotFound), s.listOrphans)
}

type listOrphansIn struct {
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
}

func (s memberRoutes) listOrphans(ctx context.Context, in *listOrphansIn) (*listOf[api.Orphan], error) {
	v, who := s.cfg.State.View(), callerOf(ctx)
	wanted := who.Reaches
	if in.Project != "" {
		if _, err := findProject(v, who, in.Project); err != nil {
			return nil, err
		}
		wanted = func(project string) bool { return project == in.Project }
	}
	return listAt(v.Index(), people.Orphans(v, wanted)), nil
}

func (s memberRoutes) listMembers(ctx context.Context, in *ProjectIn) (*listOf[api.ProjectMember], error) {
	v := s.cfg.State.View()
	if _, err := findProject(v, callerOf(ctx), in.Name); err != nil {
		return nil, err
	}
	return listAt(v.Index(), present.Members(v, callerOf(ctx), in.Name)), nil
}

func (s memberRoutes) setMember(ctx context.Context, in *projectBodyIn, req api.MemberRequest) (*oneOf[api.ProjectMember], error) {
	if _, err := findProject(s.cfg.State.View(), callerOf(ctx), in.Name); err != nil {
		return nil, err
	}
	m, err := s.control.SetMember(ctx, callerOf(ctx), in.Name, req)
	return answerOf(s, m, err)
}

func (s memberRoutes) removeMember(ctx context.Context, in *memberIn) (*oneOf[api.ProjectMember], error) {
	if _, err := findProject(s.cfg.State.View(), callerOf(ctx), in.Name); err != nil {
		return nil, err
	}
	m, err := s.control.RemoveMember(ctx, callerOf(ctx), in.Name, in.Who, in.Issuer)
	return answerOf(s, m, err)
}
