package control_test

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/caller"
	"vcn/internal/jobqueue"
)

// handover is one time limit and a boot.
const handover = time.Hour + 2*farmTick

var smallJobs = hourJobs(endless, 1, 1)

// busy returns a cluster that has had all the room that it wants for a while.
func (f *farm) busy(project string, g api.WorkerGroup, jobs jobqueue.Jobs) *standingQueue {
	s := f.stand(project, g)
	s.submit(jobs)
	f.run(15 * time.Minute)
	return s
}

func TestLaterProjectHasItsShareWithinOneTimeLimitAndABoot_Slow(t *testing.T) {
	for _, c := range []struct{ weight, size, first, later int }{{1, 1, 12, 12}, {3, 1, 6, 18}, {1, 4, 12, 12}, {2, 8, 8, 16}} {
		onFarm(t, 3, 8, func(f *farm) {
			a := f.busy("a", workersOf(c.size, 24), smallJobs)
			f.wantCores(0, 24)
			f.set(api.ProjectSpec{Name: "b", Weight: &c.weight})
			b := f.busy("b", workersOf(c.size, 24), smallJobs)
			b.wantReason("room is held for it")
			a.wantReason("the project has its share")
			f.wantCores(handover-15*time.Minute, c.first, c.later)
			f.wantCalm(4 * time.Hour)
			b.wantReason("the project has its share")
			if got := f.Control.FairShares()["b"].Text().String(); got != fmt.Sprintf("the project's extra workers have %d of %[1]d cores (weight %d)", c.later, c.weight) {
				t.Errorf("its share is shown as %q", got)
			}
			b.waiting = nil
			f.wantCores(handover+farmTick, 24, 0)
		})
	}
}

func TestProjectBelowTheShareThatItIsShownIsNotToldThatItHasIt(t *testing.T) {
	onFarm(t, 2, 8, func(f *farm) {
		a := f.busy("a", workersOf(3, 24), smallJobs)
		f.busy("b", workersOf(8, 5), hourJobs(1, 5, 8)) // wider than the site
		if got := f.Control.FairShares()["a"].Text().String(); !strings.Contains(got, "12 of 16 cores") {
			t.Fatalf("its share is shown as %q", got)
		}
		a.wantReason("extra workers have the room that it needs")
	})
}

func TestRoomOfADrainedWorkerChangesHandsWhenItIsEmpty(t *testing.T) {
	onFarm(t, 2, 8, func(f *farm) {
		days := hourJobs(endless, 1, 1)
		days.Seconds = 48 * 3600
		a := f.busy("a", workersOf(8, 2), days)
		f.busy("b", workersOf(8, 2), smallJobs)
		f.run(2 * time.Hour)
		i := slices.IndexFunc(a.extras(), func(n model.Node) bool { return n.Leaving })
		drain := f.FSM.View().AssignmentFor(controltest.HostID(0)).Clusters[a.id].Drain
		if a.cores() != 16 || i < 0 || len(drain) != 1 || drain[0].Node != a.extras()[i].Name {
			t.Fatalf("the frontend is to drain %+v\n%s", drain, f)
		}
		a.running = slices.DeleteFunc(a.running, func(j farmJob) bool { return j.on[0] == drain[0].Node })
		f.wantCores(farmTick, 8, 8)
	})
}

func TestClustersOfOneProjectShareItsShare(t *testing.T) {
	onFarm(t, 3, 8, func(f *farm) {
		f.busy("a", workersOf(1, 24), smallJobs)
		f.busy("b", workersOf(1, 24), smallJobs)
		f.busy("a", workersOf(1, 24), smallJobs)
		f.wantCores(handover, 6, 12, 6)
		f.wantCalm(3 * time.Hour)
	})
	onFarm(t, 3, 8, func(f *farm) {
		f.set(api.ProjectSpec{Name: "a", Quota: &api.Quota{Cores: new(12)}}) // with two frontends
		second := f.stand("a", workersOf(1, 24))
		f.busy("a", workersOf(1, 24), smallJobs)
		second.submit(smallJobs)
		f.wantCores(handover, 5, 5)
		f.wantCalm(3 * time.Hour)
		second.wantReason("quota")
	})
}

func TestShareThatAProjectCannotUseGoesToOthers(t *testing.T) {
	budget, _ := api.ParseBudget("25h/day") // the frontend takes 24
	for name, c := range map[string]struct {
		project api.ProjectSpec
		group   api.WorkerGroup
		jobs    jobqueue.Jobs
		gets    int
		reason  string
	}{
		"upTo":               {group: workersOf(1, 3), jobs: smallJobs, gets: 3, reason: "other jobs have to end first, because the cluster grows to 3 workers at most"},
		"quota":              {api.ProjectSpec{Quota: &api.Quota{Cores: new(5)}}, workersOf(1, 24), smallJobs, 4, "quota"},
		"budget":             {api.ProjectSpec{Budgets: []api.Budget{budget}}, workersOf(2, 24), smallJobs, 0, "budget"},
		"wider than upTo":    {group: workersOf(1, 8), jobs: hourJobs(1, 9, 1), reason: "the request is for 9 workers, and the cluster grows to 8 workers at most"},
		"wider than all":     {group: workersOf(1, 30), jobs: hourJobs(1, 25, 1), reason: "no host has room"},
		"larger than a host": {group: workersOf(9, 2), jobs: smallJobs, reason: "no host has room"},
		"no such worker":     {group: workersOf(1, 24), jobs: gpuJobs(5), reason: "than the workers of this cluster have"},
	} {
		t.Run(name, func(t *testing.T) {
			onFarm(t, 3, 8, func(f *farm) {
				c.project.Name = "b"
				a, b := f.stand("a", workersOf(1, 24)), f.stand("b", c.group)
				f.set(c.project)
				a.submit(smallJobs)
				f.run(15 * time.Minute)
				b.submit(c.jobs)
				if f.run(farmTick); a.draining() != c.gets {
					t.Errorf("want %d workers drained\n%s", c.gets, f)
				}
				f.wantCores(handover, 24-c.gets, c.gets)
				f.wantCalm(2 * time.Hour)
				b.wantReason(c.reason)
			})
		})
	}
}

func TestShortQueueFreesOnlyTheWorkersThatItFills(t *testing.T) {
	onFarm(t, 3, 8, func(f *farm) {
		a, b := f.busy("a", workersOf(1, 24), smallJobs), f.stand("b", workersOf(4, 6))
		shorter := hourJobs(1, 1, 1)
		shorter.Seconds = 1800
		b.submit(hourJobs(2, 1, 1), shorter)
		if f.run(farmTick); a.draining() != 4 {
			t.Errorf("three jobs that fit on one worker of four cores:\n%s", f)
		}
	})
}

func TestNothingIsDrainedForAStuckScheduler(t *testing.T) {
	lead(t, controltest.Options{Hosts: 3, CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		f := newFarm(t, r, 2)
		f.leads = true
		f.busy("a", workersOf(1, 8), smallJobs)
		b := f.stand("b", workersOf(1, 8))
		b.submit(smallJobs)
		b.broken = true
		f.until(handover, "it is found stuck", func() bool { return b.record().Contest.Stuck })
		f.wantCores(5*farmTick, 8, 0)
		f.wantCalm(30 * time.Minute)
		b.wantReason("the scheduler does not start")
	})
}

func TestRoomForAWideJobIsHeldAgainstEverybody(t *testing.T) {
	onFarm(t, 3, 8, func(f *farm) {
		a, c := f.busy("a", workersOf(1, 24), smallJobs), f.stand("c", workersOf(1, 24))
		b, wide := f.stand("b", workersOf(4, 6)), hourJobs(1, 3, 4)
		b.submit(wide)
		f.run(2 * farmTick)
		b.submit(smallJobs)
		c.submit(smallJobs)
		f.Restart()
		f.until(handover, "the wide job starts", func() bool { return b.started[wide.Need] == 1 })
		if b.started[smallJobs.Need] > 0 || a.cores() == 0 {
			t.Errorf("narrow jobs went first, or the releasing project lost all\n%s", f)
		}
		f.wantCores(2*handover, 8, 8, 8)
	})
}

func TestRoomForAllComponentsOfAJobIsFreedTogetherOrNotAtAll(t *testing.T) {
	for largeCores, wantCores := range map[int]int{4: 6, 9: 0} { // hosts have 8
		onFarm(t, 3, 8, func(f *farm) {
			a, b := f.busy("a", workersOf(1, 24), smallJobs), f.stand("b", workersOf(2, 1), workersOf(largeCores, 1))
			b.broken = true // the farm's scheduler knows no components
			b.submit(jobqueue.Jobs{Count: 1, Need: jobqueue.Heterogeneous([]jobqueue.Need{hourJobs(1, 1, 2).Need, hourJobs(1, 1, largeCores).Need})})
			for end := time.Now().Add(handover); b.cores() == 0 && time.Now().Before(end); {
				f.run(farmTick)
			}
			if b.cores() != wantCores || a.cores() != 24-wantCores || a.draining() > 0 {
				t.Errorf("want %d cores for the job\n%s", wantCores, f)
			}
		})
	}
}

func TestJobThatIsWiderThanTheShareGetsItsTurn(t *testing.T) {
	for name, first := range map[string]bool{"alone": false, "behind its project's narrow jobs": true} {
		t.Run(name, func(t *testing.T) {
			onFarm(t, 3, 8, func(f *farm) {
				a, b, wide := f.stand("a", workersOf(1, 24)), f.stand("b", workersOf(1, 24)), hourJobs(1, 20, 1)
				if a.submit(smallJobs); first {
					b.submit(smallJobs)
				}
				f.run(3 * time.Hour)
				b.waiting = slices.Insert(b.waiting, 0, wide)
				f.until(2*handover+farmTick, "the wide job starts", func() bool { return b.started[wide.Need] == 1 })
				f.until(2*handover, "the other project has its share again", func() bool { return a.cores() >= 12 && a.draining() == 0 })
			})
		})
	}
}

func TestScarcestResourceAndEachPoolCountApart(t *testing.T) {
	onFarm(t, 3, 8, func(f *farm) { // each host has 64 GiB
		a := f.busy("a", workersOf(1, 24), smallJobs)
		large := workersOf(1, 24)
		large.Memory = 15 * api.GiB
		b := f.busy("b", large, smallJobs)
		if f.run(2 * handover); a.cores() < 15 || b.cores() < 8 {
			t.Errorf("want about two thirds of the cores for one, and of the memory for the other\n%s", f)
		}
	})
	onFarm(t, 3, 8, func(f *farm) {
		equip(f.Rig, 1, gpus(2))
		a := f.busy("a", workersOf(1, 24), smallJobs)
		b := f.stand("b", workersOf(1, 24), gpuWorkers(2))
		b.submit(smallJobs)
		f.wantCores(handover, 12, 12)
		b.submit(gpuJobs(endless))
		f.until(2*handover, "all GPUs work, and cost only their cores", func() bool {
			return model.DevicesOf(b.extras()) == "a100=2" && a.cores() == 12 && b.draining() == 0
		})
		c := f.busy("c", gpuWorkers(2), gpuJobs(endless))
		f.until(handover, "each has a GPU", func() bool { return c.cores() == 1 && b.draining() == 0 })
		f.wantCalm(time.Hour)
		if got, want := f.Control.FairShares()["c"].Text().String(), "1 of 1 a100"; !strings.Contains(got, want) {
			t.Errorf("its share is shown as %q, want %q", got, want)
		}
	})
}

func TestCourseThatIsBookedDuringAHandoverStartsOnTime(t *testing.T) {
	onFarm(t, 3, 8, func(f *farm) {
		f.busy("a", workersOf(1, 24), smallJobs)
		f.busy("b", workersOf(1, 24), smallJobs)
		course, err := f.Control.Reserve(f.t.Context(), caller.Caller{Token: "op"}, specAt("course", 16, at(3*time.Hour, "3h")))
		if err != nil {
			t.Fatal(err)
		}
		f.until(time.Until(course.Start)+farmTick, "the course runs", func() bool { return state(f.Rig, course.ID) == api.StateActive })
		f.wantCores(handover, 4, 4)
		f.run(time.Until(course.End))
		f.wantCores(4*farmTick, 12, 12)
	})
}

func TestQueuesThatCompeteDoNotFillTheLog(t *testing.T) {
	lead(t, controltest.Options{Hosts: 3, CPUs: 4}, func(t *testing.T, r *controltest.Rig) {
		f := newFarm(t, r, 2)
		f.leads = true
		days := hourJobs(endless, 1, 1)
		days.Seconds = 48 * 3600
		f.busy("a", workersOf(1, 8), days)
		f.busy("b", workersOf(1, 8), smallJobs)
		f.busy("c", workersOf(1, 9), hourJobs(1, 9, 1))
		before := f.FSM.View().Index()
		if time.Sleep(30 * time.Minute); f.FSM.View().Index() > before+3 {
			t.Errorf("%d entries while nothing changed\n%s", f.FSM.View().Index()-before, f)
		}
	})
}

func TestStateRefusesRoomForMoreWorkersThanUpTo(t *testing.T) {
	onFarm(t, 1, 4, func(f *farm) {
		r := f.stand("a", workersOf(1, 2)).record()
		for workers, valid := range map[int]bool{0: false, 2: true, 3: false} {
			held := []model.HeldJob{{Group: "c1", Hosts: slices.Repeat([]string{controltest.HostID(1)}, workers)}}
			err := f.FSM.View().DryRun().Apply(fsm.WorkersFollow{ID: r.ID, Modified: r.Modified, Contest: model.Contest{Held: held}}, time.Now())
			if (err == nil) != valid {
				t.Errorf("room for %d workers: %v", workers, err)
			}
		}
	})
}

// contender is a project that keeps its queue full.
type contender struct {
	weight int
	group  api.WorkerGroup
	jobs   jobqueue.Jobs
}

func TestOverAWeekEachProjectGetsItsShare_NoRace(t *testing.T) {
	for name, c := range map[string]struct {
		hosts, cores, gpus int
		projects           []contender
	}{
		"one GPU":                 {1, 1, 1, []contender{{1, gpuWorkers(2), gpuJobs(endless)}, {3, gpuWorkers(2), gpuJobs(endless)}}},
		"workers of three sizes":  {2, 8, 0, []contender{{1, workersOf(8, 3), smallJobs}, {2, workersOf(2, 9), smallJobs}, {1, workersOf(4, 5), smallJobs}}},
		"more projects than room": {2, 4, 0, []contender{{1, workersOf(4, 3), smallJobs}, {1, workersOf(4, 3), smallJobs}, {1, workersOf(4, 3), smallJobs}, {2, workersOf(4, 3), smallJobs}}},
		"wide jobs":               {2, 4, 0, []contender{{1, workersOf(1, 9), smallJobs}, {1, workersOf(1, 9), hourJobs(endless, 6, 1)}}},
	} {
		t.Run(name, func(t *testing.T) {
			onFarm(t, c.hosts, c.cores, func(f *farm) {
				equip(f.Rig, 1, gpus(c.gpus))
				var weights, used float64
				for i, p := range c.projects {
					name := string(rune('a' + i))
					f.set(api.ProjectSpec{Name: name, Weight: &p.weight})
					f.stand(name, p.group)
					weights += float64(p.weight)
				}
				f.queues[0].submit(c.projects[0].jobs)
				f.run(time.Hour)
				for i, p := range c.projects[1:] {
					f.queues[1+i].submit(p.jobs)
				}
				f.resetMeters()
				const week = 7 * 24 * time.Hour
				f.run(week)
				room, had := float64(c.hosts*c.cores)*week.Hours(), 0.0
				for _, s := range f.queues {
					used, had = used+s.jobHours, had+s.hadHours
				}
				for i, s := range f.queues {
					part := s.hadHours / (had * float64(c.projects[i].weight) / weights)
					if t.Logf("project %d had %.3f of its share, with %d boots", i, part, s.boots); math.Abs(part-1) > 0.1 {
						t.Error("that is off by more than a tenth")
					}
					if life := s.hadHours / float64(s.boots*s.record().Spec.Workers[0].CPUs); life < 1.5 {
						t.Errorf("its workers live for %.1f hours", life)
					}
				}
				if t.Logf("jobs used %.3f of the room", used/room); used/room < 0.85 {
					t.Error("that is too little")
				}
			})
		})
	}
}

func TestFrontendThatLiesGainsNoMoreThanItsShare_NoRace(t *testing.T) {
	for name, lie := range map[string]string{
		"a wide job":    "jobs 9 8 0 0 0 3600\njobs 999 1 0 0 0 3600\nbusy c1-[0-99]",
		"long and wide": "jobs 9 8 0 0 0 21600",
	} {
		t.Run(name, func(t *testing.T) {
			onFarm(t, 2, 4, func(f *farm) {
				honest, liar := f.busy("a", workersOf(1, 100), smallJobs), f.stand("b", workersOf(1, 100))
				liar.lie = lie
				f.run(7 * 24 * time.Hour)
				part := 2 * liar.hadHours / (liar.hadHours + honest.hadHours)
				if t.Logf("the liar had %.3f of its share", part); part > 1.1 {
					t.Errorf("that is too much\n%s", f)
				}
			})
		})
	}
}

// BenchmarkFairShares measures a step of the leader that plans each of 30 clusters on a full site of 20 hosts.
func BenchmarkFairShares(b *testing.B) {
	now := time.Now()
	f := newFarm(b, controltest.New(b, controltest.Options{Hosts: 21, CPUs: 64, Now: func() time.Time { return now }}), 20)
	for i := range 30 {
		s := f.stand(fmt.Sprint("p", i), workersOf(2<<(i%3), 200))
		s.lie = fmt.Sprintf("jobs 500 1 1 0 0 3600\njobs 9 4 2 0 0 7200\njobs 1 40 0 0 0 600\njobs 50 1 2 0 0 86400\nbusy c%d-[0-199]", 2<<(i%3))
	}
	for range 6 {
		now = now.Add(time.Minute)
		f.report()
		f.step()
	}
	cores := 0
	for _, s := range f.queues {
		cores += s.cores()
	}
	if cores < 20*64*9/10 {
		b.Fatalf("the site is not full\n%s", f)
	}
	for b.Loop() {
		now = now.Add(time.Second)
		f.step()
	}
}
