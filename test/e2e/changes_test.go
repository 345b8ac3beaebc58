//go:build rooted && scenarios

package e2e

import "testing"

// TestClusterChanges lets a cluster grow, shrink, pause and get new software under its jobs.
func TestClusterChanges(t *testing.T) {
	l := newLife(t)
	need(t, "a cluster comes up", l.comesUp)
	need(t, "a worker of a new group joins under a job, and leaves only when its job has ended", l.growAndShrink)
	need(t, "a parked cluster comes back with what is on its disks", l.parkAndResume)
	step(t, "what is asked for is offered, held, waited for and changed", l.calendar)
	step(t, "the job that ran when the cluster was parked runs again", l.requeued)
	need(t, "workers that run are replaced by larger ones", l.replaceWorkers)
	need(t, "a package comes under a job, and jobs and homes stay", l.newSoftware)
	need(t, "a cluster of one worker gets two more for a job", l.growsForAJob)
	need(t, "idle extra workers are given back", l.shrinksWhenIdle)
	step(t, "the guest's agent keeps its contract", l.agentConforms)
	step(t, "a released cluster keeps its VLAN until all hosts are clean", l.release)
}
