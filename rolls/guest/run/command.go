package run

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	// asAccount gives a program the slice, the groups and the limits that a job of cron would have.
	asAccount = `PAM_SERVICE=cron PAM_USER=$1 "$0"; exec runuser -u "$@"`
	// inDirectory runs after the account's profile. bash stays, and so turns a signal into a status.
	inDirectory = `cd && CDPATH= cd -- "$1" && shift && "$@"; exit`
)

// prepareCommand returns the command with an empty log as its output. The caller closes the log.
func prepareCommand(ctx context.Context, n node.Node, order guestapi.RunOrder) (*exec.Cmd, *os.File, error) {
	accounts, _ := n.Accounts()
	i := slices.IndexFunc(accounts, func(a node.Account) bool { return a.Name == order.User })
	if i < 0 {
		return nil, nil, fmt.Errorf("the cluster has no account %s any more", order.User)
	}
	log, err := createLog(n, order.ID, accounts[i].UID)
	if err != nil {
		return nil, nil, fmt.Errorf("its log cannot be made in the homes: %s", node.Reason(err))
	}
	dir := cmp.Or(strings.TrimPrefix(order.Dir, "~/"), ".")
	args := []string{"-c", asAccount, n.Path(guestapi.Dir + "slice-join"), order.User, "--", "bash", "-lc", inDirectory, "vcn-run", dir}
	cmd := exec.CommandContext(ctx, "sh", append(args, order.Command...)...)
	cmd.Stdout, cmd.Stderr = log, log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd, log, nil
}

func createLog(n node.Node, id string, uid int) (*os.File, error) {
	if err := os.MkdirAll(n.Path(recordsDir), 0o755); err != nil {
		return nil, err
	}
	log, err := os.OpenFile(n.Path(logFile(id)), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return nil, err
	}
	if err := log.Chown(uid, -1); err != nil {
		log.Close()
		return nil, err
	}
	return log, nil
}

// exitStatus returns the status that a shell would report.
func exitStatus(state *os.ProcessState) int {
	if status := state.Sys().(syscall.WaitStatus); status.Signaled() {
		return 128 + int(status.Signal())
	}
	return state.ExitCode()
}
