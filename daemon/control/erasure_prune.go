package control

import (
	"context"
	"errors"
	"slices"

	"vcn/fsm"
	"vcn/internal/pause"
)

// ErrNoPrune is the error of Config.PruneBackupsFully if the operator prunes the repository.
var ErrNoPrune = errors.New("vcn may not prune the repository")

var errPruning = errors.New("the repository is being pruned")

// pruneFully removes all data of forgotten backups, and ends the pending prunes of some erased volumes. It returns
// errPruning if another call is at work. recorded says that the state had these pending prunes. If another call has
// ended them all meanwhile, there is nothing to do.
func (c *Control) pruneFully(ctx context.Context, volumes []string, recorded bool) error {
	if c.cfg.PruneBackupsFully == nil {
		return ErrNoPrune
	}
	if !c.pruningFully.TryLock() {
		return errPruning
	}
	defer c.pruningFully.Unlock()
	v := c.cfg.State.View()
	isPending := func(volume string) bool {
		_, pending := v.PendingPrune(volume)
		return pending
	}
	if recorded && !slices.ContainsFunc(volumes, isPending) {
		return nil
	}
	if err := c.runPrune(ctx, c.cfg.PruneBackupsFully); err != nil {
		c.cfg.Log.Error("cannot prune the backups of an erased volume", "err", err)
		return err
	}
	c.pruneFailure.Store(nil)
	if !v.Uses(fsm.CopyRetention) {
		return nil
	}
	_, err := c.apply(ctx, fsm.PruneDone{Volumes: volumes, Began: v.Index()})
	return err
}

// askForPrune records in the state that the volume needs a full prune. forgets is a backup that is about to be
// forgotten, or "". While hosts of release 0.6 are alive, the state cannot record it.
func (e *eraser) askForPrune(ctx context.Context, forgets string) error {
	if !e.c.cfg.State.View().Uses(fsm.CopyRetention) {
		return nil
	}
	_, err := e.c.apply(ctx, fsm.PruneAsk{Volume: e.ID, Name: e.Name, Project: e.Project, Forgets: forgets})
	if err != nil {
		e.c.cfg.Log.Error("cannot record that an erased volume needs a prune", "volume", e.ID, "err", err)
	}
	return err
}

// requirePrune notes that the repository has data of the volume that no backup names.
func (e *eraser) requirePrune(ctx context.Context) {
	e.pruning, e.unpruned = true, true
	_ = e.askForPrune(ctx, "") // this erasure prunes in any case, and its report says whether that has succeeded
}

// hasPendingPrune reports whether the state records a prune for the volume.
func (e *eraser) hasPendingPrune() bool {
	p, pending := e.c.cfg.State.View().PendingPrune(e.ID)
	return pending && p.Project == e.Project
}

// awaitPrune prunes the repository if the volume needs that, and reports whether its data was freed. The prune
// continues after ctx has ended.
func (e *eraser) awaitPrune(ctx context.Context) bool {
	recorded := e.hasPendingPrune()
	if recorded {
		e.pruning, e.unpruned = true, true
	}
	if !e.unpruned || e.unlisted || e.refused {
		return false
	}
	for {
		result := make(chan error, 1)
		go func() { result <- e.c.pruneFully(context.WithoutCancel(ctx), []string{e.ID}, recorded) }()
		select {
		case e.pruneErr = <-result:
		case <-ctx.Done():
			e.pruneErr = errPruning
		}
		if !errors.Is(e.pruneErr, errPruning) || !pause.For(ctx, erasurePollEvery) {
			e.unpruned = e.pruneErr != nil
			return !e.unpruned
		}
		if recorded && !e.hasPendingPrune() { // the other prune was for this volume
			e.unpruned = false
			return true
		}
	}
}

// pruneLeft says why the repository still has data of forgotten backups, or returns "".
func (e *eraser) pruneLeft() string {
	switch {
	case len(e.backups) > 0:
		return "the repository is pruned once the backups are forgotten"
	case !e.unpruned:
		return ""
	case e.mayStillSave(e.c.cfg.State.View()):
		return "the repository is pruned once the backup has stopped"
	case errors.Is(e.pruneErr, errPruning):
		return "the repository is still being pruned"
	case errors.Is(e.pruneErr, errRestoreFirst):
		return "the repository is not pruned while a backup is being restored"
	case errors.Is(e.pruneErr, ErrNoPrune):
		return "vcn may not prune this repository: an operator runs restic prune --max-unused 0"
	}
	return "the repository was not pruned; the log of vcnd says why"
}
