package httpapi

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Each change of keys reaches all nodes of a course, and its people are strangers. So a workspace
// has keyChangesAtOnce of them, and one more each keyChangeEvery.
const (
	keyChangesAtOnce = 10
	keyChangeEvery   = time.Minute
)

func (s linkRoutes) registerWorkspaces() {
	one := api.PathWorkspaces + "/{id}"
	add(s, operation("listWorkspaces", http.MethodGet, api.PathWorkspaces, "The caller's own workspaces",
		"A workspace is one account in one course. A personal link has one. A person has those of their member accounts, and those whose person has their verified mail address.",
		200, caller.UseAccount), s.listWorkspaces)
	add(s, operation("getWorkspace", http.MethodGet, one, "One workspace with its dates", "Everybody may ask for their own. The course's owners and managers may ask for any.", 200, caller.UseAccount, http.StatusNotFound), s.getWorkspace)
	addBody[api.KeyRequest](s, repeats(always, operation("setWorkspaceKeys", http.MethodPut, one+"/keys", "Replace the ssh keys of a workspace's account",
		fmt.Sprintf("On all dates that are not over, or on none. The keys have at most %s together. An account with link may have none.", api.Quantity(api.WorkspaceKeysSizeMax)),
		200, caller.UseAccount, http.StatusNotFound)), s.setWorkspaceKeys)
}

// workspace is an account with the dates that have it, the earliest first.
type workspace struct {
	user  api.User
	dates []*model.Reservation
}

// findWorkspace returns a workspace that the caller may use. It has only the dates on which the account
// is one person's.
func findWorkspace(v *fsm.View, who caller.Caller, id string) (workspace, error) {
	course, account := api.SplitWorkspaceID(id)
	if r, ok := v.Reservation(course); ok && r.IsFileAccess() && who.Reaches(r.Project) {
		if err := rights.CheckCluster(v, who, caller.UseAccount, &r); err != nil {
			return workspace{}, err
		}
		if !r.Running() {
			return workspace{}, endedFileAccess(&r)
		}
	}
	dates := v.Dates(course)
	w := workspaceAmong(dates, account, ownerIn(v, who).owns)
	switch {
	case len(dates) > 0 && who.Reaches(dates[0].Project):
		if len(w.dates) == 0 {
			if err := rights.CheckCluster(v, who, caller.UseAccount, dates[0]); err != nil {
				return w, err
			}
			w = workspaceAmong(dates, account, func(*model.Reservation, api.User) bool { return true })
		}
	case len(w.dates) > 0:
		return w, checkNotSuspended(v, dates[0].Project)
	case len(dates) > 0 && who.Sees(dates[0].Project):
		return w, needsRole(who, dates[0].Project)
	}
	if len(w.dates) == 0 {
		return w, newProblem(http.StatusNotFound, api.CodeNotFound, "there is no such workspace, or its course is over", "ask whoever invited you")
	}
	return w, nil
}

func workspaceAmong(dates []*model.Reservation, account string, may func(*model.Reservation, api.User) bool) (w workspace) {
	for _, r := range dates {
		switch u, ok := r.Account(account); {
		case !ok || !may(r, u):
		case len(w.dates) == 0:
			w = workspace{u, []*model.Reservation{r}}
		case fsm.HolderOf(u) == fsm.HolderOf(w.user):
			w.dates = append(w.dates, r)
		}
	}
	return w
}

// ownWorkspaces returns the ids of a person's workspaces, without those of suspended projects.
func ownWorkspaces(v *fsm.View, who caller.Caller) (ids []string) {
	owner := ownerIn(v, who)
	for r := range v.EachReservation() {
		if !r.KeepsLinks() || r.IsFileAccess() {
			continue
		}
		for _, u := range r.Spec.Users {
			if owner.owns(r, u) && checkNotSuspended(v, r.Project) == nil {
				ids = append(ids, api.WorkspaceID(r.Course(), u.Name))
			}
		}
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

func (s linkRoutes) listWorkspaces(ctx context.Context, _ *nothing) (*listOf[api.Workspace], error) {
	v, who := s.cfg.State.View(), callerOf(ctx)
	var ids []string
	if who.Link {
		ids = []string{who.Token}
	} else if who.Person != "" {
		ids = ownWorkspaces(v, who)
	}
	var out []api.Workspace
	for _, id := range ids {
		w, err := findWorkspace(v, who, id)
		if err != nil {
			return nil, err
		}
		out = append(out, s.presenter(v).Workspace(w.user, w.dates, s.cfg.Zone, w.staff(v, who)))
	}
	slices.SortStableFunc(out, func(a, b api.Workspace) int {
		if len(a.Dates) == 0 || len(b.Dates) == 0 { // courses that are over come last
			return len(b.Dates) - len(a.Dates)
		}
		return a.Dates[0].Start.Compare(b.Dates[0].Start)
	})
	s.noteLinkUsed(ctx, who)
	return listAt(v.Index(), out), nil
}

// WorkspaceIn names a workspace.
type WorkspaceIn struct {
	ID string `path:"id" maxLength:"100" doc:"the id of the course, an underscore, and the account"`
}

func (s linkRoutes) getWorkspace(ctx context.Context, in *WorkspaceIn) (*oneOf[api.Workspace], error) {
	v := s.cfg.State.View()
	w, err := findWorkspace(v, callerOf(ctx), in.ID)
	if err != nil {
		return nil, err
	}
	s.noteLinkUsed(ctx, callerOf(ctx))
	return &oneOf[api.Workspace]{at(v.Index()), s.presenter(v).Workspace(w.user, w.dates, s.cfg.Zone, w.staff(v, callerOf(ctx)))}, nil
}

func (s linkRoutes) noteLinkUsed(ctx context.Context, who caller.Caller) {
	if who.Link && s.cfg.Cluster.IsLeader() {
		course, account := api.SplitWorkspaceID(who.Token)
		s.control.NoteLinkUsed(ctx, course, account)
	}
}

type workspaceKeysIn struct {
	WorkspaceIn
	BodyIn
}

func (s linkRoutes) setWorkspaceKeys(ctx context.Context, in *workspaceKeysIn) (*oneOf[api.Workspace], error) {
	who := callerOf(ctx)
	w, err := findWorkspace(s.cfg.State.View(), who, in.ID)
	if err != nil {
		return nil, err
	}
	keys, err := api.ReadWorkspaceKeys(bytes.NewReader(in.RawBody), BodyBytesMax)
	if err != nil {
		return nil, err
	}
	if !s.limits.keyChanges.Take(in.ID, time.Now()) {
		return nil, newProblem(http.StatusConflict, api.CodeConflict, "the keys of this account were changed too often", "try again in a minute")
	}
	if err := s.control.SetAccountKeys(ctx, who, w.dates[0].Course(), fsm.HolderOf(w.user), keys); err != nil {
		return nil, err
	}
	return s.getWorkspace(ctx, &in.WorkspaceIn)
}
