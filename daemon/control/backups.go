package control

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/homeguard"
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

// backupTask forgets the backups that schedules keep no more, frees their room, checks the repository, and notices
// the backups that it has lost.
type backupTask struct {
	c       *Control
	audited time.Time
	thinned map[string]thinning // by volume
	told    map[string]bool     // surplus backups that have their event, and are not forgotten yet
	forgot  bool                // since the last prune
	pruned  time.Time
}

// thinning is what decides which backups of a volume are surplus.
type thinning struct {
	latest string
	keep   int
}

func (t *backupTask) round(ctx context.Context, v *fsm.View) (Next, error) {
	if due, ok := t.c.dueCheck(v); ok { // in this task, so that none of its forgets and prunes runs beside the check
		return Next{Rest: drainEvery, Poll: drainEvery}, t.check(ctx, v, due)
	}
	volumes, now, next := v.BackedUp(), map[string]thinning{}, Next{Rest: drainEvery, Poll: idleEvery}
	if len(volumes) == 0 || !t.c.HasRepository() || !v.KeepsDeleted() {
		return Next{}, nil
	}
	for _, d := range volumes {
		now[d.ID] = thinning{d.SavedAs, d.Backups.Keep}
	}
	// restic forgets only while nobody else has the repository locked. A restore needs its backup until it is done.
	busy := slices.ContainsFunc(v.Transfers(), func(x model.Transfer) bool { return x.Stage == model.StageSaving || isRestore(x) })
	if !busy && t.owesPrune() {
		return next, t.prune(ctx)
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
	ctx, cancel := context.WithTimeout(ctx, repositoryTimeMax)
	defer cancel()
	all, err := t.c.cfg.Backups(ctx, "")
	if err != nil {
		return next, fmt.Errorf("list backups: %w", err)
	}
	var surplus []string
	for _, d := range volumes {
		note := plan.BackupsOf(v, &d, all)
		if note.Missing != "" && !audits || note.Missing == "" && (busy || len(note.Surplus) == 0) {
			continue
		}
		all := note.Surplus
		note.Surplus = slices.DeleteFunc(slices.Clone(all), func(id string) bool { return t.told[id] })
		if _, err := t.c.apply(ctx, note); err == nil {
			surplus = append(surplus, all...)
		} else if !plan.Stale(err) {
			return next, err
		}
	}
	return next, t.forget(ctx, surplus)
}

func (t *backupTask) forget(ctx context.Context, ids []string) error {
	if len(ids) == 0 {
		return nil
	}
	for _, id := range ids {
		t.told[id] = true
	}
	if err := t.c.cfg.ForgetBackups(ctx, ids); err != nil {
		return fmt.Errorf("forget backups: %w", err)
	}
	clear(t.told)
	t.forgot = true
	return nil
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
	for _, d := range v.BackedUp() {
		if now, _ := c.cfg.State.View().DataVolume(d.ID); plan.BackupsOf(v, &d, all).Missing != "" && now.SavedAs == d.SavedAs {
			volumes = append(volumes, d.ID)
		}
	}
	return volumes, nil
}

// RestoreVolume begins to give a data volume the content of a backup or of a snapshot. A lost one can also start empty.
func (c *Control) RestoreVolume(ctx context.Context, who caller.Caller, id string, req api.VolumeRestore) error {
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
		if err == nil {
			err = homeguard.CheckRestore(c.cfg.State.View(), who, &d, &content)
		}
		if err != nil {
			return fsm.Result{}, err
		}
		a := &plan.Restore{Volume: id, Source: source, Asked: q.Requested, By: who.Name}
		if source.Backup != "" {
			a.BackupOf = content.ID
		}
		if req.Empty || d.Of != "" && d.Lost() {
			return c.carryOut(ctx, (*plan.Refill)(a))
		}
		return c.carryOut(ctx, a)
	})
	return err
}
