package images

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	tailLinesMax = 15
	tailBytesMax = 64 << 10
	outputMax    = 64 << 20
	killWait     = 10 * time.Second
)

// step is one isolated run of a shell script. One with echo returns no output.
type step struct {
	name   string
	script string
	args   []string
	env    []string
	stdin  io.Reader
	files  []*os.File  // its descriptors from 3 on
	echo   *tailBuffer // also gets all that the script prints, if it is set
}

// run runs the script as the first process of new mount, process, network, IPC
// and host-name namespaces, and returns its standard output. When ctx ends it
// is killed, and the kernel takes everything in the namespaces with it.
func (s step) run(ctx context.Context) ([]byte, error) {
	if hasLowPriority(ctx) {
		s.script = lowerSessionScript + s.script
	}
	cmd := command(ctx, append([]string{"/bin/sh", "-c", s.script, "sh"}, s.args...)...)
	cmd.Env = append([]string{"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C.UTF-8", "HOME=/root"}, s.env...)
	cmd.Dir = "/"
	cmd.Stdin, cmd.ExtraFiles = s.stdin, s.files
	var out limitedBuffer
	var tail tailBuffer
	cmd.Stdout, cmd.Stderr = io.MultiWriter(&out, &tail), &tail
	if s.echo != nil { // one writer is one pipe, which keeps the order of lines
		both := io.MultiWriter(&tail, s.echo)
		cmd.Stdout, cmd.Stderr = both, both
	}
	cmd.WaitDelay = killWait
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags: syscall.CLONE_NEWNS | syscall.CLONE_NEWPID | syscall.CLONE_NEWNET | syscall.CLONE_NEWIPC | syscall.CLONE_NEWUTS,
		// Should this process be killed, its step must not live on.
		Pdeathsig: syscall.SIGKILL,
		Setsid:    true, // vcnd's session has priority over guests
	}
	err := runLocked(cmd)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("%s: %w", s.name, ctx.Err())
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w\n%s", ErrBuild, s.name, err, tail.String())
	}
	return out.Bytes(), nil
}

// runLocked runs cmd on a thread that lives as long as cmd: the parent-death
// signal is sent when the starting thread ends, not the process. Meanwhile the thread
// gives up the priority that vcnd has over guests, so that cmd does not inherit it.
func runLocked(cmd *exec.Cmd) error {
	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if prio, err := syscall.Getpriority(syscall.PRIO_PROCESS, 0); err == nil && prio > 20 { // the kernel says 20 - niceness
			_ = syscall.Setpriority(syscall.PRIO_PROCESS, 0, 0)
			defer syscall.Setpriority(syscall.PRIO_PROCESS, 0, 20-prio)
		}
		done <- cmd.Run()
	}()
	return <-done
}

// limitedBuffer refuses to grow beyond outputMax.
type limitedBuffer struct{ bytes.Buffer }

func (b *limitedBuffer) Write(p []byte) (int, error) {
	if b.Len()+len(p) > outputMax {
		return 0, errors.New("too much output")
	}
	return b.Buffer.Write(p)
}

// tailBuffer keeps the last lines written to it.
type tailBuffer struct {
	mu  sync.Mutex
	buf []byte
}

func (t *tailBuffer) Write(p []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.buf = append(t.buf, p...)
	// To cut after every line would move the whole buffer for each.
	if over := len(t.buf) - tailBytesMax; over > tailBytesMax {
		t.buf = append(t.buf[:0], t.buf[over:]...)
	}
	return len(p), nil
}

func (t *tailBuffer) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	lines := strings.Split(strings.TrimSpace(string(t.buf[max(0, len(t.buf)-tailBytesMax):])), "\n")
	if n := len(lines); n > tailLinesMax {
		lines = lines[n-tailLinesMax:]
	}
	return strings.Join(lines, "\n")
}
