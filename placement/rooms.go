package placement

import (
	"sync"

	"vcn/internal/calendar"
)

// room is what one host has free during the request's slot.
type room struct {
	free    calendar.Amounts
	workers int // number of workers of this request on it
	// retained is the sum of the RetainedBytes, and copied the largest CopiedBytes, of this request's volumes on it.
	retained, copied int64
}

// lodging keeps the rooms of one slot. A caller that is refused often asks for the same slot again,
// with fewer nodes or other shapes. A lodging never changes.
type lodging struct {
	slot   slot
	rooms  []room
	before *lodging // of the slot that was asked for before
}

// slot is everything that rooms depend on beside the bookings.
type slot struct {
	from, until, kept int64
	stay              bool
}

func slotOf(r *Request) slot {
	return slot{calendar.Instant(r.From), calendar.Instant(r.Until), calendar.Instant(r.StorageUntil()), r.Stay}
}

// rooms returns the room of every usable host. The result is kept until two other slots are asked
// for, and must not be changed.
func (inv *Inventory) rooms(r *Request) []room {
	at := slotOf(r)
	last := inv.last.Load()
	for l := last; l != nil; l = l.before {
		if l.slot == at {
			return l.rooms
		}
	}
	l := &lodging{slot: at, rooms: make([]room, len(inv.hosts))}
	inv.measure(at, l.rooms)
	if last != nil {
		l.before = &lodging{slot: last.slot, rooms: last.rooms}
	}
	inv.last.Store(l)
	return l.rooms
}

// roomsIn returns the same in a buffer, which grows as it must. It leaves the kept ones as they
// are.
func (inv *Inventory) roomsIn(buffer *[]room, r *Request) []room {
	*buffer = sized(*buffer, len(inv.hosts))
	inv.measure(slotOf(r), *buffer)
	return *buffer
}

func (inv *Inventory) measure(at slot, rooms []room) {
	clear(rooms)
	for i := range rooms {
		if inv.roles[i] == 0 && !at.stay {
			continue
		}
		line := &inv.lines[i]
		rooms[i].free = inv.caps[i]
		line.SubPeak(&rooms[i].free, line.Find(at.from), at.until)
		if at.kept > at.until {
			later := inv.free(i, at.until, at.kept)
			for r := range calendar.Resources {
				if r.Info().Use == calendar.ByDisk {
					rooms[i].free[r] = min(rooms[i].free[r], later[r])
				}
			}
		}
	}
}

// scratch is memory that is used again. Without it, a plan for thousands of hosts would leave a
// megabyte behind.
type scratch struct {
	rooms  []room
	keys   hostHeap
	sorted hostHeap
	names  map[string]struct{}
}

var scratches = sync.Pool{New: func() any { return &scratch{names: map[string]struct{}{}} }}

// release gives an attempt's scratch back. Its plan and its shortages stay.
func (a *attempt) release() {
	scratches.Put(a.scratch)
	a.scratch, a.rooms = nil, nil
}

// sized returns s with n elements, of any contents.
func sized[T any](s []T, n int) []T {
	if cap(s) < n {
		return make([]T, n)
	}
	return s[:n]
}

// zeroed returns s with n elements that are zero.
func zeroed[T any](s []T, n int) []T {
	s = sized(s, n)
	clear(s)
	return s
}
