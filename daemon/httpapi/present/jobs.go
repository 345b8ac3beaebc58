package present

import (
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// clockSlack is how far the clock of a frontend may be behind the state's.
const clockSlack = 5 * time.Second

// Job returns a job of a cluster that runs.
func Job(j guestapi.Job, reasons JobReasons) api.Job {
	out := api.Job{ID: j.ID, Name: j.Name, Account: j.Account, State: api.JobState(j.State), Cause: api.JobCause(j.Cause), Reason: reasons.of(j),
		CPUs: j.CPUs, Memory: api.Quantity(j.MemoryMiB) * api.MiB, TimeLimitSeconds: 60 * int64(j.LimitMinutes), Nodes: j.Nodes,
		Submitted: j.Submitted, Started: j.Started, Ended: j.Ended, App: j.App, Ready: j.Ready}
	if j.Exit != nil && j.Exit.Signal != 0 {
		out.Signal = j.Exit.Signal
	} else if j.Exit != nil {
		out.ExitCode = &j.Exit.Status
	}
	return out
}

func utcText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

// Jobs returns a record of a cluster's jobs. isCurrent says that the frontend has just told it.
func Jobs(v *fsm.View, r *model.Reservation, record model.JobRecord, isCurrent bool) api.JobList {
	list := api.JobList{Items: []api.Job{}, Cluster: r.Name, Recorded: record.Taken}
	period, stopped := lastStop(r)
	isFinal := record.Final && !record.Taken.Before(period.Start) // else it is from before the cluster was resumed
	jobs := guestapi.ParseJobHistory(record.Jobs)
	for i := range jobs {
		j := &jobs[i]
		if !stopped && j.State == guestapi.JobWaiting {
			j.Nodes, j.Started, j.Ended = "", time.Time{}, time.Time{} // of an earlier try
		} else if stopped {
			afterStop(j, r, period.End, isFinal)
		}
	}
	slices.SortStableFunc(jobs, guestapi.CompareJobs)
	reasons := ReasonsOf(v, r)
	for _, j := range jobs {
		list.Items = append(list.Items, Job(j, reasons))
	}
	isStopping := r.State == api.StateEnding && !r.NodesGone
	switch {
	case isCurrent, stopped && isFinal:
	case record.Taken.IsZero() && isStopping:
		list.Note = "the cluster is stopping, and its frontend has not told of any job yet. Ask again when it has ended"
	case record.Taken.IsZero() && !stopped:
		list.Note = "the frontend has not told of any job, and does not answer now"
	case record.Taken.IsZero():
		list.Note = "the frontend has not told of any job. One whose roll slurm is older than 1.6 never does"
	case isStopping:
		list.Note = "the cluster is stopping. These are the jobs as of " + utcText(record.Taken)
	case stopped:
		list.Note = "the frontend did not answer at the end. These are the jobs as of " + utcText(record.Taken)
	default:
		list.Note = "the frontend or its scheduler does not answer now. These are the jobs as of " + utcText(record.Taken)
	}
	return list
}

// lastStop returns the last time in which a cluster ran, if that is over.
func lastStop(r *model.Reservation) (last model.Period, stopped bool) {
	if len(r.Periods) == 0 {
		return model.Period{End: r.Closed}, !r.Live()
	}
	last = r.Periods[len(r.Periods)-1]
	return last, !last.End.IsZero() && !r.Running()
}

// afterStop says what has become of a job, now that the nodes were stopped at a time.
func afterStop(j *guestapi.Job, r *model.Reservation, stop time.Time, isFinal bool) {
	j.LacksWorkers = false
	// Workers that power off cleanly do so before the frontend, and Slurm takes that for a failure.
	lostWorker := j.Cause == guestapi.CauseWorker && j.Ended.After(stop.Add(-clockSlack))
	goesOn := r.Live() && (r.State != api.StateEnding || r.Outcome == api.StateParked)
	switch {
	case j.Cause == guestapi.CauseUnknown, !j.IsOpen() && !lostWorker:
	case !isFinal:
		j.Cause, j.Reason = guestapi.CauseUnknown, "it was "+string(j.State)+" when the frontend last answered"
	case goesOn && j.State == guestapi.JobWaiting:
		j.Reason = "it waits until the cluster is resumed"
	default:
		j.Reason = "the cluster ended before it was done"
		if goesOn {
			j.Reason = "the cluster was parked before it was done"
		}
		if j.State == guestapi.JobWaiting { // the frontend reads the queue only once a minute
			j.Reason += "; it is not known whether it began in the last minute"
		}
		j.State, j.Cause = guestapi.JobCancelled, guestapi.CauseClusterEnd
		if j.Ended.IsZero() {
			j.Ended = stop
		}
	}
}

// LastDateWithJobs returns the last date of a course that has stopped and has a record of jobs, among those on which an
// account was the same person's. It also returns the account as it was then.
func LastDateWithJobs(v *fsm.View, course string, u api.User) (last *model.Reservation, then api.User, found bool) {
	for _, r := range v.Course(course).Dates {
		_, stopped := lastStop(r)
		if !stopped || found && r.Start.Before(last.Start) {
			continue
		}
		if _, recorded := v.JobRecord(r.ID); !recorded {
			continue
		}
		if account, had := r.Account(u.Name); had && fsm.HolderOf(account) == fsm.HolderOf(u) {
			last, then, found = r, account, true
		}
	}
	return last, then, found
}
