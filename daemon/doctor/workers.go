package doctor

import (
	"fmt"

	"vcn/api"
	"vcn/api/wording"
)

// findNodesWithoutJobs finds the clusters with nodes that are ready, and take no jobs. The cause is inside the cluster,
// where its owner decides. So the status of the hosts stays as it is.
//
// Findings of the kind jobs:
//   - "gives no jobs to": The listed workers are ready, but Slurm does not use them. The finding has Slurm's reason for
//     each worker. If a person has drained a worker, ask the owner whether that is still intended. If a worker is down,
//     restart it.
//   - "does not answer, so no job starts there": `slurmctld` does not answer on the frontend. A full disk or a mistake
//     in `slurm.conf` can keep it from starting.
func (e *exam) findNodesWithoutJobs() {
	for r := range e.View.EachRunning() {
		why := e.View.WhyNoJobs(r, e.Now)
		if len(why) == 0 {
			continue
		}
		f := api.Finding{Kind: api.FindingJobs, Reservation: r.ID,
			Problem: fmt.Sprintf("the scheduler of %s/%s gives no jobs to %s", r.Project, r.Name, wording.Count(len(why), "worker"))}.
			WithRemedy("unless that is intended, the cluster's admin runs on its frontend: %s", api.Verbatim("sudo scontrol update nodename=NODE state=resume"))
		if why[r.Nodes[0].Name] != "" {
			f.Problem = fmt.Sprintf("the scheduler of %s/%s does not answer, so no job starts there", r.Project, r.Name)
			f = f.WithRemedy("the cluster's admin runs on its frontend: %s", api.Verbatim("sudo systemctl status slurmctld"))
		}
		for _, n := range r.Nodes[1:] {
			if why[n.Name] != "" && len(f.Things) < behindMax {
				f.Things = append(f.Things, n.Name+": "+why[n.Name])
			}
		}
		e.find(f)
	}
}
