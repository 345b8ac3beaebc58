package control_test

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

const (
	oneDay = 24 * time.Hour
	// endlessQueue never gets shorter, and keeps all workers busy.
	endlessQueue = "jobs 5000 1 1 0 0 3600\nbusy compute-[0-23]"
	openQueue    = "jobs 30 1 1 0 0 0\nbusy compute-[0-23]"
	// openJobsRun is openQueue after a job has started on each worker.
	openJobsRun = openQueue + "\nopen compute-[0-23]"
)

// boundedQueue runs a test on a new site of three hosts with eight cores, whose cluster lasts a year and may take them all.
func boundedQueue(t *testing.T, f func(*testing.T, *watched)) { boundedQueueOf(t, "slurm", f) }

func boundedQueueOf(t *testing.T, roll string, f func(*testing.T, *watched)) {
	spec := controltest.Spec("lab", 1)
	spec.Slot.For, spec.Workers[0].UpTo, spec.Rolls = "1y", 24, []string{roll}
	watch(t, controltest.Options{CPUs: 8}, spec, func(t *testing.T, w *watched) {
		w.setBounds(fsm.DefaultPolicy().ExtraFor, fsm.DefaultPolicy().KeepFree)
		f(t, w)
	})
}

func (w *watched) setBounds(extraFor time.Duration, keepFree int) {
	m, _ := w.FSM.View().Meta()
	p := m.Policy.OrDefault()
	p.ExtraFor, p.KeepFree = extraFor, keepFree
	w.Apply(fsm.PolicySet{Policy: p})
}

// keepBusy lets time pass in which no drain ends, because each worker has a job. Hosts that are dead say nothing.
func (w *watched) keepBusy(d, step time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		time.Sleep(step)
		synctest.Wait()
		for _, h := range w.FSM.View().Hosts() {
			if h.Status != model.HostAlive {
				continue
			}
			w.ReportObjects(h.ID, func(o *model.Object) {
				if o.Kind == model.KindDrain {
					o.State = model.ObjWorking
				} else if o.Reservation == w.id && o.Node == api.FrontendName {
					o.Queue = w.queue
				}
			})
		}
	}
	synctest.Wait()
}

func (w *watched) extrasThat(match func(model.Node) bool) (names []string) {
	for _, n := range w.now().Nodes {
		if n.Extra() && match(n) {
			names = append(names, n.Name)
		}
	}
	return names
}

func (w *watched) draining() []string {
	return w.extrasThat(func(n model.Node) bool { return n.Leaving })
}

// wantEnds checks how far ahead each extra worker is booked.
func (w *watched) wantEnds(least, most time.Duration) {
	w.t.Helper()
	for _, n := range w.now().Nodes {
		if left := time.Until(n.Until); n.Extra() && (left < least || left > most) {
			w.t.Fatalf("%s is booked for %s, want %s to %s", n.Name, left, least, most)
		}
	}
}

// freeCores returns what no node has of each living host, the least first.
func (w *watched) freeCores() (free []int64) {
	v := w.FSM.View()
	for _, h := range v.Hosts() {
		left := int64(h.CPUs)
		for r := range v.EachRunning() {
			for _, n := range r.Nodes {
				if n.Host == h.ID {
					left -= int64(n.CPUs)
				}
			}
		}
		if h.Status == model.HostAlive {
			free = append(free, left)
		}
	}
	slices.Sort(free)
	return free
}

func (w *watched) wantFreeCores(want ...int64) {
	w.t.Helper()
	if got := w.freeCores(); !slices.Equal(got, want) {
		w.t.Fatalf("the hosts have %v cores free, want %v", got, want)
	}
}

func TestJobsWithoutALimitLeaveTheCalendarOpen(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.wantExtras(openQueue, 20)
		w.wantEnds(time.Hour, 2*time.Hour)
		w.wantExtras(openJobsRun, 20)
		w.wantEnds(2*oneDay, 2*oneDay+time.Hour)
		reserve(t, w.Rig, specAt("course", 21, at(90*oneDay, "2h")))
	})
}

func TestJobsWithoutALimitStartBesideABookingOfAllCores(t *testing.T) {
	for _, ahead := range []time.Duration{90 * oneDay, oneDay, 2 * time.Hour} {
		boundedQueue(t, func(t *testing.T, w *watched) {
			course := reserve(t, w.Rig, specAt("course", 21, at(ahead, "2h")))
			w.wantExtras(openQueue, 20)
			w.wantExtras(openJobsRun, 20)
			room := min(time.Until(course.Provision)-model.Turnaround, 2*oneDay+10*time.Minute)
			w.wantEnds(room-10*time.Minute, room)
		})
	}
}

func TestAGapOfLessThanAnHourIsNotWorthAStart(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		reserve(t, w.Rig, specAt("course", 21, at(time.Hour, "2h")))
		w.wantExtras(openQueue, 0)
		w.wantWaiting("hosts are booked")
	})
}

func TestAJobWithoutALimitGetsTheHostThatIsFreeLongest(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.setBounds(2*oneDay, 0)
		course := specAt("course", 1, at(3*time.Hour, "2h"))
		course.Workers[0].CPUs = 8 // the host without nodes, which a new worker would prefer
		reserve(t, w.Rig, course)
		w.wantExtras("jobs 1 1 1 0 0 0\nbusy compute-0", 1)
		w.wantExtras("busy compute-[0-1]\nopen compute-1", 1)
		w.wantEnds(2*oneDay, 3*oneDay)
	})
}

func TestOnlyAPromiseEndsAJobWithoutALimit(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.setBounds(2*time.Hour, 10)
		w.wantExtras(openQueue, 20)
		w.queue = "busy compute-[0-23]\nopen compute-[0-23]"
		mustChange(t, w.Rig, w.id, api.Change{UpTo: map[string]int{"compute": 10}})
		w.keepBusy(time.Minute, 10*time.Second)
		w.setBounds(2*time.Hour, 50)
		course := reserve(t, w.Rig, specAt("course", 15, at(6*time.Hour, "2h")))
		w.keepBusy(5*time.Hour, 5*time.Minute)
		if got := w.extrasThat(func(n model.Node) bool { return !n.Power.Off }); len(got) != 20 || len(w.draining()) < 11 {
			t.Fatalf("before the course %v run, and %v of them drain", got, w.draining())
		}
		w.keepBusy(time.Until(course.Start)+time.Minute, time.Minute)
		if left := w.extrasThat(func(model.Node) bool { return true }); len(left) != 6 || state(w.Rig, course.ID) != api.StateActive {
			t.Errorf("the course is %s beside %v, want six workers", state(w.Rig, course.ID), left)
		}
	})
}

func TestJobsWithoutALimitShareABudget(t *testing.T) {
	elastic(t, 3, func(t *testing.T, w *watched) {
		w.setBounds(2*oneDay, 0)
		thrifty{w.Rig, t}.set("22h/day") // the slot takes 16
		w.wantExtras("jobs 2 1 1 0 0 0\nbusy compute-0", 2)
		w.wantExtras("busy compute-[0-2]\nopen compute-[1-2]", 2)
		w.wantEnds(170*time.Minute, 190*time.Minute)
	})
}

func TestALimitUpToExtraForGetsWorkersAndALongerOneIsTold(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.wantExtras("jobs 3 1 1 0 0 172860\nbusy compute-0", 0)
		w.wantWaiting("above the 2d for which extra workers are booked (extraFor): give it a shorter limit or none")
		w.wantExtras("jobs 3 1 1 0 0 172860\njobs 5000 1 1 0 0 172800\nbusy compute-[0-23]", 20)
		w.wantWaiting("(keepFree); the time limit is above")
		w.pass(time.Hour)
		w.wantEnds(2*oneDay, 2*oneDay+time.Hour)
		if note := reserve(t, w.Rig, controltest.Spec("note", 1)); time.Until(note.Start) > time.Hour {
			t.Errorf("beside jobs of two days, asap is %s", note.Start)
		}
	})
}

func TestWorkersOfAnEarlierPolicyKeepTheirEndsAndDrain(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.setBounds(0, 0)
		w.wantExtras("jobs 2 1 1 0 0 0\nbusy compute-0", 2)
		w.queue = "busy compute-[0-2]"
		w.pass(time.Minute)
		w.setBounds(2*oneDay, 0)
		w.keepBusy(time.Minute, 10*time.Second)
		if w.wantEnds(360*oneDay, 367*oneDay); len(w.draining()) != 2 {
			t.Errorf("%v drain", w.draining())
		}
		w.wantExtras("", 0)

		w.wantExtras("jobs 1 1 1 0 0 0\nbusy compute-0", 1)
		w.setBounds(0, 0)
		w.wantExtras("busy compute-[0-1]\nopen compute-1", 1)
		w.wantEnds(360*oneDay, 367*oneDay)
	})
}

func TestExtraForDoesNotBindASchedulerOfAnEarlierRelease(t *testing.T) {
	boundedQueueOf(t, "slurm@1.5", func(t *testing.T, w *watched) {
		w.wantExtras("jobs 1 1 1 0 0 259200\nbusy compute-0", 1)
		w.wantExtras(openQueue, 20)
		w.queue = "busy compute-[0-23]"
		w.keepBusy(time.Minute, 10*time.Second)
		w.setBounds(2*oneDay, 50)
		end := mustChange(t, w.Rig, w.id, api.Change{Extend: new("1h")}).End
		w.keepBusy(time.Minute, 10*time.Second)
		if short := w.extrasThat(func(n model.Node) bool { return !n.Until.Equal(end) }); len(short) > 0 {
			t.Errorf("%v end before their jobs", short)
		}
	})
}

func TestRoomThatWasUsedIsMadeFreeAgainBetweenJobs(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.wantExtras(endlessQueue, 20)
		w.wantFreeCores(0, 1, 1)
		w.wantWaiting("apart from the 10% that extra workers leave free (keepFree)")
		reserve(t, w.Rig, controltest.Spec("first", 1))
		w.keepBusy(10*time.Minute, 10*time.Second)
		if w.wantFreeCores(0, 0, 0); len(w.draining()) != 2 {
			t.Fatalf("%v drain, want two workers", w.draining())
		}
		w.wantExtras(endlessQueue, 18)
		w.wantFreeCores(0, 1, 1)
		if second := reserve(t, w.Rig, controltest.Spec("second", 1)); time.Until(second.Start) > 30*time.Minute {
			t.Errorf("the second time, asap is %s", second.Start)
		}
	})
}

func TestFrontendFindsRoomBesideAnEndlessQueueWhicheverHostDies_Slow(t *testing.T) {
	for _, c := range []struct {
		keepFree, extras int
		clusters         []string
		free             []int64
	}{
		{15, 20, []string{"a", "b", "lab"}, []int64{0, 2, 2, 10}},
		{10, 23, []string{"a", "lab"}, []int64{0, 0, 3, 10}}, // a half would hold no frontend
	} {
		for dead := range 3 {
			lead(t, controltest.Options{Hosts: 4, CPUs: 10}, func(t *testing.T, r *controltest.Rig) {
				w := threeGatewaysAndAStore(t, r)
				w.setBounds(2*oneDay, c.keepFree)
				for _, name := range c.clusters {
					spec := controltest.Spec(name, 0)
					spec.Frontend.CPUs, spec.Workers[0].UpTo = 2, 24
					w.id = reserve(t, r, spec).ID
				}
				w.pass(time.Minute)
				w.wantExtras(endlessQueue, c.extras)
				w.wantFreeCores(c.free...)
				r.Gossip.Set(controltest.HostID(dead), model.HostDead)
				w.keepBusy(10*time.Minute, 10*time.Second)
				for cluster := range r.FSM.View().EachRunning() {
					if n := cluster.Nodes[0]; n.Host == controltest.HostID(dead) || n.State != model.NodeReady {
						t.Errorf("the frontend of %s is %s on %s: %s", cluster.Name, n.State, n.Host, n.Stays)
					}
				}
				if len(w.draining()) == 0 {
					t.Error("nothing makes the room free again")
				}
			})
		}
	}
}

// threeGatewaysAndAStore gives the last of four hosts the disks, and no nodes.
func threeGatewaysAndAStore(t *testing.T, r *controltest.Rig) *watched {
	for i := range 4 {
		h, _ := r.FSM.View().Host(controltest.HostID(i))
		if h.Classes = []api.Class{api.ClassGateway, api.ClassCompute}; i == 3 {
			h.Classes = []api.Class{api.ClassStorage}
		}
		r.Apply(fsm.HostRegister{Host: h})
	}
	return &watched{Rig: r, t: t}
}

func TestASmallSiteKeepsNothingThatNoNodeCouldUse(t *testing.T) {
	for cpus, want := range map[int]int{2: 4, 4: 9} {
		spec := controltest.Spec("lab", 1)
		spec.Workers[0].UpTo = 24
		watch(t, controltest.Options{CPUs: cpus}, spec, func(t *testing.T, w *watched) {
			w.setBounds(fsm.DefaultPolicy().ExtraFor, fsm.DefaultPolicy().KeepFree)
			var names []string
			for _, n := range w.wantExtras(endlessQueue, want) {
				names = append(names, n.Name)
			}
			if named := strings.Contains(w.now().Waiting.Reason, "keepFree"); named != (cpus == 4) {
				t.Errorf("beside %s it waits because %s", hostlist.Fold(names), w.now().Waiting.Reason)
			}
		})
	}
}

func TestTheStateProlongsOnlyExtraWorkersThatHaveRoom(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.setBounds(2*oneDay, 0)
		end := w.wantExtras(endlessQueue, 22)[0].Until
		course := reserve(t, w.Rig, specAt("course", 21, at(oneDay, "2h")))
		for name, ends := range map[string]fsm.WorkerEnd{
			"a fixed worker": {Node: "compute-0", Until: end.Add(time.Hour)},
			"an earlier end": {Node: "compute-1", Until: end.Add(-time.Minute)},
			"a promise":      {Node: "compute-1", Until: course.End},
			"no worker":      {Node: "gpu-0", Until: end.Add(time.Hour)},
		} {
			cmd := fsm.WorkersProlong{ID: w.id, Modified: w.now().Modified, Ends: []fsm.WorkerEnd{ends}}
			if w.FSM.View().DryRun().Apply(cmd, time.Now()) == nil {
				t.Errorf("the state takes %s", name)
			}
		}
	})
}

func TestOtherRoomStaysFreeWhileAGatewayIsDrained(t *testing.T) {
	boundedQueue(t, func(t *testing.T, w *watched) {
		w.setBounds(2*oneDay, 0)
		w.wantExtras(endlessQueue, 22)
		h, _ := w.FSM.View().Host(controltest.HostID(2))
		h.CPUs, h.Classes = h.CPUs+6, []api.Class{api.ClassCompute, api.ClassStorage}
		w.setBounds(2*oneDay, 20)
		w.Apply(fsm.HostRegister{Host: h})
		w.keepBusy(time.Minute, 10*time.Second)
		if w.wantFreeCores(0, 0, 6); len(w.draining()) != 3 { // the other half is free already
			t.Errorf("%v drain, want three workers", w.draining())
		}
	})
}
