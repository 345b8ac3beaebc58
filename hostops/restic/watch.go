package restic

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"vcn/internal/pause"
)

// restic 0.17 and later repeat a failed request for 15 minutes, also after a wrong key. A time limit for each command
// would fail on a large repository. So a slow command is ended when a probe beside it fails.
const (
	probeAfter   = 5 * time.Second
	probeEvery   = time.Minute
	probeTimeMax = 20 * time.Second
)

var (
	errUnreachable = errors.New("the repository cannot be opened")
	errNoAnswer    = errors.New("no answer in time")
)

// run returns the output of restic. It fails with errUnreachable if a probe fails meanwhile.
func (r Repository) run(ctx context.Context, args ...string) ([]byte, error) {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watcher.Go(func() {
		for wait := probeAfter; pause.For(ctx, wait); wait = probeEvery {
			if err := r.probe(ctx); err != nil {
				cancel(fmt.Errorf("%w: %w", errUnreachable, err))
			}
		}
	})
	out, err := r.output(ctx, args...)
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, errUnreachable) {
		return nil, cause
	}
	return out, err
}

// probe reads the smallest file of the repository.
func (r Repository) probe(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, probeTimeMax)
	defer cancel()
	_, err := r.output(ctx, "cat", "config", "--no-lock")
	return err
}
