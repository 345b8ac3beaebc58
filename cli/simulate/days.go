package simulate

import (
	"time"

	"vcn/api"
)

// daysOf returns the cluster of each job. Its owner knows the day's jobs in advance: the cluster comes with the first
// of them, is as large as the largest, and is released when the last has ended. Its slot would hold them one after
// the other, each with its whole time limit.
func daysOf(jobs []Request, order []int, mode Clusters) map[*Request]*sharedCluster {
	type projectDay struct {
		project string
		day     time.Time
	}
	days, of := map[projectDay]*sharedCluster{}, map[*Request]*sharedCluster{}
	for _, i := range order {
		j := &jobs[i]
		k := projectDay{j.project(), j.At.Truncate(day)}
		if days[k] == nil {
			days[k] = newSharedCluster(Request{At: j.At, Project: j.Project, Wait: j.Wait})
		}
		c := days[k]
		c.req.Length = min(max(c.req.Length, j.At.Sub(c.req.At).Truncate(time.Minute))+j.Length+slotSlack, api.SlotLengthMax)
		if g := &c.req.More[0]; mode == ClustersFixed {
			g.Count = max(g.Count, j.Workers)
		} else {
			g.UpTo = max(g.UpTo, j.Workers)
		}
		c.admit(j)
		of[j] = c
	}
	return of
}

// slotSlack is added to a slot for each job.
const slotSlack = 5 * time.Minute
