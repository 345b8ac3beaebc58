package api

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"vcn/internal/shellquote"
)

// Bounds of a [Run].
const (
	RunCommandBytesMax = 16 << 10
	RunFetchMax        = 50
	runPathBytesMax    = 1024
)

const (
	wantRunCommand = "a program and its arguments, such as [sbatch, job.sh]"
	wantRunPath    = "a path of at most 1024 bytes"
	wantRunFetch   = "a path inside the directory, such as out or 'frames/*.png'"
)

// Run is a command that vcn starts once, when the cluster is active. The cluster ends when the command has ended and
// the queue is empty.
type Run struct {
	Command []string `json:"command" doc:"the program and its arguments, at most 16KiB. No shell reads them"`
	User    string   `json:"user,omitempty" doc:"the account that runs it on the frontend; default: the owner's, or else the first"`
	Dir     string   `json:"dir,omitempty" doc:"where it runs; a relative path begins at the account's home; default: the home"`
	Fetch   []string `json:"fetch,omitempty" doc:"what vcnctl run fetches from dir, at most 50 paths with wildcards; default: all that is new or changed since the upload"`
	Upload  string   `json:"upload,omitempty" doc:"the command starts only if the home has a file of this name in .vcn-uploads. vcnctl run makes it after its upload; default: it waits for nothing"`

	Variables        bool `json:"variables,omitempty" doc:"the command gets the environment variables of the file .vcn-uploads/UPLOAD.env in the home: NAME=VALUE, each ended by NUL. vcnctl run sends it with its upload"`
	IgnoreFailedJobs bool `json:"ignoreFailedJobs,omitempty" doc:"the command's status alone decides the outcome, as a workflow that retries its jobs needs it"`
}

// RunState says how far a [Run] is.
type RunState string

// All states but the first two are outcomes, which never change.
const (
	RunWaiting     RunState = "waiting"
	RunRunning     RunState = "running"
	RunSucceeded   RunState = "succeeded"
	RunFailed      RunState = "failed"
	RunInterrupted RunState = "interrupted"
	RunTimedOut    RunState = "timed out"
	RunCancelled   RunState = "cancelled"
)

// Finished reports whether the state is an outcome.
func (s RunState) Finished() bool { return s != "" && s != RunWaiting && s != RunRunning }

// RunStatus says what has become of a [Run].
type RunStatus struct {
	State    RunState  `json:"state" enum:"waiting,running,succeeded,failed,interrupted,timed out,cancelled" doc:"interrupted: the frontend restarted under the command. timed out: the slot ended first. cancelled: the cluster ended for another reason"`
	Message  string    `json:"message,omitempty" doc:"why, for people; it names jobs that have failed"`
	ExitCode int       `json:"exitCode" doc:"of a run that has finished: the command's status; 1 if the run has failed otherwise; 124 if it timed out"`
	Started  time.Time `json:"started,omitzero"`
	Finished time.Time `json:"finished,omitzero"`
	Log      string    `json:"log,omitempty" doc:"the last 2KiB of the command's output, up to a minute old. Only those who may change the reservation see it, and not in brief lists"`
}

// Text returns the state and its reason, for people.
func (s RunStatus) Text() string { return strings.TrimSuffix(string(s.State)+": "+s.Message, ": ") }

func isArgument(text string) bool { return utf8.ValidString(text) && !strings.ContainsRune(text, 0) }

func isRunPath(text string) bool { return isArgument(text) && len(text) <= runPathBytesMax }

func (c *checker) run(s Spec) {
	r := s.Run
	if r == nil {
		return
	}
	switch line := strings.Join(r.Command, " "); {
	case len(r.Command) == 0 || r.Command[0] == "":
		c.bad("run.command", line, wantRunCommand)
	case len(line) > RunCommandBytesMax:
		c.bad("run.command", fmt.Sprintf("%d bytes", len(line)), "at most 16KiB: put a longer command into a script")
	case !isArgument(line):
		c.bad("run.command", line, "text in UTF-8, without the character NUL")
	case s.Image != "":
		c.unusable("run.command", line, "the cluster has an imported image: start programs by its user data")
	case len(s.Each) > 0:
		c.unusable("run.command", line, "each person gets a cluster, and a run has only one")
	}
	if !isRunPath(r.Dir) {
		c.bad("run.dir", r.Dir, wantRunPath)
	}
	if r.Upload != "" && !nameShape.MatchString(r.Upload) {
		c.bad("run.upload", r.Upload, wantName)
	}
	if r.Variables && r.Upload == "" {
		c.unusable("run.variables", "true", "variables are sent only with an upload%s", Hint("vcnctl run --env"))
	}
	if len(r.Fetch) > RunFetchMax {
		c.bad("run.fetch", fmt.Sprintf("%d paths", len(r.Fetch)), fmt.Sprintf("at most %d: name their directory, or use wildcards", RunFetchMax))
	}
	for i, p := range r.Fetch {
		outside := path.IsAbs(p) || slices.Contains(strings.Split(p, "/"), "..")
		if p == "" || outside || !isRunPath(p) {
			c.bad(fmt.Sprintf("run.fetch[%d]", i), p, wantRunFetch)
		}
	}
}

// sameRun reports whether a specification asks for the run that is booked. Hosts have filled in its account.
func sameRun(booked, asked *Run) bool {
	if booked == nil || asked == nil {
		return booked == asked
	}
	samePlace := booked.User == cmp.Or(asked.User, booked.User) && booked.Dir == asked.Dir && booked.Upload == asked.Upload
	sameRules := booked.Variables == asked.Variables && booked.IgnoreFailedJobs == asked.IgnoreFailedJobs
	return samePlace && sameRules && slices.Equal(booked.Command, asked.Command) && slices.Equal(booked.Fetch, asked.Fetch)
}

// Line returns the command as one would type it in a shell. It is empty for nil.
func (r *Run) Line() string {
	if r == nil {
		return ""
	}
	words := slices.Clone(r.Command)
	for i, word := range words {
		if word == "" || strings.ContainsAny(word, " \t\n\"'\\$`&|;<>()*?[]{}#~!") {
			words[i] = shellquote.Quote(word)
		}
	}
	return strings.Join(words, " ")
}
