package model

import (
	"iter"
	"maps"
	"slices"
	"time"

	"vcn/api"
	"vcn/internal/calendar"
)

// DeviceLines has a line of Units for each pool of devices. It is nil for most projects. Its methods return copies.
//
// Unlike a project's own line these are not stored. They are summed from the project's rows when a quota or a
// budget of devices is asked.
type DeviceLines map[string]calendar.Line

// with returns f of both lines, for each pool of other.
func (d DeviceLines) with(other DeviceLines, f func(*calendar.Line, calendar.Line) calendar.Line) DeviceLines {
	if len(other) == 0 {
		return d
	}
	out := DeviceLines{}
	maps.Copy(out, d)
	for _, pool := range other.Pools() {
		line := out[pool]
		out[pool] = f(&line, other[pool])
	}
	return out
}

func (d DeviceLines) Plus(o DeviceLines) DeviceLines { return d.with(o, (*calendar.Line).Plus) }

func (d DeviceLines) Minus(o DeviceLines) DeviceLines { return d.with(o, (*calendar.Line).Minus) }

func (d DeviceLines) Pools() []string { return slices.Sorted(maps.Keys(d)) }

// deviceLinesOf returns the lines of devices that are held in [from, until).
func deviceLinesOf(devices api.Devices, from, until time.Time) (out DeviceLines) {
	for pool, n := range devices.All() {
		if out == nil {
			out = DeviceLines{}
		}
		out[pool] = calendar.Sum(&calendar.Booking{From: from, Until: until, Amounts: calendar.Amounts{calendar.Units: int64(n)}})
	}
	return out
}

// Of returns the share's line of a pool; with "" its own.
func (s Share) Of(pool string) calendar.Line {
	if pool == "" {
		return s.Line
	}
	return s.Devices[pool]
}

// ByEnd groups the extra workers among some nodes by their ends, the earliest first. No end is after last.
func ByEnd(nodes []Node, last time.Time) iter.Seq2[time.Time, []Node] {
	var extras []Node
	for i := range nodes {
		if n := &nodes[i]; n.Extra() {
			extras = slices.Grow(extras, len(nodes)-i) // once: nodes are large, and extra workers come last
			extras = append(extras, *n)
			extras[len(extras)-1].Until = Earliest(n.Until, last)
		}
	}
	slices.SortStableFunc(extras, func(a, b Node) int { return a.Until.Compare(b.Until) })
	return func(yield func(time.Time, []Node) bool) {
		for from, i := 0, 1; i <= len(extras); i++ {
			if i < len(extras) && extras[i].Until.Equal(extras[from].Until) {
				continue
			}
			if !yield(extras[from].Until, extras[from:i]) {
				return
			}
			from = i
		}
	}
}

// Share is what some rows hold of their project's quota. It counts what owners have asked for: the
// slot and its grace without lead time and turnaround, and memory without overhead. It names no host.
type Share struct {
	Line    calendar.Line
	Devices DeviceLines
	Longest time.Duration // of its slots
	Latest  time.Time     // the latest start of its slots
	Free    bool          // it costs no budget, because it is only held
}

// Plus returns the share of both together.
func (s Share) Plus(o Share) Share {
	s.Line, s.Devices = s.Line.Plus(o.Line), s.Devices.Plus(o.Devices)
	return s.withSlotsOf(o)
}

// Minus returns the difference of the lines, which may be negative.
func (s Share) Minus(o Share) Share {
	return Share{Line: s.Line.Minus(o.Line), Devices: s.Devices.Minus(o.Devices)}
}

// Empty reports whether the share never holds anything.
func (s Share) Empty() bool {
	return !slices.ContainsFunc(append(s.Devices.Pools(), ""), func(pool string) bool { return len(new(s.Of(pool)).Steps()) > 0 })
}

func (s Share) withSlotsOf(o Share) Share {
	s.Longest = max(s.Longest, o.Longest)
	if o.Latest.After(s.Latest) {
		s.Latest = o.Latest
	}
	return s
}

// Demand is one cluster in one slot, as a quota counts it.
type Demand struct {
	Size       calendar.Amounts // of all nodes and their disks
	Devices    api.Devices      // of all nodes
	Start, End time.Time
	Grace      time.Duration // its nodes run for so long after End
	// Its disks are also held from DisksFrom and until DisksUntil, where these are not zero.
	DisksFrom, DisksUntil time.Time
}

// SizeOf returns the Size of a Demand for some nodes.
func SizeOf(nodes []Node) (sum calendar.Amounts) {
	for i := range nodes {
		sum = sum.Plus(nodes[i].BookedSize().Guest()).Plus(nodes[i].DiskNeeds())
	}
	return sum
}

// Share returns what the demand holds.
func (d Demand) Share() Share {
	nodes := calendar.Booking{From: d.Start, Until: d.End.Add(d.Grace), Amounts: d.Size.Only(calendar.ByNode).Plus(ClusterNeeds())}
	return Share{Line: calendar.Sum(&nodes, d.Disks()), Devices: deviceLinesOf(d.Devices, nodes.From, nodes.Until), Longest: d.End.Sub(d.Start), Latest: d.Start}
}

// shareOf returns what workers hold beside their cluster, for a part of its slot.
func shareOf(workers []Node, from, until time.Time) Share {
	size := SizeOf(workers)
	return Share{Line: calendar.Sum(&calendar.Booking{From: from, Until: until, Amounts: size}), Devices: deviceLinesOf(DevicesOf(workers), from, until)}
}

func (d Demand) Disks() *calendar.Booking {
	b := &calendar.Booking{From: d.Start, Until: d.End.Add(d.Grace), Amounts: d.Size.Only(calendar.ByDisk)}
	if !d.DisksFrom.IsZero() {
		b.From = Earliest(b.From, d.DisksFrom)
	}
	if d.DisksUntil.After(b.Until) {
		b.Until = d.DisksUntil
	}
	return b
}

// Demand returns the reservation's slot and its nodes without extra workers, with the times in which its disks are parked.
func (r *Reservation) Demand() Demand {
	nodes := Fixed(r.Nodes)
	d := Demand{Size: SizeOf(nodes), Devices: DevicesOf(nodes), Start: r.Start, End: r.End, Grace: r.Grace}
	if Parks(r) {
		d.DisksUntil = r.End.Add(r.Grace + r.Spec.ParkFor())
	}
	if r.Reprieved() {
		d.DisksUntil = r.Reprieve.Until
	}
	if r.Kept || Resumed(r) {
		d.DisksFrom = r.ParkedAt
		if r.ParkedUntil.After(d.DisksUntil) {
			d.DisksUntil = r.ParkedUntil
		}
	}
	return d
}

func (r *Reservation) ProjectName() string { return r.Project }

func (h *Hold) ProjectName() string { return h.Project }

func (v *DataVolume) ProjectName() string { return v.Project }

// Share of a reservation whose nodes were told to stop has only the disks that are to be parked. So a cluster
// that is released makes room at once, however long its hosts take to clean up. Access to files has none.
func (r *Reservation) Share() Share {
	switch {
	case r.IsFileAccess():
	case r.State == api.StateBooked || r.Running() || r.InGrace():
		if r.HasExtras() {
			return r.Demand().Share().Plus(r.ExtraShare(r.Nodes))
		}
		return r.Demand().Share()
	case r.State == api.StateEnding && Parks(r):
		return Share{Line: calendar.Sum(r.Demand().Disks())}
	case r.State == api.StateParked:
		return Share{Line: calendar.Sum(Demand{Size: SizeOf(r.Nodes), Start: r.ParkedAt, End: r.ParkedUntil}.Disks())}
	}
	return Share{}
}

// ShareAtMost returns the share with all workers that autoscaling may add, for the whole slot.
func (r *Reservation) ShareAtMost() Share {
	if !r.Spec.Elastic() || r.State != api.StateBooked && !r.Running() {
		return r.Share()
	}
	var extras []Node
	for _, g := range r.Spec.Workers {
		extras = append(extras, slices.Repeat([]Node{WorkerOf(g, "", "")}, g.Most()-g.Count)...)
	}
	return r.Demand().Share().Plus(shareOf(extras, r.Start, r.End))
}

// Booked returns a part of the offer as a reservation that has only what a share counts.
func (o HeldOffer) Booked(p Promise) *Reservation {
	return &Reservation{State: api.StateBooked, Start: p.Start, End: p.End, Grace: p.Grace, Nodes: p.Nodes, Spec: o.Spec}
}

// Share of a hold is the most that any one of its offers needs, at each instant. A request for
// approval is beyond the limits, and takes nothing of them.
func (h *Hold) Share() (most Share) {
	if most.Free = true; h.Approval {
		return most
	}
	for _, o := range h.Offers {
		var one Share
		for _, p := range o.Parts {
			one = one.Plus(o.Booked(p).Share())
		}
		most.Line, most.Devices = most.Line.Highest(one.Line), most.Devices.with(one.Devices, (*calendar.Line).Highest)
		most = most.withSlotsOf(one)
	}
	return most
}

func (v *DataVolume) Share() Share {
	if !v.Named() || v.GivesWay() {
		return Share{}
	}
	until := v.Until
	if !v.Expires.IsZero() {
		until = until.Add(-Turnaround)
	}
	return Share{Line: calendar.Sum(&calendar.Booking{From: v.Created, Until: until, Amounts: DiskNeeds(v.SizeBytes)})}
}
