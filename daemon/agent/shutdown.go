package agent

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
)

// While its host reboots or powers off, the agent only stops nodes: all workers at once, and then all frontends, which
// serve the workers' homes. It reports nothing, and needs no leader. Leases and vouches go on, because nodes need
// their networks to stop cleanly. docs/design/agent.md has the reasons.

const (
	shutdownNoticeID = "host-shutdown"
	shutdownNotice   = "The host of this node shuts down. This node is about to be powered off, and will be started again."

	// haltWorkerMax stands for stopTimeMax, because the frontends of all clusters wait for each worker, perhaps on a battery.
	haltWorkerMax = 2 * time.Minute
	// ShutdownTimeMax is how long nodes can keep the channel of BeginShutdown open.
	ShutdownTimeMax = haltWorkerMax + stopTimeMax
)

// shutdown is the progress of the host's shutdown.
type shutdown struct {
	begun   bool
	warned  map[string]bool // by nodeKey
	stopped bool            // no node runs, and none is being started
	done    chan struct{}   // closed when stopped is set
}

// BeginShutdown has the agent power all nodes off, and start none until it ends. It must be called at most once.
// The channel is closed when all are off; from then on the agent asks for no lease.
func (a *Agent) BeginShutdown() <-chan struct{} {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.shutdown = shutdown{begun: true, warned: map[string]bool{}, done: make(chan struct{})}
	a.poke()
	return a.shutdown.done
}

func (a *Agent) isShuttingDown() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.shutdown.begun
}

// advanceShutdown is Look during a shutdown. It reads only the hypervisor, so that a store that hangs holds up no node.
func (a *Agent) advanceShutdown(ctx context.Context) time.Duration {
	a.mu.Lock()
	// A step that was running may start its node after the list is read.
	busy := slices.ContainsFunc(a.running(), func(o model.Object) bool { return o.Kind == model.KindNode })
	a.mu.Unlock()
	listing, cancel := context.WithTimeout(ctx, observeTimeMax)
	defer cancel()
	domains, err := a.cfg.Domains.List(listing)
	if err != nil {
		a.log.Warn("cannot list the nodes to power off", "err", err)
		return time.Second
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.sight.at = time.Now()
	if !busy && !a.shutdown.stopped && !slices.ContainsFunc(domains, up) {
		a.shutdown.stopped = true
		close(a.shutdown.done)
	}
	return a.dispatch(ctx, a.diffShutdown(domains), time.Now())
}

// diffShutdown returns the next step of each node that is up. The caller holds a.mu.
func (a *Agent) diffShutdown(domains []hostops.Domain) []action {
	assigned := map[string]model.NodeWork{}
	for _, n := range a.assign.Nodes {
		assigned[nodeKey(n.Reservation, n.Node)] = n
	}
	workersAreUp := slices.ContainsFunc(domains, func(d hostops.Domain) bool {
		return up(d) && !assigned[nodeKey(d.Reservation, d.Node)].Frontend
	})
	var acts []action
	for _, d := range domains {
		if !up(d) {
			continue
		}
		key := nodeKey(d.Reservation, d.Node)
		n := assigned[key] // a node that is not assigned any more goes with the workers
		n.Reservation, n.Node, n.Generation = d.Reservation, d.Node, d.Generation
		act := action{key: model.KindNode + "/" + key, overtakes: true, pool: haltSteps}
		answers := a.cfg.Guests != nil && d.Ready && !n.Imported
		switch {
		case answers && showsNotices(n) && !a.shutdown.warned[key]:
			act.what, act.run = "warn users of the shutdown", warnOfShutdown(n, a.assign.Clusters[n.Reservation].Notices)
		case !n.Frontend:
			act.what, act.run = "shut down node", powerOff(n, stopGrace, haltWorkerMax)
		case !workersAreUp:
			act.what, act.run = "shut down node", powerOff(n, stopGrace, stopTimeMax)
		}
		acts = append(acts, act)
	}
	return acts
}

// warnOfShutdown returns a step that tells those who are logged in, and leaves the node with its other notices.
func warnOfShutdown(n model.NodeWork, others []model.NoticeWork) runFunc {
	return func(ctx context.Context, a *Agent, _ func(string)) error {
		// A slow node may keep the warning. With this word it gets its notices anew when it is back.
		dir, _ := a.nodeFiles(n.Reservation, n.Node)
		if err := writeWord(a.cfg.Files, dir, noticesFile, shutdownNoticeID); err != nil {
			a.log.Warn("cannot note the warning of the shutdown", "object", nodeKey(n.Reservation, n.Node), "err", err)
		}
		warning := []model.NoticeWork{{ID: shutdownNoticeID, Text: shutdownNotice}}
		a.showLastNotices(ctx, n, append(warning, others...), others)
		a.mu.Lock()
		defer a.mu.Unlock()
		a.shutdown.warned[nodeKey(n.Reservation, n.Node)] = true
		return nil
	}
}

// DetachDisks ends the iSCSI sessions of this host's kernel, which outlive their nodes. Storage hosts that shut down at
// the same time wait for that. It is called when all nodes are off.
func (a *Agent) DetachDisks(ctx context.Context) error {
	if a.cfg.Initiators == nil {
		return nil
	}
	attached, err := a.cfg.Initiators.List(ctx)
	if err != nil {
		return fmt.Errorf("list attached disks: %w", err)
	}
	errs := make([]error, len(attached))
	var wg sync.WaitGroup
	for i, at := range attached {
		wg.Go(func() { errs[i] = a.cfg.Initiators.Detach(ctx, at.IQN) })
	}
	wg.Wait()
	return errors.Join(errs...)
}
