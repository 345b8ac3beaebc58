package node

import (
	"cmp"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// AccountList is the file in which the roll users lists the cluster's accounts.
const AccountList = "/etc/vcn/users"

// Account is an account that the cluster has now.
type Account struct {
	Name  string
	UID   int
	Admin bool
}

// Accounts reads AccountList. gone has the names of the accounts that were removed.
func (n Node) Accounts() (present []Account, gone []string) {
	for line := range strings.Lines(n.Text(AccountList)) {
		fields := strings.Fields(line)
		if len(fields) != 3 || strings.HasPrefix(line, "#") {
			continue
		}
		if fields[2] == "gone" {
			gone = append(gone, fields[0])
		} else if uid, err := strconv.Atoi(fields[1]); err == nil {
			present = append(present, Account{Name: fields[0], UID: uid, Admin: fields[2] == "admin"})
		}
	}
	return present, gone
}

// ProjectGroupList is the file in which the roll users names the accounts of the project's group. Versions before 1.6
// have neither the file nor the group.
const ProjectGroupList = "/etc/vcn/project-group"

// ProjectGroup returns the names in ProjectGroupList.
func (n Node) ProjectGroup() []string { return strings.Fields(n.Text(ProjectGroupList)) }

// Everybody stands for all UIDs in WriteToTerminals.
const Everybody = -1

// WriteToTerminals writes to the terminals of an account, and waits for none. wall(1) knows only the sessions
// of logind, which logins here do without.
func (n Node) WriteToTerminals(uid int, text string) {
	message := []byte(strings.ReplaceAll("\a\n"+text+"\n", "\n", "\r\n"))
	for _, name := range n.Names("/dev/pts") {
		path := n.Path("/dev/pts/" + name)
		info, err := os.Stat(path)
		if err != nil || name == "ptmx" {
			continue
		}
		if uid != Everybody && int(Stat(info).Uid) != uid {
			continue
		}
		// An os.File would wait until the terminal has room.
		fd, err := syscall.Open(path, syscall.O_WRONLY|syscall.O_APPEND|syscall.O_NONBLOCK|syscall.O_NOCTTY|syscall.O_CLOEXEC, 0)
		if err == nil {
			_, _ = syscall.Write(fd, message)
			syscall.Close(fd)
		}
	}
}

// RunAs calls f with an effective user and group. Only the calling thread changes, so f must not start goroutines.
// A process that is not root keeps its rights.
func RunAs(uid, gid int, f func() error) error {
	if os.Geteuid() != 0 {
		return f()
	}
	ownGID := os.Getegid()
	ownGroups, err := os.Getgroups()
	if err != nil {
		return err
	}
	runtime.LockOSThread()
	defer func() {
		err := cmp.Or(setThreadID(unix.SYS_SETRESUID, 0), setThreadID(unix.SYS_SETRESGID, ownGID), unix.Setgroups(ownGroups))
		if err != nil {
			fmt.Fprintln(os.Stderr, "become root again:", err)
			os.Exit(1) // net/http would recover from a panic
		}
		runtime.UnlockOSThread()
	}()
	if err := cmp.Or(unix.Setgroups(nil), setThreadID(unix.SYS_SETRESGID, gid), setThreadID(unix.SYS_SETRESUID, uid)); err != nil {
		return fmt.Errorf("become user %d: %w", uid, err)
	}
	return f()
}

// setThreadID sets the effective user or group of this thread. Go's Setresuid and Setresgid change all threads.
func setThreadID(call uintptr, id int) error {
	const unchanged = ^uintptr(0)
	if _, _, errno := unix.RawSyscall(call, unchanged, uintptr(id), unchanged); errno != 0 {
		return errno
	}
	return nil
}
