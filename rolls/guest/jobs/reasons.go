package jobs

import (
	"context"
	"fmt"
	"strings"

	"vcn/rolls/guest/slurmqueue"
	"vcn/rolls/guestapi"
)

// failures has the states of jobs that Slurm has ended.
var failures = map[string]struct {
	cause guestapi.JobCause
	text  string
}{
	"TIMEOUT":       {guestapi.CauseTimeLimit, "it reached its time limit"},
	"DEADLINE":      {guestapi.CauseTimeLimit, "its deadline has passed"},
	"OUT_OF_MEMORY": {guestapi.CauseMemory, "it ran out of memory"},
	"NODE_FAIL":     {guestapi.CauseWorker, "its worker failed"},
	"BOOT_FAIL":     {guestapi.CauseWorker, "its worker did not start"},
	"PREEMPTED":     {"", "another job took its place"},
}

// setState translates the state of a job, and says why it waits or has failed.
func setState(j *guestapi.Job, state, reason, exitCode string) {
	switch {
	case state == "COMPLETED":
		j.State, j.Exit = guestapi.JobSucceeded, parseExit(exitCode)
	case strings.HasPrefix(state, "CANCELLED"):
		j.State = guestapi.JobCancelled
	case state == "FAILED" && reason == "BadConstraints": // it never ran, though Slurm records a signal
		j.State, j.Reason = guestapi.JobFailed, "it asked for more than its partition has"
	case state == "FAILED":
		j.State, j.Exit = guestapi.JobFailed, parseExit(exitCode)
		j.Reason = exitText(j.Exit)
	case state == "NODE_FAIL" && j.Nodes == "":
		j.State, j.Reason = guestapi.JobFailed, "Slurm dropped it before it ran, as it does when a job's partition is missing"
	case failures[state].text != "":
		j.State, j.Cause, j.Reason = guestapi.JobFailed, failures[state].cause, failures[state].text
	case state == "RUNNING":
		j.State = guestapi.JobRunning
	case state == "PENDING", strings.HasPrefix(state, "REQUEUE"):
		e := slurmqueue.Translate(reason)
		j.State, j.Reason, j.LacksWorkers = guestapi.JobWaiting, e.Reason, e.LacksWorkers
	default:
		j.State, j.Reason = guestapi.JobRunning, "it is "+strings.ToLower(state)
	}
}

// explainWaiting replaces Slurm's reasons of waiting jobs with those that autoscaling works with.
func (q queue) explainWaiting(ctx context.Context, all []guestapi.Job) error {
	var ids []string
	for _, j := range all {
		if j.State == guestapi.JobWaiting {
			ids = append(ids, j.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	snapshot, err := slurmqueue.Read(ctx, q.node)
	if err != nil {
		return err
	}
	explanations := snapshot.Explain(ids)
	for i := range all {
		if e, ok := explanations[all[i].ID]; ok && all[i].State == guestapi.JobWaiting {
			all[i].Reason, all[i].LacksWorkers, all[i].Need = e.Reason, e.LacksWorkers, e.Need
		}
	}
	return nil
}

// parseExit reads STATUS:SIGNAL, or the number of wait(2), which squeue prints before Slurm 24.11.
func parseExit(code string) *guestapi.JobExit {
	var e guestapi.JobExit
	if count, _ := fmt.Sscanf(code, "%d:%d", &e.Status, &e.Signal); count == 1 {
		e.Status, e.Signal = e.Status>>8, e.Status&0x7f
	}
	return &e
}

func exitText(e *guestapi.JobExit) string {
	const launchFailure = 53 // Slurm's own signal
	switch e.Signal {
	case 0:
		return fmt.Sprint("it exited with status ", e.Status)
	case launchFailure:
		return "it could not start: is its home full, or its directory missing?"
	}
	return fmt.Sprint("it was killed by signal ", e.Signal)
}
