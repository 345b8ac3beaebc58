package autoscale

import (
	"cmp"
	"slices"
	"time"

	"vcn/fsm"
	"vcn/fsm/model"
)

const (
	// settleTime is how long after a worker has become ready the scheduler's word may still be about its boot.
	settleTime = 2 * time.Minute
	// A worker that fails within youngFor of becoming ready points to a fault that its successor would have, too.
	youngFor = 15 * time.Minute
	// A group's first failure costs no time. After the second it gets no workers for firstPause, and each further one
	// doubles that, up to pauseMax.
	firstPause = 10 * time.Minute
	pauseMax   = 4 * time.Hour
	// failuresLast is how long after its pause a group's failures still count.
	failuresLast = time.Hour
)

// pausedUntil returns when a group may get new workers again.
func pausedUntil(f model.GroupFailure) time.Time {
	if f.Count < 2 {
		return f.Last
	}
	pause := firstPause
	for n := 2; n < f.Count && pause < pauseMax; n++ {
		pause *= 2
	}
	return f.Last.Add(min(pause, pauseMax))
}

// pause returns the failures of a group, if it gets no new workers now.
func (f *autoscaler) pause(group string) (model.GroupFailure, bool) {
	for _, failure := range f.failures {
		if failure.Group == group && failure.Count > 1 && pausedUntil(failure).After(f.now) {
			return failure, true
		}
	}
	return model.GroupFailure{}, false
}

// dismissFailed gives back the extra workers that do not boot, or that the scheduler has taken out of service. It
// returns the roster without them.
func (f *autoscaler) dismissFailed(ro roster, out []string, cmd *fsm.WorkersFollow) roster {
	if !f.v.Uses(fsm.ScalingNotes) { // nothing could count the failures, so they might repeat without end
		out = nil
	}
	ro = ro.clone()
	ro.workers = slices.DeleteFunc(ro.workers, func(w worker) bool {
		n, age := &w.node, f.now.Sub(w.node.Since)
		switch {
		case !n.Extra():
			return false
		case n.DoesNotBoot():
			f.noteFailure(n, "not booting")
		case n.State != model.NodeReady || age < settleTime || !slices.Contains(out, n.Name):
			return false
		case age < youngFor:
			f.noteFailure(n, cmp.Or(f.closed[n.Name], "out of service in its scheduler"))
		}
		cmd.Leave = append(cmd.Leave, n.Name)
		return true
	})
	return ro
}

// noteFailure counts the failure of a worker for its group. Workers that were started together count once.
func (f *autoscaler) noteFailure(n *model.Node, cause string) {
	if !f.v.Uses(fsm.ScalingNotes) {
		return
	}
	f.failures = slices.DeleteFunc(slices.Clone(f.failures), func(old model.GroupFailure) bool {
		_, exists := f.r.Group(old.Group)
		return !exists || f.now.Sub(pausedUntil(old)) > failuresLast
	})
	failure := model.GroupFailure{Group: n.Group, Count: 1, Last: f.now.Truncate(time.Second).UTC(), Cause: cause}
	switch i := slices.IndexFunc(f.failures, func(old model.GroupFailure) bool { return old.Group == n.Group }); {
	case i < 0:
		f.failures = append(f.failures, failure)
	case n.Since.After(f.failures[i].Last):
		failure.Count += f.failures[i].Count
		f.failures[i] = failure
	}
}
