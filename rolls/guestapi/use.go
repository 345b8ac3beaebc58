package guestapi

import (
	"fmt"
	"strings"
)

// Use is the answer of InUse.
type Use string

// InUse names the first of these that holds.
const (
	UseSession    Use = "a session"
	UseLogin      Use = "a login"
	UseJob        Use = "a job"
	UseWaitingJob Use = "a waiting job"
	Unused        Use = "unused"
)

// ParseUse reads the output of InUse. It returns "" for an unknown answer.
func ParseUse(output string) Use {
	switch use := Use(strings.TrimSpace(output)); use {
	case UseSession, UseLogin, UseJob, UseWaitingJob, Unused:
		return use
	}
	return ""
}

// KillCause says why an account has lost a program.
type KillCause string

const (
	NotKilled       KillCause = "-"
	KilledForMemory KillCause = "memory"
	KilledForTasks  KillCause = "tasks"
	KilledOnRequest KillCause = "request"
)

// AccountUsage is a line of the output of "slices usage".
type AccountUsage struct {
	Account                       string
	MemoryBytes, MemoryShareBytes int64
	Tasks, TasksMax               int64
	CPUPercent                    int64
	HomeBytes, HomeQuotaBytes     int64
	Killed                        KillCause
	KilledSecondsAgo              int32
}

func (u AccountUsage) String() string {
	return fmt.Sprintf("%s %d %d %d %d %d %d %d %s %d", u.Account, u.MemoryBytes, u.MemoryShareBytes, u.Tasks, u.TasksMax,
		u.CPUPercent, u.HomeBytes, u.HomeQuotaBytes, u.Killed, u.KilledSecondsAgo)
}

// ParseAccountUsage reads such a line. It refuses negative amounts.
func ParseAccountUsage(line string) (u AccountUsage, ok bool) {
	_, err := fmt.Sscan(line, &u.Account, &u.MemoryBytes, &u.MemoryShareBytes, &u.Tasks, &u.TasksMax,
		&u.CPUPercent, &u.HomeBytes, &u.HomeQuotaBytes, &u.Killed, &u.KilledSecondsAgo)
	least := min(u.MemoryBytes, u.MemoryShareBytes, u.Tasks, u.TasksMax, u.CPUPercent, u.HomeBytes, u.HomeQuotaBytes)
	return u, err == nil && least >= 0
}
