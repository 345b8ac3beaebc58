package control

import (
	"context"
	"errors"
	"fmt"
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

// CreateVolume makes a data volume on a storage host with room.
func (c *Control) CreateVolume(ctx context.Context, who caller.Caller, req api.VolumeRequest) (model.DataVolume, error) {
	if req.Project == "" {
		req.Project = who.Project
	}
	errs := req.Validate()
	if req.Project == "" {
		errs = append(errs, api.FieldError{Field: "project", Want: "the project whose volume it is (an operator's token has none of its own)"})
	}
	if len(errs) > 0 {
		return model.DataVolume{}, api.Invalid("", errs)
	}
	person := ""
	if req.Home {
		if err := checkNewHome(who); err != nil {
			return model.DataVolume{}, err
		}
		person = who.Person
	}
	q, done, err := c.begin(ctx, who.Key, req.Project, req)
	if err != nil {
		return model.DataVolume{}, err
	}
	defer done()
	return commit(c, q, c.volumeOfKey, func() (model.DataVolume, error) {
		source, err := c.findSource(ctx, who, &req)
		if err != nil {
			return model.DataVolume{}, err
		}
		a := &plan.NewVolume{Request: req, Owner: source.owner, Person: person, By: who.Name, Asked: q.Requested}
		if req.Backup != "" {
			a.BackupOf = source.id
		}
		if _, err := c.carryOut(ctx, a); err != nil {
			return model.DataVolume{}, err
		}
		if d, ok := c.cfg.State.View().DataVolume(a.ID); ok {
			return d, nil
		}
		return model.DataVolume{}, noVolume(req.Name) // unless an earlier call with this key has made it
	})
}

// volumeOfKey returns the data volume that the same request has made before.
func (c *Control) volumeOfKey(q request) (d model.DataVolume, ok bool, err error) {
	v := c.cfg.State.View()
	id, ok, err := madeBy(v, q)
	if !ok {
		return d, false, err
	}
	if d, ok = v.DataVolume(id); !ok || d.Deleted != nil {
		spent := refuse(api.CodeConflict, "the data volume that this request made is deleted by now", "use a new Idempotency-Key for a new one")
		spent.Kind = api.CauseKeySpent
		return d, false, spent
	}
	return d, true, nil
}

func noVolume(ref string) error {
	return advise(api.CodeNotFound, "there is no data volume "+ref, wording.Listed("volume list"))
}

// ChangeVolume makes a data volume larger, or gives it another expiry or other schedules.
func (c *Control) ChangeVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeChange) error {
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	action := caller.ChangeVolume
	if req.OnlySize() {
		action = caller.EnlargeHome
	}
	if err := c.checkVolume(who, action, id); err != nil {
		return err
	}
	if d, _ := c.cfg.State.View().DataVolume(id); d.Of != "" && req.OnlySize() {
		return c.enlargeClusterHomes(ctx, who, &d, *req.Size)
	}
	if d, _ := c.cfg.State.View().DataVolume(id); req.Size != nil && int64(*req.Size) > d.SizeBytes && d.HasImageBelow() {
		return advise(api.CodeConflict, d.Name+" was the disk of a node, and cannot grow", wording.Run("enlarge a copy of it", "volume clone "+d.Name+" NEW"))
	}
	if req.Backups != nil && req.Backups.Every != api.ScheduleNever && !req.Backups.Inherits() && !c.HasRepository() {
		return noRepository()
	}
	schedules, err := c.schedules(who, id, req)
	if err != nil {
		return err
	}
	if req.Size != nil || req.For != nil || req.Expires != nil {
		if err := c.sizeVolume(ctx, who, id, req); err != nil {
			return err
		}
	}
	if req.Snapshots == nil && req.Backups == nil {
		return nil
	}
	_, err = c.apply(ctx, schedules)
	return problem(err)
}

// enlargeClusterHomes changes the cluster whose own disk the homes are.
func (c *Control) enlargeClusterHomes(ctx context.Context, who caller.Caller, d *model.DataVolume, size api.Quantity) error {
	if had := api.Quantity(d.SizeBytes); size < had {
		return api.Invalid("", []api.FieldError{{Field: "size", Value: size.Short(), Want: "more than " + had.Short() + ": a disk cannot shrink"}})
	}
	ch := api.Change{Home: &size}
	_, err := c.commitAsk(ctx, request{}, &plan.Change{ID: d.Of, Change: ch, Person: who.Person, By: who.Name, Sees: who.Sees})
	if errors.Is(err, plan.ErrNothingToDo) {
		return nil
	}
	return err
}

func (c *Control) sizeVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeChange) error {
	_, err := commit(c, request{}, nil, func() (res fsm.Result, err error) {
		d, ok := c.cfg.State.View().DataVolume(id)
		if !ok || !d.Present() {
			return res, noVolume(id)
		} else if d.Of != "" {
			return res, advise(api.CodeConflict, "the homes of a cluster have its size and its end",
				api.Remedy{Text: "change them with vcnctl change --home or --keep-homes-as", Action: "change them", Command: "change"})
		}
		r, _ := c.cfg.State.View().Reservation(d.Reservation)
		if req.Size != nil && slices.ContainsFunc(r.Mounts(), func(m api.VolumeMount) bool { return m.Name == d.Name && m.ReadOnly }) {
			return res, refuse(api.CodeConflict, "cluster "+r.Name+" has "+d.Name+" read-only, so its file system cannot grow", "resize it when that cluster has given it back")
		}
		cmd, err := plan.ChangeVolume(c.cfg.State.View(), d, req, who.Name, c.now())
		if err != nil {
			return res, err
		}
		if res, err = c.apply(ctx, cmd); errors.Is(err, fsm.ErrNoCapacity) {
			err = noRoom(c.cfg.State.View(), d, c.planner.VolumeSizeMax(d, cmd.Expires, c.now()), err)
		}
		if errors.Is(err, fsm.ErrLimit) { // nothing was planned, so another try would be refused too
			err = c.problem(err)
		}
		return res, err
	})
	return err
}

// noRoom says how large a data volume can become on its host.
func noRoom(v *fsm.View, d model.DataVolume, most int64, err error) error {
	h, _ := v.Host(d.Location().Server())
	p := refuse(api.CodeNoFit, "the host of "+d.Name+" has no room for that", "ask for less, or for an earlier expiry: the storage is promised to others")
	p.Reasons = []string{fmt.Sprintf("host %s has room for %s of it in all that time", h.Name, api.Quantity(max(most, 0)).Short())}
	return &causedProblem{p, err}
}

// volumeNamed says which reservations name a data volume that was to be deleted.
func (c *Control) volumeNamed(who caller.Caller, id string, err error) error {
	v := c.cfg.State.View()
	d, _ := v.DataVolume(id)
	if to, ok := v.DataCopy(d); ok {
		return &causedProblem{refuse(api.CodeConflict, "the data volume "+d.Name+" is being copied to "+to.Name, "try again when that one is ready"), err}
	}
	users := v.DataUsers(d)
	p := advise(api.CodeConflict, "reservations name the data volume "+d.Name, waysToFree(v, who, &d, users)...)
	for _, r := range users {
		p.Reasons = append(p.Reasons, fmt.Sprintf("%s is %s, from %s to %s", r.Name, r.State, r.Start.Format(time.RFC3339), r.End.Format(time.RFC3339)))
	}
	return &causedProblem{p, err}
}

// waysToFreeMax bounds the advice for a volume that a long series has.
const waysToFreeMax = 4

// waysToFree returns the steps by which a caller who controls a data volume gets it out of the reservations that have it.
func waysToFree(v *fsm.View, who caller.Caller, d *model.DataVolume, users []model.Reservation) (steps []api.Remedy) {
	for _, r := range users {
		mount, _ := r.MountOf(d)
		hasNotBegun := !r.Kept && (r.State == api.StateBooked || r.State == api.StateWaitlisted)
		needsSharing := !v.AsOwner(r.Project, v.OwnershipOf(&r).Owner).Controls(v.VolumeOwnership(d))
		var step api.Remedy
		switch {
		case r.State == api.StateEnding:
			continue
		case rights.OnCluster(v, who, &r).Release:
			step = wording.Do("release " + r.Name + " first")
		case hasNotBegun && needsSharing && d.SnapshotOf() == "":
			step = wording.Run("make the volume private, which takes it out of other members' bookings or cancels them", "volume unshare "+d.Name)
		case mount.Mount != api.HomeMount && !r.IsFileAccess():
			step = wording.Run("take the volume out of "+r.Name, "change "+r.Name+" --remove-volume "+d.Name)
		default:
			step = wording.Do("ask the owner of " + r.Name + " or a manager to release it")
		}
		if len(steps) < waysToFreeMax && !slices.ContainsFunc(steps, func(s api.Remedy) bool { return s.Text == step.Text }) {
			steps = append(steps, step)
		}
	}
	if len(steps) == 0 {
		return []api.Remedy{wording.Do("try again when they have ended")}
	}
	return steps
}
