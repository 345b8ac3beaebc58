package jobs

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurm"
	"vcn/rolls/guestapi"
)

// startApp submits the job of an application, unless the account has one. It answers with that job.
func (q queue) startApp(ctx context.Context, s guestapi.AppStart) (a guestapi.JobsAnswer, err error) {
	if err := q.checkSize(s.JobSize); err != nil {
		return a, err
	}
	dir := path.Dir(guestapi.AppSocket(q.account, s.App))
	if err := cmp.Or(os.MkdirAll(q.node.Path(dir), 0o700), os.Chmod(q.node.Path(dir), 0o700)); err != nil {
		return a, fmt.Errorf("%s cannot be made: %s", dir, node.Reason(err))
	}
	lock, err := q.node.Lock(dir+"/lock", 20*time.Second) // against a double click
	if err != nil {
		return a, err
	}
	defer lock.Close()
	queued, err := q.queuedJobs(ctx)
	a.Jobs = slices.DeleteFunc(queued, func(j guestapi.Job) bool { return j.App != s.App || j.Account != q.account || !j.IsOpen() })
	if err != nil || len(a.Jobs) > 0 {
		return a, err
	}
	for _, name := range q.node.Names(dir) { // the socket and the log of its last job
		if strings.HasPrefix(name, s.App+".") {
			_ = os.Remove(q.node.Path(dir + "/" + name))
		}
	}
	script := fmt.Sprintf("#!/bin/sh\nexec %s serve %s '%s'\n", guestapi.UserJobs.Path(), s.App, strings.ReplaceAll(s.Command, "'", `'\''`))
	id, err := slurm.Run(ctx, script, sbatchCommand(s, dir)...)
	a.Jobs = []guestapi.Job{{ID: strings.TrimSpace(id), Name: guestapi.AppJobPrefix + s.App, Account: q.account, App: s.App,
		State: guestapi.JobWaiting, CPUs: max(s.CPUs, 1), Submitted: time.Now().UTC().Truncate(time.Second)}}
	return a, err
}

// sbatchCommand asks for no time, so the job may last as long as the cluster. Nobody would wait for it after a requeue.
func sbatchCommand(s guestapi.AppStart, dir string) []string {
	command := []string{"sbatch", "--parsable", "--no-requeue", "--nodes=1", "--job-name=" + guestapi.AppJobPrefix + s.App,
		"--chdir=" + path.Dir(dir), "--output=" + dir + "/" + s.App + ".%j.log", fmt.Sprint("--cpus-per-task=", max(s.CPUs, 1))}
	if s.MemoryMiB > 0 {
		command = append(command, fmt.Sprintf("--mem=%dM", s.MemoryMiB))
	}
	if s.GPUs > 0 {
		command = append(command, fmt.Sprint("--gres=gpu:", s.GPUs))
	}
	return command
}

// checkSize refuses a job that no worker could take. Slurm would let some of them wait for ever.
func (q queue) checkSize(want guestapi.JobSize) error {
	describe := func(s guestapi.JobSize) string {
		return fmt.Sprintf("cores: %d, memory: %d MiB, GPUs: %d", s.CPUs, s.MemoryMiB, s.GPUs)
	}
	var sizes []string
	for _, has := range q.workerSizes() {
		if want.CPUs <= has.CPUs && want.MemoryMiB <= has.MemoryMiB && want.GPUs <= has.GPUs {
			return nil
		}
		sizes = append(sizes, describe(has))
	}
	if sizes == nil { // an admin has described the workers in another way
		return nil
	}
	return fmt.Errorf("the job asks for more (%s) than a worker can give (%s)", describe(want), strings.Join(sizes, "; "))
}
