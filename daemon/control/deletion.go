package control

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/daemon/plan"
	"vcn/daemon/rights"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// DeleteVolume deletes a data volume that no reservation names.
func (c *Control) DeleteVolume(ctx context.Context, who caller.Caller, id string) error {
	return c.deleteVolume(ctx, who, fsm.VolumeDelete{ID: id, By: who.Name})
}

// PurgeVolume does so for good. It also takes a volume that is deleted already.
func (c *Control) PurgeVolume(ctx context.Context, who caller.Caller, id string) error {
	return c.deleteVolume(ctx, who, fsm.VolumeDelete{ID: id, By: who.Name, Purge: true})
}

func (c *Control) deleteVolume(ctx context.Context, who caller.Caller, cmd fsm.VolumeDelete) error {
	if err := c.checkVolume(who, caller.DeleteVolume, cmd.ID); err != nil {
		return err
	}
	_, err := c.apply(ctx, cmd)
	switch {
	case errors.Is(err, fsm.ErrNotFound):
		return noVolume(cmd.ID)
	case errors.Is(err, fsm.ErrVolumeBooked):
		return c.volumeNamed(who, cmd.ID, err)
	}
	return problem(err)
}

// ReleaseAndPurge ends a reservation, so that its homes cannot be taken back.
func (c *Control) ReleaseAndPurge(ctx context.Context, who caller.Caller, id string) (*model.Reservation, error) {
	v := c.cfg.State.View()
	r, _ := v.Reservation(id)
	if err := cmp.Or(c.checkCluster(who, caller.Release, id), rights.CheckPurge(v, who, &r)); err != nil {
		return nil, err
	}
	res, err := c.apply(ctx, fsm.ReservationRelease{ID: id, By: who.Name, Purge: true})
	return c.answer(id, res, err)
}

// UndeleteVolume takes a deleted volume back. To do it again changes nothing.
func (c *Control) UndeleteVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeUndelete) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	if err := c.checkVolume(who, caller.ChangeVolume, id); err != nil {
		return err
	}
	_, err := commit(c, request{}, nil, func() (fsm.Result, error) {
		d, ok := c.cfg.State.View().DataVolume(id)
		name := cmp.Or(req.Name, api.OwnName(d.Name))
		switch {
		case ok && d.Named() && d.Name == name:
			return fsm.Result{}, nil
		case ok && d.Named():
			return fsm.Result{}, refuse(api.CodeConflict, "the volume is not deleted; its name is "+d.Name, "")
		}
		res, err := c.carryOut(ctx, &plan.Undelete{ID: id, Name: name, By: who.Name})
		if limit, ok := errors.AsType[*fsm.LimitError](err); ok {
			return res, plan.UndeleteRefusal(limit)
		}
		return res, err
	})
	return err
}

func noUnknownVolume(id string) error {
	return advise(api.CodeNotFound, "that store has no unknown volume "+id, wording.Listed("volume list --unknown"))
}

// AdoptVolume makes an unknown volume a data volume. To do it again changes nothing.
func (c *Control) AdoptVolume(ctx context.Context, who caller.Caller, host, id string, req api.VolumeAdopt) error {
	v := c.cfg.State.View()
	unknown := v.UnknownVolumes()
	i := slices.IndexFunc(unknown, func(o fsm.HostObject) bool { return o.Host == host && o.ID == id })
	switch d, known := v.DataVolume(id); {
	case known && d.Named() && d.Location().On(host) && cmp.Or(req.Name, d.Name) == d.Name && cmp.Or(req.Project, d.Project) == d.Project:
		return nil
	case i < 0:
		return noUnknownVolume(id)
	case known:
		return advise(api.CodeConflict, "the volume "+v.DataName(&d)+" on another store has the same id",
			api.Step("make a snapshot of that one, and delete it for good%s", api.Hint("--purge")), wording.Do("then adopt this one"))
	}
	label := unknown[i].Label
	req = api.VolumeAdopt{Name: cmp.Or(req.Name, api.OwnName(label.Name)), Project: cmp.Or(req.Project, label.Project)}
	errs := req.Validate()
	for _, f := range [][2]string{{"name", req.Name}, {"project", req.Project}} {
		if f[1] == "" {
			errs = append(errs, api.FieldError{Field: f[0], Want: "a " + f[0] + ", because its store has noted none"})
		}
	}
	if len(errs) > 0 {
		return api.Invalid("", errs)
	}
	if err := plan.VolumeNameFree(v, req.Project, req.Name); err != nil {
		return problem(err)
	}
	_, err := c.apply(ctx, fsm.VolumeAdopt{Host: host, ID: id, Name: req.Name, Project: req.Project, Owner: who.Owner(), By: who.Name})
	if errors.Is(err, fsm.ErrVolumeBooked) {
		return advise(api.CodeConflict, "a frontend that the state does not know runs on that host, and may write to the volume",
			wording.Run("let the doctor remove that node, which leaves the volume", "doctor --fix"))
	} else if errors.Is(err, fsm.ErrExists) {
		return advise(api.CodeConflict, "another volume has just got this id or name", wording.RunAside("check the list of volumes, and try again", "volume list"))
	}
	return c.problem(err)
}

// DiscardVolume has an unknown volume removed.
func (c *Control) DiscardVolume(ctx context.Context, who caller.Caller, host, id string) error {
	_, err := c.apply(ctx, fsm.VolumeDiscard{Host: host, ID: id, By: who.Name})
	if errors.Is(err, fsm.ErrNotFound) {
		return noUnknownVolume(id)
	}
	return c.problem(err)
}

// remeasureTime is how long a store gets to measure its room after a volume is gone.
const remeasureTime = 45 * time.Second

// purgeTask removes the site's copies from stores that lack disk space, and deleted volumes that have waited too long for a copy.
type purgeTask struct {
	c    *Control
	last map[string]purged // by store
}

// purged is the volume that a store has lost last, and when it was last seen there.
type purged struct {
	id   string
	seen time.Time
}

func (t *purgeTask) round(ctx context.Context, v *fsm.View) (next Next, err error) {
	now := t.c.now()
	measured := func(host string) bool {
		last := t.last[host]
		if d, there := v.DataVolume(last.id); there && d.GoneIndex != 0 {
			last.seen = now
			t.last[host] = last
		}
		return now.Sub(last.seen) >= remeasureTime
	}
	if v.KeepsBack() { // hosts would remove nothing
		return Next{}, nil
	}
	for _, cmd := range plan.Purges(v, now, measured) {
		d, _ := v.DataVolume(cmd.ID)
		t.last[d.Location().Server()] = purged{d.ID, now}
		if _, failed := t.c.apply(ctx, cmd); !plan.Stale(failed) && !errors.Is(failed, fsm.ErrNotFound) {
			err = errors.Join(err, failed)
		}
	}
	for _, cmd := range plan.BackupsInTheWay(v) {
		if _, failed := t.c.apply(ctx, cmd); !errors.Is(failed, fsm.ErrNotFound) {
			err = errors.Join(err, failed)
		}
	}
	if mayPurge(v) {
		next = Next{Rest: drainEvery, Poll: idleEvery}
	}
	return next, err
}

func (*purgeTask) wakes(v *fsm.View, last lastRound) time.Duration {
	return nowIf(v.Index() != last.index && mayPurge(v))
}

func mayPurge(v *fsm.View) bool {
	m, _ := v.Meta()
	return v.HasDeleted() || v.HasSpareSnapshots() || m.Policy.HasSchedules()
}
