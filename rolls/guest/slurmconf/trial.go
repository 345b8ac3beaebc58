package slurmconf

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"vcn/rolls/guest/slurm"
)

const (
	controllerLog = "/var/log/slurm/slurmctld.log"
	// scontrolProgram is Slurm's own. The one in PATH would call Apply.
	scontrolProgram = "/usr/bin/scontrol"
	syntaxFile      = runDir + "/syntax.conf"

	answerTries   = 4
	answerTimeout = 10 * time.Second
)

// trial is a controller's attempt to run with some settings.
type trial struct {
	Settings  string
	LogOffset int64 // the length of the controller's log before the attempt
}

func (f *frontend) beginTrial(settings string) {
	f.state.Trial = &trial{Settings: settings}
	if info, err := os.Stat(f.node.Path(controllerLog)); err == nil {
		f.state.Trial.LogOffset = info.Size()
	}
}

// fatalError returns the fatal error that the controller has logged during the trial, or "".
func (f *frontend) fatalError() string {
	if f.state.Trial == nil {
		return ""
	}
	log, err := os.Open(f.node.Path(controllerLog))
	if err != nil {
		return ""
	}
	defer log.Close()
	if _, err := log.Seek(f.state.Trial.LogOffset, io.SeekStart); err != nil {
		return ""
	}
	for lines := bufio.NewScanner(log); lines.Scan(); {
		if _, cause, isFatal := strings.Cut(lines.Text(), "] fatal: "); isFatal {
			return cause
		}
	}
	return ""
}

// refuseIfFailed ends the trial if the controller has failed, and reports whether it has.
func (f *frontend) refuseIfFailed() bool {
	cause := f.fatalError()
	if cause == "" {
		return false
	}
	f.state.Refused[f.state.Trial.Settings] = "slurmctld says: " + cause
	if f.state.Trial.Settings == "" { // the cause is not in the owner's settings
		clear(f.state.Refused)
	}
	f.state.Trial = nil
	return true
}

// awaitController waits until the controller serves requests, or has failed. Slurm 24.11 reports the success of a
// reconfiguration before it has loaded all plugins.
func (f *frontend) awaitController(ctx context.Context) (err error) {
	for range answerTries {
		if f.fatalError() != "" {
			return nil
		}
		try, cancel := context.WithTimeout(ctx, answerTimeout)
		_, err = slurm.Run(try, "", f.node.Path(scontrolProgram), "show", "partitions")
		cancel()
		if err == nil {
			return nil
		}
		time.Sleep(time.Second)
	}
	return err
}

// accept ends the trial with success.
func (f *frontend) accept() error {
	settings := f.state.Trial.Settings
	f.state.Trial = nil
	// A controller that runs without any settings, because both others were refused, leaves the accepted ones alone.
	if settings != f.state.Read || settings == f.node.Text(acceptedFile) {
		return nil
	}
	return f.replace(acceptedFile, settings)
}

// checkSyntax has Slurm parse a configuration. Each of its commands would fail with one that it cannot parse.
func (f *frontend) checkSyntax(ctx context.Context, c *config) error {
	if err := f.node.Write(syntaxFile, "ClusterName=cluster\nSlurmctldHost=localhost\n"+c.String(), os.O_TRUNC); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, f.node.Path(scontrolProgram), "show", "hostnames", "x")
	cmd.Env = append(os.Environ(), "SLURM_CONF="+f.node.Path(syntaxFile))
	out, err := cmd.CombinedOutput()
	if err == nil {
		return nil
	}
	first, _, _ := strings.Cut(string(out), "\n")
	if _, cause, found := strings.Cut(first, "error: "); found {
		first = strings.TrimPrefix(cause, "_parse_next_key: ")
	}
	return errors.New("Slurm says: " + first)
}
