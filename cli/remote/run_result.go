package remote

import (
	"context"
	"fmt"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/treecopy"
)

const (
	// ResultsLife is how long after its slot a run keeps results that nobody has fetched.
	ResultsLife = 14 * 24 * time.Hour
	// fetchedLife is how long the volume of a run stays after all has gone well.
	fetchedLife = "1h"
)

// runResult is the answer of vcnctl run.
type runResult struct {
	Name string `json:"name"`
	ID   string `json:"id"`
	api.RunStatus
	Fetched   bool      `json:"fetched"`
	Files     int       `json:"files"`
	Renamed   []string  `json:"renamed,omitempty"`
	Replaced  []string  `json:"replaced,omitempty"` // the new names of earlier runs' results
	Missing   []string  `json:"missing,omitempty"`
	Untouched []string  `json:"untouched,omitempty"`
	Left      []string  `json:"left,omitempty"` // new files that only the volume has
	Volume    string    `json:"volume,omitempty"`
	Expires   time.Time `json:"expires,omitzero"`

	ReplacedInputs []string `json:"replacedInputs,omitempty"` // the new names of files that were sent
}

// hasOwnVolume reports whether vcnctl has made the homes for this run alone.
func (f *follower) hasOwnVolume() bool {
	return f.r.Spec.HomeVolume() == f.r.Spec.Run.Upload && f.r.Series == ""
}

// mayShorten reports whether the homes can go soon: they are those of one run that has succeeded, the frontend has found
// nothing on them that is not here, and nobody has changed their expiry.
func (f *follower) mayShorten(v api.Volume) bool {
	allHere := f.fetched.Surveyed && len(f.fetched.Left) == 0 && len(f.fetched.Missing) == 0
	expiresAsBooked := v.Expires != nil && v.Expires.Equal(treecopy.RecordedExpiry(f.Dir, v.Name))
	return f.hasOwnVolume() && f.result.State == api.RunSucceeded && allHere && expiresAsBooked
}

// settleVolume lets homes expire that nobody needs, and adds their fate to the result.
func (f *follower) settleVolume(ctx context.Context) {
	name := f.r.Spec.HomeVolume()
	if name == "" {
		return
	}
	v, err := f.c.Volume(ctx, name, f.r.Project)
	if err == nil && v.May.Change && f.mayShorten(v) {
		treecopy.ForgetUpload(f.Dir, name)
		v, err = f.c.ChangeVolume(ctx, name, f.r.Project, api.VolumeChange{For: new(fetchedLife)})
	}
	if err != nil {
		f.app.Note("the data volume %s: %v", name, err)
		return
	}
	f.result.Volume = name
	if v.Expires != nil {
		f.result.Expires = *v.Expires
	}
}

// printResult prints the outcome, and returns the run's exit status as an error.
func (f *follower) printResult(ctx context.Context) error {
	a, result := f.app, &f.result
	result.Name, result.ID = f.r.Name, f.r.ID
	if !result.State.Finished() || f.r.Run.State.Finished() { // only the hosts know that a slot has ended
		result.RunStatus = *f.r.Run
	}
	if result.State.Finished() && !f.connected {
		f.showOutput([]byte(result.Log))
	}
	if result.State.Finished() && f.r.Series == "" { // it needs no files any more
		treecopy.CompleteUpload(f.Dir, f.r.Spec.Run.Upload)
	}
	if result.State.Finished() && result.State != api.RunSucceeded {
		f.showEndsOfLogs()
	}
	f.settleVolume(ctx)
	err := a.Print(result, f.noteOutcome)
	code := result.ExitCode
	for _, name := range result.Missing {
		a.Note("--fetch %s: the run has left no such file", app.OneLine(name))
		code = max(code, app.ExitError)
	}
	if err == nil && code != 0 {
		return &app.SilentExit{Code: code}
	}
	return err
}

func (f *follower) noteOutcome() {
	a, result := f.app, f.result
	if !result.State.Finished() {
		fmt.Fprintf(a.Stdout, "%s.\n%s\n", f.situation(), f.nextSteps())
		return
	}
	if result.Fetched {
		a.Note("fetched %s into %s", wording.Count(result.Files, "file"), f.Dir)
	}
	f.noteNames(result.Left, "new in the cluster's homes, and not fetched")
	if !result.Expires.IsZero() {
		a.Note("the data volume %s has all its files until %s", result.Volume, a.ClockTime(result.Expires))
	}
	if len(result.Left) > 0 {
		a.Note("copy one with: vcnctl cp%s %s:FILE .", f.identityFlag(), f.r.ID)
	}
	a.Note("%s: run %s", f.r.Name, app.OneLine(result.Text()))
}
