package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"vcn/api"
	"vcn/internal/caller"
)

type rollRoutes group[rollControl]

type rollControl interface {
	Rolls(ctx context.Context, who caller.Caller) []api.Roll
	Roll(ctx context.Context, who caller.Caller, ref string) (api.Roll, error)
	AddRoll(ctx context.Context, who caller.Caller, archive []byte) (api.Roll, error)
	CheckRoll(ctx context.Context, who caller.Caller, archive []byte) (api.Roll, error)
	RemoveRoll(ctx context.Context, who caller.Caller, ref string) error
}

func (s rollRoutes) registerRolls() {
	add(s, operation("listRolls", http.MethodGet, api.PathRolls, "The rolls there are", "", 200, caller.Read),
		func(ctx context.Context, _ *nothing) (*listOf[api.Roll], error) {
			index := s.cfg.State.View().Index()
			return listAt(index, s.control.Rolls(ctx, callerOf(ctx))), nil
		})
	add(s, operation("getRoll", http.MethodGet, api.PathRolls+"/{name}", "One roll, with what it brings to each appliance", "", 200, caller.Read, http.StatusNotFound),
		func(ctx context.Context, in *rollIn) (*oneOf[api.Roll], error) {
			index := s.cfg.State.View().Index()
			r, err := s.control.Roll(ctx, callerOf(ctx), in.Name)
			return &oneOf[api.Roll]{at(index), r}, err
		})
	post := repeats(always, operation("addRoll", http.MethodPost, api.PathRolls, "Add a roll, for everybody or for one project",
		"An operator's roll is for everybody, a project's for that project. The body has the files of the roll's directory, with roll.yaml at the top. vcnctl roll add makes it. 409: there is another content under this version. "+
			"Adding the same again changes nothing.", 201, caller.ManageRolls, http.StatusConflict, http.StatusRequestEntityTooLarge))
	post.RequestBody = &huma.RequestBody{Required: true, Description: "a tar, compressed with gzip, of at most 1 MiB",
		Content: map[string]*huma.MediaType{"application/gzip": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}}
	post.SkipValidateBody = true
	add(s, post, s.onArchive(s.control.AddRoll))
	check := repeats(always, operation("checkRoll", http.MethodPost, api.PathRollChecks, "Check the packages of a roll",
		"The body is that of addRoll, and nothing is added. 422: a package cannot be installed on a system that the roll claims. The notes say what could not be checked.",
		200, caller.ManageRolls, http.StatusConflict, http.StatusRequestEntityTooLarge))
	check.RequestBody, check.SkipValidateBody = post.RequestBody, true
	add(s, check, s.onArchive(s.control.CheckRoll))
	add(s, repeats(always, operation("removeRoll", http.MethodDelete, api.PathRolls+"/{name}", "Remove an added roll",
		"409: a reservation that is not over has it, or another added roll requires it. Repeating it changes nothing.", 204, caller.ManageRolls, http.StatusNotFound, http.StatusConflict)),
		func(ctx context.Context, in *rollIn) (*struct{}, error) {
			if err := checkOwner(callerOf(ctx), ""); err != nil {
				return nil, err
			}
			return nil, s.control.RemoveRoll(ctx, callerOf(ctx), in.Name)
		})
}

type rollIn struct {
	Name string `path:"name" maxLength:"100" doc:"name, of which the highest version is meant, or name@version"`
}

// onArchive returns the handler of a request whose body is a roll.
func (s rollRoutes) onArchive(do func(context.Context, caller.Caller, []byte) (api.Roll, error)) func(context.Context, *BodyIn) (*oneOf[api.Roll], error) {
	return func(ctx context.Context, in *BodyIn) (*oneOf[api.Roll], error) {
		if err := checkOwner(callerOf(ctx), ""); err != nil {
			return nil, err
		}
		r, err := do(ctx, callerOf(ctx), in.RawBody)
		return answerOf(s, r, err)
	}
}
