package node

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

// Watcher notices that some of a set of files have changed, but not which.
type Watcher struct {
	node Node
	fd   int
}

// NewWatcher returns a watcher of no files.
func (n Node) NewWatcher() (*Watcher, error) {
	fd, err := unix.InotifyInit1(unix.IN_NONBLOCK | unix.IN_CLOEXEC)
	if err != nil {
		return nil, fmt.Errorf("start inotify: %w", err)
	}
	return &Watcher{node: n, fd: fd}, nil
}

// Close ends all watches.
func (w *Watcher) Close() error { return unix.Close(w.fd) }

// Add watches a file or directory for events of inotify(7).
func (w *Watcher) Add(name string, events uint32) error {
	if _, err := unix.InotifyAddWatch(w.fd, w.node.Path(name), events); err != nil {
		return fmt.Errorf("watch %s: %w", name, err)
	}
	return nil
}

// TakeEvents discards the events so far, and reports whether there were any.
func (w *Watcher) TakeEvents() bool {
	var events [4096]byte
	for some := false; ; some = true {
		if n, _ := unix.Read(w.fd, events[:]); n <= 0 {
			return some
		}
	}
}

// Readable is the condition for Poll that the watcher has events.
func (w *Watcher) Readable() unix.PollFd { return unix.PollFd{Fd: int32(w.fd), Events: unix.POLLIN} }

// Poll sleeps until a condition holds or the time has passed. It may return earlier.
func Poll(timeout time.Duration, conditions ...unix.PollFd) error {
	limit := unix.NsecToTimespec(int64(max(timeout, 0)))
	if _, err := unix.Ppoll(conditions, &limit, nil); err != nil && err != unix.EINTR {
		return fmt.Errorf("wait for events: %w", err)
	}
	return nil
}
