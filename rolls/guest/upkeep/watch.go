package upkeep

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"vcn/rolls/guest/node"
)

const (
	// policyFile has the site's patchWithin in seconds. It is empty without that policy.
	policyFile = "/etc/vcn/patch-within"
	// policyReadEvery bounds how late a shorter policy is noticed.
	policyReadEvery = time.Minute

	// runsPerPolicy lets several runs fail before the leader restarts the node for an update that it lacks.
	runsPerPolicy = 14
	// firstRunAfter leaves the processor to the first jobs.
	firstRunAfter = 5 * time.Minute
	retryAfter    = time.Hour
	repeatAfter   = 24 * time.Hour
)

// Watch runs Update again and again, until ctx ends or the site has no policy.
func Watch(ctx context.Context, n node.Node) error {
	last, pauseMax := time.Now(), firstRunAfter
	for ctx.Err() == nil {
		seconds, _ := strconv.Atoi(strings.TrimSpace(n.Text(policyFile)))
		if seconds <= 0 {
			return nil
		}
		pause := min(pauseMax, time.Duration(seconds)*time.Second/runsPerPolicy)
		if left := pause - time.Since(last); left > 0 {
			select {
			case <-ctx.Done():
			case <-time.After(min(left, policyReadEvery)):
			}
			continue
		}
		pauseMax = repeatAfter
		if err := Update(ctx, n); err != nil {
			fmt.Fprintln(os.Stderr, "the update is not complete:", err)
			pauseMax = retryAfter
		}
		last = time.Now()
	}
	return nil
}
