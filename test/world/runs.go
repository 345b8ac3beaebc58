package world

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/rolls/guestapi"
)

// runnerRoll is the roll of the worlds' catalog that can start a run.
const runnerRoll = "runner"

// runs compares what frontends have done with what the state says of it. Its maps are by reservation, and nil in a
// world without runs.
type runs struct {
	w         *World
	commands  map[string][]string // as they were booked
	frontends map[string]*frontendRun
	reported  map[string]*reportedRun
}

// reportedRun is what the log has got from the hosts of a run's frontend.
type reportedRun struct {
	outcome api.RunState // the first one; empty while the command runs
	// startForgotten and outcomeForgotten say that a state from before these was restored.
	startForgotten, outcomeForgotten bool
}

// begin has people book runs, in one world of 13.
func (x *runs) begin() {
	if x.w.seed%13 == 12 {
		x.equipFrontends()
	}
}

func (x *runs) equipFrontends() {
	x.commands, x.frontends, x.reported = map[string][]string{}, map[string]*frontendRun{}, map[string]*reportedRun{}
	for _, h := range x.w.hosts {
		h.machine.Handle(guestapi.Run.Path(), func(_ context.Context, cluster, _ string, c hostops.GuestCommand) hostops.GuestResult {
			return x.answer(h, cluster, c)
		})
	}
}

// addCommand gives most clusters a run. Some commands fail or erase their record, and some runs have no workers.
func (x *runs) addCommand(spec *api.Spec) {
	rng := x.w.rng
	if x.frontends == nil || spec.Image != "" || rng.IntN(4) == 0 {
		return
	}
	exitCode := 0
	if rng.IntN(3) == 0 {
		exitCode = 2 + rng.IntN(100)
	}
	spec.Run = &api.Run{Command: simulatedCommand(time.Duration(rng.IntN(90))*time.Minute, exitCode)}
	if rng.IntN(3) == 0 {
		spec.Run.Command = append(spec.Run.Command, erasesRecord)
	}
	spec.Rolls = append(spec.Rolls, runnerRoll)
	if rng.IntN(5) == 0 && !spec.Elastic() {
		spec.Workers[0].Count = 0
	}
}

// lookAtRuns asks the frontends of the host, as the agent's loop does.
func (p *process) lookAtRuns(ctx context.Context) (next time.Duration) {
	if !p.agent.LookAtRuns(ctx) {
		return 0
	}
	p.h.poke(0)
	return 3 * time.Minute
}

// checkStart returns an error if a command starts that a host has reported as started.
func (x *runs) checkStart(cluster string) error {
	if said := x.reported[cluster]; said != nil && !x.w.excuseIf(said.startForgotten, forgottenRun) {
		return fmt.Errorf("the command of %s starts again, although a host has reported its start", cluster)
	}
	return nil
}

// noteReport notes what a host has said of the runs whose frontends it has.
func (x *runs) noteReport(before, v *fsm.View, report model.HostReport) {
	for _, o := range report.Objects {
		old, _ := before.Reservation(o.Reservation)
		r, _ := v.Reservation(o.Reservation)
		if !o.Run.Started || old.State != api.StateActive || r.State != api.StateActive {
			continue
		}
		frontend := r.Nodes[0]
		if frontend.Host != report.Host || frontend.Generation != o.Generation || frontend.State != model.NodeReady {
			continue // it speaks of a frontend that has been given up
		}
		if x.reported[r.ID] == nil {
			x.reported[r.ID] = &reportedRun{}
		}
		said := x.reported[r.ID]
		said.startForgotten = false
		if o.Run.State.Finished() && said.outcome == "" {
			said.outcome = o.Run.State
		}
	}
}

// noteRestore notes what a restored state does not know of runs.
func (x *runs) noteRestore(saved *fsm.View) {
	for id, said := range x.reported {
		r, _ := saved.Reservation(id)
		said.startForgotten = r.Run.Status.Started.IsZero()
		said.outcomeForgotten = said.outcome != "" && r.Run.Status.State != said.outcome
	}
}

// checkOutcome returns an error if a run's new outcome is not what has happened.
func (x *runs) checkOutcome(r *model.Reservation) error {
	got := r.Run.Status
	if said := x.reported[r.ID]; said != nil && said.outcome != "" && said.outcome != got.State && !x.w.excuseIf(said.outcomeForgotten, forgottenRun) {
		return fmt.Errorf("the run of %s is %s, and its host has reported %s", r.Name, got.State, said.outcome)
	}
	ofFrontend := slices.ContainsFunc(x.frontendOf(r.ID).outcomes, func(s guestapi.RunStatus) bool {
		return api.RunState(s.State) == got.State && s.ExitCode == got.ExitCode
	})
	ofCluster := got.State == api.RunTimedOut || got.State == api.RunCancelled || got.State == api.RunFailed && r.Outcome == api.StateFailed
	if !ofFrontend && !(ofCluster && r.State != api.StateActive) {
		return fmt.Errorf("the run of %s is %s with the status %d, and its frontends have found %+v", r.Name, got.State, got.ExitCode, x.frontendOf(r.ID).outcomes)
	}
	x.w.note("a run is " + string(got.State))
	return nil
}

// check returns an error if an entry has given a run a wrong outcome or none, or has ended its cluster too early.
func (x *runs) check(before, v *fsm.View, e *entry) error {
	if x.frontends == nil {
		return nil
	}
	if typeOf(e.cmd) == fsm.TypeHostReport && !before.InRecovery() {
		var report model.HostReport
		if err := json.Unmarshal(bodyOf(e.cmd), &report); err != nil {
			return err
		}
		x.noteReport(before, v, report)
	}
	for r := range v.EachReservation() {
		if r.Spec.Run != nil && x.commands[r.ID] == nil {
			x.commands[r.ID] = r.Spec.Run.Command
		}
	}
	for old := range before.EachReservation() {
		r, known := v.Reservation(old.ID)
		if !known || before.InRecovery() {
			continue
		}
		if err := x.checkChange(old, &r, e.by == "runs" && old.Running() && !r.Running()); err != nil {
			return err
		}
	}
	return nil
}

func (x *runs) checkChange(old, r *model.Reservation, endedByRun bool) error {
	switch was, outcome := old.Run.Status.State, r.Run.Status.State; {
	case endedByRun && len(x.frontendOf(r.ID).outcomes) == 0:
		return fmt.Errorf("the command of %s has not ended, and its run is %s", r.Name, outcome)
	case was.Finished() && outcome != was:
		return fmt.Errorf("the run of %s was %s, and is %s", r.Name, was, outcome)
	case r.Spec.Run != nil && !r.Live() && !outcome.Finished():
		return fmt.Errorf("%s is %s, and its run has no outcome", r.Name, r.State)
	case !was.Finished() && outcome.Finished():
		return x.checkOutcome(r)
	case endedByRun: // as its owner has asked
		r.End, r.Grace = x.w.log.view.Clock(), 0
		x.w.custody.keptUntil[r.ID] = homesKeptUntil(r)
		if told := x.w.people.told[r.ID]; told != nil {
			told.given = true
		}
	}
	return nil
}

// debts lists the commands that do not start, and the clusters that go on after theirs.
func (x *runs) debts(v *fsm.View) (out []debt) {
	if x.frontends == nil {
		return nil
	}
	for r := range v.EachReservation() {
		if !r.HasOpenRun() || r.State != api.StateActive || r.Nodes[0].State != model.NodeReady {
			continue
		}
		h, latest := x.w.host(r.Nodes[0].Host), x.frontendOf(r.ID).latest
		runs := latest != nil && !latest.Finished() && latest.ends.After(time.Now())
		if _, mounted := x.homesOf(h, r.ID); mounted && h.inOrder() && !runs {
			out = append(out, debt{r.Name + " is active, and its command does not run", 15 * time.Minute})
		}
	}
	return out
}
