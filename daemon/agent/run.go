package agent

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

// The agent gives a frontend its run again and again. Each call waits there for news, and returns the status. The
// frontend sees to it that the command starts once, so the agent need not remember anything.

const (
	// runEvery is the shortest time between two calls, and runWait how long one waits. Each new answer is a log entry.
	runEvery = 2 * time.Second
	runWait  = time.Minute
)

// runState is what is known of one frontend's run.
type runState struct {
	asking bool
	mark   string // of the last answer
	report model.RunReport
}

// followRuns asks the frontends that have a run, until ctx ends.
func (a *Agent) followRuns(ctx context.Context, start func(ask func())) {
	for ctx.Err() == nil {
		var again <-chan time.Time
		if a.probeRuns(ctx, start) {
			again = time.After(runEvery)
		}
		select {
		case <-again:
		case <-a.runsChanged:
		case <-ctx.Done():
		}
	}
}

// LookAtRuns asks the frontends one after the other, and reports whether there are any. Whoever calls it instead of
// Run drives time, as with Look.
func (a *Agent) LookAtRuns(ctx context.Context) bool {
	return a.probeRuns(ctx, func(ask func()) { ask() })
}

func (a *Agent) probeRuns(ctx context.Context, start func(ask func())) (some bool) {
	var questions []func()
	here := map[hostops.LeasedNode]bool{}
	a.mu.Lock()
	for _, n := range a.assign.Nodes {
		work, hasRun := a.assign.Runs[n.Reservation]
		if !hasRun || !n.Frontend {
			continue
		}
		here[leasedNode(n)] = true
		if s := a.runs[leasedNode(n)]; a.live && askable(n) && !s.asking {
			s.asking = true
			a.runs[leasedNode(n)] = s
			questions = append(questions, func() { a.askRun(ctx, n, work, s.mark) })
		}
	}
	maps.DeleteFunc(a.runs, func(n hostops.LeasedNode, s runState) bool { return !here[n] && !s.asking })
	a.mu.Unlock()
	for _, ask := range questions {
		start(ask)
	}
	return len(here) > 0
}

func (a *Agent) askRun(ctx context.Context, n model.NodeWork, work model.RunWork, mark string) {
	ctx, cancel := context.WithTimeout(ctx, runWait+queueGrace)
	defer cancel()
	order, _ := json.Marshal(guestapi.RunOrder{ID: n.Reservation, User: work.User, Dir: work.Dir, Command: work.Command, // it has only texts
		Upload: work.Upload, Started: work.Started, MayGrow: work.MayGrow, Known: mark,
		Variables: work.Variables, Repeats: work.Repeats, IgnoreFailedJobs: work.IgnoreFailedJobs})
	out, err := a.inGuest(ctx, n, order, guestapi.Run.Path(), "order", fmt.Sprint(runWait.Seconds()))
	status, answered := guestapi.ParseRunStatus(out)
	a.mu.Lock()
	defer a.mu.Unlock()
	was := a.runs[leasedNode(n)]
	now := runState{report: was.report}
	switch {
	case answered:
		now = runState{mark: status.Mark(), report: model.RunReport{State: api.RunState(status.State), Message: status.Message, Log: status.Log,
			ExitCode: status.ExitCode, Started: status.Started, Attached: status.Attached}}
	case err != nil && !unanswered(err) && !work.Started:
		now.report = model.RunReport{State: api.RunWaiting, Message: err.Error()}
	default:
		a.log.Debug("cannot ask for the run", "reservation", n.Reservation, "err", err)
	}
	a.runs[leasedNode(n)] = now
	if now.report != was.report {
		a.poke()
	}
}
