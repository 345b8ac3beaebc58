package agent

import (
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"vcn/fsm/model"
	"vcn/internal/pause"
)

// A restored state may be older than this host's assignment. While that state is in recovery the host holds: it keeps
// its assignment, starts and removes nothing, and tells the leader what it has. See fsm/recovery.go.

// holdingsEvery is how often a host that holds repeats its answer. Only the present leader has it.
const holdingsEvery = 5 * time.Second

// hold is the order to hold, and the host's answer. It is zero outside a recovery. Agent.mu guards it.
type hold struct {
	era, version uint64
	answer       *model.Holdings // nil until the host was observed
}

func (h hold) active() bool { return h.era > 0 }

// beginHold takes the order to hold.
func (a *Agent) beginHold(as model.Assignment) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if as.Era != a.hold.era {
		a.log.Warn("the control state was restored: this host starts and removes nothing until the recovery has ended")
		a.hold = hold{era: as.Era}
		a.restored = a.restored && !a.live
		a.live, a.lease.until = false, time.Time{}
	}
	a.hold.version = as.Version
	a.poke()
}

// answerHold notes what the host has under an assignment. The caller holds a.mu.
func (a *Agent) answerHold(as model.Assignment, s seen, objects []model.Object) {
	answer := &model.Holdings{Host: a.cfg.HostID, Era: a.hold.era, Objects: objects, Unverified: a.restored || as.Version == 0}
	if as.Version > 0 { // see DistrustAssignment
		answer.Assignment = as
	}
	for _, id := range slices.Sorted(maps.Keys(s.volumes)) {
		v := s.volumes[id]
		answer.Disks = append(answer.Disks, model.StoredDisk{ID: id, SizeBytes: v.SizeBytes, Generation: s.exports[id].Generation, Label: parseLabel(v.Label)})
	}
	a.hold.answer = answer
	pause.Wake(a.answered)
}

// Holdings returns what to tell the leader of a restored state, if this host holds and was observed since.
func (a *Agent) Holdings() (model.Holdings, bool) {
	a.mu.Lock()
	answer := a.hold.answer
	a.mu.Unlock()
	if answer == nil {
		return model.Holdings{}, false
	}
	out := *answer
	out.Rolls = map[string][]byte{}
	for _, r := range out.Assignment.Rolls {
		if archive, err := os.ReadFile(filepath.Join(a.rollsDir(), r.Digest)); err == nil { // it may never have needed the roll
			out.Rolls[r.Digest] = archive
		}
	}
	return out, true
}

// sendHoldings answers each recovery, until ctx ends.
func (a *Agent) sendHoldings(ctx context.Context) {
	for ctx.Err() == nil {
		var again <-chan time.Time
		if answer, ok := a.Holdings(); ok {
			sending, cancel := context.WithTimeout(ctx, reportTimeout)
			if err := a.cfg.Source.Holdings(sending, answer); err != nil && ctx.Err() == nil {
				a.log.Warn("cannot tell the restored state what this host has", "err", err)
			}
			cancel()
			again = time.After(holdingsEvery)
		}
		select {
		case <-ctx.Done():
		case <-a.answered:
		case <-again:
		}
	}
}

// suspendSteps leaves of the actions only what they report.
func suspendSteps(acts []action) {
	for i := range acts {
		acts[i].run = nil
	}
}
