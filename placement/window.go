package placement

import (
	"math"

	"vcn/internal/calendar"
)

// change says how the sum of one condition changes when the slot's start reaches an instant.
type change struct {
	at    int64
	delta int32
	cond  int32 // -1: a booking ends or begins, and no sum changes
}

// queue is a monotone queue over a sliding window of steps. The smallest value in the window is at
// its head. A value is dropped when it leaves the window, or when another one comes that is not
// larger and stays longer.
type queue struct {
	list []queued
	head int
}

type queued struct {
	value, leaves int64
}

func (q *queue) push(value, leaves int64) {
	last := len(q.list)
	for last > q.head && q.list[last-1].value >= value {
		last--
	}
	q.list = append(q.list[:last], queued{value, leaves})
}

// walker finds how the sums of conditions change while a slot of fixed length moves on in time.
type walker struct {
	inv    *Inventory
	conds  *conditions
	length int64

	active [groups][]int // conditions that are followed
	sums   []int64       // by condition; of one that is not followed, what it wants
	queue  queue
	out    []change
}

// follow chooses the conditions that are worth following. It leaves out those that are met for
// every start in (after, until].
func (w *walker) follow(cursors []int32, after, until int64) {
	low := w.sums
	clear(low)
	for h := range w.inv.hosts {
		if of := w.conds.byGroup[w.conds.group(w.inv, h)]; len(of) > 0 {
			free := w.inv.caps[h]
			w.inv.lines[h].SubPeak(&free, int(cursors[h]), until+w.length)
			for _, i := range of {
				low[i] += w.conds.part(i, h, &free)
			}
		}
	}
	w.activate(func(i int) bool { return low[i] < w.conds.list[i].want })
}

// activate follows the conditions for which which is true.
func (w *walker) activate(which func(i int) bool) {
	for g := range w.active {
		w.active[g] = w.active[g][:0]
		for _, i := range w.conds.byGroup[g] {
			if which(i) {
				w.active[g] = append(w.active[g], i)
			}
		}
	}
	for i := range w.sums {
		if which(i) {
			w.sums[i] = 0 // walk sums it up
		} else {
			w.sums[i] = w.conds.list[i].want
		}
	}
}

// about returns the uses of the resources on which conditions of the group's hosts may depend.
func (g group) about() calendar.Use {
	if role(g)&roleCompute != 0 {
		return g.offers() | calendar.ByTraffic | calendar.ByDisk // workers may have local disks
	}
	return g.offers() | calendar.ByTraffic
}

// offers returns the uses of the resources that the group's hosts have for everybody.
func (g group) offers() (use calendar.Use) {
	if role(g)&(roleGateway|roleCompute) != 0 {
		use |= calendar.ByNode
	}
	if role(g)&roleStorage != 0 {
		use |= calendar.ByDisk
	}
	if g&groupPool != 0 || role(g)&roleStock != 0 {
		use |= calendar.Units.Info().Use
	}
	return use
}

// walk appends the changes of one host for starts in (after, until], and adds the host's parts at
// after to the sums. cursor is the index of a step that is not after that time, -1 without one.
// walk returns such an index for until.
func (w *walker) walk(host, cursor int, after, until int64) int {
	active := w.active[w.conds.group(w.inv, host)]
	if len(active) == 0 {
		return cursor
	}
	line := &w.inv.lines[host]
	steps := line.Steps()
	for cursor+1 < len(steps) && steps[cursor+1].At <= after {
		cursor++
	}
	for _, i := range active {
		w.slide(i, host, cursor, after, until)
	}
	return line.Find(until)
}

// slide does the same for one condition. The host's part for a slot is the smallest of its parts
// during each step of the slot, because a part never grows when more is booked. So one number for
// each step is enough. A step enters the window once, 1 ns after the start at which the slot ends
// where the step begins. It leaves the window once, when the start reaches the next step.
func (w *walker) slide(cond, host, cursor int, after, until int64) {
	steps, capacity := w.inv.lines[host].Steps(), &w.inv.caps[host]
	q := &w.queue
	q.list, q.head = q.list[:0], 0
	leaves := func(i int) int64 {
		if i+1 < len(steps) {
			return steps[i+1].At
		}
		return math.MaxInt64
	}
	var most calendar.Amounts
	w.conds.heldMax(&most, cond, capacity)
	part := func(i int) int64 {
		if !most.Covers(&steps[i].Amounts) { // the usual case where a request has to wait
			return 0
		}
		free := *capacity
		free.Sub(&steps[i].Amounts)
		return w.conds.part(cond, host, &free)
	}
	if cursor < 0 { // nothing is booked before the first step
		q.push(w.conds.part(cond, host, capacity), leaves(-1))
	}
	right := max(cursor, 0)
	for ; right < len(steps) && steps[right].At < after+w.length; right++ {
		q.push(part(right), leaves(right))
	}
	now := q.list[q.head].value
	w.sums[cond] += now
	for {
		if now == 0 { // steps that leave no room follow one another: go on to the last of them
			last, leave := -1, q.list[q.head].leaves
			for i := right; i < len(steps) && leave <= until && steps[i].At-w.length < leave; i++ {
				if !most.Covers(&steps[i].Amounts) {
					last, leave = i, leaves(i)
				}
			}
			if leave > until {
				return
			}
			if last >= 0 {
				q.list, q.head = append(q.list[:0], queued{0, leave}), 0
				right = last + 1
			}
		}
		at := q.list[q.head].leaves
		if right < len(steps) {
			if in := steps[right].At - w.length + 1; in <= at {
				at = in
			}
		}
		if at > until || at == math.MaxInt64 {
			return
		}
		if right < len(steps) && steps[right].At-w.length+1 == at {
			q.push(part(right), leaves(right))
			right++
		}
		for q.list[q.head].leaves <= at {
			q.head++
		}
		if v := q.list[q.head].value; v != now {
			w.out = append(w.out, change{at, int32(v - now), int32(cond)})
			now = v
		}
	}
}

// marks appends the instants in (after, until] at which a booking ends on a host that has
// conditions, if wanted is true of them. They are changes of no condition.
func (w *walker) marks(after, until int64, wanted func(at int64) bool) {
	for h := range w.inv.hosts {
		group := w.conds.group(w.inv, h)
		if len(w.conds.byGroup[group]) == 0 {
			continue
		}
		steps, about := w.inv.lines[h].Steps(), group.about()
		for i := w.inv.lines[h].Find(after) + 1; i < len(steps) && steps[i].At <= until; i++ {
			if wanted(steps[i].At) && falls(steps, i, about) {
				w.out = append(w.out, change{at: steps[i].At, cond: -1})
			}
		}
	}
}

// falls reports whether less of a resource is booked from step i on than just before.
func falls(steps []Step, i int, about calendar.Use) bool {
	return i > 0 && exceeds(&steps[i-1].Amounts, &steps[i].Amounts, about)
}

// exceeds reports whether a is more than b of a resource that has one of some uses.
func exceeds(a, b *calendar.Amounts, use calendar.Use) bool {
	for r := range calendar.Resources {
		if a[r] > b[r] && r.Info().Use&use != 0 {
			return true
		}
	}
	return false
}
