package present

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
	"vcn/internal/jobqueue"
	"vcn/internal/plaintext"
	"vcn/rolls/guestapi"
)

const (
	unreadableReason = "vcn cannot read the queue, so it starts and prolongs no extra workers: the frontend or its scheduler does not answer"
	laterKindReason  = "jobs of eight other sizes or time limits get workers first"
	// namesBytesMax bounds a list of workers in the description of a job.
	namesBytesMax = 60
	// jobWorkersMax bounds the workers that a frontend may name for one job.
	jobWorkersMax = 2000
)

// JobReasons is what autoscaling knows about the jobs of a cluster.
type JobReasons struct {
	// Workers is the reason of each job that lacks workers, if ByNeed is empty.
	Workers string
	// ByNeed has the reason for each kind of job in the queue, by jobqueue.Need.Line. An empty one leaves the scheduler's.
	ByNeed  map[string]string `json:",omitempty"`
	Cutoffs []api.Cutoff      `json:",omitempty"`
}

// ReasonsOf returns what autoscaling knows about the jobs of a cluster.
func ReasonsOf(v *fsm.View, r *model.Reservation) JobReasons {
	queue, out := v.Queue(r), JobReasons{Workers: workersText(r), Cutoffs: r.Scaling.Cutoffs}
	if queue.Unreadable {
		out.Workers = unreadableReason
	} else if v.Uses(fsm.ScalingNotes) {
		out.ByNeed = map[string]string{}
		for _, j := range queue.Jobs {
			out.ByNeed[j.Line()] = r.Scaling.Reason(j.Need).Text(utcText)
		}
	}
	return out
}

// workersText returns one reason for all jobs that lack workers. It is empty if there is nothing to say.
func workersText(r *model.Reservation) string {
	for _, n := range r.Nodes[min(1, len(r.Nodes)):] {
		if slices.Contains([]string{model.NodeWaiting, model.NodeVolume, model.NodeStarting, model.NodeBooting}, n.State) {
			return "the worker " + n.Name + " is starting"
		}
	}
	return r.Waiting.Text(utcText)
}

// of returns the reason to show for a job.
func (all JobReasons) of(j guestapi.Job) string {
	if j.State == guestapi.JobRunning {
		return cmp.Or(all.cutoffOf(j), j.Reason)
	}
	if !j.LacksWorkers {
		return j.Reason
	}
	if len(all.ByNeed) == 0 {
		return cmp.Or(all.Workers, j.Reason)
	}
	need, known := jobqueue.ParseNeed(j.Need)
	if !known {
		return cmp.Or(all.byLimit(j.LimitMinutes), j.Reason)
	}
	reason, listed := all.ByNeed[need.Line()]
	if !listed && len(all.ByNeed) == jobqueue.KindsMax {
		return laterKindReason
	}
	return cmp.Or(reason, j.Reason)
}

// byLimit returns the reason that all jobs with a time limit share, or "". Older rolls tell no more of a job's need.
func (all JobReasons) byLimit(minutes int) string {
	var reasons []string
	for line, reason := range all.ByNeed {
		if need, _ := jobqueue.ParseNeed(line); need.Seconds == 60*minutes || len(all.ByNeed) == 1 {
			reasons = append(reasons, reason)
		}
	}
	if len(slices.Compact(reasons)) != 1 {
		return ""
	}
	return reasons[0]
}

// cutoffOf returns the warning for a running job that will lose a worker before its time limit, or "".
func (all JobReasons) cutoffOf(j guestapi.Job) string {
	if len(all.Cutoffs) == 0 {
		return ""
	}
	workers, _ := hostlist.Expand(j.Nodes, jobWorkersMax) // a list that is not understood names nobody
	first := api.Cutoff{Stop: j.Started.Add(time.Duration(j.LimitMinutes) * time.Minute)}
	for _, c := range all.Cutoffs {
		if c.Stop.Before(first.Stop) && slices.ContainsFunc(workers, func(name string) bool { return slices.Contains(c.Workers, name) }) {
			first = c
		}
	}
	if first.Reason == "" {
		return ""
	}
	return "it loses a worker at " + utcText(first.Stop) + ", before its time limit: " + first.Reason
}

// queue fills in why the jobs of a cluster wait, and which will lose their workers.
func (pr *Presenter) queue(out *api.Reservation, r *model.Reservation) {
	if r.Waiting.Reason != "" {
		out.Waiting = &r.Waiting
	}
	if r.State != api.StateActive || !r.Spec.Elastic() && !r.HasExtras() {
		return
	}
	out.Cutoffs = r.Scaling.Cutoffs
	queue := pr.v.Queue(r)
	if queue.Unreadable {
		out.Waiting = &api.Waiting{Reason: unreadableReason}
	}
	for _, j := range queue.Jobs {
		if reason := r.Scaling.Reason(j.Need); reason.Reason != "" {
			jobs := wording.Count(j.Count, "job") + " for " + needText(j.Need)
			if j.Count >= model.JobsCountedMax(r.Spec.Workers, r.Nodes) {
				jobs = "at least " + jobs
			}
			out.WaitingJobs = append(out.WaitingJobs, api.WaitingJobs{Jobs: jobs, Waiting: reason})
		}
	}
}

// needText describes what a job asks for, as in "2 workers with 4 cores each and 3d".
func needText(need jobqueue.Need) string {
	var parts []string
	for _, c := range need.Components() {
		parts = append(parts, componentText(c))
	}
	limit := "no time limit"
	if need.Seconds > 0 {
		limit = api.FormatDuration(time.Duration(need.Seconds) * time.Second)
	}
	return strings.Join(parts, " plus ") + " and " + limit
}

func componentText(c jobqueue.Need) string {
	var size []string
	if c.Cores > 1 {
		size = append(size, wording.Count(c.Cores, "core"))
	}
	if c.GPUs > 0 && c.Pool != "" {
		size = append(size, strconv.Itoa(c.GPUs)+" "+c.Pool)
	} else if c.GPUs > 0 {
		size = append(size, wording.Count(c.GPUs, "GPU"))
	}
	text := wording.Count(c.Workers, "worker")
	if len(size) > 0 {
		text += " with " + strings.Join(size, ", ")
		if c.Workers > 1 {
			text += " each"
		}
	}
	if c.On != "" {
		text += " among " + plaintext.Clip(c.On, namesBytesMax, "…")
	}
	if c.With != "" {
		text += " including " + plaintext.Clip(c.With, namesBytesMax, "…")
	}
	return text
}
