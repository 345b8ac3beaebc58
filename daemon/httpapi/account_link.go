package httpapi

import (
	"context"
	"fmt"
	"net/http"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type linkRoutes group[linkControl]

// linkControl keeps personal links and workspaces. Courses are given by id.
type linkControl interface {
	openingControl
	Links(course string) api.Links
	MakeLinks(ctx context.Context, who caller.Caller, course string, req api.LinksRequest) error
	RevokeLink(ctx context.Context, who caller.Caller, course, account string) error
	EditPeople(ctx context.Context, who caller.Caller, course string, req api.PeopleEdit) error
	NoteLinkUsed(ctx context.Context, course, account string)
	SetAccountKeys(ctx context.Context, who caller.Caller, course string, holder model.Holder, keys []string) error
}

func (s linkRoutes) registerLinks() {
	links := api.PathCourses + "/{id}/links"
	byName := []int{http.StatusNotFound, http.StatusConflict}
	add(s, operation("listLinks", http.MethodGet, links, "The accounts of a course, with their personal links",
		"A course is a series, or a reservation outside any series. A date stands for its series. The answer has the links' secrets.", 200, caller.ManageLinks, byName...), s.listLinks)
	addRequest(s, repeats(always, operation("editPeople", http.MethodPatch, api.PathCourses+"/{id}/people", "Correct the names, addresses and numbers of people",
		"On all dates of the course, wholly or not at all. An account that loses its address gets a new link, and its old one ends. The answer is that of listLinks.",
		200, caller.ManageLinks, byName...)), s.editPeople)
	addRequest(s, repeats(never, operation("makeLinks", http.MethodPost, links, "Make, replace or mail personal links",
		"Links that exist stay, unless replace is set. An account whose link was revoked gets another one only if it is named. "+
			fmt.Sprintf("Mails are sent in the background, at most %d a day for a project. The answer has all accounts of the course.", fsm.LinkMailsMax),
		200, caller.ManageLinks, http.StatusNotFound)), s.makeLinks)
	add(s, repeats(always, operation("revokeLink", http.MethodDelete, links+"/{account}", "End the personal link of an account",
		"The account stays, with its ssh keys.", 204, caller.ManageLinks, byName...)), s.revokeLink)
}

// foundCourse is a course with the project that it is of.
type foundCourse struct{ id, project string }

// findCourse returns the course of a series or a reservation. A name means a live reservation first.
func findCourse(v *fsm.View, who caller.Caller, in FindIn) (foundCourse, error) {
	course, err := courseNamed(v, who, in)
	if err != nil {
		return course, err
	}
	return course, course.check(v, who)
}

// check refuses the action of the caller's request on somebody else's course.
func (c foundCourse) check(v *fsm.View, who caller.Caller) error {
	if s, ok := v.Series(c.id); ok {
		return rights.CheckSeries(v, who, who.Action, &s)
	}
	r, _ := v.Reservation(c.id)
	return rights.CheckCluster(v, who, who.Action, &r)
}

func courseNamed(v *fsm.View, who caller.Caller, in FindIn) (foundCourse, error) {
	if x, isID := v.Series(in.ID); isID && who.Reaches(x.Project) { // a search by name would read all reservations
		x, err := ownedSeries.find(v, who, in)
		return foundCourse{x.ID, x.Project}, err
	}
	r, err := ownedReservations.unguarded().find(v, who, in)
	if err != nil && asProblem(err).Status != http.StatusNotFound {
		return foundCourse{}, err
	}
	if err != nil || !r.Live() {
		if x, ofSeries := ownedSeries.find(v, who, in); ofSeries == nil || asProblem(ofSeries).Status != http.StatusNotFound {
			return foundCourse{x.ID, x.Project}, ofSeries
		}
	}
	if err != nil {
		return foundCourse{}, newProblem(http.StatusNotFound, api.CodeNotFound, fmt.Sprintf("there is no reservation or series %.100s", in.ID), "").
			Advise(wording.See("list", "and vcnctl series list show those there are"))
	}
	return foundCourse{r.Course(), r.Project}, nil
}

func (s linkRoutes) listLinks(ctx context.Context, in *FindIn) (*oneOf[api.Links], error) {
	course, err := findCourse(s.cfg.State.View(), callerOf(ctx), *in)
	if err != nil {
		return nil, err
	}
	return answerOf(s, s.control.Links(course.id), nil)
}

func (s linkRoutes) makeLinks(ctx context.Context, in *findBodyIn, req api.LinksRequest) (*oneOf[api.Links], error) {
	course, err := findCourse(s.cfg.State.View(), callerOf(ctx), in.FindIn)
	if err == nil {
		err = s.control.MakeLinks(ctx, callerOf(ctx), course.id, req)
	}
	if err != nil {
		return nil, err
	}
	return answerOf(s, s.control.Links(course.id), nil)
}

func (s linkRoutes) revokeLink(ctx context.Context, in *findAccountIn) (*struct{}, error) {
	course, err := findCourse(s.cfg.State.View(), callerOf(ctx), in.FindIn)
	if err != nil {
		return nil, err
	}
	return nil, s.control.RevokeLink(ctx, callerOf(ctx), course.id, in.Account)
}

// authenticateLink finds out whose personal link this is. The id of the token is that of its workspace.
func authenticateLink(v *fsm.View, code string) (bearer, *api.Problem) {
	l, ok := v.LinkByCode(code)
	if !ok {
		return bearer{}, newProblem(http.StatusUnauthorized, api.CodeUnauthorized, "this link does not work: it is incomplete, it was replaced, or its course is over",
			"copy the whole link, or ask whoever invited you for a new one")
	}
	return bearer{TokenID: api.WorkspaceID(l.Course, l.Account), Kind: api.TokenLink, Project: l.Project, Note: l.Account}, nil
}

func (s linkRoutes) editPeople(ctx context.Context, in *findBodyIn, req api.PeopleEdit) (*oneOf[api.Links], error) {
	course, err := findCourse(s.cfg.State.View(), callerOf(ctx), in.FindIn)
	if err == nil {
		err = s.control.EditPeople(ctx, callerOf(ctx), course.id, req)
	}
	if err != nil {
		return nil, err
	}
	return s.listLinks(ctx, &FindIn{ID: course.id})
}
