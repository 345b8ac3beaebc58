package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"slices"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

func (s volumeRoutes) registerStorage() {
	one := api.PathVolumes + "/{id}"
	refusals := []int{http.StatusNotFound, http.StatusConflict}
	add(s, operation("listStores", http.MethodGet, api.PathStores, "The places for disks, with their classes", "", 200, caller.ReadSite),
		func(context.Context, *struct{}) (*listOf[api.Store], error) {
			return listAt(s.cfg.State.View().Index(), s.control.Stores()), nil
		})
	add(s, operation("listBackups", http.MethodGet, api.PathBackups, "The backups in the site's repository, the oldest first",
		"A backup outlives its data volume. Operators also see those of other installations.", 200, caller.Read, http.StatusConflict), s.listBackups)
	s.registerBackupCheck()
	addRequest(s, repeats(always, operation("moveVolume", http.MethodPost, one+"/move", "Move a data volume to another store",
		"A cluster that has it goes on. The volume's transfer says how far it is. Repeating it changes nothing.", 202, caller.ManageHosts, refusals...)),
		onVolume(s, s.control.MoveVolume))
	add(s, repeats(always, operation("backUpVolume", http.MethodPost, one+"/backup", "Back up a data volume",
		"A cluster that has it goes on. The volume's transfer says how far it is, and saved when it is done. Nothing begins while a backup is under way.",
		202, caller.ChangeVolume, refusals...)),
		func(ctx context.Context, in *FindIn) (*oneOf[api.Volume], error) {
			return s.toVolume(ctx, *in, s.control.BackUpVolume)
		})
	addRequest(s, repeats(withKey, operation("restoreVolume", http.MethodPost, one+"/restore", "Give a data volume the content of a backup or a snapshot",
		"It must be lost, or not in use. Its transfer says how far it is. Then it has a new id, and its old content is a deleted volume.", 202, caller.ChangeVolume, refusals...)),
		func(ctx context.Context, in *findKeyedIn, req api.VolumeRestore) (*oneOf[api.Volume], error) {
			return s.toVolume(ctx, in.FindIn, func(ctx context.Context, who caller.Caller, id string) error {
				return s.control.RestoreVolume(ctx, who.WithKey(in.Key), id, req)
			})
		})
	add(s, repeats(always, operation("cancelTransfer", http.MethodDelete, one+"/transfer", "Give up the move, snapshot, backup or restore of a data volume",
		"The original stays as it is. Only operators can give up a move.", 200, caller.ChangeVolume, refusals...)),
		func(ctx context.Context, in *FindIn) (*oneOf[api.Volume], error) {
			return s.toVolume(ctx, *in, s.control.CancelTransfer)
		})
}

// findVolume returns a data volume, or the homes of a cluster.
func findVolume(v *fsm.View, who caller.Caller, in FindIn) (model.DataVolume, error) {
	cluster, homes := api.HomesOf(in.ID)
	if d, ok := v.DataVolume(in.ID); ok && d.Of != "" && who.Reaches(d.Project) {
		return d, nil
	} else if !homes {
		return ownedVolumes.find(v, who, in)
	}
	r, err := ownedReservations.unguarded().find(v, who, FindIn{cluster, in.Project})
	if err != nil {
		return model.DataVolume{}, err
	}
	d, ok := v.HomesOf(&r)
	switch {
	case ok:
		return d, nil
	case !r.HomesApart():
		return d, newProblem(http.StatusNotFound, api.CodeNotFound, "the homes of "+r.Name+" have no disk of their own: "+present.HomesOnFrontend, "").
			Advise(wording.Run("copy them to a data volume, or with a command", "cp SOURCE TARGET"))
	case !r.Live() || r.State == api.StateEnding:
		return d, newProblem(http.StatusNotFound, api.CodeNotFound, "the homes of "+r.Name+" are deleted", "").Advise(wording.See("volume list --deleted", "shows those that can be taken back"))
	}
	return d, newProblem(http.StatusNotFound, api.CodeNotFound, "the homes of "+r.Name+" have no disk yet", "").
		Advise(wording.Do("they get one when the cluster starts"), wording.See("change "+r.Name, "sets their schedules now"))
}

// toVolume does something to a data volume, and answers with it.
func (s volumeRoutes) toVolume(ctx context.Context, in FindIn, do func(ctx context.Context, who caller.Caller, id string) error) (*oneOf[api.Volume], error) {
	who := callerOf(ctx)
	d, err := findVolume(s.cfg.State.View(), who, in)
	if err == nil {
		err = do(ctx, who, d.ID)
	}
	return s.shownVolume(ctx, d, err)
}

type listBackupsIn struct {
	Project string `query:"project" maxLength:"100" doc:"only this project's"`
	Volume  string `query:"volume" maxLength:"100" doc:"only those of the data volumes with this name or id"`
}

func (s volumeRoutes) listBackups(ctx context.Context, in *listBackupsIn) (*listOf[api.Backup], error) {
	who := callerOf(ctx)
	if err := checkListed(who, in.Project); err != nil {
		return nil, err
	}
	all, err := s.control.Backups(ctx, who, cmp.Or(in.Project, who.Project))
	if err != nil {
		return nil, err
	}
	v := s.cfg.State.View()
	if in.Volume != "" { // the volume may have had another name
		d, missing := findVolume(v, who, FindIn{in.Volume, in.Project})
		all = slices.DeleteFunc(all, func(b api.Backup) bool {
			return b.Volume != in.Volume && b.VolumeID != in.Volume && (missing != nil || b.VolumeID != d.ID && !slices.Contains(d.Former, b.VolumeID))
		})
	}
	return listAt(v.Index(), all), nil
}
