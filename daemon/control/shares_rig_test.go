package control_test

import (
	"fmt"
	"math"
	"math/rand/v2"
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
	"vcn/internal/jobqueue"
)

const (
	// farmTick is how often hosts report. A worker boots for one tick.
	farmTick = 3 * time.Minute
	endless  = math.MaxInt
)

// farm is a site whose standing clusters have schedulers. Frontends have a host of their own.
type farm struct {
	*controltest.Rig
	t      testing.TB
	queues []*standingQueue
	rng    *rand.Rand
	leads  bool // RunLeader does the work, and not Step
}

// standingQueue is a cluster with its scheduler.
type standingQueue struct {
	*farm
	id      string
	waiting []jobqueue.Jobs
	running []farmJob
	free    map[string]time.Time // since when each worker has had no job
	lie     string               // what its frontend says in place of the truth
	broken  bool                 // its scheduler starts nothing

	started            map[jobqueue.Need]int
	boots              int
	jobHours, hadHours float64 // of cores
	gpuHours           float64
}

type farmJob struct {
	jobqueue.Need
	on  []string
	end time.Time
}

// hourJobs returns jobs of one hour, with some cores on each of some workers.
func hourJobs(count, workers, cores int) jobqueue.Jobs {
	return jobqueue.Jobs{Count: count, Need: jobqueue.Need{Workers: workers, Cores: cores, Seconds: 3600}}
}

func gpuJobs(count int) jobqueue.Jobs {
	jobs := hourJobs(count, 1, 1)
	jobs.GPUs = 1
	return jobs
}

// newFarm makes a site with some compute hosts.
func newFarm(t testing.TB, r *controltest.Rig, hosts int) *farm {
	equip(r, 0, func(h *model.Host) {
		h.Classes, h.CPUs, h.MemoryBytes = []api.Class{api.ClassGateway, api.ClassStorage}, 256, 1<<40
	})
	for i := range hosts {
		equip(r, 1+i, func(h *model.Host) { h.Classes = []api.Class{api.ClassCompute, api.ClassStorage} })
	}
	return &farm{Rig: r, t: t, rng: rand.New(rand.NewPCG(1, 2))}
}

// onFarm runs a test on compute hosts with some cores each. Each step of the leader begins without memory.
func onFarm(t *testing.T, hosts, cores int, test func(*farm)) {
	synctest.Test(t, func(t *testing.T) {
		f := newFarm(t, controltest.New(t, controltest.Options{Hosts: 1 + hosts, CPUs: cores}), hosts)
		test(f)
		if err := fsm.CheckInvariants(f.FSM.View()); err != nil {
			t.Error(err)
		}
	})
}

// workersOf returns a group that has only extra workers.
func workersOf(cores, upTo int) api.WorkerGroup {
	return api.WorkerGroup{Name: fmt.Sprintf("c%d", cores), UpTo: upTo, NodeShape: api.NodeShape{CPUs: cores}}
}

func gpuWorkers(upTo int) api.WorkerGroup {
	return api.WorkerGroup{Name: "gpu", UpTo: upTo, Devices: "a100=1"}
}

// stand books a cluster for a year.
func (f *farm) stand(project string, groups ...api.WorkerGroup) *standingQueue {
	f.t.Helper()
	spec := controltest.Spec(fmt.Sprint(project, len(f.queues)), 1)
	spec.Project, spec.Slot.For, spec.Workers = project, "1y", groups
	r, err := f.Control.Reserve(f.t.Context(), caller.Caller{Token: "op"}, spec)
	if err != nil {
		f.t.Fatal(err)
	}
	s := &standingQueue{farm: f, id: r.ID, free: map[string]time.Time{}, started: map[jobqueue.Need]int{}}
	f.queues = append(f.queues, s)
	for range 4 {
		f.report()
	}
	return s
}

func (f *farm) set(spec api.ProjectSpec) {
	f.t.Helper()
	if err := f.Control.ApplyProject(f.t.Context(), caller.Caller{Name: "op"}, spec, false); err != nil {
		f.t.Fatal(err)
	}
}

// run lets the schedulers, the hosts and the leader work for a time.
func (f *farm) run(d time.Duration) {
	f.t.Helper()
	for range d / farmTick {
		time.Sleep(farmTick)
		for range 2 { // disks, and then workers
			if slices.ContainsFunc(f.queues, (*standingQueue).hasBooting) {
				f.report()
			}
		}
		for _, s := range f.queues {
			s.schedule()
		}
		f.report()
		for range 2 { // the hosts of empty workers remove them
			if slices.ContainsFunc(f.queues, (*standingQueue).hasEmptyLeaver) {
				f.report()
			}
		}
		f.step()
	}
}

func (f *farm) step() {
	if f.leads {
		time.Sleep(time.Second)
		synctest.Wait()
	} else if _, err := f.Control.Step(f.t.Context()); err != nil {
		f.t.Fatal(err)
	}
}

// until runs the farm until something holds, and fails if that takes longer than a time.
func (f *farm) until(within time.Duration, what string, holds func() bool) {
	f.t.Helper()
	for end := time.Now().Add(within); !holds(); f.run(farmTick) {
		if !time.Now().Before(end) {
			f.t.Fatalf("not within %s: %s\n%s", within, what, f)
		}
	}
}

func (f *farm) String() string {
	var b strings.Builder
	for _, s := range f.queues {
		r := s.record()
		fmt.Fprintf(&b, "%s: %d cores, %d draining, %d boots; %+v %+v\n", r.Name, s.cores(), s.draining(), s.boots, r.Waiting, r.Contest)
	}
	return b.String()
}

func (f *farm) report() {
	said := map[string]string{}
	for _, s := range f.queues {
		said[s.id] = s.says()
	}
	for _, h := range f.FSM.View().Hosts() {
		f.ReportObjects(h.ID, func(o *model.Object) {
			if o.Kind == model.KindNode && o.Node == api.FrontendName {
				o.Queue = said[o.Reservation]
			}
			if o.Kind == model.KindDrain && f.queue(o.Reservation).isBusy(o.Node) {
				o.State = model.ObjWorking
			}
		})
	}
}

func (f *farm) queue(id string) *standingQueue {
	return f.queues[slices.IndexFunc(f.queues, func(s *standingQueue) bool { return s.id == id })]
}

func (s *standingQueue) record() model.Reservation {
	r, _ := s.FSM.View().Reservation(s.id)
	return r
}

func (s *standingQueue) submit(jobs ...jobqueue.Jobs) { s.waiting = append(s.waiting, jobs...) }

func (s *standingQueue) extras() []model.Node {
	return slices.DeleteFunc(slices.Clone(s.record().Nodes), func(n model.Node) bool { return !n.Extra() || n.LeftIndex != 0 })
}

// cores returns those of the extra workers, also while they are drained.
func (s *standingQueue) cores() (cores int) {
	for _, n := range s.extras() {
		cores += n.CPUs
	}
	return cores
}

func (s *standingQueue) draining() int {
	return len(slices.DeleteFunc(s.extras(), func(n model.Node) bool { return !n.Leaving }))
}

func (s *standingQueue) hasBooting() bool {
	return slices.ContainsFunc(s.record().Nodes, func(n model.Node) bool { return n.Joining })
}

func (s *standingQueue) hasEmptyLeaver() bool {
	return slices.ContainsFunc(s.record().Nodes, func(n model.Node) bool { return n.Leaving && !s.isBusy(n.Name) })
}

func (s *standingQueue) isBusy(worker string) bool {
	return s.lie != "" || slices.ContainsFunc(s.running, func(j farmJob) bool { return slices.Contains(j.on, worker) })
}

func (s *standingQueue) says() string {
	if s.lie != "" {
		return s.lie
	}
	var q jobqueue.Queue
	for _, j := range s.waiting {
		j.Count = min(j.Count, 200)
		q.Add(j)
	}
	for _, n := range s.extras() {
		if since, free := s.free[n.Name]; free && time.Since(since) >= jobqueue.IdleAfter {
			q.Idle = append(q.Idle, n.Name)
		} else if s.isBusy(n.Name) || n.Leaving {
			q.Busy = append(q.Busy, n.Name)
		}
	}
	return q.String()
}

// schedule ends and starts jobs. As Slurm does, it keeps workers for the first job that they could run, and skips a job
// for which it has too few. Jobs take between three quarters of their limits and all of it.
func (s *standingQueue) schedule() {
	s.t.Helper()
	now, extras := time.Now(), s.extras()
	s.running = slices.DeleteFunc(s.running, func(j farmJob) bool { return !j.end.After(now) })
	for _, j := range s.running {
		for _, name := range j.on {
			if !slices.ContainsFunc(extras, func(n model.Node) bool { return n.Name == name && !n.Until.Before(j.end) }) {
				s.t.Fatalf("%s has gone, or will, under a job\n%s", name, s.farm)
			}
		}
	}
	for i := range s.waiting {
		for s.waiting[i].Count > 0 && !s.broken && s.start(s.waiting[i].Need, extras) {
			s.waiting[i].Count--
		}
		if j := s.waiting[i]; j.Count > 0 && j.Workers > 1 && len(s.workersFor(j.Need, extras, false)) >= j.Workers {
			break
		}
	}
	s.waiting = slices.DeleteFunc(s.waiting, func(j jobqueue.Jobs) bool { return j.Count == 0 })
	s.meter(extras)
}

// workersFor returns the workers that could run a job: now, or once they are empty.
func (s *standingQueue) workersFor(need jobqueue.Need, extras []model.Node, now bool) (names []string) {
	for _, n := range extras {
		cores := n.CPUs
		for _, j := range s.running {
			if now && slices.Contains(j.on, n.Name) {
				cores -= j.Cores
			}
		}
		lasts := time.Until(n.Until) >= time.Duration(need.Seconds)*time.Second
		takesJobs := n.State == model.NodeReady && !n.Leaving
		suits := cores >= need.Cores && (need.GPUs > 0) == (n.Devices != "")
		if lasts && takesJobs && suits {
			names = append(names, n.Name)
		}
	}
	return names
}

func (s *standingQueue) start(need jobqueue.Need, extras []model.Node) bool {
	free := s.workersFor(need, extras, true)
	if len(free) < need.Workers {
		return false
	}
	limit := time.Duration(need.Seconds) * time.Second
	s.running = append(s.running, farmJob{need, free[:need.Workers], time.Now().Add(limit - time.Duration(s.rng.Int64N(int64(limit/4))))})
	s.started[need]++
	return true
}

func (s *standingQueue) meter(extras []model.Node) {
	free := map[string]time.Time{}
	for _, n := range extras {
		s.hadHours += float64(n.CPUs) * farmTick.Hours()
		if time.Since(n.Since) < time.Second && n.State == model.NodeReady {
			s.boots++
		}
		if since, was := s.free[n.Name]; was && !s.isBusy(n.Name) {
			free[n.Name] = since
		} else if !s.isBusy(n.Name) {
			free[n.Name] = time.Now()
		}
	}
	for _, j := range s.running {
		s.jobHours += float64(j.Workers*j.Cores) * farmTick.Hours()
		s.gpuHours += float64(j.Workers*j.GPUs) * farmTick.Hours()
	}
	s.free = free
}

func (f *farm) resetMeters() {
	for _, s := range f.queues {
		s.boots, s.jobHours, s.hadHours, s.gpuHours = 0, 0, 0, 0
	}
}

// wantCores fails unless the clusters, in the order of their booking, have these cores and drain none.
func (f *farm) wantCores(within time.Duration, cores ...int) {
	f.t.Helper()
	f.until(within, fmt.Sprint("the clusters have ", cores, " cores"), func() bool {
		return slices.EqualFunc(f.queues, cores, func(s *standingQueue, n int) bool { return s.cores() == n && s.draining() == 0 })
	})
}

// wantCalm fails if a worker is drained or booted within a time.
func (f *farm) wantCalm(d time.Duration) {
	f.t.Helper()
	f.run(farmTick)
	f.resetMeters()
	for range d / farmTick {
		if f.run(farmTick); slices.ContainsFunc(f.queues, func(s *standingQueue) bool { return s.draining()+s.boots > 0 }) {
			f.t.Fatalf("workers change hands\n%s", f)
		}
	}
}

func (s *standingQueue) wantReason(words string) {
	s.t.Helper()
	if got := s.record().Waiting.Reason; !strings.Contains(got, words) {
		s.t.Errorf("%s waits because %q, want %q", s.record().Name, got, words)
	}
}
