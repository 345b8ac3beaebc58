package world

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

// runnerRoll is the roll of the worlds' catalog that can start a run.
const runnerRoll = "runner"

// runs are the commands in frontends. Like the real record in the homes, they outlast a frontend's restart.
type runs struct {
	w    *World
	ends map[string]time.Time // by reservation; nil in a world without runs
}

// begin has people book runs, in one world of 13.
func (x *runs) begin() {
	if x.w.seed%13 != 12 || !x.w.log.view.Uses(fsm.GuestProgram) {
		return
	}
	x.ends = map[string]time.Time{}
	for _, h := range x.w.hosts {
		h.machine.Handle(guestapi.Run.Path(), x.answer)
	}
}

func (x *runs) addCommand(spec *api.Spec) {
	if x.ends != nil && spec.Image == "" && x.w.rng.IntN(4) > 0 {
		spec.Run, spec.Rolls = &api.Run{Command: []string{"make"}}, append(spec.Rolls, runnerRoll)
	}
}

func (x *runs) answer(_ context.Context, cluster, _ string, _ hostops.GuestCommand) hostops.GuestResult {
	if _, started := x.ends[cluster]; !started {
		x.ends[cluster] = time.Now().Add(time.Duration(x.w.rng.IntN(90)) * time.Minute)
	}
	status := guestapi.RunStatus{State: guestapi.RunRunning, Started: true}
	if x.hasEnded(cluster) {
		status.State = guestapi.RunSucceeded
	}
	out, _ := json.Marshal(status)
	return hostops.GuestResult{Stdout: out}
}

func (x *runs) hasEnded(cluster string) bool {
	end, started := x.ends[cluster]
	return started && !end.After(time.Now())
}

// lookAtRuns asks the frontends of the host, as the agent's loop does.
func (p *process) lookAtRuns(ctx context.Context) (next time.Duration) {
	if !p.agent.LookAtRuns(ctx) {
		return 0
	}
	p.h.poke(0)
	return 3 * time.Minute
}

// check returns an error if an entry has given a run a wrong outcome or none, or has ended its cluster too early.
func (x *runs) check(before, v *fsm.View, e *entry) error {
	if x.ends == nil {
		return nil
	}
	for old := range before.EachReservation() {
		r, known := v.Reservation(old.ID)
		endedByRun := e.by == "runs" && old.Running() && !r.Running()
		switch outcome := r.Run.Status.State; {
		case !known || before.InRecovery():
		case (endedByRun || outcome == api.RunSucceeded) && !x.hasEnded(r.ID):
			return fmt.Errorf("the command of %s has not ended, and its run is %s", r.Name, outcome)
		case old.Run.Status.State.Finished() && outcome != old.Run.Status.State:
			return fmt.Errorf("the run of %s was %s, and is %s", r.Name, old.Run.Status.State, outcome)
		case r.Spec.Run != nil && !r.Live() && !outcome.Finished():
			return fmt.Errorf("%s is %s, and its run has no outcome", r.Name, r.State)
		case endedByRun: // as its owner has asked
			r.End, r.Grace = v.Clock(), 0
			x.w.custody.keptUntil[r.ID] = homesKeptUntil(&r)
			if told := x.w.people.told[r.ID]; told != nil {
				told.given = true
			}
		}
	}
	return nil
}

// debts lists the commands that do not start, and the clusters that go on after theirs.
func (x *runs) debts(v *fsm.View) (out []debt) {
	if x.ends == nil {
		return nil
	}
	for r := range v.EachReservation() {
		if !r.HasOpenRun() || r.State != api.StateActive {
			continue
		}
		_, started := x.ends[r.ID]
		reachable := r.Nodes[0].State == model.NodeReady && x.w.host(r.Nodes[0].Host).inOrder()
		if reachable && (!started || x.hasEnded(r.ID)) {
			out = append(out, debt{r.Name + " is active, and its command does not run", 15 * time.Minute})
		}
	}
	return out
}
