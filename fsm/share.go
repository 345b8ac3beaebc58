package fsm

import (
	"time"

	"vcn/api"
	"vcn/internal/calendar"
)

// Share is what some rows hold of their project's quota. It counts what owners have asked for: the
// slot and its grace without lead time and turnaround, and memory without overhead. It names no host.
type Share struct {
	Line    calendar.Line
	devices deviceLines
	Longest time.Duration // of its slots
	Latest  time.Time     // the latest start of its slots
	Free    bool          // it costs no budget, because it is only held
}

// Plus returns the share of both together.
func (s Share) Plus(o Share) Share {
	s.Line, s.devices = s.Line.Plus(o.Line), s.devices.plus(o.devices)
	return s.withSlotsOf(o)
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
	Size       Amounts     // of all nodes and their disks
	Devices    api.Devices // of all nodes
	Start, End time.Time
	Grace      time.Duration // its nodes run for so long after End
	// Its disks are also held from DisksFrom and until DisksUntil, where these are not zero.
	DisksFrom, DisksUntil time.Time
}

// SizeOf returns the Size of a Demand for some nodes.
func SizeOf(nodes []Node) (sum Amounts) {
	for i := range nodes {
		sum = sum.Plus(nodes[i].Guest()).Plus(nodes[i].DiskNeeds())
	}
	return sum
}

// Share returns what the demand holds.
func (d Demand) Share() Share {
	nodes := Booking{From: d.Start, Until: d.End.Add(d.Grace), Amounts: d.Size.Only(calendar.ByNode).Plus(clusterNeeds())}
	return Share{Line: calendar.Sum(&nodes, d.disks()), devices: deviceLinesOf(d.Devices, nodes.From, nodes.Until), Longest: d.End.Sub(d.Start), Latest: d.Start}
}

// shareOf returns what workers hold beside their cluster, for a part of its slot.
func shareOf(workers []Node, from, until time.Time) Share {
	size := SizeOf(workers)
	return Share{Line: calendar.Sum(&Booking{From: from, Until: until, Amounts: size}), devices: deviceLinesOf(DevicesOf(workers), from, until)}
}

func (d Demand) disks() *Booking {
	b := &Booking{From: d.Start, Until: d.End.Add(d.Grace), Amounts: d.Size.Only(calendar.ByDisk)}
	if !d.DisksFrom.IsZero() {
		b.From = earliest(b.From, d.DisksFrom)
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
	if parks(r) {
		d.DisksUntil = r.End.Add(r.Grace + r.Spec.ParkFor())
	}
	if r.Kept || resumed(r) {
		d.DisksFrom = r.ParkedAt
		if r.ParkedUntil.After(d.DisksUntil) {
			d.DisksUntil = r.ParkedUntil
		}
	}
	return d
}

// sharer is a row that holds something of a project's quota.
type sharer interface {
	projectName() string
	share() Share
}

func (r *Reservation) projectName() string { return r.Project }
func (h *Hold) projectName() string        { return h.Project }
func (v *DataVolume) projectName() string  { return v.Project }

// share of a reservation whose nodes were told to stop has only the disks that are to be parked. So a cluster
// that is released makes room at once, however long its hosts take to clean up.
func (r *Reservation) share() Share {
	switch {
	case r.State == api.StateBooked || r.Running() || r.inGrace():
		if r.HasExtras() {
			return r.Demand().Share().Plus(r.ExtraShare(r.Nodes))
		}
		return r.Demand().Share()
	case r.State == api.StateEnding && parks(r):
		return Share{Line: calendar.Sum(r.Demand().disks())}
	case r.State == api.StateParked:
		return Share{Line: calendar.Sum(Demand{Size: SizeOf(r.Nodes), Start: r.ParkedAt, End: r.ParkedUntil}.disks())}
	}
	return Share{}
}

// share of a hold is the most that any one of its offers needs, at each instant. A request for
// approval is beyond the limits, and takes nothing of them.
func (h *Hold) share() (most Share) {
	if most.Free = true; h.Approval {
		return most
	}
	for _, o := range h.Offers {
		var one Share
		for _, p := range o.Parts {
			r := Reservation{State: api.StateBooked, Start: p.Start, End: p.End, Grace: p.Grace, Nodes: p.Nodes, Spec: o.Spec}
			one = one.Plus(r.share())
		}
		most.Line, most.devices = most.Line.Highest(one.Line), most.devices.with(one.devices, (*calendar.Line).Highest)
		most = most.withSlotsOf(one)
	}
	return most
}

func (v *DataVolume) share() Share {
	if !v.Named() {
		return Share{}
	}
	until := v.Until
	if !v.Expires.IsZero() {
		until = until.Add(-Turnaround)
	}
	return Share{Line: calendar.Sum(&Booking{From: v.Created, Until: until, Amounts: DiskNeeds(v.SizeBytes)})}
}

// ShareOf returns what the reservation or the hold with this id holds of its project's quota.
func (v *View) ShareOf(id string) Share {
	if r, ok := first[Reservation](v.reader, tabReservations, "id", key(id)); ok {
		return r.share()
	}
	if h, ok := first[Hold](v.reader, tabHolds, "id", key(id)); ok {
		return h.share()
	}
	return Share{}
}

// sumShares returns the lines of all that a project holds, from its rows.
func (r reader) sumShares(project string) Share {
	return r.sumRows(project, func(sharer) bool { return true })
}

// sumRows does the same for some of its rows.
func (r reader) sumRows(project string, counts func(sharer) bool) Share {
	var bookings []*Booking
	var devices deviceLines
	add := func(row sharer) {
		if !counts(row) {
			return
		}
		s := row.share()
		devices = devices.plus(s.devices)
		for _, b := range s.Line.Bookings("", "") {
			bookings = append(bookings, &b)
		}
	}
	for row := range scan[Reservation](r, tabReservations, "name", key(project)) {
		add(row)
	}
	for row := range scan[Hold](r, tabHolds, "name", key(project)) {
		add(row)
	}
	for row := range scan[DataVolume](r, tabDataVolumes, "name", key(project)) {
		add(row)
	}
	return Share{Line: calendar.Sum(bookings...), devices: devices}
}
