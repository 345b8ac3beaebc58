package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

type ownerRoutes group[ownerControl]

// ownerControl changes whose a cluster or a series is.
type ownerControl interface {
	HandOverCourse(ctx context.Context, who caller.Caller, id string, req api.HandOver) error
	ChangeCourseCoOwners(ctx context.Context, who caller.Caller, id string, req api.CoOwnerChange) error
}

const (
	aboutHandOvers = "The receiver pays from then on, and it has no co-owners afterwards. If the owner or the receiver has a personal budget, " +
		"only the receiver, as a co-owner, or a manager can ask. Repeating it changes nothing."
	aboutCoOwners = "For its owner and for managers. Co-owners can remove themselves. Repeating it changes nothing."
)

func (s ownerRoutes) registerCourseOwnership() {
	one := api.PathCourses + "/{id}"
	addRequest(s, repeats(always, operation("handOverCourse", http.MethodPost, one+"/hand-over", "Give a cluster, a run or a series to another member, or to its project",
		"A date stands for its series. The homes that it has made go with it. "+aboutHandOvers, 200, caller.HandOver, http.StatusNotFound)), onCourse(s, s.control.HandOverCourse))
	addRequest(s, repeats(always, operation("changeCourseCoOwners", http.MethodPatch, one+"/co-owners", "Add and remove co-owners of a cluster, a run or a series",
		"A date stands for its series. "+aboutCoOwners, 200, caller.NameCoOwners, http.StatusNotFound)), onCourse(s, s.control.ChangeCourseCoOwners))
}

// onCourse returns the handler that has a request done to the course of its path. do checks the caller's rights.
func onCourse[T any](s ownerRoutes, do func(context.Context, caller.Caller, string, T) error) handler[findBodyIn, T, oneOf[api.Course]] {
	return func(ctx context.Context, in *findBodyIn, req T) (*oneOf[api.Course], error) {
		course, err := courseNamed(s.cfg.State.View(), callerOf(ctx), in.FindIn)
		if err == nil {
			err = do(ctx, callerOf(ctx), course.id, req)
		}
		if err != nil {
			return nil, err
		}
		return s.getCourse(ctx, &FindIn{ID: course.id})
	}
}

func (s volumeRoutes) registerVolumeOwnership() {
	one := api.PathVolumes + "/{id}"
	refusals := []int{http.StatusNotFound, http.StatusConflict}
	add(s, repeats(always, operation("shareVolume", http.MethodPost, one+"/share", "Let all members of its project mount and copy a data volume",
		"Its snapshots and backups follow. Repeating it changes nothing.", 200, caller.ChangeVolume, refusals...)), s.share(true))
	add(s, repeats(always, operation("unshareVolume", http.MethodPost, one+"/unshare", "Make a data volume private",
		"Its snapshots and backups follow. Bookings of others that have not begun lose it. Their running and parked clusters keep it, and openIn lists them.",
		200, caller.ChangeVolume, refusals...)), s.share(false))
	addRequest(s, repeats(always, operation("handOverVolume", http.MethodPost, one+"/hand-over", "Give a data volume to another member, or to its project",
		"Its snapshots and backups follow, and its sharing stays. "+aboutHandOvers, 200, caller.HandOver, refusals...)), onVolume(s, s.control.HandOverVolume))
	addRequest(s, repeats(always, operation("changeVolumeCoOwners", http.MethodPatch, one+"/co-owners", "Add and remove co-owners of a data volume",
		aboutCoOwners, 200, caller.NameCoOwners, http.StatusNotFound)), onVolume(s, s.control.ChangeVolumeCoOwners))
}

func (s volumeRoutes) share(shared bool) func(context.Context, *FindIn) (*oneOf[api.Volume], error) {
	return func(ctx context.Context, in *FindIn) (*oneOf[api.Volume], error) {
		return s.toVolume(ctx, *in, func(ctx context.Context, who caller.Caller, id string) error {
			return s.control.ShareVolume(ctx, who, id, shared)
		})
	}
}
