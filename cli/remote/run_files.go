package remote

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/treecopy"
	"vcn/rolls/guestapi"
)

const (
	// jobOutputs is where Slurm writes by default. These files tell why a run has failed.
	jobOutputs = "slurm-*.out"
	// fetchedLife is how long the volume of a run stays after all has gone well.
	fetchedLife = "1h"
)

// runResult is the answer of vcnctl run.
type runResult struct {
	Name string `json:"name"`
	ID   string `json:"id"`
	api.RunStatus
	Fetched bool      `json:"fetched"`
	Files   int       `json:"files"`
	Renamed []string  `json:"renamed,omitempty"`
	Missing []string  `json:"missing,omitempty"`
	Volume  string    `json:"volume,omitempty"`
	Expires time.Time `json:"expires,omitzero"`
}

func (f *follower) sendDirectory(ctx context.Context, s *runSession) error {
	run := f.r.Spec.Run
	if !treecopy.IsPending(f.Dir, run.Upload) {
		return app.Usage(f.r.Name+" still waits for its files", "", api.FieldError{Field: "--dir", Value: f.Dir, Want: "the directory that it was booked for"})
	}
	project, err := treecopy.ScanProject(ctx, f.Dir)
	if err != nil {
		return err
	}
	if err := project.RecordUpload(run.Upload); err != nil {
		return err
	}
	f.app.Note("sending %s (%s)", wording.Count(project.Files, "file"), wording.Size(api.Quantity(project.Bytes)))
	f.transfers++
	if err := s.transfer(ctx, treecopy.Send{Project: project, Destination: run.Dir}, project.Bytes); err != nil {
		return err
	}
	if _, err := fmt.Fprintln(s.input, guestapi.RunUploaded); err != nil {
		return errDisconnected
	}
	return nil
}

func (f *follower) fetchResults(ctx context.Context, s *runSession) error {
	run := f.r.Spec.Run
	asked := run.Fetch
	if len(f.Fetch) > 0 {
		asked = f.Fetch
	}
	job := &treecopy.Fetch{Source: run.Dir, Dir: f.Dir, Paths: asked, Upload: run.Upload, Suffix: ".from-" + f.r.Name}
	switch {
	case len(asked) > 0 && f.result.State != api.RunSucceeded:
		job.Paths = append(slices.Clip(asked), jobOutputs)
	case len(asked) > 0:
	case run.Upload != "" && f.uploaded:
		job.Since = guestapi.UploadsDir + run.Upload
	default:
		f.app.Note("%s has no upload to compare with; name its results with --fetch", f.r.Name)
		f.result.Fetched = true
		return nil
	}
	f.transfers++
	if err := s.transfer(ctx, job, 0); err != nil {
		return err
	}
	f.result.Fetched, f.result.Files, f.result.Renamed = true, job.Files, job.Renamed
	f.result.Missing = slices.DeleteFunc(job.Missing, func(p string) bool { return !slices.Contains(asked, p) })
	return nil
}

// needsVolume reports whether somebody may still want the homes: all but those that vcnctl has made for one run, which
// has succeeded and whose results are all here.
func (f *follower) needsVolume() bool {
	madeForRun := f.r.Spec.HomeVolume() == f.r.Spec.Run.Upload && f.r.Series == ""
	allHere := f.result.Fetched && len(f.result.Missing) == 0 && len(f.Fetch) == 0
	return !madeForRun || !allHere || f.result.State != api.RunSucceeded
}

// settleVolume lets homes expire that nobody needs, and adds their fate to the result.
func (f *follower) settleVolume(ctx context.Context) {
	name := f.r.Spec.HomeVolume()
	if name == "" {
		return
	}
	v, err := f.c.Volume(ctx, name, f.r.Project)
	keptOnRequest := v.Expires == nil || v.Expires.After(f.r.End.Add(ResultsLife+24*time.Hour))
	if err == nil && !keptOnRequest && !f.needsVolume() {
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

// ResultsLife is how long after its slot a run keeps results that nobody has fetched.
const ResultsLife = 14 * 24 * time.Hour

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
	f.settleVolume(ctx)
	err := a.Print(result, func() {
		if !result.State.Finished() {
			fmt.Fprintf(a.Stdout, "%s.\n%s\n", f.situation(), f.nextSteps())
			return
		}
		if result.Fetched {
			a.Note("fetched %s into %s", wording.Count(result.Files, "file"), f.Dir)
		}
		for _, name := range result.Renamed {
			a.Note("your own file stays, and the result is beside it: %s", app.OneLine(name))
		}
		if !result.Expires.IsZero() {
			a.Note("the data volume %s has all its files until %s", result.Volume, a.ClockTime(result.Expires))
		}
		a.Note("%s: run %s", f.r.Name, app.OneLine(result.Text()))
	})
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
