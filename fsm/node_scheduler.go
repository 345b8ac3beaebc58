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

// schedulerLag is how long after a node has become ready its scheduler's last word may be of the time before.
const schedulerLag = 2 * time.Minute

// WhyNoJobs says, by name, why nodes that are ready take no jobs. A frontend takes none if its scheduler does not answer.
func (v *View) WhyNoJobs(res *model.Reservation, now time.Time) map[string]string {
	said := v.Workers(res)
	if !said.Silent && len(said.Closed) == 0 || res.Nodes[0].State != model.NodeReady {
		return nil
	}
	if said.Silent {
		return map[string]string{res.Nodes[0].Name: "its scheduler does not answer"}
	}
	why := map[string]string{}
	for i := range res.Nodes {
		n := &res.Nodes[i]
		c, closed := said.Closed[n.Name]
		if !closed || n.State != model.NodeReady {
			continue
		}
		if c.Cause == jobqueue.Drained || now.Sub(n.Since) > schedulerLag {
			why[n.Name] = c.Text()
		}
	}
	return why
}
