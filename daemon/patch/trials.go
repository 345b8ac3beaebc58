package patch

import (
	"cmp"
	"maps"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

// trialsMax bounds the projects that try new editions at one time, and the editions that one project tries. Editions
// share their packages, and so perhaps a fault. But a project can break its own nodes, so it takes two to stop others.
const trialsMax = 2

// Trials keeps a bad edition from spreading. Until a node is ready on an edition, one node at a time is renewed with it.
type Trials struct {
	proven map[string]bool // by recipe
	failed map[trial]bool  // of each trial: whether its node is overdue
}

// trial is a project's attempt to boot an edition that is not proven.
type trial struct{ project, recipe string }

// NewTrials returns what the nodes of all clusters show of their editions.
func NewTrials(v *fsm.View, now time.Time) *Trials {
	t := &Trials{proven: map[string]bool{}, failed: map[trial]bool{}}
	for r := range v.EachReservation() {
		for i := 0; r.Running() && i < len(r.Nodes); i++ {
			n := &r.Nodes[i]
			disk, _ := v.Volume(n.Volume)
			if n.State == model.NodeReady {
				t.proven[disk.Recipe] = true
			} else if n.Extra() && n.Joining { // it may have taken the place of one that has left for updates
				if n.Stalls > 0 || !isStuck(n, now) {
					t.note(trial{r.Project, disk.Recipe}, n.Stalls > 0)
				}
			}
			for _, turn := range r.Patching.Turns {
				switch {
				case turn.Node != n.Name || turn.Asked.IsZero():
				case turn.Disk != n.Volume:
					if n.Renewed {
						t.note(trial{r.Project, disk.Recipe}, isOverdue(v, &turn, now))
					}
				case now.Sub(turn.Asked) < backWithin:
					next, _ := v.NextImage(r, n)
					t.note(trial{r.Project, next}, false)
				}
			}
		}
	}
	maps.DeleteFunc(t.failed, func(x trial, _ bool) bool { return t.proven[x.recipe] })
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

func (t *Trials) note(x trial, failed bool) { t.failed[x] = t.failed[x] || failed }

// begin reports whether a node may be renewed with an edition now, and counts that as a trial if it is one.
func (t *Trials) begin(x trial) bool {
	if t.proven[x.recipe] {
		return true
	}
	for other, failed := range t.failed {
		if other.recipe == x.recipe && !failed {
			return false
		}
	}
	if t.blocks(x, false) {
		return false
	}
	t.note(x, false)
	return true
}

// hasFailed reports whether a project has to wait with an edition, for nodes that do not come back.
func (t *Trials) hasFailed(x trial) bool { return !t.proven[x.recipe] && t.blocks(x, true) }

// blocks reports whether the present trials, or only the failed ones, leave no room for another one.
func (t *Trials) blocks(x trial, onlyFailed bool) bool {
	own, others := 0, map[string]bool{}
	for other, failed := range t.failed {
		switch {
		case onlyFailed && !failed:
		case other == x:
			return true
		case other.project == x.project:
			own++
		default:
			others[other.project] = true
		}
	}
	return max(own, len(others)) >= trialsMax
}
