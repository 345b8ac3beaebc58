package fsm

import "vcn/fsm/model"

// Downtimes returns the announced times at which nodes of a cluster will be off or paused. The frontend's host is
// told of them, so a command that changes the result calls touchScheduler.
func (v *View) Downtimes(res *model.Reservation) (out []model.Downtime) {
	if !res.Running() {
		return nil
	}
	for _, s := range v.st.PlannedShutdowns {
		if s.Meets(res) {
			out = append(out, model.Downtime{Start: s.Start, End: s.End, Reason: "the site is shut down: " + s.Reason})
		}
	}
	return append(out, v.hostDowntimes(res)...)
}

// touchScheduler says that a cluster's downtimes, or the workers that its scheduler is to drain, may have changed.
func (t *tx) touchScheduler(res *model.Reservation) {
	if res.Running() && t.has(schedulerWork) {
		t.touch(res.Nodes[0].Host)
	}
}

// touchSchedulersOn calls touchScheduler for the clusters that use a host.
func (t *tx) touchSchedulersOn(host string) {
	for _, res := range t.clustersUsing(host) {
		t.touchScheduler(res)
	}
}
