package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func (s *Server) registerVolumes() {
	one := api.PathVolumes + "/{id}"
	byName := []int{http.StatusNotFound, http.StatusConflict} // none of that name, or several
	add(s, operation("listVolumes", http.MethodGet, api.PathVolumes, "The data volumes there are",
		"A project's token sees its own project's.", 200, caller.Read), s.listVolumes)
	addRequest(s, repeats(withKey, operation("createVolume", http.MethodPost, api.PathVolumes, "Make a data volume",
		"It outlives the clusters that use it. A specification names it in volumes. It is blank, a copy of the one in from, or a backup that is restored. "+
			"With an Idempotency-Key, repeating the same request answers with the same volume.", 201, caller.CreateVolume)), s.createVolume)
	add(s, operation("getVolume", http.MethodGet, one, "One data volume, by id or name", "Here and in the routes that copy or change it, CLUSTER.homes names the homes of a cluster.", 200, caller.Read, byName...), s.getVolume)
	addRequest(s, repeats(always, operation("changeVolume", http.MethodPatch, one, "Make a data volume larger, keep it longer, or set its schedules",
		"A cluster that has it now gets the new size within seconds, unless the answer says needsRestart.", 200, caller.ChangeVolume, http.StatusNotFound)), onVolume(s, s.cfg.Control.ChangeVolume))
	add(s, repeats(always, operation("deleteVolume", http.MethodDelete, one, "Delete a data volume with all that is on it",
		"It can be taken back for as long as the policy says. 409: a reservation names it. Repeating it changes nothing.", 202, caller.DeleteVolume, byName...)), s.deleteVolume)
	s.registerStorage()
	s.registerDeletion()
}

type listVolumesIn struct {
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
}

func (s *Server) listVolumes(ctx context.Context, in *listVolumesIn) (*listOf[api.Volume], error) {
	return s.listVolumesOf(ctx, ownedVolumes, in.Project)
}

func (s *Server) listVolumesOf(ctx context.Context, kind owned[model.DataVolume], project string) (*listOf[api.Volume], error) {
	who := callerOf(ctx)
	if err := checkListed(who, project); err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	show := s.presenter(v)
	var out []api.Volume
	for d := range kind.list(v, who, cmp.Or(project, who.Project)) {
		out = append(out, show.Volume(*d))
	}
	return listAt(v.Index(), out), nil
}

type createVolumeIn struct {
	Key string `header:"Idempotency-Key" maxLength:"200" doc:"any text, new for each new request; remembered for a day"`
	BodyIn
}

func (s *Server) createVolume(ctx context.Context, in *createVolumeIn, req api.VolumeRequest) (*oneOf[api.Volume], error) {
	who := callerOf(ctx)
	if err := checkOwner(who, req.Project); err != nil {
		return nil, err
	}
	d, err := s.cfg.Control.CreateVolume(ctx, who.WithKey(in.Key), req)
	return s.shownVolume(d, err)
}

// shownVolume answers with a data volume as it is now.
func (s *Server) shownVolume(d model.DataVolume, err error) (*oneOf[api.Volume], error) {
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	if now, ok := v.DataVolume(d.ID); ok {
		d = now
	}
	return &oneOf[api.Volume]{at(v.Index()), s.presenter(v).Volume(d)}, nil
}

func (s *Server) getVolume(ctx context.Context, in *FindIn) (*oneOf[api.Volume], error) {
	v := s.cfg.State.View()
	d, err := findVolume(v, callerOf(ctx), *in)
	if err != nil {
		return nil, err
	}
	shown := s.presenter(v).Volume(d)
	shown.Homes, shown.HomesUnknown = v.Homes(d), !d.HomesKnown
	return &oneOf[api.Volume]{at(v.Index()), shown}, nil
}

// onVolume returns the handler that has a request done to the data volume of its path.
func onVolume[T any](s *Server, do func(context.Context, caller.Caller, string, T) error) handler[findBodyIn, T, oneOf[api.Volume]] {
	return func(ctx context.Context, in *findBodyIn, req T) (*oneOf[api.Volume], error) {
		return s.toVolume(ctx, in.FindIn, func(ctx context.Context, who caller.Caller, id string) error { return do(ctx, who, id, req) })
	}
}

func (s *Server) deleteVolume(ctx context.Context, in *PurgeIn) (*oneOf[api.Volume], error) {
	who, remove := callerOf(ctx), s.cfg.Control.DeleteVolume
	if in.Purge {
		remove = s.cfg.Control.PurgeVolume
	}
	d, err := ownedVolumes.find(s.cfg.State.View(), who, in.FindIn)
	// A repeated request finds what the first one has deleted. A repeated purge by name must not hit a namesake.
	if p, ok := errors.AsType[*api.Problem](err); ok && p.Code == api.CodeNotFound {
		if deleted, missing := ownedDeleted.find(s.cfg.State.View(), who, in.FindIn); missing == nil && (!in.Purge || deleted.ID == in.ID) {
			d, err = deleted, nil
		}
	}
	if err != nil {
		return nil, err
	}
	return s.shownVolume(d, remove(ctx, who, d.ID))
}
