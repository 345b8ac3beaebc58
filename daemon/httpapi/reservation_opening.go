package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// openingControl opens courses outside their dates, and gives access to files.
type openingControl interface {
	Open(ctx context.Context, course string, staff bool) (*model.Reservation, error)
	OpenFiles(ctx context.Context, who caller.Caller, volume, through string) (r *model.Reservation, booked bool, err error)
	SetAccess(ctx context.Context, who caller.Caller, course string, ch api.AccessChange) error
}

func (s linkRoutes) registerOpenings() {
	course, refusals := api.PathCourses+"/{id}", []int{http.StatusNotFound, http.StatusConflict}
	add(s, repeats(always, operation("openCourse", http.MethodPost, course+"/open", "Book the frontend of a course with its homes, from now on",
		"The opening is prolonged while it is used, and ends when it is idle or a date needs the homes. If a date or an opening runs, the answer is that one. "+
			"A course is a series, a cluster with a class list, or one whose access was set. For any other cluster the answer is access to files, as that of openVolume, with the caller's account alone. "+
			"A token without a person gets the account of the cluster's run, or else its first one.",
		200, caller.Book, refusals...)), s.openCourse)
	add(s, repeats(always, operation("openWorkspace", http.MethodPost, api.PathWorkspaces+"/{id}/open", "Open the course of a workspace",
		"The course's access binds everybody but its owners, managers and accounts with sudo. A refusal names the next time with room. "+
			"Outside a course only members may ask, and the answer is the workspace of their access to files.",
		200, caller.UseAccount, refusals...)), s.openWorkspace)
	addRequest(s, repeats(always, operation("setCourseAccess", http.MethodPatch, course+"/access", "Say when the people of a course may open it",
		"If the data volume with the homes would expire earlier, it is kept for as long.", 200, caller.Change, refusals...)), s.setCourseAccess)
}

func (s linkRoutes) openCourse(ctx context.Context, in *FindIn) (*oneOf[api.Reservation], error) {
	course, err := courseNamed(s.cfg.State.View(), callerOf(ctx), *in)
	if err != nil {
		return nil, err
	}
	if volume, ok := homesWithoutCourse(s.cfg.State.View(), course.id); ok {
		return s.openHomes(ctx, volume, course.id)
	}
	if err := course.check(s.cfg.State.View(), callerOf(ctx)); err != nil {
		return nil, err
	}
	r, err := s.control.Open(ctx, course.id, true)
	if err != nil {
		return nil, err
	}
	return answerOf(s, s.presenter(s.cfg.State.View()).For(callerOf(ctx)).Reservation(*r), nil)
}

// openHomes answers with access to the homes of a cluster that is no course.
func (s linkRoutes) openHomes(ctx context.Context, volume, cluster string) (*oneOf[api.Reservation], error) {
	r, booked, err := s.control.OpenFiles(ctx, callerOf(ctx), volume, cluster)
	if err != nil {
		return nil, err
	}
	index, shown := s.shown(ctx, r)
	if booked { // by this, vcnctl 0.5 knows what to release when it has fetched the results of a run
		shown.Opens = cluster
	}
	return &oneOf[api.Reservation]{index, shown}, nil
}

// staff reports whether the course's hours of access do not bind the caller. That holds for its owners, for managers
// and for accounts with sudo. Outside a course each member may ask for access to files, and sudo is not enough.
func (w workspace) staff(v *fsm.View, who caller.Caller) bool {
	if _, noCourse := homesWithoutCourse(v, w.dates[0].Course()); noCourse {
		return who.May(caller.Book, w.dates[0].Project)
	}
	return w.user.Admin || who.MayDo(caller.Book, v.OwnershipOf(w.dates[0]))
}

func (s linkRoutes) openWorkspace(ctx context.Context, in *WorkspaceIn) (*oneOf[api.Workspace], error) {
	who, v := callerOf(ctx), s.cfg.State.View()
	w, err := findWorkspace(v, who, in.ID)
	if err != nil {
		return nil, err
	}
	if volume, ok := homesWithoutCourse(v, w.dates[0].Course()); ok && w.staff(v, who) {
		r, _, err := s.control.OpenFiles(ctx, who, volume, w.dates[0].Course())
		if err != nil {
			return nil, err
		}
		if r.ID != w.dates[0].Course() {
			in = &WorkspaceIn{ID: api.WorkspaceID(r.Course(), r.Spec.AccountOf(who.Person))}
		}
		return s.getWorkspace(ctx, in)
	}
	_, err = s.control.Open(ctx, w.dates[0].Course(), w.staff(v, who))
	if err == nil {
		return s.getWorkspace(ctx, in)
	}
	// Hosts, limits and other clusters are the project's own matter.
	switch p := asProblem(err); {
	case who.May(caller.Book, w.dates[0].Project) || p.Status >= http.StatusInternalServerError:
		return nil, err
	case p.Kind == api.CauseClosed:
		return nil, newProblem(p.Status, p.Code, "", "").Describe(p.Description()).Advise(p.Steps()...)
	}
	return nil, newProblem(http.StatusConflict, api.CodeConflict, "the course cannot be opened now", "ask your teacher")
}

func (s linkRoutes) setCourseAccess(ctx context.Context, in *findBodyIn, ch api.AccessChange) (*oneOf[api.Course], error) {
	course, err := findCourse(s.cfg.State.View(), callerOf(ctx), in.FindIn)
	if err == nil {
		err = s.control.SetAccess(ctx, callerOf(ctx), course.id, ch)
	}
	if err != nil {
		return nil, err
	}
	return s.getCourse(ctx, &FindIn{ID: course.id})
}
