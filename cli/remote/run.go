package remote

import (
	"context"
	"errors"
	"fmt"
	"time"

	"al.essio.dev/pkg/shellescape"
	"github.com/spf13/cobra"

	"vcn/api"
	"vcn/api/client"
	"vcn/cli/app"
	"vcn/cli/progress"
	"vcn/cli/treecopy"
	"vcn/internal/pause"
)

const (
	// A run is given up after so many logins in a row that have failed although the frontend was said to be ready.
	// Before any has worked, the key is more likely the cause than a restart.
	firstLoginsMax, laterLoginsMax = 3, 60
	// transfersMax ends a run whose logins work, and whose copies break each time.
	transfersMax   = 6
	reconnectPause = 5 * time.Second
)

// errNoLogin says that no login to the frontend has worked.
var errNoLogin = errors.New("no login")

// RunOptions say how a run is followed.
type RunOptions struct {
	Dir      string // on this machine
	Identity string
	Fetch    []string // instead of those of the specification
	Detach   bool     // end after the upload
	// Variables are NAME=VALUE. They go to the frontend with the upload, and to nobody else.
	Variables []string
	EnvFiles  []string // the paths of --env-file, which are never sent as files
	via       string
}

// Register makes the flags.
func (o *RunOptions) Register(c *cobra.Command) {
	fl := c.Flags()
	fl.StringVar(&o.Dir, "dir", ".", "directory that is sent, and that gets the results")
	fl.StringArrayVar(&o.Fetch, "fetch", nil, "path in the directory to fetch, also with wildcards; may be repeated (default: all that is new or changed)")
	fl.BoolVar(&o.Detach, "detach", false, "return as soon as the directory is sent")
	fl.StringVarP(&o.Identity, "identity", "i", "", "file of the private key, for ssh -i (default: the one beside --key, and ssh's own)")
	viaFlag(c, &o.via)
	_ = c.MarkFlagDirname("dir")
}

// CheckSSH returns an error if this machine could not send a directory.
func CheckSSH(a *app.App) error {
	_, err := findSSH(a)
	return err
}

// follower takes a run from wherever it is to its results. It keeps nothing that a later vcnctl would need.
type follower struct {
	RunOptions
	app *app.App
	c   *client.Client
	r   api.Reservation

	uploaded  bool
	connected bool // a login has worked
	opened    bool // it has booked an opening
	failures  int  // of logins, in a row
	transfers int
	shown     int64 // bytes of the log
	result    runResult

	failedJobs []string
	fetched    treecopy.Results
}

// FollowRun sends the directory of a run if it is not there yet, shows the output, and fetches the results.
func FollowRun(ctx context.Context, a *app.App, c *client.Client, ref string, o RunOptions) error {
	found, err := resolveCluster(ctx, c, ref)
	if err == nil && found.Opens != "" { // the name of a series stands for its opening
		var course api.Course
		course, err = c.Course(ctx, found.Opens)
		found.Reservation = course.Current
	}
	if err != nil {
		return err
	}
	if found.Run == nil {
		return app.Conflict(found.Name+" was reserved without a command", "Log in to it: vcnctl ssh "+found.Name)
	}
	f := &follower{RunOptions: o, app: a, c: c, r: found.Reservation, uploaded: !treecopy.IsPending(o.Dir, found.Spec.Run.Upload)}
	if !found.Run.State.Finished() && found.Run.Started.IsZero() {
		if err := f.checkVariables(); err != nil {
			return err
		}
	}
	err = f.follow(ctx)
	switch {
	case ctx.Err() != nil:
		return app.Interrupted("interrupted; "+f.situation(), f.nextSteps())
	case errors.Is(err, errNoLogin):
		return app.Conflict("ssh cannot log in to "+f.r.Name+" as "+f.r.Spec.Run.User, "The run is that account's. If it is yours, name its private key with -i FILE")
	case isForbidden(err): // another attempt would end the same way
		return err
	case err != nil:
		a.Note("%s\n%s", f.situation(), f.nextSteps())
		return err
	}
	return f.printResult(ctx)
}

// follow logs in as often as it takes.
func (f *follower) follow(ctx context.Context) error {
	for {
		r, _, err := f.c.Reservation(ctx, f.r.ID, 0, 0)
		if err != nil {
			return err
		}
		f.r, f.uploaded = r, f.uploaded || !r.Run.Started.IsZero()
		if r.Run.State.Finished() && !f.result.State.Finished() {
			f.result.RunStatus = *r.Run
		}
		if f.isDone() {
			return nil
		}
		if f.mustWait(r) {
			_, err = progress.WaitIn(ctx, f.app, f.c, r, 0, progress.NewBriefView(f.app), func(r api.Reservation) bool { return !f.mustWait(r) }, "active")
		} else if err = f.visit(ctx); errors.Is(err, errDisconnected) {
			err = f.pauseBeforeRetry(ctx)
		}
		if err != nil {
			return err
		}
	}
}

func (f *follower) isDone() bool {
	if f.result.Fetched || f.Detach && f.uploaded {
		return true
	}
	homesAreGone := !isUsable(f.r) && f.r.Spec.HomeVolume() == ""
	return f.r.Run.State.Finished() && (f.r.Run.Started.IsZero() || homesAreGone)
}

// mustWait reports whether a login would be of no use now.
func (f *follower) mustWait(r api.Reservation) bool {
	switch {
	case r.State == api.StateEnding: // in its grace it keeps the homes
		return r.Nodes[0].State == "ready"
	case isUsable(r):
		return r.Nodes[0].State != "ready"
	case r.Run.State.Finished():
		return false
	}
	return f.uploaded || r.State == api.StateProvisioning
}

func (f *follower) pauseBeforeRetry(ctx context.Context) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	f.failures++
	if !f.connected && (f.failures >= firstLoginsMax || f.opened) { // each attempt would start another frontend
		return errNoLogin
	}
	if f.failures >= laterLoginsMax || f.transfers >= transfersMax {
		return errDisconnected
	}
	f.app.Note("%v; trying again", errDisconnected)
	pause.For(ctx, reconnectPause)
	return ctx.Err()
}

// visit does in one login all that can be done there.
func (f *follower) visit(ctx context.Context) error {
	at, err := reachHomes(ctx, f.app, f.c, f.r, runPatience)
	if err != nil {
		return err
	}
	defer at.release(ctx, f.app, f.c)
	f.opened = f.opened || at.opened
	s, err := f.openSession(ctx, at.Reservation)
	if err != nil {
		return err
	}
	defer s.close()
	for sent, note := false, f.app.NoteChanges(); ; {
		e, err := s.nextStatus(f.showEvent)
		if err != nil {
			return err
		}
		f.connected, f.failures, f.uploaded, f.failedJobs = true, 0, e.Uploaded, e.FailedJobs
		if f.uploaded {
			treecopy.CompleteUpload(f.Dir, f.r.Spec.Run.Upload)
		}
		if e.Status.Finished() && !f.result.State.Finished() {
			f.result.RunStatus = api.RunStatus{State: api.RunState(e.Status.State), Message: e.Status.Message, ExitCode: e.Status.ExitCode}
		}
		switch {
		case f.result.State.Finished():
			return f.fetchResults(ctx, s)
		case !f.uploaded && !sent:
			if err := f.sendDirectory(ctx, s); err != nil {
				return err
			}
			sent = true
		case f.uploaded && f.Detach:
			return nil
		case f.uploaded && at.ID != f.r.ID:
			f.app.Note("%s\n%s", f.situation(), f.nextSteps())
			return nil
		case e.Status.Started && e.Status.Message != "":
			note("%s", e.Status.Message)
		}
	}
}

// isUploadUnknown reports whether the files come from elsewhere, and nothing has shown that they are there.
func (f *follower) isUploadUnknown() bool {
	upload := f.r.Spec.Run.Upload
	isElsewhere := upload != "" && !treecopy.HasUpload(f.Dir, upload)
	return isElsewhere && !f.connected && f.r.Run.Started.IsZero()
}

// situation says what happens without this vcnctl.
func (f *follower) situation() string {
	switch {
	case f.result.State.Finished():
		return app.Printable(fmt.Sprintf("the results of %s are not all here; run %s", f.r.Name, f.result.Text()))
	case !f.uploaded:
		return f.r.Name + " stays booked, but runs only when all its files are sent"
	case f.isUploadUnknown():
		return f.r.Name + " stays booked, and runs if the directory that it was booked for has sent its files"
	case f.r.State == api.StateBooked:
		return fmt.Sprintf("%s starts at %s, also if this machine is off", f.r.Name, f.app.ClockTime(f.r.Start))
	}
	return f.r.Name + " goes on, also if this machine is off"
}

func (f *follower) identityFlag() string {
	if f.Identity == "" {
		return ""
	}
	return " -i " + shellescape.Quote(f.Identity)
}

func (f *follower) nextSteps() string {
	attach := "  attach again: vcnctl run --attach " + f.r.ID
	if f.Dir != "." {
		attach += " --dir " + shellescape.Quote(f.Dir)
	}
	attach += f.identityFlag()
	if f.r.Spec.Run.Variables && !f.uploaded {
		attach += ", with its --env and --env-file"
	}
	if f.result.State.Finished() {
		return attach
	}
	if f.r.Series != "" {
		attach += "\n  cancel all:   vcnctl series cancel " + f.r.Series
	}
	return attach + "\n  cancel it:    vcnctl release " + f.r.Name
}
