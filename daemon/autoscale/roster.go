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
	node         model.Node // a new one has no end here
	isNew        bool
	until        time.Time // its end in this plan; zero if it is no extra worker
	boots        bool      // it is not ready yet, and soon will be
	busy         bool      // it takes no waiting job now
	out          bool      // it has no job, and its scheduler gives it none
	outOfService bool      // it will take no job until somebody acts
	kept         bool      // for a wide job that waits for further workers
	whole, free  workerSize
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

func sizeOfGroup(g api.WorkerGroup) workerSize { return sizeOfWorker(new(model.WorkerOf(g, "", ""))) }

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

// newRoster returns the workers that the cluster has. One that still boots counts as free.
func (f *autoscaler) newRoster(queue jobqueue.Queue) roster {
	ro := roster{r: f.r}
	busy, out := slices.Sorted(slices.Values(queue.Busy)), slices.Sorted(slices.Values(queue.Out))
	for _, n := range f.r.Nodes[1:] {
		if n.Leaving || !(api.WorkerGroup{Appliance: n.Appliance}).RunsJobs() {
			continue
		}
		size := sizeOfWorker(&n)
		w := worker{node: n, until: n.Until, boots: isComing(&n, f.now), whole: size, free: size}
		if !w.boots {
			_, w.busy = slices.BinarySearch(busy, n.Name)
			_, w.out = slices.BinarySearch(out, n.Name)
			unusable := w.out || n.State != model.NodeReady
			w.busy = w.busy || unusable
			// The list of closed workers is up to a minute old, so it only qualifies what the queue says.
			w.outOfService = unusable || w.busy && f.closed[n.Name] != ""
		}
		ro.workers = append(ro.workers, w)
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

// staying returns the roster of a cluster whose other workers have left already.
func (ro roster) staying() roster {
	listed := map[string]bool{ro.r.Nodes[0].Name: true}
	for i := range ro.workers {
		listed[ro.workers[i].node.Name] = true
	}
	r := *ro.r
	r.Nodes = slices.DeleteFunc(slices.Clone(r.Nodes), func(n model.Node) bool { return !listed[n.Name] })
	return roster{&r, ro.workers}
}

// emptied returns the roster with no jobs on the chosen workers.
func (ro roster) emptied(chosen func(*worker) bool) roster {
	ro = ro.clone()
	for i := range ro.workers {
		if w := &ro.workers[i]; chosen(w) {
			w.busy, w.free = false, w.whole
		}
	}
	return ro
}

// awaitsBootSince reports whether a job that an earlier roster lacks is meant for a worker that is not ready yet.
func (ro roster) awaitsBootSince(earlier roster) bool {
	if len(ro.workers) > len(earlier.workers) {
		return true
	}
	for i := range ro.workers {
		if w := &ro.workers[i]; w.boots && w.free != earlier.workers[i].free {
			return true
		}
	}
	return false
}

// assign returns a roster with up to count more jobs, and their number. A job needs workers that last until least.
// Extra workers that end before, and new ones of some groups, get the end granted.
func (ro roster) assign(d *demand, count int, groups []api.WorkerGroup, least, granted time.Time, canLast func(*model.Node) bool) (roster, int) {
	ro = ro.clone()
	unstarted, room := ro.unstarted(d, groups)
	candidates, done := append(ro.available(d, least, canLast), unstarted...), 0
	for done < count {
		byComponent := d.match(candidates, room)
		if byComponent == nil {
			break
		}
		jobs := count - done
		for i, workers := range byComponent {
			for _, c := range workers {
				if c.index == notStarted {
					n := newWorker(ro.r, groups[c.group], c.name)
					c.index, room[c.group] = len(ro.workers), room[c.group]-1
					ro.workers = append(ro.workers, worker{node: n, isNew: true, boots: true, until: granted, whole: sizeOfWorker(&n), free: sizeOfWorker(&n)})
				}
				jobs = min(jobs, ro.workers[c.index].free.takes(d.parts[i].Need))
			}
		}
		for i, workers := range byComponent {
			for _, c := range workers {
				w := &ro.workers[c.index]
				if w.free.give(d.parts[i].Need, jobs); !w.until.IsZero() && (w.isNew || w.until.Before(least)) {
					w.until = model.Latest(w.until, granted)
				}
				c.fits = d.fits(c.name, w.free)
			}
		}
		done += jobs
		for len(candidates) > 0 && candidates[0].fits == 0 {
			candidates = candidates[1:]
		}
	}
	return ro, done
}

// available returns the workers that have room for a part of a job. Those that must be prolonged for it come last.
func (ro roster) available(d *demand, least time.Time, canLast func(*model.Node) bool) []*candidate {
	var free, short []*candidate
	for i := range ro.workers {
		w := &ro.workers[i]
		if w.busy {
			continue
		}
		switch c := (&candidate{name: w.node.Name, fits: d.fits(w.node.Name, w.free), index: i}); {
		case c.fits == 0:
		case w.until.IsZero() || !w.until.Before(least):
			free = append(free, c)
		case w.isNew || canLast(&w.node):
			short = append(short, c)
		}
	}
	return append(free, short...)
}

// unstarted returns the workers that some groups could get for a job, and how many of them each group may get. Their
// names are those that the scheduler knows in advance, also if a group's upTo was lowered for this plan.
func (ro roster) unstarted(d *demand, groups []api.WorkerGroup) (candidates []*candidate, room []int) {
	if len(groups) == 0 {
		return nil, nil
	}
	nodes := ro.nodes()
	for i, g := range groups {
		if room = append(room, model.Room(g, nodes)); room[i] == 0 {
			continue
		}
		whole, _ := ro.r.Group(g.Name)
		size := sizeOfGroup(g)
		for _, name := range model.FreeNames(g.Name, nodes, model.Room(whole, nodes)) {
			if fits := d.fits(name, size); fits != 0 {
				candidates = append(candidates, &candidate{name: name, fits: fits, index: notStarted, group: i})
			}
		}
	}
	return candidates, room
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

// changes writes the roster into a command. An extra worker leaves if it is idle and no job is meant for it, or
// if its group has too many.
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
		case staying[g.Name] >= g.UpTo, !wanted && slices.Contains(idle, w.node.Name):
			cmd.Leave = append(cmd.Leave, w.node.Name)
		case w.until.After(w.node.Until):
			cmd.Prolong = append(cmd.Prolong, fsm.WorkerEnd{Node: w.node.Name, Until: w.until})
			fallthrough
		default:
			staying[g.Name]++
		}
	}
}
