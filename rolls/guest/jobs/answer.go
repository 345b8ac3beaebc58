package jobs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

var errNoJob = errors.New("the scheduler does not know this job")

// queue is Slurm as one account sees it.
type queue struct {
	node    node.Node
	account string
	admin   bool
}

// Answer carries out a request of an account.
func Answer(ctx context.Context, n node.Node, account string, r guestapi.JobsRequest) (a guestapi.JobsAnswer) {
	var err error
	switch q := (queue{n, account, r.Admin}); {
	case r.Start != nil:
		a, err = q.startApp(ctx, *r.Start)
	case r.Cancel != "":
		err = q.cancelJob(ctx, r.Cancel)
	case r.Output != "":
		a, err = q.readOutput(ctx, r.Output)
	default:
		a, err = q.listJobs(ctx)
	}
	if err != nil {
		return guestapi.JobsAnswer{Refusal: err.Error(), NotFound: errors.Is(err, errNoJob)}
	}
	return a
}

// runSlurm returns the output of a command. The defaults in an account's environment do not apply.
func runSlurm(ctx context.Context, input string, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, strings.ToUpper(args[0])+"_") })
	if args[0] != "sbatch" { // a job would inherit them
		cmd.Env = append(cmd.Env, "SLURM_TIME_FORMAT=%s", "SLURM_BITSTR_LEN=0")
	}
	var said strings.Builder
	cmd.Stdin, cmd.Stderr = strings.NewReader(input), &said
	out, err := cmd.Output()
	switch {
	case err == nil:
		return string(out), nil
	case ctx.Err() != nil:
		return "", fmt.Errorf("%s does not answer", args[0])
	}
	return "", fmt.Errorf("%.500s", cmp.Or(strings.ReplaceAll(strings.TrimSpace(said.String()), "\n", "; "), args[0]+": "+err.Error()))
}

// cancelJob cancels a job, a task, or a whole array. A job that has just ended is no error.
func (q queue) cancelJob(ctx context.Context, id string) error {
	all, err := q.queuedJobs(ctx)
	if err != nil {
		return err
	}
	array, _, _ := strings.Cut(id, "_")
	i := slices.IndexFunc(all, func(j guestapi.Job) bool { return j.ID == id || strings.HasPrefix(j.ID, array+"_") })
	if i < 0 {
		return fmt.Errorf("%w, or it is another account's", errNoJob)
	}
	command := []string{"scancel", "--quiet", id}
	if all[i].Account != q.account {
		command = append([]string{"sudo", "-n"}, command...)
	}
	_, err = runSlurm(ctx, "", command...)
	return err
}
