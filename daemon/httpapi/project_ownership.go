package httpapi

import (
	"context"
	"net/http"

	"vcn/api"
	"vcn/internal/caller"
)

func (s volumeRoutes) registerHomeOwners() {
	one := api.PathVolumes + "/{id}"
	refusals := []int{http.StatusNotFound, http.StatusConflict}
	add(s, repeats(always, operation("shareVolume", http.MethodPost, one+"/share", "Let the members of its project mount and copy a home",
		"For its person and for managers. Its snapshots and backups follow. Repeating it changes nothing.", 200, caller.ChangeVolume, refusals...)), s.share(true))
	add(s, repeats(always, operation("unshareVolume", http.MethodPost, one+"/unshare", "Make a home private",
		"For its person and for managers. Its snapshots and backups follow. Reservations that name it keep it: openIn lists those in which others have sudo. "+
			"Repeating it changes nothing.", 200, caller.ChangeVolume, refusals...)), s.share(false))
	addRequest(s, repeats(always, operation("handOverVolume", http.MethodPost, one+"/hand-over", "Give a home to another member, or to its project",
		"For its person and for managers, who can also give a volume of the project to a member. Its snapshots and backups follow. Repeating it changes nothing.",
		200, caller.ChangeVolume, refusals...)), onVolume(s, s.control.HandOverVolume))
}

func (s volumeRoutes) share(shared bool) func(context.Context, *FindIn) (*oneOf[api.Volume], error) {
	return func(ctx context.Context, in *FindIn) (*oneOf[api.Volume], error) {
		return s.toVolume(ctx, *in, func(ctx context.Context, who caller.Caller, id string) error {
			return s.control.ShareVolume(ctx, who, id, shared)
		})
	}
}
