package rolls

import (
	"slices"
	"strings"
	"time"

	"vcn/rolls/guestapi"
)

// TellsQueue reports whether workers can follow the queue of a frontend of this recipe.
func (r Recipe) TellsQueue() bool {
	files := r.Files()
	return slices.ContainsFunc(files, func(f File) bool { return strings.HasPrefix(f.Path, guestapi.QueueHooks) }) &&
		slices.ContainsFunc(files, func(f File) bool { return f.Path == guestapi.QueueProgram })
}

// SchedulerWithoutJobsHook returns a roll with a scheduler that cannot tell a run of its jobs, or nil.
func (r Recipe) SchedulerWithoutJobsHook() *Roll {
	files := r.Files()
	for _, f := range files {
		name, drains := strings.CutPrefix(f.Path, guestapi.Dir+"scheduler.d/")
		isScheduler := drains && !strings.HasSuffix(name, ".storage") // those drain data nodes
		if isScheduler && !slices.ContainsFunc(files, func(f File) bool { return f.Path == guestapi.JobsHooks+name }) {
			return f.Roll
		}
	}
	return nil
}

// withoutExtras returns the data of the cluster without its extra workers. They come and go, so no ready command may
// wait for them.
func (d Data) withoutExtras() Data {
	extra := func(n Node) bool { return n.Extra }
	if slices.ContainsFunc(d.Workers, extra) {
		d.Nodes, d.Workers = slices.DeleteFunc(slices.Clone(d.Nodes), extra), slices.DeleteFunc(slices.Clone(d.Workers), extra)
		d.Groups = groups(d.Workers)
	}
	return d
}

// ExtraForMinutes returns how far ahead the cluster's extra workers are booked.
func (c ClusterInfo) ExtraForMinutes() int { return int(c.ExtraFor / time.Minute) }

// OpenJobMinutes returns the time limit with which a job waits that has asked for none.
func (c ClusterInfo) OpenJobMinutes() int {
	return int(guestapi.OpenJobLimit(c.ExtraFor) / time.Minute)
}

// OpenJobSureMinutes returns how much of that limit the job is sure of.
func (c ClusterInfo) OpenJobSureMinutes() int {
	return c.OpenJobMinutes() - int(guestapi.OpenJobMargin/time.Minute)
}
