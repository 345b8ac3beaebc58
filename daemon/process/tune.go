package process

import (
	"log/slog"
	"os"
	"runtime/debug"
	"slices"
	"strconv"
	"syscall"
	"time"

	"github.com/KimMachineGun/automemlimit/memlimit"
	"golang.org/x/sys/unix"
)

const (
	memoryLimitBytes = 2 << 30 // soft: the garbage collector works harder before
	// gcPercent lets garbage grow to twice what is in use, which is little: on an idle
	// host collecting it is a tenth of all the work.
	gcPercent = 200
	// niceness puts vcnd before the guests, which are children of libvirtd: a
	// host that is busy with them must not lose its place in the Raft group.
	niceness = -10
	// daemonSlack is how late the kernel may end a sleep of vcnd. After each wake-up a thread of Go's
	// runtime polls every 20 µs until the process is idle again. Slack lets it poll less often.
	daemonSlack = 500 * time.Microsecond
	// targetSlack is the kernel's default. A target process that vcnd starts would inherit daemonSlack.
	targetSlack = 50 * time.Microsecond
)

// TuneDaemon sets how "vcnd run" shares memory and processors with the guests.
func TuneDaemon(log *slog.Logger) {
	debug.SetMemoryLimit(softMemoryLimit())
	debug.SetGCPercent(gcPercent)
	setTimerSlack(daemonSlack, log)
	raisePriority(log)
}

// softMemoryLimit returns memoryLimitBytes, or two thirds of the limit of this process's cgroup if that is less. The
// kernel would otherwise kill vcnd for its garbage. The other third is for the program's code, the Raft log and child processes.
func softMemoryLimit() int64 {
	limit, err := memlimit.FromCgroup()
	if err != nil { // also if there is no limit
		return memoryLimitBytes
	}
	return int64(min(memoryLimitBytes, limit/3*2))
}

// TuneTarget puts "vcnd target" before the guests, and undoes the timer slack that it may have inherited.
func TuneTarget(log *slog.Logger) {
	setTimerSlack(targetSlack, log)
	raisePriority(log)
}

func raisePriority(log *slog.Logger) {
	if err := setNiceness(niceness); err != nil {
		log.Warn("guests and vcnd share processors alike: cannot raise our priority", "err", err)
	}
	// Without control groups for processors, the kernel shares them among sessions first. Each guest has its own.
	if session, err := unix.Getsid(0); err == nil && session == os.Getpid() {
		if err := os.WriteFile("/proc/self/autogroup", []byte(strconv.Itoa(niceness)), 0); err != nil {
			log.Debug("raise the priority of our session", "err", err)
		}
	}
}

// setNiceness sets it for all threads: Linux keeps one for each. A new thread inherits it, perhaps from one
// that was not reached yet. So this goes on until it finds no new thread.
func setNiceness(nice int) error {
	for done := map[string]bool{}; ; {
		threads, err := os.ReadDir("/proc/self/task")
		if threads = slices.DeleteFunc(threads, func(t os.DirEntry) bool { return done[t.Name()] }); err != nil || len(threads) == 0 {
			return err
		}
		for _, t := range threads {
			done[t.Name()] = true
			id, _ := strconv.Atoi(t.Name())
			if err := syscall.Setpriority(syscall.PRIO_PROCESS, id, nice); err != nil && err != syscall.ESRCH {
				return err
			}
		}
	}
}

// setTimerSlack sets the timer slack of all threads. Later threads inherit it.
func setTimerSlack(slack time.Duration, log *slog.Logger) {
	// A program with cgo cannot reach all its threads.
	if _, _, errno := syscall.AllThreadsSyscall(unix.SYS_PRCTL, unix.PR_SET_TIMERSLACK, uintptr(slack), 0); errno != 0 {
		log.Debug("cannot set the timer slack", "err", errno)
	}
}
