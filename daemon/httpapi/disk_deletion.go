package httpapi

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"net/http"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

type deletionRoutes group[deletionControl]

// deletionControl deletes data, and takes it back.
type deletionControl interface {
	DeleteVolume(ctx context.Context, who caller.Caller, id string) error
	PurgeVolume(ctx context.Context, who caller.Caller, id string) error
	UndeleteVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeUndelete) error
	AdoptVolume(ctx context.Context, who caller.Caller, host, id string, req api.VolumeAdopt) error
	DiscardVolume(ctx context.Context, who caller.Caller, host, id string) error
}

func (s deletionRoutes) registerDeletion() {
	deleted, unknown := api.PathDeletedVolumes+"/{id}", api.PathUnknownVolumes+"/{host}/{id}"
	refusals := []int{http.StatusNotFound, http.StatusConflict}
	add(s, operation("listDeletedVolumes", http.MethodGet, api.PathDeletedVolumes, "The data volumes and homes that can be taken back",
		"The oldest deletion comes first. Each stays until it expires, unless it is purged.", 200, caller.Read), s.listVolumes(ownedDeleted))
	add(s, operation("getDeletedVolume", http.MethodGet, deleted, "One deleted volume, by id or name",
		"A name means the one that was deleted last, but a blank one only if there is no other.", 200, caller.Read, refusals...),
		func(ctx context.Context, in *FindIn) (*oneOf[api.Volume], error) {
			v := s.cfg.State.View()
			d, err := ownedDeleted.find(v, callerOf(ctx), *in)
			if err != nil {
				return nil, err
			}
			return &oneOf[api.Volume]{at(v.Index()), s.presenter(v).For(callerOf(ctx)).Volume(d)}, nil
		})
	addRequest(s, repeats(always, operation("undeleteVolume", http.MethodPost, deleted+"/undelete", "Take a deleted volume back, by its id",
		"It needs quota as a new one does. It expires only if its store is promised to others later. Repeating it changes nothing.", 200, caller.CreateVolume, refusals...)), s.undelete)
	add(s, repeats(always, operation("purgeDeletedVolume", http.MethodDelete, deleted, "Remove a deleted volume for good, by its id",
		"A snapshot or backup that is under way is finished first.", 202, caller.DeleteVolume, refusals...)),
		func(ctx context.Context, in *FindIn) (*oneOf[api.Volume], error) {
			return s.toDeleted(ctx, *in, func(d *model.DataVolume) bool { return d.Deleted != nil }, s.control.PurgeVolume)
		})
	add(s, operation("listUnknownVolumes", http.MethodGet, api.PathUnknownVolumes, "The data that stores have, and that a restored control state does not know",
		"It stays until an operator adopts or discards it.", 200, caller.ReadHosts), s.listUnknown)
	addRequest(s, repeats(always, operation("adoptVolume", http.MethodPost, unknown+"/adopt", "Make an unknown volume a data volume",
		"Repeating it changes nothing.", 200, caller.ManageHosts, refusals...)), s.adopt)
	add(s, repeats(always, operation("discardVolume", http.MethodDelete, unknown, "Remove an unknown volume for good", "", 204, caller.ManageHosts, refusals...)),
		func(ctx context.Context, in *UnknownIn) (*struct{}, error) {
			return nil, s.control.DiscardVolume(ctx, callerOf(ctx), in.hostID(s.cfg.State.View()), in.ID)
		})
	add(s, repeats(always, operation("deleteVolume", http.MethodDelete, api.PathVolumes+"/{id}", "Delete a data volume with all that is on it",
		"It can be taken back for as long as the policy says. 409: a reservation names it. Repeating it changes nothing.", 202, caller.DeleteVolume, refusals...)), s.deleteVolume)
}

// PurgeIn names what is deleted.
type PurgeIn struct {
	FindIn
	Purge bool `query:"purge" doc:"its data cannot be taken back, and its schedules make no last copy. Its backups and scheduled snapshots stay, and are no longer shared"`
}

var ownedDeleted = owned[model.DataVolume]{
	byID: func(v *fsm.View, id string) (model.DataVolume, bool) {
		d, ok := v.DataVolume(id)
		return d, ok && d.Recoverable()
	},
	all:     func(v *fsm.View) iter.Seq[*model.DataVolume] { return pointers(v.DeletedVolumes("")) },
	name:    ownedVolumes.name,
	live:    meantByName,
	missing: "there is no deleted volume %.100s", whereListed: wording.Listed("volume list --deleted"),
	ambiguous: "%d projects have a deleted volume named %.100s", howChosen: byIDOrProject,
}

// meantByName reports whether a deleted volume is the one that its name means in its project.
func meantByName(v *fsm.View, d *model.DataVolume) bool {
	meant := &model.DataVolume{Unused: true}
	for o := range pointers(v.DeletedVolumes(d.Project)) {
		if o.Name == d.Name && (meant.Unused || !o.Unused) {
			meant = o
		}
	}
	return meant.ID == d.ID
}

// toDeleted does something to a deleted volume, and answers with it. It takes only an id, because a repeated request
// with a name would hit the next volume of that name.
func (s deletionRoutes) toDeleted(ctx context.Context, in FindIn, takes func(*model.DataVolume) bool, do func(context.Context, caller.Caller, string) error) (*oneOf[api.Volume], error) {
	byID := ownedDeleted
	byID.all = func(*fsm.View) iter.Seq[*model.DataVolume] { return pointers[model.DataVolume](nil) }
	byID.missing = "there is no deleted volume with the id %.100s"
	byID.byID = func(v *fsm.View, id string) (model.DataVolume, bool) {
		d, ok := v.DataVolume(id)
		return d, ok && takes(&d)
	}
	d, err := byID.find(s.cfg.State.View(), callerOf(ctx), in)
	if err == nil {
		err = do(ctx, callerOf(ctx), d.ID)
	}
	return s.shownVolume(ctx, d, err)
}

func (s deletionRoutes) undelete(ctx context.Context, in *findBodyIn, req api.VolumeUndelete) (*oneOf[api.Volume], error) {
	return s.toDeleted(ctx, in.FindIn, func(d *model.DataVolume) bool { return d.Deleted != nil || d.Named() },
		func(ctx context.Context, who caller.Caller, id string) error {
			return s.control.UndeleteVolume(ctx, who, id, req)
		})
}

// UnknownIn names an unknown volume. Two stores may have one with the same id.
type UnknownIn struct {
	Host string `path:"host" maxLength:"100" doc:"name or id of the store"`
	ID   string `path:"id" maxLength:"100"`
}

func (in *UnknownIn) hostID(v *fsm.View) string {
	h, _ := v.HostByName(in.Host)
	return cmp.Or(h.ID, in.Host)
}

func (s deletionRoutes) listUnknown(context.Context, *nothing) (*listOf[api.UnknownVolume], error) {
	v := s.cfg.State.View()
	return listAt(v.Index(), s.presenter(v).UnknownVolumes()), nil
}

type adoptIn struct {
	UnknownIn
	BodyIn
}

func (s deletionRoutes) adopt(ctx context.Context, in *adoptIn, req api.VolumeAdopt) (*oneOf[api.Volume], error) {
	if err := s.control.AdoptVolume(ctx, callerOf(ctx), in.hostID(s.cfg.State.View()), in.ID, req); err != nil {
		return nil, err
	}
	d, _ := s.cfg.State.View().DataVolume(in.ID)
	return s.shownVolume(ctx, d, nil)
}

func (s deletionRoutes) deleteVolume(ctx context.Context, in *PurgeIn) (*oneOf[api.Volume], error) {
	who, remove := callerOf(ctx), s.control.DeleteVolume
	if in.Purge {
		remove = s.control.PurgeVolume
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
	return s.shownVolume(ctx, d, remove(ctx, who, d.ID))
}
