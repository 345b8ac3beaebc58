package jobs

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/rolls/guest/slurm"
	"vcn/rolls/guest/slurmconf"
	"vcn/rolls/guest/slurmqueue"
	"vcn/rolls/guestapi"
)

// jobsShownMax bounds each of the running, the waiting and the ended jobs.
const jobsShownMax = 100

// squeueTries outlasts a restart of the controller, which each new worker causes. squeue itself waits for it to listen.
const squeueTries = 3

// Both commands print the same columns. The name is the last, because it may contain the separator.
const (
	squeueColumns = "JobArrayID:|,UserName:|,State:|,Reason:|,exit_code:|,NodeList:|,NumCPUs:|,SubmitTime:|,StartTime:|,EndTime:|," +
		"tres-alloc:|,TimeLimit:|,admin_comment:|,Name:"
	sacctColumns = "JobID,User,State,Reason,ExitCode,NodeList,ReqCPUS,Submit,Start,End,ReqTRES,Timelimit,AdminComment,JobName"
	columnCount  = 14
)

// slotEndSlack is how long before the slot's end a job that was to run until then may time out.
const slotEndSlack = 5 * time.Minute

// queuedJobs returns the jobs that the controller knows. It forgets each five minutes after its end.
func (q queue) queuedJobs(ctx context.Context) ([]guestapi.Job, error) {
	command := []string{"squeue", "--noheader", "--all", "--states=all", "--Format=" + squeueColumns}
	if !q.admin {
		command = append(command, "--me")
	}
	out, err := runSqueue(ctx, command...)
	return q.parseJobs(out), err
}

// runSqueue returns the output of a command line of squeue, which it tries squeueTries times.
func runSqueue(ctx context.Context, command ...string) (string, error) {
	out, err := slurm.Run(ctx, "", command...)
	for try := 1; err != nil && try < squeueTries; try++ {
		out, err = slurm.Run(ctx, "", command...)
	}
	return out, err
}

func (q queue) hasAccounting() bool {
	return !strings.Contains(q.node.Text("/etc/slurm/accounting.conf"), "accounting_storage/none")
}

// recordedJobs returns the jobs of the last week. Where it has only those of the history, it says why.
func (q queue) recordedJobs(ctx context.Context) (all []guestapi.Job, note string) {
	if !q.hasAccounting() && !q.node.Exists(guestapi.JobHistory.Path()) {
		return nil, "without the roll accounting, a job is forgotten five minutes after its end"
	}
	if !q.hasAccounting() {
		return q.notedJobs(), "without the roll accounting, only the last jobs of each account are kept"
	}
	command := []string{"sacct", "--noheader", "--parsable2", "--allocations", "--starttime=now-7days", "--format=" + sacctColumns}
	if q.admin {
		command = append(command, "--allusers")
	}
	out, err := slurm.Run(ctx, "", command...)
	if err != nil {
		return q.notedJobs(), "earlier jobs may be missing: " + err.Error()
	}
	return q.parseJobs(out), ""
}

func (q queue) listJobs(ctx context.Context) (a guestapi.JobsAnswer, err error) {
	all, err := q.queuedJobs(ctx)
	if err != nil {
		return a, err
	}
	queued := map[string]bool{}
	for _, j := range all {
		queued[j.ID] = true
	}
	recorded, note := q.recordedJobs(ctx)
	all = append(all, slices.DeleteFunc(recorded, func(j guestapi.Job) bool { return queued[j.ID] || j.IsOpen() })...)
	slices.SortStableFunc(all, guestapi.CompareJobs)
	a.Note, a.Workers = note, q.workerSizes()
	shown := map[int]int{}
	for _, j := range all {
		isOwnApp := j.App != "" && j.Account == q.account && j.IsOpen()
		shown[j.Section()]++
		if shown[j.Section()] > jobsShownMax && !isOwnApp {
			a.More++
			continue
		}
		j.Ready = isOwnApp && j.State == guestapi.JobRunning && isListening(q.node.Path(guestapi.AppSocket(q.account, j.App)))
		a.Jobs = append(a.Jobs, j)
	}
	if err := q.explainWaiting(ctx, a.Jobs); err != nil {
		a.Note = strings.TrimPrefix(a.Note+"; the reasons of waiting jobs may be out of date: "+err.Error(), "; ")
	}
	return a, nil
}

func (q queue) parseJobs(text string) (all []guestapi.Job) {
	slotEnd := slurm.ParseTime(strings.TrimSpace(q.node.Text("/etc/slurm/slot-end")))
	for line := range strings.Lines(text) {
		c := strings.SplitN(strings.TrimSpace(line), "|", columnCount)
		if len(c) < columnCount {
			continue
		}
		j := guestapi.Job{ID: slurmqueue.PlainID(c[0]), Account: c[1], Name: c[13], App: guestapi.AppOfJob(c[13]), Submitted: slurm.ParseTime(c[7]), MemoryMiB: slurm.ParseTRES(c[10])["mem"]}
		if j.Name == "vcn-ready" || j.Name == "vcn-mpi" { // the checks of a boot
			continue
		}
		j.CPUs, _ = strconv.Atoi(c[6])
		if nodes := c[5]; nodes != "" && nodes != "None assigned" {
			j.Nodes, j.Started = nodes, slurm.ParseTime(c[8])
		}
		setState(&j, c[2], c[3], c[4])
		if !j.IsOpen() {
			j.Ended = slurm.ParseTime(c[9])
		}
		if !slurm.MarksNoLimit(c[12]) {
			j.LimitMinutes = slurm.ParseMinutes(c[11])
		} else if j.Cause == guestapi.CauseTimeLimit && j.Ended.After(slotEnd.Add(-slotEndSlack)) {
			j.Cause, j.Reason = guestapi.CauseClusterEnd, "the cluster's slot ended before it was done"
		}
		all = append(all, j)
	}
	return all
}

// workerSizes returns each size of worker once, also of those that autoscaling would add.
func (q queue) workerSizes() (all []guestapi.JobSize) {
	for line := range strings.Lines(strings.ToLower(q.node.Text(slurmconf.MainFile) + q.node.Text(slurmconf.NodesFile))) {
		if !strings.HasPrefix(line, "nodename=") {
			continue
		}
		var size guestapi.JobSize
		for field := range strings.FieldsSeq(line) {
			switch key, value, _ := strings.Cut(field, "="); key {
			case "cpus":
				size.CPUs, _ = strconv.Atoi(value)
			case "realmemory":
				size.MemoryMiB, _ = strconv.Atoi(value)
			case "gres":
				size.GPUs = countGPUs(value)
			}
		}
		if size.CPUs > 0 && !slices.Contains(all, size) {
			all = append(all, size)
		}
	}
	return all
}

func countGPUs(gres string) (sum int) {
	for one := range strings.SplitSeq(gres, ",") {
		if strings.HasPrefix(one, "gpu:") {
			count, _ := strconv.Atoi(one[strings.LastIndexByte(one, ':')+1:])
			sum += count
		}
	}
	return sum
}
