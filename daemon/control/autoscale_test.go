package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
)

// watched is a leader with the cluster lab, whose nodes say what the test wants.
type watched struct {
	*controltest.Rig
	t     *testing.T
	id    string
	queue string
	quiet bool
	boots string // the node that is not ready
	run   model.RunReport
}

// elastic runs a test on three hosts of four cores. The cluster has a frontend and a worker of one core each.
func elastic(t *testing.T, upTo int, f func(*testing.T, *watched)) {
	spec := controltest.Spec("lab", 1)
	spec.Workers[0].UpTo = upTo
	watch(t, controltest.Options{CPUs: 4}, spec, f)
}

func watch(t *testing.T, o controltest.Options, spec api.Spec, f func(*testing.T, *watched)) {
	lead(t, o, func(t *testing.T, r *controltest.Rig) {
		w := &watched{Rig: r, t: t, id: reserve(t, r, spec).ID}
		if w.pass(10 * time.Second); w.now().State != api.StateActive {
			t.Fatalf("lab is %s", w.now().State)
		}
		f(t, w)
		if err := fsm.CheckInvariants(r.FSM.View()); err != nil {
			t.Error(err)
		}
	})
}

func (w *watched) now() model.Reservation { return get(w.t, w.Rig, w.id) }

// pass lets time pass, in which hosts report some times.
func (w *watched) pass(d time.Duration) {
	rounds := max(8, d/(2*time.Minute))
	for range rounds {
		time.Sleep(d / rounds)
		synctest.Wait()
		w.ReportNodes(func(o *model.Object) {
			if o.Node == w.boots {
				o.State = model.ObjBooting
			}
			if o.Quiet = w.quiet; o.Reservation == w.id && o.Node == api.FrontendName {
				o.Queue, o.Run = w.queue, w.run
			}
		})
	}
	synctest.Wait()
}

// says has the frontend say something of its queue, and returns the extra workers after a while.
func (w *watched) says(queue string) []model.Node {
	w.queue = queue
	w.pass(20 * time.Second)
	return slices.DeleteFunc(slices.Clone(w.now().Nodes), func(n model.Node) bool { return !n.Extra() })
}

func (w *watched) wantExtras(queue string, n int) []model.Node {
	w.t.Helper()
	extras := w.says(queue)
	if len(extras) != n {
		w.t.Fatalf("for %q there are %d extra workers, want %d; waiting: %+v", queue, len(extras), n, w.now().Waiting)
	}
	return extras
}

func (w *watched) wantWaiting(words string) api.Waiting {
	w.t.Helper()
	got := w.now().Waiting
	if !strings.Contains(got.Reason, words) {
		w.t.Errorf("waiting: %+v, want %q", got, words)
	}
	return got
}

func TestJobWaitsAWhileForAWorkerThatBootsAgain(t *testing.T) {
	elastic(t, 2, func(t *testing.T, w *watched) {
		const queue = "jobs 1 1 0 0 0 1800\nbusy compute-0"
		w.boots = "compute-0"
		w.wantExtras("", 0)
		w.wantExtras(queue, 0)
		w.pass(model.StallAfter)
		w.wantExtras(queue, 1)
	})
}

func TestExtraWorkersComeForAJobAndGoWhenIdle(t *testing.T) {
	elastic(t, 5, func(t *testing.T, w *watched) {
		for _, n := range w.wantExtras("jobs 1 3 0 0 0 1800", 2) {
			if left := time.Until(n.Until); n.State != model.NodeReady || left < 30*time.Minute || left > 45*time.Minute {
				t.Errorf("%s is %s, for %s", n.Name, n.State, left)
			}
		}
		w.wantExtras("busy compute-[1-2]", 2)
		w.wantExtras("busy compute-1\nidle compute-2", 1)
		w.wantExtras("idle compute-[0-1]", 0)
		if r := w.now(); len(r.Nodes) != 2 || r.Spec.Workers[0].Count != 1 || len(w.FSM.View().Volumes(w.id)) != 2 {
			t.Errorf("lab has the nodes %+v", r.Nodes)
		}
	})
}

func TestAQueueGetsAsManyWorkersAsItsJobsNeed(t *testing.T) {
	spec := controltest.Spec("lab", 1)
	spec.Workers = []api.WorkerGroup{{Name: "gpu", UpTo: 2, Devices: "a100=1"}, {Name: "compute", Count: 1, UpTo: 6, NodeShape: api.NodeShape{CPUs: 4, Memory: 4 * api.GiB}}}
	for queue, want := range map[string]string{
		"jobs 4 1 1 0 0 60":                        "",
		"jobs 4 1 1 0 0 60\nbusy compute-0":        "compute-1",
		"jobs 9 1 1 0 0 60":                        "compute-1 compute-2",
		"jobs 3 1 1 3000 0 60":                     "compute-1 compute-2",
		"jobs 2 1 0 0 0 60":                        "compute-1",
		"jobs 1 1 1 0 1 60 a100":                   "gpu-0",
		"jobs 1 1 1 0 1 60 h100":                   "",
		"jobs 1 7 4 0 0 60\njobs 1 2 4 0 0 60":     "compute-1",
		"jobs 1073741824 1 4 0 0 1073741824":       "compute-1 compute-2 compute-3 compute-4 compute-5",
		"jobs 1 1073741824 1073741824 0 0 0\n\x00": "",
	} {
		lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
			equip(r, 1, gpus(2))
			w := &watched{Rig: r, t: t, id: reserve(t, r, spec).ID}
			w.pass(10 * time.Second)
			var got []string
			for _, n := range w.says(queue) {
				got = append(got, n.Name)
			}
			if strings.Join(got, " ") != want {
				t.Errorf("for %q come %q, want %q", queue, got, want)
			}
		})
	}
}

func TestAnExtraWorkerIsBookedOnlyUntilItsEnd(t *testing.T) {
	elastic(t, 11, func(t *testing.T, w *watched) {
		end := w.wantExtras("jobs 1 11 0 0 0 1800", 10)[0].Until
		w.queue = "busy compute-[0-10]"
		refusedFor(t, tryReserve(t, w.Rig, specAt("soon", 1, at(20*time.Minute, "1h"))))
		next := reserve(t, w.Rig, specAt("next", 9, at(90*time.Minute, "1h")))
		if w.pass(time.Until(end) - time.Minute); len(w.now().Nodes) != 12 {
			t.Errorf("before their end there are %d nodes", len(w.now().Nodes))
		}
		if w.pass(2 * time.Minute); len(w.now().Nodes) != 2 {
			t.Errorf("after their end there are %d nodes", len(w.now().Nodes))
		}
		w.pass(time.Until(next.Provision))
		if w.pass(time.Until(next.Start) + time.Second); state(w.Rig, next.ID) != api.StateActive {
			t.Errorf("at its start the next promise is %s", state(w.Rig, next.ID))
		}
	})
}

func TestOnlyJobsThatEndBeforeThePromisesGetTheGap(t *testing.T) {
	elastic(t, 5, func(t *testing.T, w *watched) {
		next := reserve(t, w.Rig, specAt("next", 9, at(2*time.Hour, "1h")))
		w.wantExtras("jobs 1 5 0 0 0 10800", 0)
		if got := w.wantWaiting("hosts are booked"); got.Workers != 4 || !got.From.Equal(next.End.Add(model.Turnaround)) {
			t.Errorf("waiting: %+v, want 4 workers after %s", got, next.End)
		}
		entries := w.now().Modified
		if w.pass(10 * time.Minute); w.now().Modified != entries {
			t.Error("the same answer is written again")
		}
		w.wantExtras("jobs 1 5 0 0 0 25200", 0)
		w.wantWaiting("before the slot ends")
		w.wantExtras("jobs 1 5 0 0 0 10800\njobs 1 3 0 0 0 3600", 2)
		if got := get(t, w.Rig, next.ID); got.Modified != next.Modified {
			t.Errorf("the promise has changed: %+v", got)
		}
		w.wantExtras("idle compute-[1-2]", 0)
		if w.now().Waiting != (api.Waiting{}) {
			t.Errorf("without a job: %+v", w.now().Waiting)
		}
	})
}

func TestALongerJobProlongsAFreeWorker(t *testing.T) {
	elastic(t, 2, func(t *testing.T, w *watched) {
		first := w.wantExtras("jobs 1 2 0 0 0 600", 1)[0]
		second := w.wantExtras("jobs 1 2 0 0 0 7200\nidle compute-1", 1)[0]
		if second.Volume != first.Volume || time.Until(second.Until) < 2*time.Hour {
			t.Errorf("was %+v, is %+v", first, second)
		}
		if n := w.wantExtras("jobs 1 2 0 0 0 0", 1)[0]; !n.Until.Equal(w.now().End) {
			t.Errorf("for a job without a limit it lasts until %s", n.Until)
		}
		w.queue = "busy compute-1"
		end := mustChange(t, w.Rig, w.id, api.Change{Extend: new("1h")}).End
		if n := w.wantExtras(w.queue, 1)[0]; !n.Until.Equal(end) {
			t.Errorf("the slot lasts until %s, and the worker until %s", end, n.Until)
		}
	})
}

func TestExtraWorkersStayWithinQuotaAndBudget(t *testing.T) {
	elastic(t, 9, func(t *testing.T, w *watched) {
		setQuota(w.Rig, api.Quota{Cores: new(5)})
		w.wantExtras("jobs 9 1 0 0 0 600", 3)
		w.wantWaiting("quota")
		beyondQuota(t, tryReserve(t, w.Rig, controltest.Spec("other", 1)))
		reserve(t, w.Rig, specAt("later", 2, at(time.Hour, "1h")))
	})
	elastic(t, 9, func(t *testing.T, w *watched) {
		thrifty{w.Rig, t}.set("19h/day") // the slot takes 16
		w.wantExtras("jobs 9 1 0 0 0 4500", 2)
		w.wantWaiting("budget")
		w.wantExtras("idle compute-[1-2]", 0)
		w.wantExtras("jobs 9 1 0 0 0 4500", 2) // what was not used has come back
	})
}

func TestJobsThatTheSchedulerDoesNotStartLoseTheirWorkers(t *testing.T) {
	elastic(t, 3, func(t *testing.T, w *watched) {
		w.wantExtras("jobs 1 2 0 0 0 3600", 1)
		w.wantExtras("jobs 1 2 0 0 0 3600\nidle compute-1", 1)
		w.pass(11 * time.Minute)
		w.wantExtras("jobs 1 2 0 0 0 3600", 0)
		w.wantWaiting("the scheduler does not start")
		w.wantExtras("jobs 2 2 0 0 0 3600", 1)
	})
}

func TestAClusterWithExtraWorkersCanBeChangedAndParked(t *testing.T) {
	elastic(t, 4, func(t *testing.T, w *watched) {
		w.wantExtras("jobs 1 4 0 0 0 3600", 3)
		mustChange(t, w.Rig, w.id, api.Change{Workers: map[string]int{"compute": 0}, UpTo: map[string]int{"compute": 2}})
		if w.wantExtras("busy compute-[1-3]", 2); len(w.now().Nodes) != 3 {
			t.Errorf("lab has %d nodes", len(w.now().Nodes))
		}
		if _, err := w.Control.Park(t.Context(), caller.Caller{Name: "op"}, w.id, api.ParkRequest{For: "1d"}); err != nil {
			t.Fatal(err)
		}
		if w.wantExtras("", 0); w.now().State != api.StateParked || len(w.FSM.View().Volumes(w.id)) != 1 {
			t.Fatalf("lab is %s with the disks %+v", w.now().State, w.FSM.View().Volumes(w.id))
		}
		if _, err := w.Control.Resume(t.Context(), caller.Caller{Name: "op"}, w.id, api.Slot{Start: api.StartAsap, For: "1h"}); err != nil {
			t.Fatal(err)
		}
		w.pass(time.Minute)
		w.wantExtras("jobs 1 2 0 0 0 60", 2)
	})
}

func TestUpToIsRefusedWhereNoQueueCanBeFollowed(t *testing.T) {
	lead(t, controltest.Options{}, func(t *testing.T, r *controltest.Rig) {
		for words, edit := range map[string]setter{
			"a scheduler that tells vcn":  func(s *api.Spec) { s.Rolls = []string{"htcondor"} },
			"at least its count of 9":     func(s *api.Spec) { s.Workers[0].Count = 9 },
			"cannot follow the queue":     func(s *api.Spec) { s.Workers[0].Boot = "network" },
			"a subnet of /24":             func(s *api.Spec) { s.Workers[0].UpTo = 300 },
			"extra workers cannot keep f": func(s *api.Spec) { s.Rolls = append(s.Rolls, "scratch") },
		} {
			spec := controltest.Spec("lab", 1)
			spec.Workers[0].UpTo = 4
			edit(&spec)
			if p := problem(t, tryReserve(t, r, spec), api.CodeInvalid); !strings.Contains(fmt.Sprint(p.Errors), words) || p.Errors[0].Field != "workers[0].upTo" {
				t.Errorf("want %q, got %+v", words, p.Errors)
			}
		}
	})
}

func TestJobThatWaitsForOverdueRoomDoesNotFillTheLog(t *testing.T) {
	elastic(t, 5, func(t *testing.T, w *watched) {
		other := reserve(t, w.Rig, specAt("other", 9, api.Slot{Start: api.StartAsap, For: "10m"}))
		w.wantExtras("jobs 1 5 0 0 0 1800", 0)
		time.Sleep(time.Until(other.End) + model.Turnaround + time.Minute) // no host reports that it is clean
		w.Apply(fsm.ClockAdvance{})
		before := w.FSM.View().Index()
		time.Sleep(5 * time.Minute)
		w.wantWaiting("hosts are booked")
		if entries := w.FSM.View().Index() - before; entries > 15 {
			t.Errorf("%d entries in five minutes", entries)
		}
	})
}
