package agent

import (
	"fmt"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/internal/precopy"
)

// migrationPause is the last time for which a migration has paused a node. Only an event depends on it, so it is not
// kept over a restart of vcnd. Agent.mu guards it.
type migrationPause struct {
	since  time.Time // zero if there was no pause, and once it is over
	failed bool      // the copy has failed, so the hypervisor may resume the node unasked
	text   string    // see model.Object.Pause
}

// ended returns the pause of a node that runs again now.
func (p migrationPause) ended() migrationPause {
	if p.since.IsZero() {
		return p
	}
	length := time.Since(p.since).Round(100 * time.Millisecond)
	return migrationPause{text: fmt.Sprintf("for %v from %s", length, p.since.UTC().Format("15:04:05 MST"))}
}

// pauseMax returns how long the copy of its memory may keep a node paused.
func pauseMax(n model.NodeWork) time.Duration {
	if n.Frontend {
		return precopy.FrontendPauseMax
	}
	return precopy.WorkerPauseMax
}

func (a *Agent) beginPause(n hostops.LeasedNode, p migrationPause) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pauses[n] = p
}

// endPause has the pause of a node reported, which this host has just resumed.
func (a *Agent) endPause(n hostops.LeasedNode) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.pauses[n] = a.pauses[n].ended()
}

// reportPauses completes the objects of nodes that were paused, and forgets the nodes that have left this host. The
// caller holds a.mu.
func (a *Agent) reportPauses(objects []model.Object, s seen) {
	for n, p := range a.pauses {
		key := nodeKey(n.Reservation, n.Node)
		i := slices.IndexFunc(objects, func(o model.Object) bool { return o.Kind == model.KindNode && o.ID == key })
		if i < 0 || objects[i].Generation > n.Generation {
			delete(a.pauses, n)
			continue
		}
		if p.failed && s.domains[key].State == hostops.DomainRunning {
			a.pauses[n] = p.ended()
		}
		objects[i].Pause = a.pauses[n].text
	}
}
