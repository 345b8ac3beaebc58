package limits

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	cgroupRoot  = "/sys/fs/cgroup"
	slicePrefix = "user-"
	// Parts of kernel.threads-max.
	tasksEachPercent, tasksAllPercent = 15, 75
)

// Limiter measures and limits the accounts of a node.
type Limiter struct {
	node   node.Node
	parent cgroup
	// uids keeps removed accounts too, because their files may still take memory.
	uids                      map[string]int
	tasksEachMax, tasksAllMax int64
}

// Open returns the limiter of a node.
func Open(n node.Node) *Limiter {
	threads := parseNumber(n.Text("/proc/sys/kernel/threads-max"))
	l := &Limiter{
		node:         n,
		parent:       cgroup{node: n, dir: cgroupRoot + "/accounts"},
		uids:         map[string]int{},
		tasksEachMax: threads * tasksEachPercent / 100,
		tasksAllMax:  threads * tasksAllPercent / 100,
	}
	l.readAccounts()
	return l
}

func (l *Limiter) readAccounts() {
	accounts, _ := l.node.Accounts()
	for _, a := range accounts {
		l.uids[a.Name] = a.UID
	}
}

func (l *Limiter) slice(account string) cgroup {
	return cgroup{node: l.node, dir: l.parent.dir + "/" + slicePrefix + account, account: account}
}

// slices returns those of the accounts that have logged in.
func (l *Limiter) slices() (all []cgroup) {
	for _, name := range l.node.Names(l.parent.dir) {
		if account, ok := strings.CutPrefix(name, slicePrefix); ok {
			all = append(all, l.slice(account))
		}
	}
	return all
}

// measure returns an amount for each account that has a slice.
func (l *Limiter) measure(amount func(cgroup) int64) map[string]int64 {
	amounts := map[string]int64{}
	for _, slice := range l.slices() {
		amounts[slice.account] = amount(slice)
	}
	return amounts
}

// rank returns the keys of amounts, that of the largest first, and the sum.
func rank[K cmp.Ordered](amounts map[K]int64) (keys []K, sum int64) {
	for _, amount := range amounts {
		sum += amount
	}
	largestFirst := func(a, b K) int { return cmp.Or(cmp.Compare(amounts[b], amounts[a]), cmp.Compare(a, b)) }
	return slices.SortedFunc(maps.Keys(amounts), largestFirst), sum
}

// Enforce ends programs of the accounts that are beyond a limit now.
func (l *Limiter) Enforce() {
	l.limitTasks()
	l.limitMemory()
}

// limitTasks ends a program of each account that is at its limit, and so could not even log in.
func (l *Limiter) limitTasks() {
	isNear := func(used, limit int64) bool { return used*100 >= limit*95 }
	tasks := l.measure(cgroup.tasks)
	accounts, total := rank(tasks)
	for i, account := range accounts {
		if isNear(tasks[account], l.tasksEachMax) || i == 0 && isNear(total, l.tasksAllMax) {
			why := fmt.Sprintf("You ran too many processes and threads: %d.", tasks[account])
			l.endLargestGroup(l.slice(account), func(p process) int64 { return p.tasks }, guestapi.KilledForTasks, why)
		}
	}
}

// memoryPool is the memory that all accounts may hold now, and the reserve that then stays free.
type memoryPool struct{ bytes, reserveBytes int64 }

func (l *Limiter) pool() memoryPool {
	meminfo := l.node.Text("/proc/meminfo")
	total := sumFields(meminfo, "MemTotal:") << 10
	reserve := 32<<20 + total/32
	// MemAvailable lacks the pages that were just freed: each CPU keeps them in a list.
	justFreed := sumFields(l.node.Text("/proc/zoneinfo"), "count:") * int64(os.Getpagesize())
	free := sumFields(meminfo, "MemAvailable:", "SwapFree:")<<10 + justFreed
	// If a service takes nearly all, that is no account's fault. The kernel ends it.
	return memoryPool{bytes: max(l.parent.heldBytes()+free-reserve, total/4), reserveBytes: reserve}
}

// shareBytes divides the pool between the accounts that run something, or have left much in memory.
func (l *Limiter) shareBytes(pool memoryPool) int64 {
	var active int64
	for _, slice := range l.slices() {
		if slice.tasks() > 0 || slice.heldBytes() > pool.reserveBytes {
			active++
		}
	}
	return pool.bytes / max(active, 1)
}

// limitMemory frees memory of the largest account if memory is short, and reports whether it did.
func (l *Limiter) limitMemory() bool {
	pool := l.pool()
	// Beyond this the kernel wakes the watcher, and slows down whoever wants more.
	l.parent.set("memory.high", pool.bytes+pool.reserveBytes/2)
	if l.parent.heldBytes() <= pool.bytes {
		return false
	}
	held, share := l.measure(cgroup.heldBytes), l.shareBytes(pool)
	if l.parent.heldBytes() <= pool.bytes { // a program has ended meanwhile
		return false
	}
	accounts, _ := rank(held)
	for _, account := range accounts {
		why := fmt.Sprintf("Memory ran out, and you used the most: %d MiB, where your share is %d MiB.", held[account]>>20, share>>20)
		if l.freeSharedMemory(l.slice(account), share*9/10, why) || l.endLargestProgram(l.slice(account), why) {
			return true
		}
	}
	return false
}
