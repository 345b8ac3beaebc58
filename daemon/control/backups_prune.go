package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/pause"
)

const (
	// pruneRest is the least time between two prunes. Each reads the whole index of the repository.
	pruneRest = 6 * time.Hour
	// pruneTimeMax bounds how long backups wait for a prune.
	pruneTimeMax = time.Hour
	// erasurePruneAfter is how long the task leaves a prune to the erasure that has asked for it.
	erasurePruneAfter = 5 * time.Minute
	// erasurePruneRest is the pause after a failure of a full prune.
	erasurePruneRest = time.Hour
	// operatorPruneWait is how long an erasure is reported as unfinished if only the operator may prune. vcn cannot
	// tell when that was done.
	operatorPruneWait = 30 * 24 * time.Hour
)

func isRestore(x model.Transfer) bool { return x.Backup != "" && x.Active() }

// askForPrune records that the repository will need a prune, before some expired backups are forgotten.
func (t *backupTask) askForPrune(ctx context.Context, v *fsm.View, ids []string) error {
	if t.c.cfg.PruneBackups == nil || !v.Uses(fsm.CopyRetention) {
		return nil
	}
	if p, pending := v.PendingPrune(""); pending && (t.forgotten[p.Forgets] || slices.Contains(ids, p.Forgets)) {
		return nil
	}
	_, err := t.c.apply(ctx, fsm.PruneAsk{Forgets: ids[0]})
	return err
}

// noteForgotten finds the pending prunes whose forget has succeeded. The others are not due: with a key that may not
// delete, a prune would add repacked data and free nothing.
func (t *backupTask) noteForgotten(v *fsm.View, all []api.Backup) {
	clear(t.forgotten)
	for _, p := range v.PendingPrunes() {
		t.forgotten[p.Forgets] = !hasBackup(all, p.Forgets)
	}
}

// pruneIfDue runs a pending prune, and reports whether it has tried one.
func (t *backupTask) pruneIfDue(ctx context.Context, v *fsm.View) (tried bool, err error) {
	now := t.c.now()
	var erased []string
	for _, p := range v.PendingPrunes() {
		if p.Volume != "" && t.forgotten[p.Forgets] && now.Sub(p.Asked) >= erasurePruneAfter {
			erased = append(erased, p.Volume)
		}
	}
	if len(erased) > 0 && now.Sub(t.prunedFully) >= erasurePruneRest {
		return true, t.pruneErased(ctx, v, erased)
	}
	p, pending := v.PendingPrune("")
	if !pending || !t.forgotten[p.Forgets] || t.c.cfg.PruneBackups == nil || now.Sub(t.pruned) < pruneRest {
		return false, nil
	}
	err = t.c.runPrune(ctx, t.c.cfg.PruneBackups)
	if err = t.noteResult(ctx, err, &t.pruned); err != nil {
		return true, ignoreInterruption(ctx, err)
	}
	_, err = t.c.apply(ctx, fsm.PruneDone{Volumes: []string{""}, Began: v.Index()})
	return true, err
}

// pruneErased repeats the full prune that erasures have not finished.
func (t *backupTask) pruneErased(ctx context.Context, v *fsm.View, volumes []string) error {
	err := t.c.pruneFully(ctx, volumes, true)
	if !errors.Is(err, ErrNoPrune) {
		return ignoreInterruption(ctx, t.noteResult(ctx, err, &t.prunedFully))
	}
	t.prunedFully = t.c.now()
	old := slices.DeleteFunc(volumes, func(id string) bool {
		p, _ := v.PendingPrune(id)
		return t.c.now().Sub(p.Asked) < operatorPruneWait
	})
	if len(old) == 0 {
		return nil
	}
	_, err = t.c.apply(ctx, fsm.PruneDone{Volumes: old, Began: v.Index()})
	return err
}

// noteResult records the end of a prune for the doctor and in ended, unless it was interrupted. It returns err.
func (t *backupTask) noteResult(ctx context.Context, err error, ended *time.Time) error {
	if !isInterruption(ctx, err) {
		*ended = t.c.now()
		t.c.pruneFailure.Store(&err)
	}
	return err
}

// isInterruption reports whether a prune has ended for a cause that is no failure of the repository.
func isInterruption(ctx context.Context, err error) bool {
	return errors.Is(err, errRestoreFirst) || errors.Is(err, errPruning) || ctx.Err() != nil
}

func ignoreInterruption(ctx context.Context, err error) error {
	if err == nil || isInterruption(ctx, err) {
		return nil
	}
	return fmt.Errorf("prune backups: %w", err)
}

var errRestoreFirst = errors.New("a backup is being restored")

// runPrune calls prune with a limit of time. It gives way to a restore, which reads without a lock.
func (c *Control) runPrune(ctx context.Context, prune func(context.Context) error) error {
	restores := func() bool { return slices.ContainsFunc(c.cfg.State.View().Transfers(), isRestore) }
	if restores() {
		return errRestoreFirst
	}
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithTimeout(ctx, pruneTimeMax)
	defer cancel()
	watcher.Go(func() {
		for pause.For(ctx, time.Second) {
			if restores() {
				cancel()
			}
		}
	})
	err := prune(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
		return errRestoreFirst
	}
	return err
}

// PruneFailure returns why this host's last prune of the repository has failed, or nil.
func (c *Control) PruneFailure() error {
	if err := c.pruneFailure.Load(); err != nil {
		return *err
	}
	return nil
}
