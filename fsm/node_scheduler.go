package fsm

import (
	"time"

	"vcn/fsm/model"
	"vcn/internal/jobqueue"
)

// Workers returns what a cluster's scheduler last said of its workers. It is zero while that is not known.
func (r reader) Workers(res *model.Reservation) jobqueue.Workers {
	if !res.Running() {
		return jobqueue.Workers{}
	}
	front := &res.Nodes[0]
	o, ok := r.object(front.Host, model.KindNode, nodeID(res.ID, front.Name))
	if !ok || o.Generation != front.Generation {
		return jobqueue.Workers{}
	}
	return jobqueue.ParseWorkers(o.Workers)
}

// JobsUntil returns the latest time limit of the jobs that run on a worker, as last reported and rounded up. It is
// zero if none runs, or if that is not known. Workers answers for all of a cluster at the same cost.
func (r reader) JobsUntil(res *model.Reservation, n *model.Node) time.Time {
	return r.Workers(res).Until[n.Name]
}
