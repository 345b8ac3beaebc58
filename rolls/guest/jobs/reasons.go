package jobs

import (
	"fmt"
	"strings"

	"vcn/rolls/guestapi"
)

// waitReasons words the usual reasons of Slurm, by how they begin.
var waitReasons = []struct {
	prefix, text string
	lacksWorkers bool
}{
	{"None", "the scheduler has not looked at it yet", true},
	{"Resources", "no worker has room for it now", true},
	{"Priority", "other jobs come first", true},
	{"Nodes required", "it waits for a worker", true},
	{"ReqNodeNotAvail, Reserved for maintenance", "it would not end before its workers are switched off", true},
	{"ReqNodeNotAvail", "it waits for a worker", true},
	{"NodeDown", "it waits for a worker", true},
	{"DependencyNeverSatisfied", "it depends on a job that has failed, so it will never start", false},
	{"Dependency", "it waits for another job", false},
	{"BeginTime", "its time to begin has not come", false},
	{"JobHeld", "it is held until somebody releases it", false},
	{"JobArrayTaskLimit", "as many tasks run as its array allows", false},
	{"PartitionTimeLimit", "it asks for more time than the cluster has left", false},
	{"PartitionNodeLimit", "it asks for more workers than the cluster has", false},
	{"PartitionConfig", "it asks for more than the cluster has", false},
}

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
		j.State, j.Reason = guestapi.JobFailed, "it asked for more than the cluster has"
	case state == "FAILED":
		j.State, j.Exit = guestapi.JobFailed, parseExit(exitCode)
		j.Reason = exitText(j.Exit)
	case failures[state].text != "":
		j.State, j.Cause, j.Reason = guestapi.JobFailed, failures[state].cause, failures[state].text
	case state == "RUNNING":
		j.State = guestapi.JobRunning
	case state == "PENDING", strings.HasPrefix(state, "REQUEUE"):
		j.State, j.Reason = guestapi.JobWaiting, reason
		for _, known := range waitReasons {
			if strings.HasPrefix(reason, known.prefix) {
				j.Reason, j.LacksWorkers = known.text, known.lacksWorkers
				break
			}
		}
	default:
		j.State, j.Reason = guestapi.JobRunning, "it is "+strings.ToLower(state)
	}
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
