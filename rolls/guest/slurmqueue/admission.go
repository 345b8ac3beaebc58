package slurmqueue

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"vcn/internal/jobqueue"
)

// verdict says which tasks of a waiting job would start if there were workers.
type verdict struct {
	ids      []string // of its lines in squeue: several for a heterogeneous job
	reason   string   // Slurm's own
	admitted []jobqueue.Jobs
	hopeless bool // see option
	remark   string
	obstacle string // of the tasks that are not admitted
	// scheduled says that the job is to begin at a later time, which is begin if the job names it.
	scheduled bool
	begin     time.Time
	minutes   int
}

// admission goes through the queue in Slurm's order, and gives licenses and limits to the first jobs that want them.
type admission struct {
	*Snapshot
	assessed     map[assessmentKey]*assessment
	runningTasks map[string]int     // by array
	throttles    map[string]*budget // by array
	components   map[string][]job   // by the id of a heterogeneous job
}

// checkedWithin is how long Slurm may take to check a new job against the limits of its partition. Until then the
// job's reason can be the lack of workers, whatever limits it breaks.
const checkedWithin = 2 * time.Minute

type assessmentKey struct {
	request string
	passed  bool
}

// admit calls decided for each waiting job, and uses up the snapshot's budgets. A job that is not wanted may be skipped,
// which saves much time in a queue of many different requests.
func (s *Snapshot) admit(wanted func(job) bool, decided func(verdict)) {
	a := admission{Snapshot: s, assessed: map[assessmentKey]*assessment{}, runningTasks: map[string]int{},
		throttles: map[string]*budget{}, components: map[string][]job{}}
	for _, j := range s.running {
		a.runningTasks[j.array()]++
	}
	for _, j := range s.waiting {
		if _, throttle := j.tasks(); throttle > 0 {
			a.throttles[j.array()] = &budget{free: throttle - a.runningTasks[j.array()], reason: arrayIsFull}
		}
		if leader, _, ok := strings.Cut(j.id, "+"); ok {
			a.components[leader] = append(a.components[leader], j)
		}
	}
	for _, j := range s.waiting {
		components := []job{j}
		if leader, _, ok := strings.Cut(j.id, "+"); ok {
			components = a.components[leader]
			delete(a.components, leader)
		}
		if len(components) > 0 && (len(components) > 1 || wanted(j) || a.mustDecide(j)) {
			decided(a.decide(components))
		}
	}
}

// mustDecide reports whether a job can take something from later jobs, or is decided at no cost.
func (a *admission) mustDecide(j job) bool {
	if a.assessed[a.keyOf(j)] != nil || a.enforces("limits") || j.eligible.After(a.now) {
		return true
	}
	return requestColumns(j.request)[colLicenses] != ""
}

func (a *admission) keyOf(j job) assessmentKey {
	isChecked := a.now.Sub(j.eligible) >= checkedWithin
	return assessmentKey{j.request, isChecked && meaningOf(j.reason).trust == lacksWorkers}
}

func (a *admission) decide(components []job) (v verdict) {
	offset := func(j job) int { return number(j.id[strings.Index(j.id, "+")+1:]) }
	slices.SortFunc(components, func(a, b job) int { return offset(a) - offset(b) })
	v.reason = components[0].reason
	for _, j := range components {
		v.ids = append(v.ids, j.id)
		if j.eligible.After(a.now) && !j.held {
			v.scheduled, v.begin = true, j.eligible
		}
	}
	var assessments []*assessment
	for _, j := range components {
		if v.obstacle = a.obstacleOf(j); v.obstacle != "" {
			return v
		}
		key := a.keyOf(j)
		if a.assessed[key] == nil {
			a.assessed[key] = a.assess(a.parseRequest(j.request), key.passed)
		}
		one := a.assessed[key]
		if len(one.options) == 0 {
			v.obstacle, v.scheduled = one.obstacle, v.scheduled || one.later
			return v
		}
		assessments, v.minutes = append(assessments, one), max(v.minutes, one.minutes)
	}
	options := assessments[0].options
	if len(assessments) > 1 {
		options = []option{combine(assessments)}
	}
	a.admitTasks(&v, components[0], options)
	return v
}

// obstacleOf returns what keeps a job from starting, whatever it asks for.
func (a *admission) obstacleOf(j job) string {
	switch meaning := meaningOf(j.reason); {
	case meaning.trust == blocks:
		return meaning.text
	case meaning.trust == blocksInPartition && (j.held || len(list(requestColumns(j.request)[colPartitions])) == 1):
		return meaning.text
	case j.held:
		return isHeld
	case strings.Contains(j.dependency, "(unfulfilled)"):
		return waitsForJob
	case j.eligible.After(a.now):
		return waitsForTime
	case meaning.text == arrayIsFull && a.throttles[j.array()] == nil && a.runningTasks[j.array()] > 0:
		return arrayIsFull // squeue shows no throttle for an array's last task
	}
	return ""
}

// combine returns the option of a heterogeneous job, whose components start together.
func combine(components []*assessment) (all option) {
	all.hopeless = true
	for _, c := range components {
		o := c.options[0]
		all.needs, all.remark = append(all.needs, o.needs...), cmp.Or(all.remark, o.remark)
		all.hopeless = all.hopeless && o.hopeless || all.remark != ""
		for _, c := range o.claims {
			if i := slices.IndexFunc(all.claims, func(other claim) bool { return other.budget == c.budget }); i >= 0 {
				all.claims[i].amount += c.amount
			} else {
				all.claims = append(all.claims, c)
			}
		}
	}
	return all
}

// admitTasks gives the tasks of a job to its options in turn, as far as budgets allow.
func (a *admission) admitTasks(v *verdict, j job, options []option) {
	left, _ := j.tasks()
	for _, o := range options {
		if len(o.needs) > jobqueue.ComponentsMax {
			v.obstacle = "it has too many components for autoscaling"
			continue
		}
		claims := o.claims
		if throttle := a.throttles[j.array()]; throttle != nil {
			claims = append(slices.Clone(claims), claim{throttle, 1})
		}
		count := left
		for _, c := range claims {
			if most := max(c.free, 0) / max(c.amount, 1); c.amount > 0 && most < count {
				count, v.obstacle = most, c.reason
			}
		}
		if count == 0 {
			continue
		}
		v.admitted = append(v.admitted, jobqueue.Jobs{Count: count, Need: jobqueue.Heterogeneous(o.needs)})
		if o.hopeless { // it gets no autoscaled worker, so it must not keep licenses from jobs that do
			v.hopeless, v.remark = true, o.remark
			return
		}
		for _, c := range claims {
			c.free -= count * c.amount
		}
		if left -= count; left == 0 {
			return
		}
	}
}
