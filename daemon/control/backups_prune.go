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

// prune frees the room of forgotten backups. It gives way to a restore, which reads without a lock.
func (t *backupTask) prune(ctx context.Context) error {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithTimeout(ctx, pruneTimeMax)
	defer cancel()
	watcher.Go(func() {
		for pause.For(ctx, time.Second) {
			if slices.ContainsFunc(t.c.cfg.State.View().Transfers(), isRestore) {
				cancel()
			}
		}
	})
	err := t.c.cfg.PruneBackups(ctx)
	if errors.Is(ctx.Err(), context.Canceled) {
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

// PruneFailure returns why this host's last prune of the repository has failed, or nil.
func (c *Control) PruneFailure() error {
	if err := c.pruneFailure.Load(); err != nil {
		return *err
	}
	return nil
}
