package restic

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"sync/atomic"
	"syscall"
	"time"

	"vcn/internal/oom"
)

// unlockTime is how long restic may take to remove its lock when it is interrupted. It is killed after that.
const unlockTime = 10 * time.Second

var errKilled = errors.New("it was killed, most likely because the host ran out of memory; " +
	"journalctl -k on that host confirms it, and docs/howto/plan-site.md says how much restic needs")

// process is one call of restic.
type process struct {
	*exec.Cmd
	command       string // such as "backup"
	interruptedAt atomic.Pointer[time.Time]
}

// newProcess returns a call of restic that the kernel kills before any guest if memory runs out. The host's
// reserve does not cover restic, whose memory grows with the repository.
func newProcess(ctx context.Context, args ...string) (*process, error) {
	program, err := exec.LookPath("restic")
	if err != nil {
		return nil, err
	}
	shellArgs := append([]string{"-c", oom.KillFirst + ` && exec "$0" "$@"`, program}, args...)
	p := &process{Cmd: exec.CommandContext(ctx, "/bin/sh", shellArgs...), command: args[0]}
	// If this process dies, restic must not take the end of its input for the end of the disk.
	p.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL, Setsid: true}
	p.Cancel = func() error {
		p.interruptedAt.Store(new(time.Now()))
		return p.Process.Signal(os.Interrupt)
	}
	p.WaitDelay, p.Stderr = unlockTime, new(bytes.Buffer)
	return p, nil
}

// workIn has restic run in an open directory that has no path.
func (p *process) workIn(dir *os.File) {
	p.ExtraFiles = []*os.File{dir}
	p.Args[2] = "cd /proc/self/fd/3 && export PWD && " + p.Args[2] // restic asks for its directory, and finds it in PWD
}

// killedFromOutside reports whether the error of Wait is a SIGKILL that this program has not sent.
func (p *process) killedFromOutside(err error) bool {
	exit, ok := errors.AsType[*exec.ExitError](err)
	if !ok || exit.Sys().(syscall.WaitStatus).Signal() != syscall.SIGKILL {
		return false
	}
	at := p.interruptedAt.Load()
	return at == nil || time.Since(*at) < unlockTime
}
