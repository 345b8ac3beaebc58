package agent

import (
	"context"
	"sync"
	"time"

	"vcn/hostops"
	"vcn/internal/pause"
)

// runProbes runs the periodic probes of nodes until ctx ends. They run beside the loop, because each step
// of the loop ends with a look at the whole host.
func (a *Agent) runProbes(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	// Each round returns the pause before the next.
	probe := func(wait time.Duration, round func() time.Duration) {
		running.Go(func() {
			for pause.For(ctx, wait) {
				wait = round()
			}
		})
	}
	if a.cfg.Guests != nil && a.cfg.SpaceEvery > 0 {
		probe(a.cfg.SpaceEvery, func() time.Duration { return a.probeSpace(ctx) })
	}
	if a.cfg.Guests != nil {
		probe(inventoryPoll, func() time.Duration { return a.probeInventories(ctx, running.Go) })
	}
	if a.cfg.Guests != nil && a.cfg.Jobs != nil {
		probe(jobsPoll, func() time.Duration { return a.probeJobs(ctx, running.Go) })
	}
	if a.cfg.Clocks != nil {
		probe(clocksEvery, func() time.Duration { return a.setClocks(ctx) })
	}
	if a.cfg.Connections != nil {
		probe(portalsEvery, func() time.Duration { return a.probePortals(ctx) })
	}
	if a.cfg.Meters != nil {
		var last map[hostops.LeasedNode]hostops.Meter
		probe(untilLoadStep(), func() time.Duration {
			last = a.probeLoad(ctx, last)
			return untilLoadStep()
		})
	}
	if a.cfg.CompareEvery > 0 {
		probe(compareSoon, func() time.Duration { return a.probeSchedulers(ctx, running.Go) })
	}
	if a.cfg.Guests != nil {
		running.Go(func() { a.followQueues(ctx, running.Go) })
		running.Go(func() { a.followRuns(ctx, running.Go) })
	}
}
