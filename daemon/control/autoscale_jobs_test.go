package control_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/daemon/httpapi/present"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/rolls/guestapi"
)

// reasonOf returns what a list of jobs says of a waiting job with a need.
func (w *watched) reasonOf(need string) string {
	job := guestapi.Job{State: guestapi.JobWaiting, LacksWorkers: true, Need: need, Reason: "the scheduler's"}
	return present.Job(job, present.ReasonsOf(w.FSM.View(), new(w.now()))).Reason
}

func (w *watched) wantReason(need, words string) {
	w.t.Helper()
	if got := w.reasonOf(need); !strings.Contains(got, words) {
		w.t.Errorf("the job %q waits because %q, want %q", need, got, words)
	}
}

func (w *watched) countEvents(kind string) (n int) {
	for _, e := range w.FSM.View().Events(0, 10000, w.id) {
		if e.Kind == kind {
			n++
		}
	}
	return n
}

// twoGroups has a fixed worker small-0 of one core, and may get small-[1-2] and large-[0-1] of two cores.
func twoGroups() api.Spec {
	spec := controltest.Spec("lab", 1)
	spec.Workers = []api.WorkerGroup{{Name: "small", Count: 1, UpTo: 3}, {Name: "large", UpTo: 2, NodeShape: api.NodeShape{CPUs: 2}}}
	return spec
}

func TestWorkersComeOnlyIfTheJobMayRunOnThem(t *testing.T) {
	const starting = "a worker is starting"
	for _, c := range []struct{ need, others, want, reason string }{
		{"1 1 0 0 60 on=small-2,large-[0-1]", "", "small-2", starting},
		{"1 1 0 0 60 on=large-[0-1]", "", "large-0", starting},
		{"2 1 0 0 60 with=large-1", "", "large-1", starting},
		{"2 1 0 0 60 on=small-2,large-1", "", "small-2 large-1", starting},
		{"5 1 0 0 60", "", "small-1 small-2 large-0 large-1", starting},
		{"1 1 0 0 60 + 1 1 0 0 60", "busy small-0", "small-1 small-2", starting},
		{"1 1 0 0 60 + 1 1 0 0 60 on=small-0", "", "small-1", starting},
		{"1 1 0 0 60 on=small-[1-2] + 1 2 0 0 60", "", "small-1 large-0", starting},
		{"2 1 0 0 60 with=small-0", "busy small-0", "", "other jobs have to end first, because only certain workers will do"},
		{"2 1 0 0 60 with=small-0", "busy small-0\nout small-0", "", "an admin can start or resume small-0"},
		{"5 1 0 0 60", "busy small-0\nout small-0", "", "an admin can start or resume small-0"},
		{"1 2 0 0 60 on=small-[0-2]", "", "", "too few or too small"},
		{"1 1 0 0 60 on=small-7", "", "", "too few or too small"},
		{"1 1 0 0 60 + 1 3 0 0 60", "busy small-0", "", "more cores, memory or devices"},
		{"3 1 0 0 60 + 3 1 0 0 60", "", "", "the request is for 6 workers, and the cluster grows to 5 workers that will do"},
	} {
		watch(t, controltest.Options{CPUs: 4}, twoGroups(), func(t *testing.T, w *watched) {
			w.boots, _, _ = strings.Cut(c.want, " ")
			var got []string
			for _, n := range w.says("jobs 1 " + c.need + "\n" + c.others) {
				got = append(got, n.Name)
			}
			if strings.Join(got, " ") != c.want {
				t.Errorf("for %q come %q, want %q", c.need, got, c.want)
			}
			w.wantReason(c.need, c.reason)
		})
	}
}

func TestJobIsToldThatVcnRenewsItsWorker(t *testing.T) {
	watch(t, controltest.Options{CPUs: 4}, twoGroups(), func(t *testing.T, w *watched) {
		const need = "1 1 0 0 60 on=small-0"
		if _, err := w.Control.Reinstall(t.Context(), op, w.id, api.ReinstallRequest{Nodes: []string{"small-0"}}); err != nil {
			t.Fatal(err)
		}
		for _, h := range w.FSM.View().Hosts() {
			w.ReportObjects(h.ID, func(o *model.Object) {
				switch o.Kind {
				case model.KindDrain: // a job still runs there
					o.State = model.ObjWorking
				case model.KindNode:
					o.Queue = "jobs 1 " + need + "\nbusy small-0\nout small-0"
				}
			})
		}
		if _, err := w.Control.Step(t.Context()); err != nil {
			t.Fatal(err)
		}
		w.wantReason(need, "until vcn has renewed or moved small-0")
	})
}

func TestHeterogeneousJobGetsAllItsWorkersOrNone(t *testing.T) {
	watch(t, controltest.Options{CPUs: 4}, twoGroups(), func(t *testing.T, w *watched) {
		const need = "1 1 0 0 600 on=small-[1-2] + 1 2 0 0 7200"
		setQuota(w.Rig, api.Quota{Cores: new(4)})
		w.wantExtras("jobs 1 "+need, 0)
		w.wantReason(need, "quota")
		setQuota(w.Rig, api.Quota{Cores: new(5)})
		for _, n := range w.wantExtras("jobs 1 "+need, 2) {
			if time.Until(n.Until) < 2*time.Hour {
				t.Errorf("%s ends in %s", n.Name, time.Until(n.Until))
			}
		}
	})
}

func TestEachKindOfJobHasItsOwnReason(t *testing.T) {
	elastic(t, 3, func(t *testing.T, w *watched) {
		w.setBounds(time.Hour, 0)
		w.boots = "compute-1"
		reasons := [][2]string{
			{"1 0 0 0 7200", "the time limit is above the 1h"},
			{"4 0 0 0 600", "the request is for 4 workers"},
			{"1 0 0 0 600", "a worker is starting"},
			{"1 0 0 0 0", "a worker is starting"},
			{"1 0 0 0 660", "other jobs have to end first"},
			{"1 9 0 0 600", "more cores"},
		}
		queue := "busy compute-0\n"
		for _, r := range reasons {
			queue += "jobs 1 " + r[0] + "\n"
		}
		w.queue = queue
		w.ReportNodes(func(o *model.Object) { o.Queue = queue })
		if _, err := w.Control.Step(t.Context()); err != nil {
			t.Fatal(err)
		}
		for _, r := range reasons {
			w.wantReason(r[0], r[1])
		}
		w.wantReason("1 0 0 0 720", "the scheduler's")
		w.says("unreadable")
		w.wantReason("1 0 0 0 600", "vcn cannot read the queue")
	})
}

// runsFor returns the queue of a cluster whose job on compute-1 may run for some time from now.
func runsFor(d time.Duration) string {
	return fmt.Sprintf("busy compute-[0-1]\nuntil %d compute-1", time.Now().Add(d).Unix())
}

func TestWorkerFollowsAJobThatWasGivenMoreTime(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.wantExtras("jobs 1 1 1 0 0 600\nbusy compute-0", 1)
		w.wantExtras(runsFor(10*time.Hour), 1)
		w.wantEnds(10*time.Hour-time.Minute, 10*time.Hour+5*time.Minute)

		w.wantExtras(runsFor(3*oneDay), 1)
		w.wantEnds(2*oneDay, 2*oneDay+time.Hour) // extraFor binds the booking, and not the job
		w.pass(25 * time.Hour)
		w.wantEnds(47*time.Hour-time.Minute, 47*time.Hour+5*time.Minute)
		if n := w.countEvents("reservation.jobs_cut_off"); n != 0 || len(w.draining()) > 0 {
			t.Errorf("%d warnings; %v drain", n, w.draining())
		}
	})
}

func TestOwnerIsWarnedOnceOfAJobThatItsWorkerCannotFollow(t *testing.T) {
	for reason, obstruct := range map[string]func(*watched){
		"the host is booked": func(w *watched) { reserve(w.t, w.Rig, specAt("next", 9, at(2*time.Hour, "1h"))) },
		"budget":             func(w *watched) { thrifty{w.Rig, w.t}.set("18h/day") }, // the slot takes 16
		"slot ends":          func(*watched) {},
	} {
		elastic(t, 2, func(t *testing.T, w *watched) {
			w.wantExtras("jobs 1 1 1 0 0 600\nbusy compute-0", 1)
			obstruct(w)
			queue := runsFor(9 * time.Hour)
			worker := w.wantExtras(queue, 1)[0]
			w.says("unreadable")
			w.says(queue)
			job := guestapi.Job{State: guestapi.JobRunning, Nodes: "compute-1", Started: time.Now(), LimitMinutes: 540}
			got := present.Job(job, present.ReasonsOf(w.FSM.View(), new(w.now()))).Reason
			if !strings.Contains(got, reason) || !strings.Contains(got, worker.Until.Format(time.RFC3339)) || time.Until(worker.Until) < time.Hour {
				t.Errorf("the worker ends at %s, and its job says %q, want %q", worker.Until, got, reason)
			}
			if n := w.countEvents("reservation.jobs_cut_off"); n != 1 {
				t.Errorf("%s: %d warnings, want 1", reason, n)
			}
			if w.says("busy compute-[0-1]"); len(w.now().Scaling.Cutoffs) > 0 {
				t.Errorf("with a shorter limit: %+v", w.now().Scaling.Cutoffs)
			}
		})
	}
}

func TestWorkerThatIsOutOfServiceIsReplacedAndNotProlonged(t *testing.T) {
	elastic(t, 2, func(t *testing.T, w *watched) {
		first := w.wantExtras("jobs 1 1 1 0 0 1800\nbusy compute-0", 1)[0]
		w.queue = "jobs 1 1 1 0 0 14400\nbusy compute-[0-1]\nout compute-1"
		if w.pass(time.Minute); !w.now().Nodes[2].Until.Equal(first.Until) {
			t.Errorf("it was prolonged until %s", w.now().Nodes[2].Until)
		}
		w.pass(90 * time.Second) // a new worker has two minutes to settle, and an unchanged queue is planned every 15 s
		if next := w.wantExtras("jobs 1 1 1 0 0 14400\nbusy compute-0", 1)[0]; next.Volume == first.Volume {
			t.Errorf("%s is still there", next.Name)
		}
	})
}

func TestWorkersThatAlwaysFailAreTriedSeldom(t *testing.T) {
	elastic(t, 2, func(t *testing.T, w *watched) {
		const need = "1 1 0 0 600"
		w.queue = "jobs 1 " + need + "\nbusy compute-[0-2]\nout compute-[1-2]"
		w.pass(3 * time.Hour)
		if n := w.countEvents("reservation.grown"); n < 3 || n > 6 {
			t.Errorf("%d workers were started in three hours", n)
		}
		w.wantReason(need, "new workers of the group compute keep failing")
		mustChange(t, w.Rig, w.id, api.Change{UpTo: map[string]int{"compute": 3}})
		if !slices.ContainsFunc(w.says(w.queue), func(n model.Node) bool { return !n.Leaving }) {
			t.Errorf("after a change the job waits because %s", w.reasonOf(need))
		}
	})
}

func TestBesideThePreviousReleaseWorkersFollowJobsAndTheLogStaysQuiet(t *testing.T) {
	spec := controltest.Spec("lab", 1)
	spec.Workers[0].UpTo = 3
	watch(t, controltest.Options{CPUs: 4, Format: fsm.FormatPrevious}, spec, func(t *testing.T, w *watched) {
		const tooWide = "jobs 1 4 1 0 0 600\n"
		w.wantExtras(tooWide+"jobs 1 1 1 0 0 600 on=compute-1", 1)
		if n := w.wantExtras(tooWide+runsFor(9*time.Hour), 1)[0]; !n.Until.Equal(w.now().End) {
			t.Errorf("the slot lasts until %s, and the worker until %s", w.now().End, n.Until)
		}
		w.wantReason("4 1 0 0 600", "the request is for 4 workers")
		before := w.now().Modified
		if w.pass(5 * time.Minute); w.now().Modified != before {
			t.Error("the same answer is written again")
		}
	})
}
