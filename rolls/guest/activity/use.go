package activity

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	// unusedFile has the idleMark with which the frontend was last found unused.
	unusedFile = "/run/vcn-unused"
	// The accounts of a cluster have these numbers.
	accountUIDMin, accountUIDMax = 2001, 59999
)

// FindUse returns what uses the node.
//
// An ssh connection counts, and a login within the window. On a worker each process of an account is a job,
// whichever scheduler has started it. Where people log in, a program that was left behind does not count.
func FindUse(n node.Node, window time.Duration) (guestapi.Use, error) {
	mark := idleMark(n, window)
	if mark != "" && mark == n.Text(unusedFile) {
		return guestapi.Unused, nil
	}
	if anyProcess(n, "cmdline", isSSHConnection) {
		return guestapi.UseSession, nil
	}
	since := fmt.Sprintf("-%d seconds", window/time.Second)
	logins, err := outputOf("journalctl", "-q", "-t", "sshd", "-t", "sshd-session", "--since", since, "-o", "cat")
	switch {
	case err != nil:
		return "", err
	case hasLine(logins, "Accepted "):
		return guestapi.UseLogin, nil
	case n.Exists(guestapi.QueueProgram):
		return findWaitingJob(n, mark)
	case !n.Exists(guestapi.NoticesProgram) && anyProcess(n, "status", belongsToAccount):
		return guestapi.UseJob, nil
	}
	return guestapi.Unused, nil
}

// findWaitingJob asks the schedulers of a frontend that nothing else uses.
func findWaitingJob(n node.Node, mark string) (guestapi.Use, error) {
	queue, err := outputOf(n.Path(guestapi.QueueProgram))
	if err != nil {
		return "", err
	}
	if hasLine(queue, "jobs ") || hasLine(queue, "scheduled") {
		return guestapi.UseWaitingJob, nil
	}
	if !hasLine(queue, "soon") {
		_ = n.Write(unusedFile, mark, os.O_TRUNC) // without it, the next call looks at everything
	}
	return guestapi.Unused, nil
}

// idleMark returns a text that stays the same while the ssh server does not run and the queues do not change, or ""
// if that cannot be known. It also changes within each window, so that a login through another server is seen.
func idleMark(n node.Node, window time.Duration) string {
	pid := strings.TrimSpace(n.Text("/run/sshd.pid"))
	children, err := os.ReadFile(n.Path("/proc/" + pid + "/task/" + pid + "/children"))
	if err != nil || len(children) > 0 {
		return ""
	}
	runTime := n.Text("/proc/" + pid + "/schedstat")
	files, complete := queueFiles(n)
	if runTime == "" || !complete {
		return ""
	}
	seconds, _, _ := strings.Cut(n.Text("/proc/uptime"), ".")
	uptime, _ := strconv.Atoi(seconds)
	period := time.Duration(uptime) * time.Second / (window * 2 / 3)
	return fmt.Sprintln(pid, runTime, window, int64(period), queueMark(n, files))
}

// anyProcess reports whether a file in /proc matches for some process.
func anyProcess(n node.Node, file string, matches func(content string) bool) bool {
	return slices.ContainsFunc(n.Names("/proc"), func(pid string) bool {
		return '0' <= pid[0] && pid[0] <= '9' && matches(n.Text("/proc/"+pid+"/"+file))
	})
}

// isSSHConnection reports whether a process serves somebody who has logged in. Its title is "sshd: alice@pts/0", or
// "sshd: alice" if it only forwards ports, as for a notebook. The server's other processes have a word in brackets.
func isSSHConnection(cmdline string) bool {
	program, title, _ := strings.Cut(cmdline, ": ")
	if program != "sshd" && program != "sshd-session" {
		return false
	}
	return title != "" && !strings.Contains(title, "[")
}

func belongsToAccount(status string) bool {
	_, ids, _ := strings.Cut(status, "\nUid:")
	var real, effective int
	_, err := fmt.Sscan(ids, &real, &effective)
	return err == nil && accountUIDMin <= effective && effective <= accountUIDMax
}

func hasLine(text, prefix string) bool { return strings.Contains("\n"+text, "\n"+prefix) }

func outputOf(program string, args ...string) (string, error) {
	cmd := exec.Command(program, args...)
	cmd.Stderr = os.Stderr
	output, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("run %s: %w", program, err)
	}
	return string(output), nil
}
