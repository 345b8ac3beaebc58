package guestapi

import (
	"strings"
	"time"
)

// AppsDir, in a home, has the sockets and the logs of the applications that run as jobs.
const AppsDir = ".vcn-apps"

// AppSocket returns where the frontend has the socket of an account's application.
func AppSocket(account, app string) string {
	return "/home/" + account + "/" + AppsDir + "/" + app + ".sock"
}

// AppJobPrefix begins the name of a job that serves an application. The queue is the only record of it.
const AppJobPrefix = "vcn-app-"

// AppOfJob returns the application that a job of a name serves. It is empty if there is none.
func AppOfJob(name string) string {
	if app, serves := strings.CutPrefix(name, AppJobPrefix); serves {
		return app
	}
	return ""
}

// JobsRequest is the input of "user-jobs ask", which runs as an account. An empty request lists jobs.
type JobsRequest struct {
	Admin  bool      // the request is about the jobs of all accounts
	Output string    `json:",omitempty"` // the id of a job
	Cancel string    `json:",omitempty"` // the id of a job
	Start  *AppStart `json:",omitempty"`
}

// AppStart asks for a job that serves a web application.
type AppStart struct {
	App, Command string
	JobSize
}

// JobSize is what a job has of one worker. In a request, zero is the scheduler's default.
type JobSize struct{ CPUs, MemoryMiB, GPUs int }

// JobsAnswer is the last line that "user-jobs ask" prints.
type JobsAnswer struct {
	Refusal  string `json:",omitempty"`
	NotFound bool   `json:",omitempty"`

	Jobs    []Job     `json:",omitempty"`
	More    int       `json:",omitempty"` // jobs that are left out
	Note    string    `json:",omitempty"` // why jobs that have ended may be missing
	Workers []JobSize `json:",omitempty"`

	Path, Text   string `json:",omitempty"` // of a job's output
	SkippedBytes int64  `json:",omitempty"`

	Errors *JobErrors `json:",omitempty"` // if the job's standard error goes to another file
}

// JobErrors has the fields of api.JobErrors.
type JobErrors struct {
	Path, Text   string
	SkippedBytes int64  `json:",omitempty"`
	Unread       string `json:",omitempty"`
}

// JobState has the values of api.JobState.
type JobState string

// The states of a job.
const (
	JobWaiting   JobState = "waiting"
	JobRunning   JobState = "running"
	JobSucceeded JobState = "succeeded"
	JobFailed    JobState = "failed"
	JobCancelled JobState = "cancelled"
)

// JobCause has the values of api.JobCause.
type JobCause string

// What has ended a job, other than its own program or a person.
const (
	CauseMemory     JobCause = "memory"
	CauseTimeLimit  JobCause = "timeLimit"
	CauseWorker     JobCause = "worker"
	CauseClusterEnd JobCause = "clusterEnd"
	CauseUnknown    JobCause = "unknown" // its state is the last that was seen
)

// JobExit is how the script of a job has ended: by a signal, or else with a status.
type JobExit struct{ Status, Signal int }

// Job is a job, or the waiting tasks of an array.
type Job struct {
	ID, Name, Account, Nodes  string
	State                     JobState
	Reason                    string   // for people
	LacksWorkers              bool     // the hosts may know more than Reason says
	Need                      string   `json:",omitempty"` // of a job that lacks workers, as jobqueue.Need.Line writes it
	Cause                     JobCause `json:",omitempty"`
	Exit                      *JobExit `json:",omitempty"`
	CPUs, MemoryMiB           int      // on all its workers together
	LimitMinutes              int      // 0 if it has asked for none
	Submitted, Started, Ended time.Time
	App                       string // that it serves
	Ready                     bool   // that application listens
}

// IsOpen reports whether the job waits or runs.
func (j Job) IsOpen() bool { return j.State == JobWaiting || j.State == JobRunning }
