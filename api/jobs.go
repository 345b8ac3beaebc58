package api

import "time"

// JobState says how far a batch job is.
type JobState string

// The states of a job.
const (
	JobWaiting   JobState = "waiting"
	JobRunning   JobState = "running"
	JobSucceeded JobState = "succeeded"
	JobFailed    JobState = "failed"
	JobCancelled JobState = "cancelled"
)

// Open reports whether a job waits or runs.
func (s JobState) Open() bool { return s == JobWaiting || s == JobRunning }

// JobCause says what has ended a job, other than its own program or a person.
type JobCause string

// The causes of a job's end. Later releases may add others.
const (
	JobOutOfMemory  JobCause = "memory"
	JobTimedOut     JobCause = "timeLimit"
	JobLostWorker   JobCause = "worker"
	JobClusterEnded JobCause = "clusterEnd"
	// JobEndUnknown is the cause of a job whose end nobody has seen. Its state is the last that was seen.
	JobEndUnknown JobCause = "unknown"
)

// Job is a batch job, as the cluster's frontend reports it.
type Job struct {
	ID        string    `json:"id" doc:"such as 12, or 12_[3-9] for the waiting tasks of an array"`
	Name      string    `json:"name"`
	Account   string    `json:"account"`
	State     JobState  `json:"state" enum:"waiting,running,succeeded,failed,cancelled"`
	Reason    string    `json:"reason,omitempty" doc:"why it waits, has failed, or will lose a worker, for people"`
	CPUs      int       `json:"cpus"`
	Nodes     string    `json:"nodes,omitempty" doc:"its workers, such as compute-[0-3]"`
	Submitted time.Time `json:"submitted,omitzero"`
	Started   time.Time `json:"started,omitzero"`
	Ended     time.Time `json:"ended,omitzero"`
	App       string    `json:"app,omitempty" doc:"the web application that it serves"`
	Ready     bool      `json:"ready,omitempty" doc:"that application can be opened"`

	Memory           Quantity `json:"memory,omitempty" doc:"that it has asked for or was given by default, on all its workers together"`
	TimeLimitSeconds int64    `json:"timeLimitSeconds,omitempty" doc:"that it has asked for; absent if it has asked for none"`
	Cause            JobCause `json:"cause,omitempty" doc:"what has ended it: memory, timeLimit, worker or clusterEnd. With unknown its end was not seen, and its state is the last that was"`
	ExitCode         *int     `json:"exitCode,omitempty" doc:"of its script, if that has exited by itself"`
	Signal           int      `json:"signal,omitempty" doc:"that has killed its script"`
}

// TimeLimit returns TimeLimitSeconds as a duration.
func (j Job) TimeLimit() time.Duration { return time.Duration(j.TimeLimitSeconds) * time.Second }

// ShownState returns the state for people. It is "unknown" if the job's end was not seen.
func (j Job) ShownState() string {
	if j.Cause == JobEndUnknown {
		return "unknown"
	}
	return string(j.State)
}

// JobList has the jobs of an account. An admin's list has those of all accounts.
type JobList struct {
	Items   []Job     `json:"items" doc:"up to 100 that run, then 100 that wait, then the last 100 that have ended within a week. A list without a login has up to 1000: of each account 50 open, 50 failed and 50 other ones"`
	More    int       `json:"more,omitempty" doc:"how many are left out"`
	Note    string    `json:"note,omitempty" doc:"why jobs that have ended may be missing"`
	Workers []JobSize `json:"workers,omitempty" doc:"the most that a job can have on each kind of worker"`

	Cluster  string    `json:"cluster,omitempty" doc:"the name of the reservation, in a list without a login"`
	Recorded time.Time `json:"recorded,omitzero" doc:"when the frontend has told such a list"`
}

// OfApp returns the job in which an account runs a web application, or else the last in which it did.
func (l JobList) OfApp(account, app string) (Job, bool) {
	for _, j := range l.Items {
		if j.Account == account && j.App == app {
			return j, true
		}
	}
	return Job{}, false
}

// JobSize is what a job has of one worker.
type JobSize struct {
	CPUs   int      `json:"cpus,omitempty"`
	Memory Quantity `json:"memory,omitempty"`
	GPUs   int      `json:"gpus,omitempty"`
}

// JobOutput is the end of what a job has written to its standard output.
type JobOutput struct {
	Path         string `json:"path" doc:"of the file on the frontend"`
	Text         string `json:"text" doc:"its last 64 KiB"`
	SkippedBytes int64  `json:"skippedBytes,omitempty" doc:"how much comes before that"`

	Errors *JobErrors `json:"errors,omitempty" doc:"its standard error, if that goes to another file"`
}

// JobErrors is the end of the file to which a job writes its standard error.
type JobErrors struct {
	Path         string `json:"path" doc:"of the file on the frontend"`
	Text         string `json:"text" doc:"its last 64 KiB"`
	SkippedBytes int64  `json:"skippedBytes,omitempty" doc:"how much comes before that"`
	Unread       string `json:"unread,omitempty" doc:"why the file cannot be read"`
}
