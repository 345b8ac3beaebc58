package control

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// Stores returns the places for disks.
func (c *Control) Stores() []api.Store { return plan.Stores(c.cfg.State.View()) }

// MoveVolume begins to move a data volume. The homes of a cluster move with the disk of its frontend.
func (c *Control) MoveVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeMove) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	_, err := commit(c, request{}, nil, func() (fsm.Result, error) {
		v := c.cfg.State.View()
		d, ok := v.DataVolume(id)
		to, known := v.HostByName(req.To)
		if !known {
			to, known = v.Host(req.To)
		}
		x, has := v.TransferOf(&d)
		switch {
		case !ok || !d.Present():
			return fsm.Result{}, noVolume(id)
		case !known || !slices.Contains(to.Classes, api.ClassStorage):
			return fsm.Result{}, api.Invalid("", []api.FieldError{api.WrongField("to", req.To,
				api.Textf("the name of a store%s", api.Hint("vcnctl storage list shows them")))})
		case d.Location().On(to.ID), has && x.Active() && x.Kind == model.TransferMove && x.To == to.ID:
			return fsm.Result{}, nil
		case has && x.Active():
			return fsm.Result{}, refuse(api.CodeConflict, "a "+x.Kind+" of "+v.DataName(&d)+" is under way", "try again when that is done")
		}
		move := fsm.DiskMove{Volume: d.ID, To: to.ID, Rate: int64(req.Rate), By: who.Name}
		if d.Of != "" {
			move.Volume, move.Reservation, move.Node = "", d.Of, api.FrontendName
		}
		return c.carryOut(ctx, &plan.DiskMove{DiskMove: move})
	})
	return err
}

// CancelTransfer gives up the active transfer of a data volume. Only operators may give up a move.
func (c *Control) CancelTransfer(ctx context.Context, who caller.Caller, id string) error {
	if err := c.checkVolume(who, caller.ChangeVolume, id); err != nil {
		return err
	}
	v := c.cfg.State.View()
	d, _ := v.DataVolume(id)
	x, ok := v.TransferOf(&d)
	if !ok || !x.Active() {
		return nil
	}
	if x.Kind == model.TransferMove && !who.May(caller.ManageHosts, caller.Site) {
		return refuse(api.CodeForbidden, "only an operator can cancel a move", "")
	}
	if _, err := c.apply(ctx, fsm.TransferCancel{ID: x.ID, By: who.Name}); !errors.Is(err, fsm.ErrNotFound) {
		return problem(err)
	}
	return nil
}

func noRepository() error {
	return refuse(api.CodeConflict, "this site has no repository of backups", "an operator names one in the section backup of each storage host's vcnd.yaml")
}

// BackUpVolume begins a backup, unless one is under way.
func (c *Control) BackUpVolume(ctx context.Context, who caller.Caller, id string) error {
	if err := c.checkVolume(who, caller.ChangeVolume, id); err != nil {
		return err
	}
	if !c.HasRepository() {
		return noRepository()
	}
	_, err := commit(c, request{}, nil, func() (fsm.Result, error) {
		v := c.cfg.State.View()
		d, _ := v.DataVolume(id)
		if x, ok := v.TransferOf(&d); ok && x.Active() && x.Kind == model.TransferBackup {
			return fsm.Result{}, nil
		}
		return c.carryOut(ctx, &plan.NewBackup{Volume: id, By: who.Name})
	})
	return err
}

// Backups lists the backups of a project, or of all that the caller reaches. Only operators see those of other
// installations, and those of an earlier project of the same name.
func (c *Control) Backups(ctx context.Context, who caller.Caller, project string) ([]api.Backup, error) {
	if !c.HasRepository() {
		return nil, noRepository()
	}
	all, err := c.cfg.Backups(ctx, project)
	if err != nil {
		c.cfg.Log.Error("cannot list backups", "err", err)
		return nil, refuse(api.CodeUnavailable, "the repository of backups cannot be read", "the log of vcnd says why")
	}
	v := c.cfg.State.View()
	meta, _ := v.Meta()
	retention, since := plan.NewRetention(v, slices.Clone(all)), map[string]time.Time{}
	all = slices.DeleteFunc(all, func(b api.Backup) bool {
		if _, known := since[b.Project]; !known {
			since[b.Project] = v.ProjectSince(b.Project).Truncate(time.Second)
		}
		return !who.May(caller.ManageHosts, caller.Site) && (!who.Reaches(b.Project) || b.Site != meta.ClusterID || b.Time.Before(since[b.Project]))
	})
	byVolume := map[string]backupsOf{}
	for i, b := range all {
		of, known := byVolume[b.Project+"/"+b.VolumeID]
		if !known || b.VolumeID == "" {
			home := plan.OwnerOfBackup(v, b)
			of = backupsOf{v.BackupOwnership(b.Project, home.Volume), home.Person, v.Purged(b.VolumeID)}
			byVolume[b.Project+"/"+b.VolumeID] = of
		}
		all[i].Expires, all[i].Purged = retention.Expires(b), of.purged
		all[i].Damaged = v.RepositoryCheck().Damage.Hits(b.ID)
		all[i].Person, all[i].Shared, all[i].May = of.person, of.Shared, rights.OnBackup(who, of.Ownership)
	}
	return all, nil
}

// backupsOf is what all backups of one volume have in common.
type backupsOf struct {
	caller.Ownership
	person string // whose personal home it is
	purged bool
}

// source is the volume whose content a request asks for, also through a backup.
type source struct {
	id    string // empty for a blank volume, and if the state does not know the volume
	owner string // of a new volume with that content
}

// findSource returns the source of a request, if the caller may copy it. The planner refuses an unknown name.
func (c *Control) findSource(ctx context.Context, who caller.Caller, req *api.VolumeRequest) (source, error) {
	if req.Backup == "" {
		v := c.cfg.State.View()
		from, ok := plan.VolumeByName(v, req.Project, req.From)
		if !ok {
			return source{owner: who.Owner()}, nil
		}
		return source{from.ID, rights.OwnerOfCopy(who, v.VolumeOwnership(&from))}, rights.CheckCopy(v, who, &from)
	}
	b, err := c.findBackup(ctx, who, req)
	if err != nil {
		return source{}, err
	}
	v := c.cfg.State.View()
	found := source{plan.OwnerOfBackup(v, b).Volume, who.Owner()}
	if b.Project == req.Project { // an operator can restore into another project
		found.owner = rights.OwnerOfCopy(who, v.BackupOwnership(b.Project, found.id))
	}
	return found, rights.CheckBackup(v, who, b, found.id)
}

// findBackup returns the backup that a request names, and gives the request its whole id and its size.
func (c *Control) findBackup(ctx context.Context, who caller.Caller, req *api.VolumeRequest) (none api.Backup, err error) {
	project := req.Project
	if who.May(caller.ManageHosts, caller.Site) {
		project = ""
	}
	all, err := c.Backups(ctx, who, project)
	if err != nil {
		return none, err
	}
	all = slices.DeleteFunc(all, func(b api.Backup) bool { return !strings.HasPrefix(b.ID, req.Backup) })
	switch {
	case len(all) != 1:
		return none, api.Invalid("", []api.FieldError{api.WrongField("backup", req.Backup,
			api.Textf("the id of one backup%s", api.Hint("vcnctl volume backups shows them")))})
	case req.Size != 0 && req.Size < all[0].Size:
		return none, api.Invalid("", []api.FieldError{{Field: "size", Value: req.Size.Short(), Want: "at least " + all[0].Size.Short() + ", which the backup has"}})
	}
	req.Backup, req.Size = all[0].ID, max(req.Size, all[0].Size)
	return all[0], nil
}

// schedules returns the command that sets the schedules that a change names. What a schedule leaves out stays.
func (c *Control) schedules(who caller.Caller, id string, req api.VolumeChange) (cmd fsm.VolumeSchedule, err error) {
	v := c.cfg.State.View()
	d, _ := v.DataVolume(id)
	over := func(field string, s *api.VolumeSchedule, old model.Schedule) *model.Schedule {
		switch {
		case s == nil, s.Inherits() && old.Site:
			return nil
		case s.Inherits():
			return &model.Schedule{}
		case s.Every == api.ScheduleNever:
			return &model.Schedule{Declined: true}
		case s.Every == "" && old.Every == 0:
			err = api.Invalid("", []api.FieldError{{Field: field + ".every", Want: "how often, such as 1d: the volume has no such schedule yet"}})
		}
		return new(fsm.ScheduleOf(s.Schedule().Over(old.Spec())))
	}
	cmd = fsm.VolumeSchedule{ID: id, Snapshots: over("snapshots", req.Snapshots, d.Snapshots), Backups: over("backups", req.Backups, d.Backups), By: who.Name}
	return cmd, err
}

// moveDisks moves the disks of hosts that are drained to other stores of their class.
func (c *Control) moveDisks(ctx context.Context, v *fsm.View) (next Next, err error) {
	for _, h := range v.Hosts() {
		if h.MustBeEmpty() {
			next = Next{Rest: drainEvery, Poll: rehostIdle}
		}
		moves, turns := plan.DrainMoves(v, &h)
		for _, m := range moves {
			if turns <= 0 {
				break
			}
			_, failed := c.carryOut(ctx, &plan.DiskMove{DiskMove: m})
			if _, refused := errors.AsType[*plan.Refusal](failed); failed == nil {
				turns--
			} else if !refused && !plan.Stale(failed) { // the drain says which disks have no room
				err = errors.Join(err, failed)
			}
		}
	}
	return next, err
}
