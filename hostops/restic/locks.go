package restic

import (
	"context"
	"errors"
	"strings"
	"time"

	"vcn/internal/pause"
)

const (
	// lockWaitMax outlasts the hour that a prune may take, and the lock that it leaves if its host dies.
	lockWaitMax = 2 * time.Hour
	// saysLocked is the only sign of a lock that restic 0.14 gives. That version cannot wait for one either.
	saysLocked = "repository is already locked"
)

// unlock removes the locks of processes that are gone. restic itself respects them for ever. It knows at once that a
// process of this host is gone, and after 30 minutes that one of another host is.
func (r Repository) unlock(ctx context.Context) error {
	_, err := r.run(ctx, "unlock")
	if errors.Is(err, errUnreachable) || ctx.Err() != nil {
		return err
	}
	return nil // two hosts may remove one lock; the next command names any other cause
}

// retryWhileLocked calls try until no lock of another process is in its way.
func (r Repository) retryWhileLocked(ctx context.Context, try func() error) error {
	backoff := pause.Backoff{First: time.Second, Max: 30 * time.Second}
	for began := time.Now(); ; {
		if err := r.unlock(ctx); err != nil {
			return err
		}
		err := try()
		if err == nil || !strings.Contains(err.Error(), saysLocked) {
			return err
		}
		if time.Since(began) > lockWaitMax || !pause.For(ctx, backoff.Next()) {
			return err
		}
	}
}
