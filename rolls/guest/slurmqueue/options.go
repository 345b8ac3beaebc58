package slurmqueue

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"vcn/internal/jobqueue"
)

// option is a way to run a job.
type option struct {
	needs  []jobqueue.Need // one for each component or part
	claims []claim
	// hopeless says that autoscaling cannot help. The planner is told of the job all the same, so that it can advise the owner.
	hopeless bool
	remark   string // says why, unless the job just waits for a fixed worker
}

// assessment is what follows from a request, whichever job makes it.
type assessment struct {
	options  []option
	obstacle string // why there is no option
	later    bool   // the obstacle ends at a known time
	minutes  int    // the least time limit with which it starts
}

// placement is an option before it is put in the planner's terms.
type placement struct {
	fitter
	parts   []part
	claims  []claim
	minutes int
	remark  string
}

// assess finds the options of a request. passed says that Slurm has let it pass the limits of its partition, as it does
// for a time limit that an admin has set, or for a QOS with the flag PartitionTimeLimit.
func (s *Snapshot) assess(r *request, passed bool) *assessment {
	a := &assessment{minutes: r.minMinutes}
	candidates, obstacle, later := s.unreserved(r)
	if obstacle != "" {
		return &assessment{obstacle: obstacle, later: later}
	}
	var found []placement
	for _, p := range s.partitions {
		if !slices.Contains(r.partitions, p.name) {
			continue
		}
		obstacle := s.accessObstacle(r, p)
		if passed && len(r.partitions) == 1 {
			p = p.waivedFor(r)
		} else {
			obstacle = cmp.Or(obstacle, s.sizeObstacle(r, p))
		}
		if a.obstacle = cmp.Or(a.obstacle, obstacle); obstacle != "" {
			continue
		}
		for _, c := range parseConstraint(r.constraint) {
			one, obstacle := s.place(fitter{r, p}, c, candidates)
			if a.obstacle = cmp.Or(a.obstacle, obstacle); obstacle == "" {
				found = append(found, one)
			}
		}
	}
	// Slurm does not spread a job over partitions, so the planner gets the one with most workers.
	slices.SortStableFunc(found, func(a, b placement) int { return len(b.parts[0].on) - len(a.parts[0].on) })
	for _, p := range mergePlacements(found) {
		o := option{claims: p.claims, remark: p.remark, hopeless: p.remark != "" || !s.usesAutoscaling(p)}
		for _, part := range p.parts {
			need := s.need(p.fitter, part)
			need.Seconds = 60 * p.minutes
			o.needs = append(o.needs, need)
		}
		a.options = append(a.options, o)
	}
	if slices.ContainsFunc(a.options, func(o option) bool { return !o.hopeless }) {
		a.options = slices.DeleteFunc(a.options, func(o option) bool { return o.hopeless })
	}
	a.obstacle = cmp.Or(a.obstacle, "its partition does not exist")
	return a
}

// usesAutoscaling reports whether a job can run on a worker that autoscaling adds or prolongs.
func (s *Snapshot) usesAutoscaling(p placement) bool {
	for _, part := range p.parts {
		for _, w := range part.on {
			mayGetJob := len(part.with) < part.workers || slices.Contains(part.with, w.name)
			if mayGetJob && (w.is("FUTURE") || s.autoscaled[w.name]) {
				return true
			}
		}
	}
	return false
}

// mergePlacements joins the placements of a job for one worker that differ only in which workers they allow.
func mergePlacements(all []placement) (merged []placement) {
	for _, p := range all {
		i := slices.IndexFunc(merged, p.differsOnlyInWorkers)
		if i < 0 {
			merged = append(merged, p)
			continue
		}
		first := &merged[i].parts[0]
		first.on = slices.Concat(first.on, p.parts[0].on)
		slices.SortFunc(first.on, func(a, b *worker) int { return a.index - b.index })
		first.on = slices.Compact(first.on)
	}
	return merged
}

func (p placement) differsOnlyInWorkers(other placement) bool {
	isNarrow := func(p placement) bool { return len(p.parts) == 1 && p.parts[0].workers == 1 && p.remark == "" }
	if !isNarrow(p) || !isNarrow(other) {
		return false
	}
	return p.minutes == other.minutes && p.partition.exclusive == other.partition.exclusive && slices.Equal(p.claims, other.claims)
}

// place returns how a job would run in one partition, or why it cannot.
func (s *Snapshot) place(f fitter, c constraint, candidates []*worker) (p placement, obstacle string) {
	candidates = selectWorkers(candidates, func(w *worker) bool { return f.admits(w) && matches(c.all, w.features) })
	p = placement{fitter: f, parts: f.fit(candidates, c.counts), minutes: s.minutesOf(f.request, f.partition)}
	if p.parts == nil {
		return s.placeOversized(p, len(candidates))
	}
	for _, name := range slices.Sorted(maps.Keys(f.licenses)) {
		if license := s.license(name); license != nil {
			p.claims = append(p.claims, claim{license, f.licenses[name]})
		}
	}
	claims, obstacle := s.limitClaims(f.request, f.partition, p.usage())
	p.claims = append(p.claims, claims...)
	if s.extraFor > 0 && p.minutes > s.extraFor {
		p.remark = fmt.Sprintf("only a fixed worker can run it, because its time limit is above the %d minutes "+
			"for which autoscaled workers are booked (extraFor)", s.extraFor)
	}
	return p, obstacle
}

// placeOversized is for a job that does not fit. If the whole cluster is too small, the planner can say what to raise.
func (s *Snapshot) placeOversized(p placement, candidates int) (placement, string) {
	whole := part{workers: p.minNodes, share: p.evenShare(p.minNodes)}
	if candidates < len(s.workers) || len(s.largeEnough(s.need(p.fitter, whole), whole.memoryMiB)) >= whole.workers {
		return p, "it asks for more than the workers have that it may use in the partition " + p.partition.name
	}
	p.parts, p.remark = []part{whole}, "it asks for more than the cluster has"
	return p, ""
}

// license also finds a license of the database, which a job can name without its server.
func (s *Snapshot) license(name string) *budget {
	for _, full := range slices.Sorted(maps.Keys(s.licenses)) {
		if full == name || strings.HasPrefix(full, name+"@") {
			return s.licenses[full]
		}
	}
	return nil
}

// admits reports whether a worker has what the job asks of each, whatever its share.
func (f fitter) admits(w *worker) bool {
	if f.excluded[w.name] || !slices.Contains(w.partitions, f.partition.name) {
		return false
	}
	hasTopology := w.sockets >= f.sockets && w.cores >= f.cores && w.threads >= f.threads
	return hasTopology && w.diskMiB >= f.diskMiB
}

// minutesOf returns for how long a job needs its workers, or 0 if it has no limit. Slurm lowers the limit of a job with
// --time-min to what it can have.
func (s *Snapshot) minutesOf(r *request, p partition) int {
	if r.noLimit {
		return 0
	}
	return max(r.minMinutes, min(r.minutes, cmp.Or(p.maxMinutes, r.minutes), cmp.Or(s.extraFor, r.minutes)))
}

func (p placement) usage() usage {
	u := usage{total: maps.Clone(p.tres), ofNode: map[string]int{}, minutes: p.minMinutes}
	workers := 0
	for _, part := range p.parts {
		workers += part.workers
	}
	u.total["node"], u.total["cpu"] = workers, max(p.cpus, workers*p.minCPUs)
	u.total["mem"] = max(u.total["mem"], workers*p.memoryPerNode)
	for tres, amount := range u.total {
		u.ofNode[tres] = amount / workers
	}
	return u
}
