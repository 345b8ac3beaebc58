package model

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/internal/calendar"
	"vcn/internal/jobqueue"
)

// Scaling is what autoscaling has found out about a cluster.
type Scaling struct {
	Reasons  []WaitReason   `json:",omitempty"` // may still have needs that have left the queue
	Cutoffs  []api.Cutoff   `json:",omitempty"`
	Failures []GroupFailure `json:",omitempty"`
}

// WaitReason says why the jobs with one need wait.
type WaitReason struct {
	Need    jobqueue.Need
	Waiting api.Waiting
}

// GroupFailure counts how often in a row the new extra workers of a group have failed.
type GroupFailure struct {
	Group string
	Count int
	Last  time.Time
	Cause string // of the last failure
}

// Reason returns why the jobs with a need wait. It is zero if they lack no workers.
func (s Scaling) Reason(need jobqueue.Need) api.Waiting {
	if i := slices.IndexFunc(s.Reasons, func(r WaitReason) bool { return r.Need == need }); i >= 0 {
		return s.Reasons[i].Waiting
	}
	return api.Waiting{}
}

// JobsCountedMax returns up to which number a host counts the waiting jobs of one kind. The cluster cannot run more.
func JobsCountedMax(groups []api.WorkerGroup, nodes []Node) (cores int) {
	for _, g := range groups {
		cores += g.UpTo * int(new(WorkerOf(g, "", "")).Guest()[calendar.Cores])
	}
	for i := range nodes {
		if !nodes[i].Extra() {
			cores += int(nodes[i].Guest()[calendar.Cores])
		}
	}
	return cores
}
