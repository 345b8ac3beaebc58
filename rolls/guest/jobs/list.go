package jobs

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"vcn/rolls/guestapi"
)

// jobsShownMax bounds each of the running, the waiting and the ended jobs.
const jobsShownMax = 100

// squeueTries outlasts a restart of the controller, which each new worker causes. squeue itself waits for it to listen.
const squeueTries = 3

// Both commands print the same columns. The name is the last, because it may contain the separator.
const (
	squeueColumns = "JobArrayID:|,UserName:|,State:|,Reason:|,exit_code:|,NodeList:|,NumCPUs:|,SubmitTime:|,StartTime:|,EndTime:|,Name:"
	sacctColumns  = "JobID,User,State,Reason,ExitCode,NodeList,ReqCPUS,Submit,Start,End,JobName"
	columnCount   = 11
)

// queuedJobs returns the jobs that the controller knows. It forgets each five minutes after its end.
func (q queue) queuedJobs(ctx context.Context) ([]guestapi.Job, error) {
	command := []string{"squeue", "--noheader", "--all", "--states=all", "--Format=" + squeueColumns}
	if !q.admin {
		command = append(command, "--me")
	}
	out, err := runSlurm(ctx, "", command...)
	for try := 1; err != nil && try < squeueTries; try++ {
		out, err = runSlurm(ctx, "", command...)
	}
	return parseJobs(out), err
}

func (q queue) hasAccounting() bool {
	return !strings.Contains(q.node.Text("/etc/slurm/accounting.conf"), "accounting_storage/none")
}

// recordedJobs returns the jobs of the last week, or says why it cannot.
func (q queue) recordedJobs(ctx context.Context) (all []guestapi.Job, note string) {
	if !q.hasAccounting() {
		return nil, "without the roll accounting, a job is forgotten five minutes after its end"
	}
	command := []string{"sacct", "--noheader", "--parsable2", "--allocations", "--starttime=now-7days", "--format=" + sacctColumns}
	if q.admin {
		command = append(command, "--allusers")
	}
	out, err := runSlurm(ctx, "", command...)
	if err != nil {
		return nil, "earlier jobs are missing: " + err.Error()
	}
	return parseJobs(out), ""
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
	slices.SortStableFunc(all, func(a, b guestapi.Job) int {
		return cmp.Or(sectionOf(a)-sectionOf(b), b.Ended.Compare(a.Ended), a.Submitted.Compare(b.Submitted))
	})
	a.Note, a.Workers = note, q.workerSizes()
	shown := map[int]int{}
	for _, j := range all {
		isOwnApp := j.App != "" && j.Account == q.account && j.IsOpen()
		shown[sectionOf(j)]++
		if shown[sectionOf(j)] > jobsShownMax && !isOwnApp {
			a.More++
			continue
		}
		j.Ready = isOwnApp && j.State == guestapi.JobRunning && isListening(q.node.Path(guestapi.AppSocket(q.account, j.App)))
		a.Jobs = append(a.Jobs, j)
	}
	return a, nil
}

func sectionOf(j guestapi.Job) int {
	switch j.State {
	case guestapi.JobRunning:
		return 0
	case guestapi.JobWaiting:
		return 1
	}
	return 2
}

func parseJobs(text string) (all []guestapi.Job) {
	for line := range strings.Lines(text) {
		c := strings.SplitN(strings.TrimSpace(line), "|", columnCount)
		if len(c) < columnCount {
			continue
		}
		j := guestapi.Job{ID: c[0], Account: c[1], Name: c[10], Submitted: parseTime(c[7])}
		if j.Name == "vcn-ready" || j.Name == "vcn-mpi" { // the checks of a boot
			continue
		}
		if tasks, _, throttled := strings.Cut(j.ID, "%"); throttled { // scancel does not take 7_[1-9%2]
			j.ID = tasks + "]"
		}
		if app, ok := strings.CutPrefix(j.Name, appJobPrefix); ok {
			j.App = app
		}
		j.CPUs, _ = strconv.Atoi(c[6])
		setState(&j, c[2], c[3], c[4])
		if nodes := c[5]; nodes != "" && nodes != "None assigned" {
			j.Nodes, j.Started = nodes, parseTime(c[8])
		}
		if !j.IsOpen() {
			j.Ended = parseTime(c[9])
		}
		all = append(all, j)
	}
	return all
}

func parseTime(text string) time.Time {
	seconds, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return time.Time{}
	}
	return time.Unix(seconds, 0).UTC()
}

// workerSizes returns each size of worker once, also of those that autoscaling would add.
func (q queue) workerSizes() (all []guestapi.JobSize) {
	for line := range strings.Lines(strings.ToLower(q.node.Text("/etc/slurm/slurm.conf"))) {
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
