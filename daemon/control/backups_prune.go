package control

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"vcn/fsm/model"
	"vcn/internal/pause"
)

const (
	// pruneRest is the least time between two prunes. Each reads the whole index of the repository.
	pruneRest = 6 * time.Hour
	// pruneTimeMax bounds how long backups wait for a prune.
	pruneTimeMax = time.Hour
)

func isRestore(x model.Transfer) bool { return x.Backup != "" && x.Active() }

// owesPrune reports whether a prune is due. Only a forget that has succeeded makes one due: with a key that may not
// delete, a prune would add repacked data and free nothing.
func (t *backupTask) owesPrune() bool {
	return t.forgot && t.c.cfg.PruneBackups != nil && t.c.now().Sub(t.pruned) >= pruneRest
}

// prune frees the room of forgotten backups.
func (t *backupTask) prune(ctx context.Context) error {
	err := t.c.runPrune(ctx, t.c.cfg.PruneBackups)
	if errors.Is(err, errRestoreFirst) || ctx.Err() != nil {
		return nil // it stays due
	}
	t.pruned = t.c.now()
	t.c.pruneFailure.Store(&err)
	if err != nil {
		return fmt.Errorf("prune backups: %w", err)
	}
	t.forgot = false
	return nil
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
