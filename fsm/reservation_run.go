package fsm

import (
	"fmt"
	"iter"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// The host of an active cluster's frontend is told of Spec.Run, and reports what the frontend says of it. The first
// outcome stays. The leader then commits RunEnd. A cluster that ends before that gives the run its outcome.

// exitTimedOut is the status of timeout(1).
const exitTimedOut = 124

// timeToFetch returns how long at least the volume that was made for a run outlasts its slot, also if the slot moves.
func timeToFetch(r *model.Reservation) time.Duration {
	if r.HasOpenRun() && r.HasRunVolume() {
		return 7 * 24 * time.Hour
	}
	return 0
}

// run adds the run of a cluster whose frontend is on this host.
func (w *work) run(r *model.Reservation) {
	if !r.HasOpenRun() || r.State != api.StateActive {
		return
	}
	if w.a.Runs == nil {
		w.a.Runs = map[string]model.RunWork{}
	}
	noWorkerWouldHelp := r.Waiting.Reason != "" && r.Waiting.Workers == 0 && !r.HasExtras() // which may still boot
	w.a.Runs[r.ID] = model.RunWork{Run: *r.Spec.Run, Started: !r.Run.Status.Started.IsZero(), MayGrow: r.Spec.Elastic() && !noWorkerWouldHelp,
		Repeats: r.Series != ""}
}

// trackRun brings the reservation up to what its frontend says of the run.
func (e *edit) trackRun() {
	t, r := e.t, e.r
	if !r.HasOpenRun() || r.State != api.StateActive {
		return
	}
	frontend := &r.Nodes[0]
	o, ok := t.object(frontend.Host, model.KindNode, nodeID(r.ID, frontend.Name))
	before := r.Run
	// No client is attached to a frontend that is lost or stopped.
	r.Run.Attached = r.Run.Attached && frontend.State == model.NodeReady
	if ok && o.Run.State != "" && frontend.State == model.NodeReady {
		r.Run.Attached = o.Run.Attached
		t.updateRunStatus(r, o.Run)
	}
	e.dirty = e.dirty || r.Run != before
}

func (t *tx) updateRunStatus(r *model.Reservation, report model.RunReport) {
	s := &r.Run.Status
	if s.State.Finished() {
		return
	}
	if report.Started && s.Started.IsZero() {
		s.Started = t.now
		t.emit(r.ID, "", event.RunStarted{Run: r.Name})
		t.touch(r.Nodes[0].Host)
	}
	s.State, s.Message, s.Log = report.State, report.Message, report.Log
	if s.State.Finished() {
		t.finishRun(r, report.State, report.ExitCode, report.Message)
	}
}

func (t *tx) finishRun(r *model.Reservation, outcome api.RunState, exitCode int, why string) {
	s := &r.Run.Status
	s.State, s.ExitCode, s.Message, s.Finished = outcome, exitCode, why, t.now
	finished := event.RunFinished{Run: r.Name, Outcome: outcome, Status: api.Stored(why)}
	if r.Spec.HomeVolume() != "" && !s.Started.IsZero() {
		finished.Results = r.ID // a name means only its last run
	}
	t.emit(r.ID, "", finished)
}

// closeRun is for a reservation that has begun to end, or is closed. Its Message says why.
func (t *tx) closeRun(r *model.Reservation) {
	if !r.HasOpenRun() {
		return
	}
	r.Run.Over, r.Run.Attached = true, false
	switch {
	case r.Run.Status.State.Finished():
	case r.Outcome == api.StateFailed:
		t.finishRun(r, api.RunFailed, 1, "the cluster has failed: "+r.Message)
	default:
		t.finishRun(r, api.RunCancelled, 1, r.Message)
	}
}

// timeOutRun is for a cluster whose slot is over.
func (t *tx) timeOutRun(r *model.Reservation) {
	s := r.Run.Status
	if !r.HasOpenRun() || s.State.Finished() {
		return
	}
	why := "the slot ended first"
	if s.Started.IsZero() {
		why = "the slot ended before the command had started"
	}
	if s.Message != "" {
		why += " (" + s.Message + ")"
	}
	t.finishRun(r, api.RunTimedOut, exitTimedOut, why)
}

func reservationIfRunFinished(r *model.Reservation) string {
	finished := r.HasOpenRun() && r.Run.Status.State.Finished()
	if !finished || r.Run.Attached || r.State != api.StateActive {
		return ""
	}
	return key(r.ID)
}

// FinishedRuns yields the clusters that have nothing left to do.
func (v *View) FinishedRuns() iter.Seq[*model.Reservation] {
	return scan(v.reader, tabReservations, "runFinished", "")
}

// RunEnd ends a cluster whose run has finished, as the end of its slot would, but without a grace.
type RunEnd struct{ ID string }

var _ = register[RunEnd](TypeRunEnd)

func (c RunEnd) apply(t *tx) error {
	old, err := t.reservation(c.ID)
	if err != nil {
		return err
	}
	if reservationIfRunFinished(old) == "" {
		return fmt.Errorf("reservation %q has no run that has just finished: %w", old.ID, ErrState)
	}
	const why = "its run has finished"
	r := clone(old)
	// A reprieve keeps what existed at its beginning, but an early end keeps no disks for longer than the whole slot
	// would have: nothing has booked that room. Homes on a data volume have their own reprieve.
	reprieve := t.state.Reprieve
	disksOutlastReprieve := r.Reprieved() || !r.AskedUntil().Before(reprieve.Until)
	reprieved := reprieve.Until.After(t.now) && !r.Created.After(reprieve.From) && disksOutlastReprieve
	savesHomes := reprieved && r.Spec.HomeVolume() == ""
	if !model.Parks(r) && !savesHomes {
		t.end(r, api.StateEnded, why)
		return nil
	}
	r.End, r.Grace = model.Earliest(t.now, r.End), 0
	r.Start = model.Earliest(r.Start, r.End)
	if reprieved && reprieve.Until.After(r.AskedUntil()) {
		r.Reprieve = model.Reprieve{From: r.AskedUntil(), Until: reprieve.Until}
	}
	t.approved = true // the project had these disks for as long
	return t.park(r, why)
}
