package guestapi

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
)

// JobsHooks has a program of each scheduler that tells a run of its jobs.
const JobsHooks = Dir + "jobs.d/"

// Directories in the home of a run's account.
const (
	// UploadsDir has an empty file for each upload that is complete.
	UploadsDir = ".vcn-uploads/"
	// KeptDir has a directory for each run that has moved files out of its way.
	KeptDir = "vcn-kept/"
)

// RunVariablesFile returns the file in the home that has the variables of an upload: NAME=VALUE, each ended by NUL.
func RunVariablesFile(upload string) string { return UploadsDir + upload + ".env" }

// RunsDir, in the homes, has files whose names are a run's id and a suffix.
const (
	RunsDir = ".vcn-runs/"
	// RunStartSuffix names an empty file that is made just before the command starts.
	RunStartSuffix = ".start"
	// RunJobsSuffix names a directory. A job that starts links its output files there, as JOB.out and JOB.err.
	RunJobsSuffix = ".jobs"
)

// RunOrder is the input of "run order", as JSON.
type RunOrder struct {
	ID        string // of the reservation
	User, Dir string
	Command   []string
	Upload    string // the name in UploadsDir that the command waits for, or ""
	Started   bool   // a frontend has reported the start before
	MayGrow   bool   // waiting jobs may get extra workers
	Known     string // the Mark that is no news

	Variables        bool `json:",omitzero"` // the upload has a RunVariablesFile
	Repeats          bool `json:",omitzero"` // other runs need that file, too
	IgnoreFailedJobs bool `json:",omitzero"`
}

// RunState is one of those states of the API's runs that a frontend can know of.
type RunState string

const (
	RunWaiting     RunState = "waiting"
	RunRunning     RunState = "running"
	RunSucceeded   RunState = "succeeded"
	RunFailed      RunState = "failed"
	RunInterrupted RunState = "interrupted"
)

// Bounds of a RunStatus, in bytes.
const (
	RunMessageMax = 400
	RunLogMax     = 2 << 10
)

// RunStatus is the answer of "run order", as JSON.
type RunStatus struct {
	State    RunState
	Message  string
	ExitCode int
	Started  bool
	Attached bool   // it has finished, and a client fetches its results
	Log      string // the end of the output
}

// Finished reports whether the status is final.
func (s RunStatus) Finished() bool {
	return slices.Contains([]RunState{RunSucceeded, RunFailed, RunInterrupted}, s.State)
}

// Mark returns a text that changes with what a host must learn at once.
func (s RunStatus) Mark() string { return fmt.Sprintf("%s %t", s.State, s.Attached) }

// ParseRunStatus reads a status, and makes its texts fit to be shown.
func ParseRunStatus(text string) (s RunStatus, ok bool) {
	err := json.Unmarshal([]byte(text), &s)
	knownState := s.Finished() || s.State == RunWaiting || s.State == RunRunning
	if err != nil || !knownState {
		return RunStatus{}, false
	}
	s.Message = strings.Join(strings.Fields(printable(s.Message[:min(len(s.Message), RunMessageMax)])), " ")
	s.Log = printable(s.Log[max(len(s.Log)-RunLogMax, 0):])
	s.ExitCode = min(max(s.ExitCode, 1), 255)
	if !s.Finished() || s.State == RunSucceeded {
		s.ExitCode = 0
	}
	return s, true
}

func printable(text string) string {
	text = strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(strings.ToValidUTF8(text, ""))
	return strings.Map(func(r rune) rune {
		if unicode.IsGraphic(r) || r == '\n' || r == '\t' {
			return r
		}
		return -1
	}, text)
}

// RunEvent is a line of the output of "run attach", as JSON. It has one of Output, Job and Status. A Status comes after
// all output so far: once at the start, and with each change.
type RunEvent struct {
	Output   []byte     `json:",omitempty"`
	Job      *JobOutput `json:",omitempty"`
	Status   *RunStatus `json:",omitempty"`
	Uploaded bool       `json:",omitzero"` // with Status: the command need not wait for files

	FailedJobs []string `json:",omitempty"` // with Status: the ids of the first jobs that have failed
}

// JobOutput is what a job has written since the last event. It has either Lines or Note.
type JobOutput struct {
	ID    string
	Lines []byte `json:",omitempty"`
	Note  string `json:",omitempty"` // what is not shown, for people
}

// The input of "run attach" is a line at least every RunHeartbeat. The line RunUploaded says that all files are sent.
const (
	RunHeartbeat = 10 * time.Second
	RunUploaded  = "uploaded"
)
