package placement

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"sync"
	"time"

	"vcn/internal/calendar"
)

// Limits of one call of Earliest, beside walking the calendar once.
const (
	ProbesMax    = 20_000    // starts that are planned in vain
	ProbeWorkMax = 2_000_000 // such starts times the sum of hosts and nodes
)

func (e *Undecided) Error() string {
	return fmt.Sprintf("undecided: no start before %s among %d planned; ask again from there", e.Before.Format(time.RFC3339), e.Probes)
}

func (e *Undecided) Unwrap() error { return e.NoFit }

// firstFree is Earliest, for which a pause is a booking like others.
func (inv *Inventory) firstFree(r Request, last time.Time) (time.Time, Plan, error) {
	if err := r.check(); err != nil {
		return time.Time{}, Plan{}, fmt.Errorf("earliest: %w", err)
	}
	if last.Before(r.From) {
		return time.Time{}, Plan{}, fmt.Errorf("earliest: %w: last start %s is before from %s", ErrInvalid, last, r.From)
	}
	if inv = inv.from(r.From); inv.later != nil && !last.Before(inv.returnAt) {
		return inv.earliestAroundReturn(r, last)
	}
	return inv.earliest(r, last)
}

func (inv *Inventory) earliest(r Request, last time.Time) (time.Time, Plan, error) {
	s := newSweep(inv, &r, last)
	var first *attempt
	if r.Stay || !s.conds.lost && s.conds.met(s.sums) { // otherwise it cannot fit
		if first = inv.place(&r, r.Brief); first.complete() {
			return r.From, first.plan(), nil
		}
	}
	found, before := s.run()
	if found != nil {
		return found.r.From, found.plan(), nil
	}
	no := &NoFit{}
	if !r.Brief {
		if first == nil {
			first = inv.place(&r, false)
		}
		no = first.noFit()
	}
	if before != 0 {
		return time.Time{}, Plan{}, &Undecided{Before: s.time(before), Probes: s.probes, NoFit: no}
	}
	return time.Time{}, Plan{}, no
}

// sweep moves the slot along the calendar, chunk by chunk, and keeps the sums of all conditions. It
// plans only the starts at which they suffice.
type sweep struct {
	walker
	buffer  *buffer
	r       *Request
	ends    bool    // every end of a booking is worth a try, not only those that raise a sum
	at      int64   // every start up to it is ruled out
	last    int64   // after it nothing changes, or no start is allowed
	cursors []int32 // by host: index of the step at the begin of the chunk
	next    []int32 // the same for the next chunk
	scarce  int     // the condition that is farthest from being met; -1 if all are met
	probes  int
	probed  *attempt // the one that fits
}

func newSweep(inv *Inventory, r *Request, last time.Time) *sweep {
	s := &sweep{r: r, at: calendar.Instant(r.From), cursors: make([]int32, len(inv.hosts)), next: make([]int32, len(inv.hosts))}
	// Storage that is kept after the slot is in no condition. So each end is tried then.
	s.inv, s.conds, s.ends = inv, inv.conditions(r), !inv.plain(r) || r.KeepStorage > 0
	s.length = calendar.Instant(r.Until) - s.at
	if r.Brief {
		buffer := scratches.Get().(*scratch)
		s.sums = s.conds.sums(inv, inv.roomsIn(&buffer.rooms, r))
		scratches.Put(buffer)
	} else {
		s.sums = s.conds.sums(inv, inv.rooms(r)) // place needs the rooms, too
	}
	s.rank()
	yearEnd := time.Date(calendar.YearMax, 12, 31, 0, 0, 0, 0, time.UTC).UnixNano()
	until := min(calendar.Instant(last), yearEnd-s.length)
	s.last = math.MinInt64
	for h := range inv.hosts {
		line := &inv.lines[h]
		s.cursors[h] = int32(line.Find(s.at))
		if len(s.conds.byGroup[s.conds.group(inv, h)]) > 0 {
			s.last = max(s.last, min(line.Last(), until))
		}
	}
	return s
}

func (s *sweep) time(at int64) time.Time { return time.Unix(0, at).In(s.r.From.Location()) }

// chunkChanges is about the number of changes that are held at once, 16 bytes each. One length of
// the slot may have more.
const chunkChanges = 1 << 18

// buffers keeps the memory of chunks between calls.
var buffers = sync.Pool{New: func() any { return &buffer{} }}

type buffer struct {
	out, sorted []change
	buckets     buckets
}

// run returns the first attempt that fits. Without one, before is 0 if all starts are ruled out;
// otherwise it is the first instant that is not.
func (s *sweep) run() (found *attempt, before int64) {
	if s.last <= s.at || s.conds.hopeless(s.inv) {
		return nil, 0
	}
	s.buffer = buffers.Get().(*buffer)
	s.out = s.buffer.out
	defer func() {
		s.buffer.out = s.out
		buffers.Put(s.buffer)
	}()
	small := max(s.length, (s.last-s.at)/64, int64(time.Minute))
	chunk := small
	for s.at < s.last {
		until := s.last
		if chunk < s.last-s.at {
			until = s.at + chunk
		}
		if before := s.short(until); before < until {
			// The scarce condition may be met from before on: all conditions are looked at for a
			// little way.
			if before > s.at {
				s.at, chunk = before, small
				until = before + min(chunk, until-before)
			}
			s.follow(s.cursors, s.at, until)
			s.walkAll(until)
			if before, done := s.sift(until); done {
				return s.probed, before
			}
			s.rank()
		}
		s.at = until
		s.cursors, s.next = s.next, s.cursors
		if len(s.out) < chunkChanges/2 {
			chunk *= 2
		}
	}
	return nil, 0
}

// rank finds the condition that is farthest from being met.
func (s *sweep) rank() {
	s.scarce = -1
	least := 1.0
	for i := range s.conds.list {
		if met := float64(s.sums[i]) / float64(s.conds.list[i].want); met < least {
			s.scarce, least = i, met
		}
	}
}

// short returns an instant up to which the scarce condition alone rules out every start; until, if
// it rules out all. Mostly it does, so that the other conditions need no look.
func (s *sweep) short(until int64) int64 {
	if s.scarce < 0 {
		return s.at
	}
	s.activate(func(i int) bool { return i == s.scarce })
	s.walkAll(until)
	b := s.bucket(until)
	first := slices.Index(s.reach(b), true)
	if first < 0 {
		return until
	}
	return s.at + int64(first)<<b.shift
}

func (s *sweep) walkAll(until int64) {
	s.out = s.out[:0]
	for h := range s.inv.hosts {
		s.next[h] = int32(s.walk(h, int(s.cursors[h]), s.at, until))
	}
}

// buckets cut a chunk into equal times. A bucket is passed over if a sum stays short in it whatever
// the order of its changes. Only the changes of the others need to be sorted.
type buckets struct {
	from    int64
	shift   uint
	conds   int
	net, up []int64 // by bucket and condition: the sum of all changes, and of the rises alone
	size    []int32 // number of changes, by bucket
}

func (b *buckets) of(at int64) int { return int(uint64(at-b.from-1) >> b.shift) }

func (s *sweep) bucket(until int64) *buckets {
	b := &s.buffer.buckets
	b.from, b.shift, b.conds = s.at, 0, len(s.conds.list)
	for want := min(len(s.out)/16+64, 8192); (until-s.at)>>b.shift > int64(want); {
		b.shift++
	}
	n := b.of(until) + 1
	b.net, b.up, b.size = zeroed(b.net, n*b.conds), zeroed(b.up, n*b.conds), zeroed(b.size, n)
	for i := range s.out {
		c := &s.out[i]
		k := b.of(c.at)
		b.size[k]++
		b.net[k*b.conds+int(c.cond)] += int64(c.delta)
		b.up[k*b.conds+int(c.cond)] += int64(max(c.delta, 0))
	}
	return b
}

// reach returns for each bucket whether all sums may suffice in it.
func (s *sweep) reach(b *buckets) []bool {
	reach, sums := make([]bool, len(b.size)), slices.Clone(s.sums)
	for k := range b.size {
		reach[k] = true
		for i := range sums {
			reach[k] = reach[k] && sums[i]+b.up[k*b.conds+i] >= s.conds.list[i].want
			sums[i] += b.net[k*b.conds+i]
		}
	}
	return reach
}

// sift goes through the changes up to until. done is true if it found an attempt that fits, or gave
// up: then before is the first instant that is not ruled out.
func (s *sweep) sift(until int64) (before int64, done bool) {
	b := s.bucket(until)
	reach := s.reach(b)
	if s.ends && slices.Contains(reach, true) {
		n := len(s.out)
		s.marks(s.at, until, func(at int64) bool { return reach[b.of(at)] })
		for _, c := range s.out[n:] {
			b.size[b.of(c.at)]++
		}
	}
	start := make([]int32, len(b.size)) // by bucket: where its changes begin in sorted; -1 if it is passed over
	total := int32(0)
	for k, is := range reach {
		start[k] = -1
		if is {
			start[k] = total
			total += b.size[k]
		}
	}
	sorted := sized(s.buffer.sorted, int(total))
	s.buffer.sorted = sorted
	fill := slices.Clone(start)
	for _, c := range s.out {
		if k := b.of(c.at); fill[k] >= 0 {
			sorted[fill[k]] = c
			fill[k]++
		}
	}
	for k, from := range start {
		if from >= 0 {
			if before, done := s.instants(sorted[from : from+b.size[k]]); done {
				return before, true
			}
			continue
		}
		for i := range s.sums {
			s.sums[i] += b.net[k*b.conds+i]
		}
	}
	return 0, false
}

// instants goes through the changes of one bucket in order of time, and plans where all sums
// suffice.
func (s *sweep) instants(cs []change) (before int64, done bool) {
	slices.SortFunc(cs, func(x, y change) int { return cmp.Compare(x.at, y.at) })
	for i := 0; i < len(cs); {
		at, candidate := cs[i].at, false
		for ; i < len(cs) && cs[i].at == at; i++ {
			if cs[i].cond < 0 {
				candidate = true
				continue
			}
			s.sums[cs[i].cond] += int64(cs[i].delta)
			candidate = candidate || cs[i].delta > 0
		}
		if !candidate || !s.conds.met(s.sums) {
			continue
		}
		if s.probes >= ProbesMax || s.probes*(len(s.inv.hosts)+len(s.r.Nodes)) >= ProbeWorkMax {
			return at, true
		}
		s.probes++
		q := *s.r
		q.From = s.time(at)
		q.Until = q.From.Add(time.Duration(s.length))
		if a := s.inv.place(&q, true); a.complete() {
			s.probed = a
			return 0, true
		}
	}
	return 0, false
}
