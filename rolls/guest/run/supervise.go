package run

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"slices"
	"time"

	"vcn/rolls/guest/limits"
	"vcn/rolls/guest/node"
	"vcn/rolls/guestapi"
)

const (
	pollEvery = 200 * time.Millisecond
	// A scheduler is asked so often, and more often at the end of a short run. Slurm forgets a job five minutes after its end.
	queuePauseMax = 10 * time.Second
	failuresNamed = 3
)

// Timeouts bound how long a cluster is kept for nothing.
type Timeouts struct {
	Upload  time.Duration // files are missing, and no client is attached
	Stalled time.Duration // no job can start
	Fetch   time.Duration // a client stays attached after the outcome
}

// DefaultTimeouts are those of all clusters.
var DefaultTimeouts = Timeouts{Upload: 10 * time.Minute, Stalled: 2 * time.Minute, Fetch: 10 * time.Minute}

type supervisor struct {
	record
	node     node.Node
	order    guestapi.RunOrder
	timeouts Timeouts
	began    time.Time
	log      *commandLog     // nil if an earlier call has started the command
	exited   chan int        // the command's status
	counted  map[string]bool // the ids of failed jobs
	saved    string
}

// Supervise takes the run of the last order to its outcome. It goes on where an earlier call has ended, and never
// starts the command a second time. When ctx ends, it ends the command and records nothing.
func Supervise(ctx context.Context, n node.Node, timeouts Timeouts) error {
	order, err := readOrder(n)
	if err != nil {
		return err
	}
	s := &supervisor{node: n, order: order, timeouts: timeouts, began: time.Now(), exited: make(chan int, 1), counted: map[string]bool{}}
	s.record, _ = readRecord(n, recordFile(order.ID))
	switch {
	case s.Finished():
	case s.Started || order.Started:
		s.Started, s.Restarted = true, true
		s.Interrupted, s.CommandEnded = s.Interrupted || !s.CommandEnded, true
	default:
		if err := s.startCommand(ctx); err != nil {
			s.RunStatus = guestapi.RunStatus{State: guestapi.RunFailed, ExitCode: 1, Message: "the command was not started: " + err.Error()}
		}
	}
	if s.log != nil {
		defer s.log.close()
	}
	if !s.Finished() {
		s.awaitEnd(ctx)
		s.decideOutcome()
	}
	if ctx.Err() == nil {
		s.announceOutcome(ctx)
	}
	return nil
}

// save writes a record that has changed. The run goes on without: the host learns the outcome also if the homes fail.
func (s *supervisor) save() {
	if text := string(s.encode()); text != s.saved {
		if err := cmp.Or(s.persist(s.node, s.order.ID), s.publish(s.node, s.order.ID)); err != nil {
			fmt.Fprintln(os.Stderr, "save the record of the run:", err)
			return
		}
		s.saved = text
	}
}

func (s *supervisor) awaitUpload(ctx context.Context) error {
	for seen := time.Now(); !isUploaded(s.node, s.order.User, s.order.Upload); time.Sleep(pollEvery) {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if isAttached(s.node, s.order.User) {
			seen = time.Now()
		} else if time.Since(seen) > s.timeouts.Upload {
			return fmt.Errorf("the upload of %s is not complete", s.order.Dir)
		}
		s.Message = "its files have not all arrived"
		s.save()
	}
	return nil
}

func (s *supervisor) startCommand(ctx context.Context) error {
	if err := s.awaitUpload(ctx); err != nil {
		return err
	}
	cmd, log, err := prepareCommand(ctx, s.node, s.order)
	if err != nil {
		return err
	}
	s.log, s.began = log, time.Now()
	s.RunStatus = guestapi.RunStatus{State: guestapi.RunRunning, Started: true}
	if err := cmp.Or(s.persist(s.node, s.order.ID), flushHomes(s.node)); err != nil {
		return fmt.Errorf("its start cannot be recorded in the homes: %s", node.Reason(err))
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	go func() {
		_ = cmd.Wait() // the status says it all
		s.exited <- exitStatus(cmd.ProcessState)
	}()
	return nil
}

// awaitEnd returns when the command has ended, and the queue was empty after that.
func (s *supervisor) awaitEnd(ctx context.Context) {
	s.State = guestapi.RunRunning
	began, moving, pause := time.Now(), time.Now(), min(queuePauseMax, s.timeouts.Stalled)
	for s.save(); ; s.save() {
		select {
		case s.CommandExit = <-s.exited:
			s.CommandEnded = true
		case <-time.After(pause):
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return
		}
		s.save()
		asked := time.Now()
		open, failed, err := listJobs(ctx, s.node)
		if s.CommandEnded {
			pause = max(min(time.Since(began)/20, queuePauseMax), min(2*time.Since(asked), time.Minute), pollEvery)
		}
		s.noteFailures(failed, "")
		s.LackedMemory = s.LackedMemory || limits.EndedForMemory(s.node, s.order.User).After(s.began.Add(-time.Second))
		// The host keeps this message if the slot ends first.
		s.Message = joinReasons(append([]string{queueText(open, err)}, s.troubles()...))
		if s.CommandEnded && len(open) == 0 && err == nil {
			return
		}
		if order, err := readOrder(s.node); err == nil {
			s.order = order
		}
		if !isStalled(open, s.order.MayGrow, !s.CommandEnded) {
			moving = time.Now()
		} else if time.Since(moving) > s.timeouts.Stalled {
			s.noteFailures(open, ", so it could never start")
			s.save()
			cancelJobs(ctx, open)
			moving = time.Now()
		}
	}
}

func queueText(open []job, err error) string {
	switch {
	case err != nil:
		return err.Error()
	case len(open) > 1:
		return fmt.Sprintf("%d jobs or arrays in the queue", len(open))
	case len(open) == 1:
		return open[0].String()
	}
	return ""
}

// noteFailures counts each job once, with its first reason. So a job that vcn cancels keeps the reason why it could never start.
// After a restart the count can be too low, because only the first jobs are recorded.
func (s *supervisor) noteFailures(jobs []job, suffix string) {
	for _, j := range jobs {
		text := j.String() + suffix
		if !s.counted[j.id] && len(s.Failures) < failuresNamed && !slices.Contains(s.FailedJobs, j.id) {
			s.Failures, s.FailedJobs = append(s.Failures, text), append(s.FailedJobs, j.id)
		}
		s.counted[j.id] = true
	}
	s.FailureCount = max(s.FailureCount, len(s.counted), len(s.Failures))
}

// announceOutcome publishes the outcome. The cluster ends as soon as the record says that no client is attached.
func (s *supervisor) announceOutcome(ctx context.Context) {
	if err := flushHomes(s.node); err != nil && s.State == guestapi.RunSucceeded {
		s.State, s.ExitCode, s.Message = guestapi.RunFailed, 1, "its results cannot be written to the disk: "+node.Reason(err)
	}
	for deadline := time.Now().Add(s.timeouts.Fetch); ctx.Err() == nil; time.Sleep(pollEvery) {
		s.Attached = time.Now().Before(deadline) && isAttached(s.node, s.order.User)
		s.save()
		if !s.Attached {
			return
		}
	}
}
