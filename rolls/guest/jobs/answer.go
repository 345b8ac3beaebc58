package jobs

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurm"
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
	_, err = slurm.Run(ctx, "", command...)
	return err
}
