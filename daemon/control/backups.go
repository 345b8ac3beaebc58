package control

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/plan"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// auditEvery is how often the repository is compared with the state, and repositoryTimeMax how long that may take.
	auditEvery        = 15 * time.Minute
	repositoryTimeMax = 10 * time.Minute
)

// backupTask forgets expired backups, prunes and checks the repository, and notices the backups that it has lost.
type backupTask struct {
	c       *Control
	audited time.Time
	thinned map[string]thinning // by volume
	told    map[string]bool     // expired backups that have their event, and are not forgotten yet
	// forgotten has the backups that pending prunes name, and that the repository is known to lack.
	forgotten map[string]bool
	// pruned and prunedFully are when the last such prune of this task ended, with or without success.
	pruned, prunedFully time.Time
}

// thinning is what makes backups of a volume expire between two audits.
type thinning struct {
	latest string
	keep   int
}

func (t *backupTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	if due, ok := t.c.dueCheck(v); ok { // in this task, so that none of its forgets and prunes runs beside the check
		return Next{Rest: drainEvery, Poll: drainEvery}, t.check(ctx, v, due)
	}
	volumes, next := v.BackedUp(), Next{Rest: drainEvery, Poll: idleEvery}
	switch {
	case len(volumes)+len(v.GoneVolumes())+len(v.PendingPrunes()) == 0:
		return Next{}, nil
	case !t.c.HasRepository():
		return Next{}, t.forgetRecords(ctx, plan.NewRetention(v, nil).ObsoleteRecords(t.c.now(), false))
	}
	// restic forgets only while nobody else has the repository locked. A restore needs its backup until it is done.
	busy := slices.ContainsFunc(v.Transfers(), func(x model.Transfer) bool { return x.Stage == model.StageSaving || isRestore(x) })
	if !busy {
		if tried, err := t.pruneIfDue(ctx, v); tried {
			return next, err
		}
	}
	now := map[string]thinning{}
	for _, d := range volumes {
		now[d.ID] = thinning{d.SavedAs, d.Backups.Keep}
	}
	audits := t.c.now().Sub(t.audited) >= auditEvery
	if !audits && (busy || maps.Equal(now, t.thinned)) {
		return next, nil
	}
	if audits {
		t.audited = t.c.now()
	}
	if !busy {
		t.thinned = now // the next audit repeats what fails
	}
	return next, t.compare(ctx, v, audits, busy)
}

// compare lists the repository. An audit reports the backups that are missing. Expired ones are forgotten unless
// the repository is busy.
func (t *backupTask) compare(ctx context.Context, v *fsm.View, audits, busy bool) error {
	ctx, cancel := context.WithTimeout(ctx, repositoryTimeMax)
	defer cancel()
	all, err := t.c.cfg.Backups(ctx, "")
	if err != nil {
		return fmt.Errorf("list backups: %w", err)
	}
	t.noteForgotten(v, all)
	retention, now := plan.NewRetention(v, all), t.c.now()
	var expired []string
	announce := func(cmd fsm.Command, ids []string) {
		if _, failed := t.c.apply(ctx, cmd); failed == nil {
			expired = append(expired, ids...)
		} else if !plan.Stale(failed) {
			err = errors.Join(err, failed)
		}
	}
	for _, d := range v.BackedUp() {
		note := retention.Note(&d, now)
		if ids := note.Surplus; note.Missing != "" && audits || len(ids) > 0 && !busy {
			note.Surplus = t.untold(ids)
			announce(note, ids)
		}
	}
	if busy {
		return err
	}
	for _, cmd := range retention.ExpiredOfGone(now) {
		ids := cmd.Backups
		cmd.Backups = t.untold(ids)
		announce(cmd, ids)
	}
	return errors.Join(err, t.forget(ctx, v, expired), t.forgetRecords(ctx, retention.ObsoleteRecords(now, true)))
}

// untold returns those backups whose deletion has no event yet.
func (t *backupTask) untold(ids []string) []string {
	return slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return t.told[id] })
}

func (t *backupTask) forget(ctx context.Context, v *fsm.View, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	for _, id := range ids {
		t.told[id] = true
	}
	if err := t.askForPrune(ctx, v, ids); err != nil {
		return err
	}
	if err := t.c.cfg.ForgetBackups(ctx, ids); err != nil {
		return fmt.Errorf("forget backups: %w", err)
	}
	clear(t.told)
	for _, id := range ids {
		t.forgotten[id] = true
	}
	return nil
}

// forgetRecords deletes the records of some gone volumes.
func (t *backupTask) forgetRecords(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	_, err := t.c.apply(ctx, fsm.GoneVolumesForget{IDs: ids})
	return err
}

func (*backupTask) wakes(v *fsm.View, last lastRound) time.Duration {
	return nowIf(v.Index() != last.index && (v.HasSchedules() || !v.RepositoryCheck().Asked.IsZero()))
}

// HasRepository reports whether any store can make backups.
func (c *Control) HasRepository() bool {
	return c.cfg.Backups != nil && plan.MakesBackups(c.cfg.State.View())
}

// MissingBackups returns the data volumes whose latest backup the repository lacks now.
func (c *Control) MissingBackups(ctx context.Context) (volumes []string, err error) {
	v := c.cfg.State.View()
	if !c.HasRepository() {
		return nil, nil
	}
	all, err := c.cfg.Backups(ctx, "")
	if err != nil {
		return nil, err
	}
	retention := plan.NewRetention(v, all)
	for _, d := range v.BackedUp() {
		if now, _ := c.cfg.State.View().DataVolume(d.ID); retention.Note(&d, c.now()).Missing != "" && now.SavedAs == d.SavedAs {
			volumes = append(volumes, d.ID)
		}
	}
	return volumes, nil
}

// RestoreVolume begins to give a data volume the content of a backup or of a snapshot. A lost one can also start empty.
func (c *Control) RestoreVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeRestore) error {
	if err := c.checkVolume(who, caller.ChangeVolume, id); err != nil {
		return err
	}
	if errs := req.Validate(); len(errs) > 0 {
		return api.Invalid("", errs)
	}
	d, _ := c.cfg.State.View().DataVolume(id)
	source := api.VolumeRequest{Name: d.Name, Project: d.Project, From: req.From, Backup: req.Backup, Storage: req.Storage}
	q, done, err := c.begin(ctx, who.Key, d.Project, source)
	if err != nil {
		return err
	}
	defer done()
	begun := func(q request) (fsm.Result, bool, error) {
		_, ok, err := madeBy(c.cfg.State.View(), q)
		return fsm.Result{}, ok, err
	}
	_, err = commit(c, q, begun, func() (fsm.Result, error) {
		content, err := c.findSource(ctx, who, &source)
		if err != nil {
			return fsm.Result{}, err
		}
		a := &plan.Restore{Volume: id, Source: source, Asked: q.Requested, By: who.Name}
		if source.Backup != "" {
			a.BackupOf = content.id
		}
		if req.Empty || d.Of != "" && d.Lost() {
			return c.carryOut(ctx, (*plan.Refill)(a))
		}
		return c.carryOut(ctx, a)
	})
	return err
}
