package jobs

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"strings"
	"time"

	"vcn/rolls/guest/node"
	"vcn/rolls/guest/slurmconf"
	"vcn/rolls/guestapi"
)

// The controller forgets a job five minutes after its end. So the frontend notes the queue each minute, and whenever its
// host asks. The file does not depend on a host or a leader that is away.
const (
	historyFile = "/var/lib/slurm/history/jobs"
	historyLock = "/run/vcn-job-history.lock"
	// queueFile is where the controller saves its queue, some seconds after each change.
	queueFile = "/var/lib/slurm/slurmctld/job_state"
	// controllerDir exists while the controller runs. Without it squeue would wait for long.
	controllerDir = "/run/vcn-slurmctld"
)

// NoteHistory brings the history up to date, if the queue has changed.
func NoteHistory(ctx context.Context, n node.Node) error {
	if !queueChangedSince(n, historyFile) {
		return nil
	}
	_, err := UpdateHistory(ctx, n)
	return err
}

// queueChangedSince reports whether the queue may have changed since a file was written.
func queueChangedSince(n node.Node, file string) bool {
	saved, err := os.Stat(n.Path(queueFile))
	if err != nil {
		return false // there has been no job
	}
	// A change during the last question is saved before the file is.
	noted, err := os.Stat(n.Path(file))
	return err != nil || noted.ModTime().Sub(saved.ModTime()) <= time.Minute
}

// UpdateHistory adds the jobs that the controller knows to the history, and returns that. It needs root.
func UpdateHistory(ctx context.Context, n node.Node) (string, error) {
	if !n.Exists(controllerDir) {
		return "", errors.New("the scheduler does not run")
	}
	lock, err := n.Lock(historyLock, 10*time.Second)
	if err != nil {
		return "", err
	}
	defer lock.Close()
	queued, err := queue{node: n, admin: true}.queuedJobs(ctx)
	if err != nil {
		return "", err
	}
	text := guestapi.FormatJobHistory(mergeHistory(guestapi.ParseJobHistory(n.Text(historyFile)), queued, time.Now()))
	_ = n.Replace(historyFile, node.File{Content: []byte(text), Mode: historyMode(n), UID: os.Getuid(), GID: os.Getgid()}) // a host gets the text also from a full disk
	return text, nil
}

// historyMode lets all accounts read the history, as they can ask squeue, unless the owner has made jobs private.
func historyMode(n node.Node) fs.FileMode {
	if strings.Contains(strings.ToLower(n.Text(slurmconf.MainFile)+n.Text(slurmconf.MergedFile)), "privatedata") {
		return 0o600
	}
	return 0o644
}

// mergeHistory returns the jobs of the queue, and those of the history that have left it.
func mergeHistory(history, queued []guestapi.Job, now time.Time) []guestapi.Job {
	places := map[string]int{}
	for i, j := range queued {
		places[j.ID] = i
	}
	for _, old := range history {
		i, isQueued := places[old.ID]
		switch {
		case isQueued && queued[i].State == guestapi.JobWaiting && !old.Started.IsZero():
			// Workers that power off give their jobs back to the queue, which then hides that they have run.
			queued[i].Nodes, queued[i].Started, queued[i].Ended = old.Nodes, old.Started, old.Ended
			if old.Ended.IsZero() {
				queued[i].Ended = now
			}
		case isQueued:
		case !old.IsOpen():
			queued = append(queued, old)
		case !strings.Contains(old.ID, "["): // the waiting tasks of an array get another id whenever one starts
			old.Cause, old.Reason, old.LacksWorkers = guestapi.CauseUnknown, "the scheduler forgot it before its end was noted", false
			queued = append(queued, old)
		}
	}
	return queued
}

// notedJobs returns the account's part of the history.
func (q queue) notedJobs() (own []guestapi.Job) {
	for _, j := range guestapi.ParseJobHistory(q.node.Text(historyFile)) {
		if q.admin || j.Account == q.account {
			own = append(own, j)
		}
	}
	return own
}
