package revocation

import (
	"cmp"
	"slices"
	"time"

	"vcn/fsm/model"
)

// History has changes of access, in any order.
type History []step

// step is a change, with the Raft index at which it is known to have been made.
type step struct {
	model.Revocation
	index uint64
}

func (h *History) addChanges(index uint64, at time.Time, changes ...model.AccessChange) {
	for _, c := range changes {
		*h = append(*h, step{model.Revocation{Change: c, Time: at}, index})
	}
}

// OfTrail returns the history that an audit trail shows.
func OfTrail(commands []model.AuditedCommand) (h History) {
	for _, c := range commands {
		h.addChanges(c.Entry.Index, c.Entry.Time, c.Access...)
	}
	return h
}

// Revocations returns the lost changes that limit a grant and that no later change has replaced, the earliest first.
func (h History) Revocations(lost model.LostLog) (revocations []model.Revocation) {
	steps := slices.Clone(h)
	slices.SortStableFunc(steps, func(a, b step) int { return cmp.Compare(a.index, b.index) })
	removals := map[string][]uint64{}
	for _, s := range steps {
		if project := s.Change.Grant.Project; s.Change.Removed {
			removals[project] = append(removals[project], s.index)
		}
	}
	// A lost change replaces nothing of an earlier project of the same name.
	type lostGrant struct {
		model.Grant
		predecessors int
	}
	decided, replaced := map[model.Grant]bool{}, map[lostGrant]bool{}
	for _, s := range slices.Backward(steps) {
		g := s.Change.Grant
		if !lost.Has(s.index) {
			decided[g] = true
			continue
		}
		predecessors, _ := slices.BinarySearch(removals[g.Project], s.index)
		key := lostGrant{g, predecessors}
		limits := s.Change.Narrows || g.Kind.Graded()
		if limits && !decided[g] && !replaced[key] {
			revocations = append(revocations, s.Revocation)
		}
		replaced[key] = true
	}
	slices.Reverse(revocations)
	return revocations
}
