package limits

import (
	"maps"
	"os"
	"slices"
	"strings"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"vcn/rolls/guestapi"
)

const cpuSampleTime = 250 * time.Millisecond

// Usage returns what each account uses, sorted by name.
func (l *Limiter) Usage() (all []guestapi.AccountUsage) {
	cpuMicroseconds := func(c cgroup) int64 { return sumFields(c.text("cpu.stat"), "usage_usec ") }
	began, before := time.Now(), l.measure(cpuMicroseconds)
	time.Sleep(cpuSampleTime)
	elapsed, after := time.Since(began), l.measure(cpuMicroseconds)
	memory, tasks, share := l.measure(cgroup.heldBytes), l.measure(cgroup.tasks), l.shareBytes(l.pool())
	homes, _ := os.Open(l.node.Path("/home")) // without it no account has a quota
	defer homes.Close()
	for _, account := range slices.Sorted(maps.Keys(l.uids)) {
		quota := readQuota(homes, l.uids[account])
		usage := guestapi.AccountUsage{
			Account:          account,
			MemoryBytes:      memory[account],
			MemoryShareBytes: share,
			Tasks:            tasks[account],
			TasksMax:         l.tasksEachMax,
			CPUPercent:       100 * max(0, after[account]-before[account]) / elapsed.Microseconds(),
			HomeBytes:        quota.usedBytes,
			HomeQuotaBytes:   quota.hardLimitKiB << 10,
		}
		usage.Killed, usage.KilledSecondsAgo = l.lastKill(account)
		all = append(all, usage)
	}
	return all
}

func (l *Limiter) lastKill(account string) (cause guestapi.KillCause, secondsAgo int32) {
	word, _, _ := strings.Cut(l.node.Text(notesDir+account), "\n")
	info, err := os.Stat(l.node.Path(notesDir + account))
	if err != nil || word == "" {
		return guestapi.NotKilled, 0
	}
	return guestapi.KillCause(word), int32(time.Since(info.ModTime()) / time.Second)
}

// diskQuota is struct dqblk of quotactl(2), which package unix lacks.
type diskQuota struct {
	hardLimitKiB int64
	_            int64
	usedBytes    int64
	_            [6]int64
}

// readQuota returns an account's quota on the file system of dir, or zeros if that counts nothing.
func readQuota(dir *os.File, uid int) (quota diskQuota) {
	const getUserQuota = 0x800007 << 8 // QCMD(Q_GETQUOTA, USRQUOTA)
	_, _, _ = unix.Syscall6(unix.SYS_QUOTACTL_FD, dir.Fd(), getUserQuota, uintptr(uid), uintptr(unsafe.Pointer(&quota)), 0, 0)
	return quota
}
