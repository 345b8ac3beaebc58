package httpapi

import (
	"cmp"
	"context"
	"net/http"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type volumeRoutes group[volumeControl]

type volumeControl interface {
	HasRepository() bool
	CreateVolume(ctx context.Context, who caller.Caller, req api.VolumeRequest) (model.DataVolume, error)
	ChangeVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeChange) error
	MoveVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeMove) error
	BackUpVolume(ctx context.Context, who caller.Caller, id string) error
	CancelTransfer(ctx context.Context, who caller.Caller, id string) error
	Stores() []api.Store
	CheckRepository(ctx context.Context, who caller.Caller, req api.BackupCheckRequest) error
	Backups(ctx context.Context, who caller.Caller, project string) ([]api.Backup, error)
	RestoreVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeRestore) error
	ShareVolume(ctx context.Context, who caller.Caller, id string, shared bool) error
	HandOverVolume(ctx context.Context, who caller.Caller, id string, req api.HandOver) error
	ChangeVolumeCoOwners(ctx context.Context, who caller.Caller, id string, req api.CoOwnerChange) error
}

func (s volumeRoutes) registerVolumes() {
	one := api.PathVolumes + "/{id}"
	byName := []int{http.StatusNotFound, http.StatusConflict} // none of that name, or several
	add(s, operation("listVolumes", http.MethodGet, api.PathVolumes, "The data volumes there are",
		"A project's token sees its own project's.", 200, caller.Read), s.listVolumes(ownedVolumes))
	addRequest(s, repeats(withKey, operation("createVolume", http.MethodPost, api.PathVolumes, "Make a data volume",
		"It outlives the clusters that use it. A specification names it in volumes. It is blank, a copy of the one in from, or a backup that is restored. "+
			"With an Idempotency-Key, repeating the same request answers with the same volume.", 201, caller.CreateVolume)), s.createVolume)
	add(s, operation("getVolume", http.MethodGet, one, "One data volume, by id or name", "Here and in the routes that copy or change it, CLUSTER.homes names the homes of a cluster.", 200, caller.Read, byName...), s.getVolume)
	addRequest(s, repeats(always, operation("changeVolume", http.MethodPatch, one, "Make a data volume larger, keep it longer, or set its schedules",
		"A cluster that has it now gets the new size within seconds, unless the answer says needsRestart. The helpdesk may only give a home a larger size.",
		200, caller.EnlargeHome, http.StatusNotFound)), onVolume(s, s.changeVolume))
}

func (s volumeRoutes) changeVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeChange) error {
	v := s.cfg.State.View()
	if d, _ := v.DataVolume(id); who.May(caller.EnlargeHome, caller.Site) && !who.MayDo(caller.ChangeVolume, v.VolumeOwnership(&d)) {
		if err := checkEnlargement(v, &d, req); err != nil {
			return err
		}
	}
	return s.control.ChangeVolume(ctx, who, id, req)
}

type listVolumesIn struct {
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
}

func (s *Server) listVolumes(kind owned[model.DataVolume]) func(context.Context, *listVolumesIn) (*listOf[api.Volume], error) {
	return func(ctx context.Context, in *listVolumesIn) (*listOf[api.Volume], error) {
		who := callerOf(ctx)
		if err := checkListedProject(s.cfg.State.View(), who, in.Project); err != nil {
			return nil, err
		}
		v := s.cfg.State.View()
		return listShown(v.Index(), kind.list(v, who, cmp.Or(in.Project, who.Project)), s.presenter(v).For(who).Volume), nil
	}
}

type createVolumeIn struct {
	Key string `header:"Idempotency-Key" maxLength:"200" doc:"any text, new for each new request; remembered for a day"`
	BodyIn
}

func (s volumeRoutes) createVolume(ctx context.Context, in *createVolumeIn, req api.VolumeRequest) (*oneOf[api.Volume], error) {
	who := callerOf(ctx)
	if err := s.checkMaker(who, req.Project); err != nil {
		return nil, err
	}
	d, err := s.control.CreateVolume(ctx, who.WithKey(in.Key), req)
	return s.shownVolume(ctx, d, err)
}

// shownVolume answers with a data volume as it is now.
func (s *Server) shownVolume(ctx context.Context, d model.DataVolume, err error) (*oneOf[api.Volume], error) {
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	if now, ok := v.DataVolume(d.ID); ok {
		d = now
	}
	shown := s.presenter(v).For(callerOf(ctx)).Volume(d)
	shown.OpenIn = v.OpenIn(&d)
	return &oneOf[api.Volume]{at(v.Index()), shown}, nil
}

func (s volumeRoutes) getVolume(ctx context.Context, in *FindIn) (*oneOf[api.Volume], error) {
	v := s.cfg.State.View()
	d, err := findVolume(v, callerOf(ctx), *in)
	if err != nil {
		return nil, err
	}
	shown := s.presenter(v).For(callerOf(ctx)).Volume(d)
	shown.NoRepository, shown.OpenIn = !s.control.HasRepository(), v.OpenIn(&d)
	if callerOf(ctx).May(caller.ReadPeople, d.Project) {
		shown.Homes, shown.HomesUnknown = v.Homes(d), !d.HomesKnown
	}
	return &oneOf[api.Volume]{at(v.Index()), shown}, nil
}

// onVolume returns the handler that has a request done to the data volume of its path.
func onVolume[T any](s volumeRoutes, do func(context.Context, caller.Caller, string, T) error) handler[findBodyIn, T, oneOf[api.Volume]] {
	return func(ctx context.Context, in *findBodyIn, req T) (*oneOf[api.Volume], error) {
		return s.toVolume(ctx, in.FindIn, func(ctx context.Context, who caller.Caller, id string) error { return do(ctx, who, id, req) })
	}
}
