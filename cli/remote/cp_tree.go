package remote

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/cli/app"
	"vcn/cli/treecopy"
)

// copyOptions are scp's options, sorted into those for ssh and those for the copy.
type copyOptions struct {
	ssh             passedOn
	preserve, quiet bool
	bytesPerSecond  float64 // 0: no limit
	totalBytes      int64   // 0: not known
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

// copyTrees copies through one login to the node.
func copyTrees(ctx context.Context, a *app.App, ssh string, d *door, sides []side, o copyOptions) error {
	var sources []string
	to := sides[len(sides)-1]
	for _, s := range sides[:len(sides)-1] {
		sources = append(sources, s.path)
	}
	var job treecopy.Copy = treecopy.Download{Sources: sources, Destination: to.path, Preserve: o.preserve}
	if to.at != nil {
		job = treecopy.Upload{Sources: sources, Destination: to.path, Preserve: o.preserve}
	}
	return runCopy(ctx, a, ssh, d, job, o)
}

// process prepares an ssh whose command talks to vcnctl.
func (d *door) process(ctx context.Context, a *app.App, ssh string, own passedOn, command string) *exec.Cmd {
	// The user's settings for logins must not get between the two ends.
	args := asOptions([]string{"RequestTTY=no", "RemoteCommand=none", "ClearAllForwardings=yes", "ForwardX11=no", "PermitLocalCommand=no"})
	args = append(append(args, d.options(ssh, own)...), d.account("-l", "")...)
	return sshProcess(ctx, a, ssh, append(args, "--", d.address(), command))
}

func runCopy(ctx context.Context, a *app.App, ssh string, d *door, job treecopy.Copy, o copyOptions) (err error) {
	login, hangUp := context.WithCancel(ctx)
	defer hangUp()
	cmd := d.process(login, a, ssh, o.ssh, job.Command())
	m := &copyMeter{ctx: login, bytesPerSecond: o.bytesPerSecond, totalBytes: o.totalBytes}
	if !o.quiet && a.AtTerminal() {
		m.progress = a.Stderr
	}
	if m.to, err = cmd.StdinPipe(); err == nil {
		if m.from, err = cmd.StdoutPipe(); err == nil {
			err = cmd.Start()
		}
	}
	if err != nil {
		return fmt.Errorf("run ssh: %w", err)
	}
	report, err := job.Run(m, m)
	m.to.Close()
	m.from.Close()
	if err != nil && !errors.Is(err, treecopy.ErrCutOff) { // else ssh ends by itself, and says why
		hangUp()
	}
	ended := cmd.Wait()
	m.clear()
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return copyEnded(a, report, err, ended)
}

// sshFailed is the exit code of ssh's own failures.
const sshFailed = 255

// copyEnded tells what a copy left out. err is the copy's own error, and ended that of ssh.
func copyEnded(a *app.App, r treecopy.Report, err, ended error) error {
	for _, fault := range r.Faults {
		a.Note("not copied: %s", app.Printable(fault))
	}
	if r.Outward > 0 {
		a.Note("links that point outside the copy may not work at their new place: %d, such as %s", r.Outward, app.Printable(r.Example))
	}
	var exit *exec.ExitError
	sshHasFailed := errors.As(ended, &exit) && exit.ExitCode() == sshFailed
	hasOtherCause := err != nil && !errors.Is(err, treecopy.ErrCutOff)
	switch {
	case sshHasFailed && !hasOtherCause:
		a.Note("the copy is not complete: ssh failed")
		return &app.SilentExit{Code: sshFailed}
	case err != nil:
		a.Note("the copy is not complete: %s", app.Printable(err.Error()))
	case r.Skipped > 0:
		a.Note("the copy is not complete: entries that were left out: %d", r.Skipped)
	case ended != nil:
		a.Note("the copy is not complete: the node names the reason above")
	default:
		return nil
	}
	return &app.SilentExit{Code: app.ExitError}
}

// copyMeter counts the bytes to and from the node, limits their rate, and shows the progress.
type copyMeter struct {
	ctx            context.Context
	from           io.ReadCloser
	to             io.WriteCloser
	bytesPerSecond float64
	progress       io.Writer // nil: none
	totalBytes     int64

	bytes        int64
	began, shown time.Time
}

func (m *copyMeter) Read(b []byte) (int, error)  { return m.count(m.from.Read(b)) }
func (m *copyMeter) Write(b []byte) (int, error) { return m.count(m.to.Write(b)) }

func (m *copyMeter) count(n int, err error) (int, error) {
	if m.bytes == 0 {
		m.began = time.Now()
	}
	m.bytes += int64(n)
	if m.bytesPerSecond > 0 {
		select {
		case <-time.After(time.Duration(float64(m.bytes)/m.bytesPerSecond*float64(time.Second)) - time.Since(m.began)):
		case <-m.ctx.Done():
		}
	}
	if took := time.Since(m.began); m.progress != nil && took > time.Second && time.Since(m.shown) > time.Second/2 {
		m.shown = time.Now()
		if m.totalBytes > 0 {
			fmt.Fprintf(m.progress, "%d %%, ", min(100*m.bytes/m.totalBytes, 100))
		}
		fmt.Fprintf(m.progress, "%.1f MiB copied, %.1f MiB/s\x1b[K\r", float64(m.bytes)/(1<<20), float64(m.bytes)/(1<<20)/took.Seconds())
	}
	return n, err
}

// clear removes the line of progress.
func (m *copyMeter) clear() {
	if !m.shown.IsZero() {
		fmt.Fprint(m.progress, "\x1b[K")
	}
}
