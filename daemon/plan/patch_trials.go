package plan

import (
	"cmp"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// trialsMax bounds the editions that are tried at one time. They share their packages, and so perhaps a fault. With
// only one, a project's broken roll would stop the whole site.
const trialsMax = 2

// Trials keeps a bad edition from spreading. Until a node is ready on an edition, only one node of the site is renewed with it.
type Trials struct {
	proven map[string]bool // by recipe
	failed map[string]bool // of each edition that is tried: whether its node is overdue
}

// NewTrials returns what the nodes of all clusters show of their editions.
func NewTrials(v *fsm.View, now time.Time) *Trials {
	t := &Trials{proven: map[string]bool{}, failed: map[string]bool{}}
	for r := range v.EachReservation() {
		for i := 0; r.Running() && i < len(r.Nodes); i++ {
			n := &r.Nodes[i]
			disk, _ := v.Volume(n.Volume)
			if n.State == model.NodeReady {
				t.proven[disk.Recipe] = true
			} else if n.Extra() && n.Joining { // it may have taken the place of one that has left for updates
				if n.Stalls > 0 || !isStuck(n, now) {
					t.note(disk.Recipe, n.Stalls > 0)
				}
			}
			for _, turn := range r.Patching.Turns {
				switch {
				case turn.Node != n.Name || turn.Asked.IsZero():
				case turn.Disk != n.Volume:
					if n.Renewed {
						t.note(disk.Recipe, isOverdue(v, &turn, now))
					}
				case now.Sub(turn.Asked) < backWithin:
					next, _ := v.NextImage(r, n)
					t.note(next, false)
				}
			}
		}
	}
	for recipe := range t.proven {
		delete(t.failed, recipe)
	}
	return t
}

// isOverdue reports whether a node with a new disk should be back. Time in which the site stood still does not count.
func isOverdue(v *fsm.View, turn *model.PatchTurn, now time.Time) bool {
	since := cmp.Or(turn.Booting, now)
	for _, gap := range v.Interruptions() {
		since = latest(since, gap.To)
	}
	return now.Sub(since) > backWithin
}

// isStuck reports whether a node makes no progress with its operation. Drained workers do not wait for such a one, or they
// would stay without jobs.
func isStuck(n *model.Node, now time.Time) bool {
	return n.DoesNotBoot() || now.Sub(n.Since) > backWithin
}

func (t *Trials) note(recipe string, failed bool) { t.failed[recipe] = t.failed[recipe] || failed }

// begin reports whether a node may be renewed with an edition now, and counts it as its trial if it needs one.
func (t *Trials) begin(recipe string) bool {
	if t.proven[recipe] {
		return true
	}
	if _, tried := t.failed[recipe]; tried || len(t.failed) >= trialsMax {
		return false
	}
	t.note(recipe, false)
	return true
}

// hasFailed reports whether an edition has to wait for nodes that do not come back.
func (t *Trials) hasFailed(recipe string) bool {
	failures := 0
	for _, failed := range t.failed {
		if failed {
			failures++
		}
	}
	return !t.proven[recipe] && (t.failed[recipe] || failures >= trialsMax)
}
