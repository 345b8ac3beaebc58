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

// Job is a batch job, as the cluster's frontend reports it.
type Job struct {
	ID        string    `json:"id" doc:"such as 12, or 12_[3-9] for the waiting tasks of an array"`
	Name      string    `json:"name"`
	Account   string    `json:"account"`
	State     JobState  `json:"state" enum:"waiting,running,succeeded,failed,cancelled"`
	Reason    string    `json:"reason,omitempty" doc:"why it waits or has failed, for people"`
	CPUs      int       `json:"cpus"`
	Nodes     string    `json:"nodes,omitempty" doc:"its workers, such as compute-[0-3]"`
	Submitted time.Time `json:"submitted,omitzero"`
	Started   time.Time `json:"started,omitzero"`
	Ended     time.Time `json:"ended,omitzero"`
	App       string    `json:"app,omitempty" doc:"the web application that it serves"`
	Ready     bool      `json:"ready,omitempty" doc:"that application can be opened"`
}

// JobList has the jobs of an account. An admin's list has those of all accounts.
type JobList struct {
	Items   []Job     `json:"items" doc:"up to 100 that run, then 100 that wait, then the last 100 that have ended within a week"`
	More    int       `json:"more,omitempty" doc:"how many are left out"`
	Note    string    `json:"note,omitempty" doc:"why jobs that have ended may be missing"`
	Workers []JobSize `json:"workers,omitempty" doc:"the most that a job can have on each kind of worker"`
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
}
