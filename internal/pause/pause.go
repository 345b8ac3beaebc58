package pause

import (
	"context"
	"time"
)

// For waits until d has passed or ctx ends. It reports whether ctx is still alive.
func For(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	return ctx.Err() == nil
}

// Wake ends the pause of a loop that waits on c, which has a buffer of one. It never blocks, and wakes coalesce.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
