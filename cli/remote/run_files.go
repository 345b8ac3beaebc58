package remote

import (
	"context"
	"fmt"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
	"vcn/cli/treecopy"
	"vcn/rolls/guestapi"
)

func (f *follower) sendDirectory(ctx context.Context, s *runSession) error {
	run := f.r.Spec.Run
	if !treecopy.IsPending(f.Dir, run.Upload) {
		return app.Usage(f.r.Name+" still waits for its files", "", api.FieldError{Field: "--dir", Value: f.Dir, Want: "the directory that it was booked for"})
	}
	job, err := treecopy.NewSend(ctx, f.Dir, run.Upload, f.EnvFiles)
	if err != nil {
		return err
	}
	job.Destination, job.RunID, job.Variables = run.Dir, f.r.ID, f.Variables
	NoteEnvFiles(f.app, job.EnvFiles)
	f.app.Note("sending %s (%s)", wording.Count(job.Files, "file"), wording.Size(api.Quantity(job.Bytes)))
	f.transfers++
	err = s.transfer(ctx, job, job.Bytes)
	f.noteNames(job.Edited, "changed in the cluster, and moved to ~/%s there", job.KeptIn)
	f.noteNames(job.Stale, "left from the last upload, and moved to ~/%s in the cluster", job.KeptIn)
	f.noteNames(job.Foreign, "in the run's directory from earlier, although not sent")
	if len(job.Changed) > 0 {
		return app.Conflict("files without a copy have changed since the booking, so the command has not run: "+app.OneLine(app.SomeOf(job.Changed)),
			"To use them as they are now, cancel the run and book it again. Name files that the run does not need in .vcnignore")
	}
	if err != nil {
		return err
	}
	if _, err := fmt.Fprintln(s.input, guestapi.RunUploaded); err != nil {
		return errDisconnected
	}
	return nil
}

// NoteEnvFiles names the env files that a run leaves out, if there are any.
func NoteEnvFiles(a *app.App, names []string) {
	if len(names) > 0 {
		a.Note("env files are never sent: %s; the command gets a file's variables only with --env-file FILE", app.OneLine(app.SomeOf(names)))
	}
}

// checkVariables returns an error unless --env is given just when the upload needs it. This machine does not keep the values.
func (f *follower) checkVariables() error {
	switch wanted, given := f.r.Spec.Run.Variables && !f.uploaded, len(f.Variables) > 0; {
	case wanted && !given:
		return app.Usage(f.r.Name+" still waits for its variables", "Give its --env and --env-file again")
	case given && !wanted:
		f.app.Note("--env has no effect: %s has all that it was booked with", f.r.Name)
		f.Variables = nil
	}
	return nil
}

func (f *follower) fetchResults(ctx context.Context, s *runSession) error {
	run := f.r.Spec.Run
	job := &treecopy.Fetch{Source: run.Dir, Dir: f.Dir, Paths: run.Fetch, Survey: f.hasOwnVolume() && f.result.State == api.RunSucceeded,
		Of: treecopy.RunInfo{ID: f.r.ID, Name: f.r.Name, Upload: run.Upload, Start: f.r.Start, Repeats: f.r.Series != "",
			OwnHomes: f.hasOwnVolume(), Failed: f.result.State != api.RunSucceeded}}
	if len(f.Fetch) > 0 {
		job.Paths = f.Fetch
	}
	if len(job.Paths) == 0 && (run.Upload == "" || !f.uploaded) {
		f.app.Note("%s has no upload to compare with; name its results with --fetch", f.r.Name)
	}
	f.transfers++
	err := s.transfer(ctx, job, 0)
	// What has moved here is said at once: another attempt would not know of it.
	f.noteNames(job.ReplacedInputs, "the run has changed files that you sent; your versions are kept as")
	f.noteNames(job.Replaced, "earlier results were replaced, and are kept as")
	f.noteNames(job.Renamed, "your own file or another run's stays, and the result is beside it")
	f.result.Replaced = append(f.result.Replaced, job.Replaced...)
	if err != nil {
		return err
	}
	f.noteNames(job.Untouched, "--fetch names what this run has not touched")
	f.noteNames(job.Earlier, "fetched, but older than this run")
	f.noteNames(job.Later, "fetched as a later run on these homes has left them")
	f.noteNames(job.Changing, "still changing while they were fetched")
	f.noteNames(job.DeadLinks, "links whose targets are missing, or are data of the cluster")
	f.fetched = job.Results
	f.result.Fetched, f.result.Files, f.result.Renamed = true, job.Files, job.Renamed
	f.result.ReplacedInputs = job.ReplacedInputs
	f.result.Missing, f.result.Untouched, f.result.Left = job.Missing, job.Untouched, job.Left
	return nil
}

// noteNames says what holds for some files, if there are any.
func (f *follower) noteNames(names []string, format string, args ...any) {
	if len(names) > 0 {
		f.app.Note("%s: %s", fmt.Sprintf(format, args...), app.OneLine(app.SomeOf(names)))
	}
}
