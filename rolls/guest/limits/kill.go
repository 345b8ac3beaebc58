package limits

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	// notesDir has a file for each account that has lost a program: the cause, and a line for people.
	notesDir = "/run/vcn-slices/"

	exitTimeout   = 10 * time.Second
	exitPollEvery = 50 * time.Millisecond
	// messageDelay lets a message pass sshd before that is killed.
	messageDelay = 300 * time.Millisecond

	// notebookDiscount divides the size of a notebook server. It goes last, because it saves the person's work.
	notebookDiscount = 8
	// An account whose largest process has less than one part in swarmSize of its memory loses a whole group.
	swarmSize = 30
)

// EndPrograms ends all programs of an account.
func (l *Limiter) EndPrograms(account string) error {
	if _, known := l.uids[account]; !known {
		return fmt.Errorf("this node has no account %s", account)
	}
	slice := l.slice(account)
	pids := slice.pids()
	if len(pids) == 0 {
		return nil
	}
	l.notify(account, guestapi.KilledOnRequest, "Your programs were ended by somebody who manages this cluster. Your saved files are still there.")
	time.Sleep(messageDelay)
	slice.set("cgroup.kill", 1)
	if !slice.killAndWait(pids) {
		return fmt.Errorf("some programs of %s have not ended yet: they may wait for a disk", account)
	}
	return nil
}

// EndedForMemory returns when an account last lost a program for its memory, or the zero time.
func EndedForMemory(n node.Node, account string) time.Time {
	info, err := os.Stat(n.Path(notesDir + account))
	if cause, _, _ := strings.Cut(n.Text(notesDir+account), "\n"); err != nil || guestapi.KillCause(cause) != guestapi.KilledForMemory {
		return time.Time{}
	}
	return info.ModTime()
}

// endLargestProgram ends what has most of a slice's memory, and reports whether the slice had a program.
func (l *Limiter) endLargestProgram(slice cgroup, why string) bool {
	all, weights := slice.processes(), map[int]int64{}
	if len(all) == 0 {
		return false
	}
	for i, p := range all {
		weights[i] = p.bytes
		if strings.HasPrefix(p.name, "jupyter") {
			weights[i] /= notebookDiscount
		}
	}
	order, total := rank(weights)
	if largest := order[0]; weights[largest]*swarmSize >= total {
		l.endProcesses(slice, []process{all[largest]}, guestapi.KilledForMemory, why)
	} else {
		l.endLargestGroup(slice, func(p process) int64 { return p.bytes }, guestapi.KilledForMemory, why)
	}
	return true
}

// endLargestGroup ends the processes that majority chooses.
func (l *Limiter) endLargestGroup(slice cgroup, size func(process) int64, cause guestapi.KillCause, why string) {
	slice.set("cgroup.freeze", 1) // a fork bomb would replace what is killed
	defer slice.set("cgroup.freeze", 0)
	if all := slice.processes(); len(all) > 0 {
		l.endProcesses(slice, majority(all, size), cause, why)
	}
}

// majority returns the process group that has more than half of the size, or else such a session, or else all.
func majority(all []process, size func(process) int64) []process {
	byGroup := func(p process) int64 { return p.group }
	bySession := func(p process) int64 { return p.session }
	for _, idOf := range []func(process) int64{byGroup, bySession} {
		sizes := map[int64]int64{}
		for _, p := range all {
			sizes[idOf(p)] += size(p)
		}
		if ids, total := rank(sizes); sizes[ids[0]]*2 > total {
			return slices.DeleteFunc(all, func(p process) bool { return idOf(p) != ids[0] })
		}
	}
	return all
}

func (l *Limiter) endProcesses(slice cgroup, victims []process, cause guestapi.KillCause, why string) {
	l.notify(slice.account, cause, fmt.Sprintf("Your program %s was ended. %s", victims[len(victims)-1].name, why))
	pids := make([]int, len(victims))
	for i, p := range victims {
		pids[i] = p.pid
	}
	slice.killAndWait(pids)
}

// killAndWait kills processes, and reports whether they have ended. Without the wait, one shortage would cost two programs.
func (c cgroup) killAndWait(pids []int) bool {
	killed := map[int]bool{}
	for _, pid := range pids {
		killed[pid] = syscall.Kill(pid, syscall.SIGKILL) == nil
	}
	lingers := func(pid int) bool { return killed[pid] && syscall.Kill(pid, 0) == nil }
	deadline := time.Now().Add(exitTimeout)
	for slices.ContainsFunc(c.pids(), lingers) {
		if time.Now().After(deadline) {
			return false
		}
		time.Sleep(exitPollEvery)
	}
	return true
}

// notify writes to the journal and to an account's terminals, and leaves a note for its next login and its notebooks.
func (l *Limiter) notify(account string, cause guestapi.KillCause, text string) {
	fmt.Fprintf(os.Stderr, "%s: %s\n", account, text)
	if err := l.node.Write(notesDir+account, string(cause)+"\n"+text+"\n", os.O_TRUNC); err != nil {
		fmt.Fprintln(os.Stderr, err)
	}
	if uid, known := l.uids[account]; known {
		l.node.WriteToTerminals(uid, text)
	}
}
