package run

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	// asAccount gives a program the slice, the groups, the limits and the umask that a job of cron would have.
	asAccount = `PAM_SERVICE=cron PAM_USER=$1 "$0"; umask 002; exec runuser -u "$@"`
	// inDirectory runs after the account's profile, so the run's variables win. They are read with the account's rights,
	// are on no command line, and do not stay in free blocks. bash stays, and so turns a signal into a status.
	inDirectory = `cd || exit
export VCN_RUN_ID=$1 PYTHONUNBUFFERED=1
if [ -n "$2" ]; then
	mapfile -d '' vcn_variables <"$2" || exit
	[ "$3" = true ] || shred -n 1 -u "$2" || rm -f "$2"
	for vcn_variable in "${vcn_variables[@]}"; do export "$vcn_variable"; done
fi
CDPATH= cd -- "$4" && shift 4 && "$@"; exit`
)

// prepareCommand makes the files of a run in the homes, and returns its command. That writes to the log.
func prepareCommand(ctx context.Context, n node.Node, order guestapi.RunOrder) (*exec.Cmd, *commandLog, error) {
	accounts, _ := n.Accounts()
	i := slices.IndexFunc(accounts, func(a node.Account) bool { return a.Name == order.User })
	if i < 0 {
		return nil, nil, fmt.Errorf("the cluster has no account %s any more", order.User)
	}
	variables := ""
	if order.Variables {
		variables = guestapi.RunVariablesFile(order.Upload)
	}
	log, err := createRunFiles(n, order.ID, accounts[i].UID)
	if err != nil {
		return nil, nil, fmt.Errorf("its log cannot be made in the homes: %s", node.Reason(err))
	}
	args := []string{"-c", asAccount, n.Path(guestapi.Dir + "slice-join"), order.User, "--", "bash", "-lc", inDirectory, "vcn-run",
		order.ID, variables, strconv.FormatBool(order.Repeats), belowHome(order.Dir)}
	cmd := exec.CommandContext(ctx, "sh", append(args, order.Command...)...)
	cmd.Stdout, cmd.Stderr = log.input, log.input
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGTERM) }
	return cmd, log, nil
}

// belowHome returns a directory without ~, which bash would take as a name.
func belowHome(dir string) string {
	if dir == "~" {
		return "."
	}
	return cmp.Or(strings.TrimPrefix(dir, "~/"), ".")
}

func createRunFiles(n node.Node, id string, uid int) (*commandLog, error) {
	if err := os.MkdirAll(n.Path(recordsDir), 0o755); err != nil {
		return nil, err
	}
	removeOldRuns(n)
	jobs := n.Path(jobsDir(id))
	if err := cmp.Or(os.MkdirAll(jobs, 0o700), os.Chown(jobs, uid, -1), n.Write(startMark(id), "", os.O_TRUNC)); err != nil {
		return nil, err
	}
	return createLog(n.Path(logFile(id)), uid)
}

// exitStatus returns the status that a shell would report.
func exitStatus(state *os.ProcessState) int {
	if status := state.Sys().(syscall.WaitStatus); status.Signaled() {
		return 128 + int(status.Signal())
	}
	return state.ExitCode()
}
