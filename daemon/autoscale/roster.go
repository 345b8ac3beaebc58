package autoscale

import (
	"cmp"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm"
	"vcn/fsm/model"
	"vcn/internal/calendar"
	"vcn/internal/jobqueue"
)

// roster has the workers of a cluster, and the waiting jobs that each is meant for. It only estimates how many
// workers the jobs need: the scheduler decides where they run.
type roster struct {
	r       *model.Reservation
	workers []worker // those that exist first
}

// worker is one that runs jobs and stays, or a new one.
type worker struct {
	node        model.Node // a new one has no end here
	isNew       bool
	until       time.Time // its end in this plan; zero if it is no extra worker
	busy        bool      // it takes no waiting job now
	kept        bool      // for a wide job that waits for further workers
	whole, free workerSize
}

// workerSize is what a worker has for jobs.
type workerSize struct {
	cores, memoryMiB, gpus int
	devices                api.Devices
	shared                 bool // a job has a part of it
}

func sizeOfWorker(n *model.Node) workerSize {
	s := workerSize{cores: int(n.Guest()[calendar.Cores]), memoryMiB: int(n.Guest()[calendar.Memory] >> 20), devices: n.Devices}
	for _, count := range n.Devices.All() {
		s.gpus += count
	}
	return s
}

// takes returns how many jobs with a need fit.
func (s workerSize) takes(need jobqueue.Need) int {
	n := s.cores / max(need.Cores, 1)
	if need.Cores == 0 {
		if n = 1; s.shared {
			return 0
		}
	}
	if need.MemoryMiB > 0 {
		n = min(n, s.memoryMiB/need.MemoryMiB)
	}
	if ofPool, _ := s.devices.Of(need.Pool); need.GPUs > 0 && need.Pool != "" {
		n = min(n, ofPool/need.GPUs)
	}
	if need.GPUs > 0 {
		n = min(n, s.gpus/need.GPUs)
	}
	return n
}

func (s *workerSize) give(need jobqueue.Need, jobs int) {
	s.cores -= jobs * cmp.Or(need.Cores, s.cores)
	s.memoryMiB -= jobs * need.MemoryMiB
	s.gpus -= jobs * need.GPUs
	s.shared = true
}

// newRoster returns the workers that a cluster has. One that still boots counts as free.
func newRoster(r *model.Reservation, busy []string, now time.Time) roster {
	ro := roster{r: r}
	busy = slices.Sorted(slices.Values(busy))
	for _, n := range r.Nodes[1:] {
		if n.Leaving || !(api.WorkerGroup{Appliance: n.Appliance}).RunsJobs() {
			continue
		}
		_, named := slices.BinarySearch(busy, n.Name)
		comes := isComing(&n, now)
		size := sizeOfWorker(&n)
		ro.workers = append(ro.workers, worker{node: n, until: n.Until, busy: !comes && (named || n.State != model.NodeReady), whole: size, free: size})
	}
	return ro
}

// isComing reports whether a worker will soon take jobs: it is new, or boots again, as after a shutdown of the site.
// Nothing gives up on the second kind, so jobs wait for it only for a while.
func isComing(n *model.Node, now time.Time) bool {
	if n.DoesNotBoot() || n.Power.Off || n.State == model.NodeLost {
		return false
	}
	boots := n.State == model.NodeStarting || n.State == model.NodeBooting
	return n.Joining || boots && now.Sub(n.Since) < model.StallAfter
}

func (ro roster) clone() roster { return roster{ro.r, slices.Clone(ro.workers)} }

// assign returns a roster with up to count more jobs, and their number. A job needs workers that last until least.
// Extra workers that end before, and new ones of the group g, get the end granted.
func (ro roster) assign(need jobqueue.Need, count int, g api.WorkerGroup, least, granted time.Time, canLast func(*model.Node) bool) (roster, int) {
	ro = ro.clone()
	var free, short []int
	for i := range ro.workers {
		switch w := &ro.workers[i]; {
		case w.busy || w.free.takes(need) == 0:
		case w.until.IsZero() || !w.until.Before(least):
			free = append(free, i)
		case w.isNew || canLast(&w.node):
			short = append(short, i)
		}
	}
	free = append(free, short...)
	nodes := ro.nodes()
	names, done := model.FreeNames(g.Name, nodes, model.Room(g, nodes)), 0
	for done < count && len(free)+len(names) >= need.Workers {
		for ; len(free) < need.Workers; names = names[1:] {
			n := newWorker(ro.r, g, names[0])
			free, ro.workers = append(free, len(ro.workers)), append(ro.workers, worker{node: n, isNew: true, until: granted, whole: sizeOfWorker(&n), free: sizeOfWorker(&n)})
		}
		jobs := count - done
		for _, i := range free[:need.Workers] {
			jobs = min(jobs, ro.workers[i].free.takes(need))
		}
		for _, i := range free[:need.Workers] {
			w := &ro.workers[i]
			if w.free.give(need, jobs); !w.until.IsZero() && (w.isNew || w.until.Before(least)) {
				w.until = model.Latest(w.until, granted)
			}
		}
		done += jobs
		free = slices.DeleteFunc(free, func(i int) bool { return ro.workers[i].free.takes(need) == 0 })
	}
	return ro, done
}

// newWorker returns a worker of a cluster's group, without seat and end.
func newWorker(r *model.Reservation, g api.WorkerGroup, name string) model.Node {
	n := model.WorkerOf(g, r.Spec.Storage, name)
	n.Shares = r.Nodes[0].Shares
	n.SetOverhead()
	return n
}

// allowing returns a group whose upTo leaves room for at most some more workers.
func (ro roster) allowing(g api.WorkerGroup, more int) api.WorkerGroup {
	g.UpTo -= max(model.Room(g, ro.nodes())-more, 0)
	return g
}

// nodes returns all nodes that the cluster would have, with their ends.
func (ro roster) nodes() []model.Node {
	nodes, ends := slices.Clone(ro.r.Nodes), map[string]time.Time{}
	for i := range ro.workers {
		w := &ro.workers[i]
		if ends[w.node.Name] = w.until; w.isNew {
			nodes = append(nodes, w.node)
		}
	}
	for i := range nodes {
		nodes[i].Until = model.Latest(nodes[i].Until, ends[nodes[i].Name])
	}
	return nodes
}

// endStep is some workers whose end moves from one time to another.
type endStep struct {
	had, until time.Time
	nodes      []*model.Node
}

// steps returns the workers that get a later end, and then the new ones.
func (ro roster) steps() (steps []endStep) {
	for i := range ro.workers {
		w := &ro.workers[i]
		if w.until.Equal(w.node.Until) {
			continue
		}
		at := slices.IndexFunc(steps, func(s endStep) bool { return s.had.Equal(w.node.Until) && s.until.Equal(w.until) })
		if at < 0 {
			at, steps = len(steps), append(steps, endStep{had: w.node.Until, until: w.until})
		}
		steps[at].nodes = append(steps[at].nodes, &w.node)
	}
	return steps
}

// changes writes the roster into a command. An extra worker leaves if it is idle and no job is meant for it, if it
// does not boot, or if its group has too many.
func (ro roster) changes(idle []string, cmd *fsm.WorkersFollow) {
	staying := map[string]int{}
	for _, w := range ro.workers {
		if !w.node.Extra() {
			staying[w.node.Group]++
		}
	}
	for _, w := range ro.workers {
		g, _ := ro.r.Group(w.node.Group)
		wanted := w.free.shared || w.kept
		switch {
		case w.isNew:
			w.node.Until = w.until
			cmd.Join = append(cmd.Join, w.node)
		case !w.node.Extra():
		case staying[g.Name] >= g.UpTo, w.node.DoesNotBoot(), !wanted && slices.Contains(idle, w.node.Name):
			cmd.Leave = append(cmd.Leave, w.node.Name)
		case w.until.After(w.node.Until):
			cmd.Prolong = append(cmd.Prolong, fsm.WorkerEnd{Node: w.node.Name, Until: w.until})
			fallthrough
		default:
			staying[g.Name]++
		}
	}
}
