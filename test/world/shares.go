package world

import (
	"context"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

const (
	// rivalJobLimit is the time limit of the jobs with which rivals keep their queues full.
	rivalJobLimit = 15 * time.Minute
)

// shares are projects that keep the queues of their standing clusters full, and an operator who sets their weights.
// All their workers have one size, so the checks only count workers.
type shares struct {
	w        *World
	used     bool
	weights  map[string]int       // as the operator has last set them; 0 while that is not known
	lastWait map[string]time.Time // by cluster: when its frontend last told of a waiting job
}

var rivalProjects = []string{"north", "south"}

// begin has the rivals come, in every other world with queues.
func (s *shares) begin() {
	w := s.w
	if s.used = w.queues.used && w.seed%28 == 3; !s.used {
		return
	}
	s.weights, s.lastWait = map[string]int{}, map[string]time.Time{}
	cores := 2 + w.rng.IntN(3)
	for _, project := range rivalProjects {
		s.weights[project] = 1
		w.operator("book a standing cluster", func(ctx context.Context, c *control.Control) error {
			_, err := c.Reserve(ctx, caller.Caller{Token: "op", Name: "somebody", Project: project}, api.Spec{Name: project, Project: project,
				Slot: api.Slot{Start: api.StartAsap, For: "5h"}, Workers: []api.WorkerGroup{{UpTo: 20, NodeShape: api.NodeShape{CPUs: cores}}},
				Users: []api.User{{Name: "alice", Keys: []string{aliceKey}, Admin: true}}})
			return err
		})
		for at := w.some(time.Hour); at < busyFor; at += 5 * time.Minute {
			w.sched.after(at, "jobs", func() { s.fillQueue(project) })
		}
	}
	for range 2 {
		project, weight := rivalProjects[w.rng.IntN(2)], []int{1, 4, 4}[w.rng.IntN(3)]
		w.sched.after(time.Duration(w.rng.Int64N(int64(2*time.Hour))), "weight", func() { s.setWeight(project, weight) })
	}
}

func (s *shares) setWeight(project string, weight int) {
	s.w.operator(fmt.Sprint("give ", project, " the weight ", weight), func(ctx context.Context, c *control.Control) error {
		told := weight
		if s.w.tamper.weightless {
			told = 1
		}
		s.weights[project] = 0
		err := c.ApplyProject(ctx, operator(), api.ProjectSpec{Name: project, Weight: &told}, false)
		if err == nil {
			s.weights[project] = weight
		}
		return err
	})
}

// fillQueue submits more jobs than the site can run in the next minutes.
func (s *shares) fillQueue(project string) {
	q := &s.w.queues
	r, ok := s.w.log.view.ReservationByName(project, project)
	if !ok || r.State != api.StateActive {
		return
	}
	for range 20 - len(s.waiting(r.ID)) {
		q.jobs = append(q.jobs, &job{cluster: r.ID, workers: 1, limit: rivalJobLimit})
	}
	q.stirred(r.ID)
}

// submitsItself reports whether a cluster gets no jobs but those of fillQueue.
func (s *shares) submitsItself(r *model.Reservation) bool {
	return slices.Contains(rivalProjects, r.Project)
}

// spares reports whether people leave a cluster alone this time. Otherwise few rivals would live long enough to compete.
func (s *shares) spares(project string) bool {
	return slices.Contains(rivalProjects, project) && s.w.rng.IntN(8) > 0
}

func (s *shares) waiting(cluster string) []*job {
	return slices.DeleteFunc(slices.Clone(s.w.queues.jobs), func(j *job) bool { return j.cluster != cluster || j.on != nil })
}

// debts lists a project whose jobs wait beside one that has far more workers than any reading of the weights allows.
func (s *shares) debts(v *fsm.View, now time.Time) (out []debt) {
	if !s.used || len(v.Waitlist()) > 0 { // a reservation that has waited for long goes before all extra workers
		return nil
	}
	for i, project := range rivalProjects {
		other := rivalProjects[1-i]
		own, _ := v.ReservationByName(project, project)
		theirs, _ := v.ReservationByName(other, other)
		if own.State != api.StateActive || own.End.Sub(now) < 2*rivalJobLimit {
			continue
		}
		has, others := len(own.Nodes)-1, s.workersWithFuture(v, &theirs, now)
		weight, otherWeight := s.weights[project], s.weights[other]
		if len(v.Queue(&own).Jobs) == 0 || min(weight, otherWeight) == 0 {
			continue
		}
		equal := weight >= otherWeight && others >= has+2
		heavier := weight > otherWeight && others >= max(has, 2)
		if equal || heavier {
			out = append(out, debt{fmt.Sprintf("%s with the weight %d starves beside %s with %d", project, weight, other, otherWeight), 2 * rivalJobLimit})
		}
	}
	return out
}

// workersWithFuture counts the extra workers of a cluster that still take jobs, on hosts that are in service.
func (s *shares) workersWithFuture(v *fsm.View, r *model.Reservation, now time.Time) (count int) {
	for _, n := range r.Nodes {
		h, _ := v.Host(n.Host)
		inService := h.Status == model.HostAlive && !h.IsCordoned()
		takesJobs := !n.Leaving && n.Until.Sub(now) > rivalJobLimit/2
		if inService && takesJobs {
			count++
		}
	}
	return count
}

// check returns an error if the entry e drains a busy worker of a rival while no other cluster has a use for its room.
func (s *shares) check(before, v *fsm.View, e *entry) error {
	if !s.used {
		return nil
	}
	for r := range v.Elastic() {
		if len(v.Queue(r).Jobs) > 0 {
			s.lastWait[r.ID] = v.Clock()
		}
	}
	if m, _ := v.Meta(); e.by != "autoscale" || m.Policy.KeepFree > 0 {
		return nil
	}
	for old := range before.Elastic() {
		r, _ := v.Reservation(old.ID)
		if !s.submitsItself(&r) || s.othersWaited(r.ID, v.Clock()) {
			continue
		}
		busy := before.Queue(old).Busy
		for _, n := range r.Nodes {
			worked := slices.ContainsFunc(old.Nodes, func(o model.Node) bool { return o.Name == n.Name && !o.Leaving && o.State == model.NodeReady })
			drained := n.Leaving && n.Until.After(v.Clock())
			if worked && drained && slices.Contains(busy, n.Name) {
				return fmt.Errorf("%s of %s is drained for nobody", n.Name, r.Name)
			}
		}
	}
	return nil
}

// othersWaited reports whether a job of another cluster waited while a plan could have been made.
func (s *shares) othersWaited(cluster string, now time.Time) bool {
	for id, at := range s.lastWait {
		if id != cluster && now.Sub(at) < examineEvery {
			return true
		}
	}
	return false
}
