package limits

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	// calmPause follows a round without a shortage. Reading a large file causes events all the time.
	calmPause = 100 * time.Millisecond
	// The next round comes after these times at the latest.
	shortageTimeout = 10 * time.Millisecond
	calmTimeout     = time.Hour
	// pressureTrigger fires when programs have waited for memory for 50 ms in two seconds.
	pressureTrigger = "some 50000 2000000\x00"
)

// watcher is the state of Watch.
type watcher struct {
	*Limiter
	accountEvents, taskEvents, memoryEvents *node.Watcher

	adopted   map[string]bool // the accounts whose slices have their limits
	quotaList string          // the list of accounts for which the system's disk has quotas
}

// Watch sets the limits and enforces them. It sleeps until the kernel wakes it, and returns only with an error.
func (l *Limiter) Watch() error {
	if err := l.prepareNode(); err != nil {
		return err
	}
	w := &watcher{Limiter: l, adopted: map[string]bool{}}
	conditions, err := w.subscribe()
	if err != nil {
		return err
	}
	w.adoptSlices()
	for {
		if w.accountEvents.TakeEvents() {
			w.adoptSlices()
		}
		if w.taskEvents.TakeEvents() {
			l.limitTasks()
		}
		w.memoryEvents.TakeEvents()
		timeout := shortageTimeout
		if !l.limitMemory() {
			time.Sleep(calmPause)
			timeout = calmTimeout
		}
		if err := node.Poll(timeout, conditions...); err != nil {
			return err
		}
	}
}

func (l *Limiter) prepareNode() error {
	for _, dir := range []string{cgroupRoot, l.parent.dir} {
		if err := l.node.Write(dir+"/cgroup.subtree_control", "+cpu +memory +pids", 0); err != nil {
			return fmt.Errorf("enable the controllers: %w", err)
		}
	}
	l.parent.set("pids.max", l.tasksAllMax)
	// The watcher must not wait for its own pages when memory is short.
	logFailure("lock memory", unix.Mlockall(unix.MCL_CURRENT|unix.MCL_FUTURE|unix.MCL_ONFAULT))
	// One account could fill a smaller /dev/shm without being short of memory.
	if !slices.Contains(strings.Fields(l.node.Text("/etc/fstab")), shmDir) {
		logFailure("enlarge "+shmDir, unix.Mount("", l.node.Path(shmDir), "", unix.MS_REMOUNT|unix.MS_NOSUID|unix.MS_NODEV, "size=100%"))
	}
	return nil
}

func logFailure(what string, err error) {
	if err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", what, err)
	}
}

// subscribe returns the conditions that begin a round.
func (w *watcher) subscribe() (conditions []unix.PollFd, err error) {
	for _, events := range []**node.Watcher{&w.accountEvents, &w.taskEvents, &w.memoryEvents} {
		if *events, err = w.node.NewWatcher(); err != nil {
			return nil, err
		}
		conditions = append(conditions, (*events).Readable())
	}
	// Services that grow make the pool smaller. That shows only as pressure.
	pressure, err := unix.Open(w.node.Path("/proc/pressure/memory"), unix.O_RDWR|unix.O_CLOEXEC, 0)
	if err == nil {
		_, err = unix.Write(pressure, []byte(pressureTrigger))
	}
	if err == nil {
		conditions = append(conditions, unix.PollFd{Fd: int32(pressure), Events: unix.POLLPRI})
	}
	logFailure("watch the pressure on memory", err)
	return conditions, cmp.Or(
		w.accountEvents.Add(w.parent.dir, unix.IN_CREATE),
		w.accountEvents.Add("/etc/vcn", unix.IN_MOVED_TO),
		w.taskEvents.Add(w.parent.dir+"/pids.events", unix.IN_MODIFY),
		w.memoryEvents.Add(w.parent.dir+"/memory.events", unix.IN_MODIFY),
	)
}

// adoptSlices sets the limits of accounts that have logged in for the first time.
func (w *watcher) adoptSlices() {
	w.readAccounts()
	for _, slice := range w.slices() {
		if w.adopted[slice.account] {
			continue
		}
		w.adopted[slice.account] = true
		logFailure("count tasks", w.taskEvents.Add(slice.dir+"/pids.events", unix.IN_MODIFY))
		slice.set("pids.max", w.tasksEachMax)
		slice.set("cgroup.freeze", 0) // an earlier watcher may have died in endLargestGroup
	}
	if len(w.adopted) > 0 {
		logFailure("set the quotas of the system's disk", w.updateDiskQuotas())
	}
}

func (w *watcher) updateDiskQuotas() error {
	list := ""
	if w.node.Text("/etc/vcn/quota") != "" {
		list = w.node.Text(node.AccountList)
	}
	if list == w.quotaList {
		return nil
	}
	err := exec.Command("systemd-run", "--quiet", "--collect", "--no-block", guestapi.Dir+"slice-disk").Run()
	if err == nil {
		w.quotaList = list
	}
	return err
}
