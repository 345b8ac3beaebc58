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
	"vcn/internal/limit"
	"vcn/internal/pause"
)

const (
	// erasureTimeMax bounds how long an erasure waits in all. A forwarded request must be answered within 90 s.
	erasureTimeMax = 70 * time.Second
	// erasureHostsWait is how long hosts get, each time, to stop a backup or to remove a disk.
	erasureHostsWait = 15 * time.Second
	erasurePollEvery = 200 * time.Millisecond
)

// eraser erases one volume. It deletes only by commands that people could ask for one by one.
type eraser struct {
	*plan.Erasure
	c   *Control
	who caller.Caller

	backups  []api.Backup // those that the repository had when it was last listed
	seen     []api.Backup // all that it had at any time
	unlisted bool         // the last list has failed
	refused  bool         // the repository has refused to forget
	pruning  bool         // a prune was due
	unpruned bool         // that prune has not succeeded yet
	pruneErr error        // of this erasure's last prune
	stopped  []string     // ids of the backups that were under way
}

// PlanErasure says what EraseVolume would remove. ref is a name or an id.
func (c *Control) PlanErasure(ctx context.Context, who caller.Caller, ref, project string) (api.Erasure, error) {
	ctx, cancel := context.WithTimeout(ctx, erasureTimeMax)
	defer cancel()
	e, err := c.newEraser(ctx, who, ref, project)
	if err != nil {
		return api.Erasure{}, err
	}
	return e.preview(), nil
}

// EraseVolume removes a volume with its snapshots and backups, and says what is left. It takes only an id, because a
// repeated request with a name would hit the next volume of that name. It goes on if the caller hangs up.
func (c *Control) EraseVolume(ctx context.Context, who caller.Caller, id, project string) (api.Erasure, error) {
	ctx = context.WithoutCancel(ctx)
	waiting, cancel := context.WithTimeout(ctx, erasureTimeMax)
	defer cancel()
	e, err := c.newEraser(waiting, who, id, project)
	if err != nil {
		return api.Erasure{}, err
	} else if e.ID != id {
		return api.Erasure{}, api.Invalid("", []api.FieldError{{Field: "id", Value: id, Want: "the id of the volume, which a dry run tells: " + e.ID}})
	}
	e.removeDisks(ctx)
	e.awaitHosts(waiting)
	e.forgetBackups(waiting)
	e.removeDisks(ctx) // those that led to backups
	if e.needsPrune() {
		e.requirePrune(ctx)
	}
	if e.awaitPrune(waiting) {
		e.listBackups(waiting) // the prune had the repository for itself, so no earlier backup can still arrive
	}
	e.awaitHosts(waiting)
	if e.mayStillSave(c.cfg.State.View()) {
		e.requirePrune(ctx)
	}
	return e.report(), nil
}

// newEraser finds the one volume that ref can mean, and checks that it may go.
func (c *Control) newEraser(ctx context.Context, who caller.Caller, ref, project string) (*eraser, error) {
	backups, unlisted := c.siteBackups(ctx, who, project)
	v := c.cfg.State.View()
	found := plan.Subjects(v, backups, ref)
	for _, p := range v.PendingPrunes() {
		named := p.Volume != "" && (p.Volume == ref || p.Name == ref)
		if named && !slices.ContainsFunc(found, func(s plan.Subject) bool { return s.ID == p.Volume }) {
			found = append(found, plan.Subject{ID: p.Volume, Name: p.Name, Project: p.Project})
		}
	}
	found = slices.DeleteFunc(found, func(s plan.Subject) bool { return !who.Reaches(s.Project) || project != "" && s.Project != project })
	switch {
	case len(found) == 0 && unlisted != nil:
		return nil, unlisted
	case len(found) == 0:
		return nil, advise(api.CodeNotFound, "there is no volume "+ref+", and no snapshot or backup of one", wording.Listed("volume backups"))
	case len(found) > 1:
		return nil, severalSubjects(v, ref, found)
	case v.KeepsBack():
		return nil, advise(api.CodeConflict, "nothing is erased while the control state is being restored",
			api.Step("try again when the restore has ended%s", api.Hint("vcnctl doctor")))
	}
	e := &eraser{Erasure: plan.NewErasure(v, found[0]), c: c, who: who}
	if err := rights.Check(v, who, caller.EraseVolume, e.Name, v.BackupOwnership(e.Project, e.ID)); err != nil {
		return nil, err
	}
	for _, d := range e.Records {
		if err := rights.CheckVolume(v, who, caller.EraseVolume, &d); err != nil && !d.IsSnapshot() { // these snapshots follow their volume
			return nil, err
		}
	}
	switch d, _ := v.DataVolume(found[0].ID); {
	case d.Project != found[0].Project: // it is gone, or another project has adopted it
	case d.Of != "":
		return nil, refuse(api.CodeConflict, "the homes "+found[0].Name+" belong to a cluster that has not ended", "release it first")
	case len(v.DataUsers(d)) > 0:
		return nil, c.volumeNamed(who, d.ID, fsm.ErrVolumeBooked)
	}
	e.noteBackups(backups, unlisted)
	return e, nil
}

func severalSubjects(v *fsm.View, ref string, found []plan.Subject) error {
	p := refuse(api.CodeConflict, "several volumes have or had the name "+ref, "nothing was changed; give the id of one")
	for _, s := range found {
		state := "gone, but for snapshots or backups"
		if d, ok := v.DataVolume(s.ID); ok && d.Present() {
			state = "not deleted, made " + d.Created.Format(time.RFC3339)
		} else if ok {
			state = "deleted, made " + d.Created.Format(time.RFC3339)
		}
		p.Reasons = append(p.Reasons, fmt.Sprintf("%s of project %s: %s", s.ID, s.Project, state))
	}
	return p
}

// siteBackups returns the backups that this site has made, and that the caller reaches.
func (c *Control) siteBackups(ctx context.Context, who caller.Caller, project string) ([]api.Backup, error) {
	if !c.HasRepository() {
		return nil, nil
	}
	all, err := c.Backups(ctx, who, fsm.ProjectName(project))
	meta, _ := c.cfg.State.View().Meta()
	return slices.DeleteFunc(all, func(b api.Backup) bool { return b.Site != meta.ClusterID }), err
}

func (e *eraser) listBackups(ctx context.Context) {
	e.noteBackups(e.c.siteBackups(ctx, e.who, e.Project))
}

func (e *eraser) noteBackups(all []api.Backup, err error) {
	if e.unlisted = err != nil || !e.c.HasRepository() && e.wasBackedUp(); e.unlisted {
		return
	}
	e.backups = e.Backups(e.c.cfg.State.View(), all)
	for _, b := range e.backups {
		if !hasBackup(e.seen, b.ID) {
			e.seen = append(e.seen, b)
		}
	}
}

func hasBackup(all []api.Backup, id string) bool {
	return slices.ContainsFunc(all, func(b api.Backup) bool { return b.ID == id })
}

// wasBackedUp reports whether the state knows of a backup, also of one that somebody else has forgotten.
func (e *eraser) wasBackedUp() bool {
	return slices.ContainsFunc(e.Records, func(d model.DataVolume) bool { return d.SavedAs != "" || d.BackupMissing != "" })
}

// removeDisks purges the records that lead to nothing that is left, and cancels the copies that are under way.
// It purges first, because a schedule would begin a cancelled copy again. The report names what has failed.
func (e *eraser) removeDisks(ctx context.Context) {
	v := e.c.cfg.State.View()
	e.Update(v)
	needed := e.neededRecords(v)
	for _, d := range slices.Backward(e.Records) {
		cmd := fsm.VolumeDelete{ID: d.ID, By: e.who.Name, Purge: true}
		now, there := v.DataVolume(d.ID)
		if e.IsSnapshot(&d) {
			cmd.Modified = now.Modified // it must still be a snapshot
		}
		if there && now.GoneIndex == 0 && !needed[d.ID] && usedBy(v, d.ID) == "" {
			e.commit(ctx, cmd)
		}
	}
	for _, x := range e.Transfers(e.c.cfg.State.View(), e.seen) {
		if x.Kind == model.TransferBackup && v.BackupRemains(&x) && !slices.Contains(e.stopped, x.ID) {
			e.stopped = append(e.stopped, x.ID)
		}
		if x.Active() {
			e.commit(ctx, fsm.TransferCancel{ID: x.ID, By: e.who.Name})
		}
	}
}

func (e *eraser) commit(ctx context.Context, cmd fsm.Command) {
	if _, err := e.c.apply(ctx, cmd); err != nil && !errors.Is(err, fsm.ErrNotFound) {
		e.c.cfg.Log.Warn("cannot erase a part of a volume", "volume", e.ID, "command", fmt.Sprintf("%T", cmd), "err", err)
	}
}

func (e *eraser) neededRecords(v *fsm.View) map[string]bool {
	return e.Needed(v, e.backups, e.unlisted, func(d *model.DataVolume) bool { return usedBy(v, d.ID) != "" || storeAway(v, d.ID) != "" })
}

// awaitHosts waits for a while until living hosts have stopped the backups and removed the disks.
func (e *eraser) awaitHosts(ctx context.Context) {
	defer limit.Yield(ctx)()
	ctx, cancel := context.WithTimeout(ctx, erasureHostsWait)
	defer cancel()
	for e.hostsWork(e.c.cfg.State.View()) && pause.For(ctx, erasurePollEvery) {
	}
}

// mayStillSave reports whether a host has yet to confirm that it has stopped a backup.
func (e *eraser) mayStillSave(v *fsm.View) bool {
	return slices.ContainsFunc(e.stopped, func(id string) bool {
		x, ok := v.Transfer(id)
		return ok && v.BackupRemains(&x)
	})
}

func (e *eraser) hostsWork(v *fsm.View) bool {
	for _, id := range e.stopped {
		if x, ok := v.Transfer(id); ok && v.BackupRemains(&x) && isAlive(v, x.To) {
			return true
		}
	}
	return slices.ContainsFunc(e.Records, func(was model.DataVolume) bool {
		d, ok := v.DataVolume(was.ID)
		return ok && isPurged(&d) && storeAway(v, d.ID) == ""
	})
}

// forgetBackups lists the repository anew, because a backup may have arrived before it was cancelled.
func (e *eraser) forgetBackups(ctx context.Context) {
	defer limit.Yield(ctx)()
	if e.unlisted {
		return // a second try would take as long
	}
	if e.listBackups(ctx); e.unlisted || len(e.backups) == 0 {
		return
	}
	var ids []string
	for _, b := range e.backups {
		ids = append(ids, b.ID)
	}
	err := e.askForPrune(ctx, ids[0])
	if err == nil {
		err = e.c.cfg.ForgetBackups(ctx, ids)
	}
	if err != nil {
		e.c.cfg.Log.Error("cannot forget the backups of a volume that is erased", "volume", e.ID, "err", err)
		e.refused = true
		e.listBackups(ctx) // some may be gone
		return
	}
	e.backups = nil
}

// needsPrune reports whether the repository may have data of the volume that no backup names. That is possible even if
// the volume has never had a backup: a failed or cancelled one leaves data, and the state keeps no lasting record of it.
func (e *eraser) needsPrune() bool {
	if len(e.stopped) > 0 {
		return true // no list shows what it has sent
	}
	if e.unlisted || len(e.backups) > 0 || !e.c.HasRepository() {
		return false
	}
	return len(e.seen) > 0 || len(e.Records) > 0
}
