package target

import (
	"context"
	"log/slog"
	"os"

	"vcn/hostops/iscsi/targetd"
)

// hungProbes is how many questions in a row a process may leave unanswered. They are counted instead of the time, so
// that a pause of the whole machine kills nothing.
const hungProbes = 6

// hangWatch kills a target process that listens and does not answer. One that starts or drains does not listen.
//
// The kill fences nobody, and weakens no fence. The state's lock is free only when the last thread of the process has
// left the kernel, so no write of it can follow its successor's start. The successor serves what the table allows.
type hangWatch struct {
	process *os.Process // a handle, so that no later process with its id is hit
	missed  int
}

// timedOut notes that the process behind the socket has left a question unanswered for AnswerMax.
func (w *hangWatch) timedOut(ctx context.Context, t *targetd.Client, log *slog.Logger) {
	ctx, cancel := context.WithTimeout(ctx, AnswerMax)
	defer cancel()
	pid, err := t.PID(ctx)
	if err != nil || pid <= 0 { // 0: it is in another PID namespace
		w.forget()
		return
	}
	if w.process == nil || w.process.Pid != pid {
		w.forget()
		w.process, _ = os.FindProcess(pid) // on Unix it always succeeds
	}
	if w.missed++; w.missed == hungProbes {
		log.Error("the target process hangs, and is killed", "pid", pid)
		if err := w.process.Kill(); err != nil {
			log.Error("cannot kill the target process", "pid", pid, "err", err)
		}
	}
}

// killed reports whether the process was killed and is still there. Then it waits in the kernel, mostly for a disk.
func (w *hangWatch) killed() bool { return w.missed >= hungProbes }

func (w *hangWatch) forget() {
	if w.process != nil {
		_ = w.process.Release()
	}
	*w = hangWatch{}
}
