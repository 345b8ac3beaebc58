package remote

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/treecopy"
)

// copyOptions are scp's options, sorted into those for ssh and those for the copy.
type copyOptions struct {
	ssh             passedOn
	preserve, quiet bool
	bytesPerSecond  float64            // 0: no limit
	totalBytes      int64              // 0: not known
	progress        *treecopy.Progress // counts in place of totalBytes; may be nil
}

func readCopyOptions(own passedOn) (copyOptions, error) {
	o := copyOptions{ssh: passedOn{file: own.file, via: own.via}}
	for i := 0; i < len(own.args); i++ {
		option, value := own.args[i], ""
		if strings.Contains(scpValues+"o", option[1:]) {
			i++
			value = own.args[i]
		}
		switch option {
		case "-4", "-6", "-A", "-C", "-v":
			o.ssh.args = append(o.ssh.args, option)
		case "-c", "-F", "-J", "-o":
			o.ssh.args = append(o.ssh.args, option, value)
		case "-P":
			o.ssh.args = append(o.ssh.args, "-p", value)
		case "-B":
			o.ssh.args = append(o.ssh.args, "-o", "BatchMode=yes")
		case "-q":
			o.ssh.args, o.quiet = append(o.ssh.args, option), true
		case "-p":
			o.preserve = true
		case "-l":
			kbits, err := strconv.ParseUint(value, 10, 32)
			if err != nil || kbits == 0 {
				return o, app.Usage("the limit is not a rate", "Nothing was copied.", api.FieldError{Field: "-l", Value: value, Want: "Kbit/s, such as 8000"})
			}
			o.bytesPerSecond = float64(kbits) * 1024 / 8
		} // The other options choose and tune scp's protocols.
	}
	return o, nil
}

// process prepares an ssh whose command talks to vcnctl.
func (d *door) process(ctx context.Context, a *app.App, ssh string, own passedOn, command string) *exec.Cmd {
	// The user's settings for logins must not get between the two ends.
	args := asOptions([]string{"RequestTTY=no", "RemoteCommand=none", "ClearAllForwardings=yes", "ForwardX11=no", "PermitLocalCommand=no"})
	args = append(append(args, d.options(ssh, own)...), d.account("-l", "")...)
	return sshProcess(ctx, a, ssh, append(args, "--", d.address(), command))
}

// copyOutcome is how one login of a copy has ended.
type copyOutcome struct {
	report treecopy.Report
	err    error // the copy's own
	ended  error // of ssh
}

// isBreak reports whether ssh has failed, and nothing else.
func (o copyOutcome) isBreak() bool {
	exit, hasExited := errors.AsType[*exec.ExitError](o.ended)
	hasOtherCause := o.err != nil && !errors.Is(o.err, treecopy.ErrCutOff)
	return hasExited && exit.ExitCode() == sshFailed && !hasOtherCause
}

func runCopy(ctx context.Context, a *app.App, ssh string, d *door, job treecopy.Copy, o copyOptions) error {
	outcome, err := tryCopy(ctx, a, ssh, d, job, o)
	if err != nil {
		return err
	}
	return copyEnded(a, outcome)
}

// tryCopy copies through one login to the node.
func tryCopy(ctx context.Context, a *app.App, ssh string, d *door, job treecopy.Copy, o copyOptions) (_ copyOutcome, err error) {
	login, hangUp := context.WithCancel(ctx)
	defer hangUp()
	cmd := d.process(login, a, ssh, o.ssh, job.Command())
	m := &copyMeter{ctx: login, bytesPerSecond: o.bytesPerSecond, totalBytes: o.totalBytes, progress: o.progress}
	if !o.quiet && a.AtTerminal() {
		m.screen = a.Stderr
	}
	if m.to, err = cmd.StdinPipe(); err == nil {
		if m.from, err = cmd.StdoutPipe(); err == nil {
			err = cmd.Start()
		}
	}
	if err != nil {
		return copyOutcome{}, fmt.Errorf("run ssh: %w", err)
	}
	report, err := job.Run(m, m)
	m.to.Close()
	m.from.Close()
	if endsByItself := errors.Is(err, treecopy.ErrCutOff) || errors.Is(err, treecopy.ErrOnNode); err != nil && !endsByItself { // else ssh says why
		hangUp()
	}
	ended := cmd.Wait()
	m.clear()
	return copyOutcome{report, err, ended}, context.Cause(ctx)
}

// sshFailed is the exit code of ssh's own failures.
const sshFailed = 255

// copyEnded tells what a copy left out.
func copyEnded(a *app.App, o copyOutcome) error {
	r, err := o.report, o.err
	for _, fault := range r.Faults {
		a.Note("not copied: %s", app.Printable(fault))
	}
	if r.Outward > 0 {
		a.Note("links that point outside the copy may not work at their new place: %d, such as %s", r.Outward, app.Printable(r.Example))
	}
	switch {
	case o.isBreak():
		a.Note("the copy is not complete: ssh failed")
		return &app.SilentExit{Code: sshFailed}
	case err != nil:
		a.Note("the copy is not complete: %s", app.Printable(err.Error()))
	case r.Skipped > 0:
		a.Note("the copy is not complete: entries that were left out: %d", r.Skipped)
	case o.ended != nil:
		a.Note("the copy is not complete: the node names the reason above")
	default:
		return nil
	}
	return &app.SilentExit{Code: app.ExitError}
}
