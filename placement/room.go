package placement

import (
	"math"
	"time"

	"vcn/internal/calendar"
)

// Room is what hosts have free during a part of some time: Least at each instant of it, Mean on
// average.
type Room struct {
	Least calendar.Amounts
	Mean  Average
}

// Average is an average amount of each resource.
type Average [calendar.Resources]float64

func (a *Average) add(part float64, b *calendar.Amounts) {
	for r := range a {
		a[r] += part * float64(b[r])
	}
}

// RoomOver returns what the usable hosts that pick accepts have free in each of n equal parts of
// [from, until). The sums of Least are free on the same hosts for the whole part, so they are what a
// cluster could have that long. An overbooked host counts as full. It takes time in proportion to
// the bookings, and sorts nothing.
func (inv *Inventory) RoomOver(from, until time.Time, n int, pick func(Host) bool) []Room {
	start := calendar.Instant(from)
	sum := roomSum{start: start, length: (calendar.Instant(until) - start) / int64(n), rooms: make([]Room, n), steady: make([]calendar.Amounts, n+1)}
	for h := range inv.hosts {
		if inv.roles[h] != 0 && pick(inv.hosts[h]) {
			sum.addHost(&inv.caps[h], inv.lines[h].Steps(), inv.lines[h].Find(start))
		}
	}
	var steady calendar.Amounts
	for part := range sum.rooms {
		steady.Add(&sum.steady[part])
		sum.rooms[part].Least.Add(&steady)
		sum.rooms[part].Mean.add(1, &steady)
	}
	return sum.rooms
}

// roomSum adds up what hosts have free in parts of equal length.
type roomSum struct {
	start, length int64
	// rooms counts a host in the parts in which its bookings change.
	rooms []Room
	// steady counts it in the others. Each entry is the difference to the part before, so that many parts without a
	// change cost no more than one.
	steady []calendar.Amounts
}

// addHost counts a host whose line has step i at the start.
func (s *roomSum) addHost(capacity *calendar.Amounts, line []calendar.Step, i int) {
	var free calendar.Amounts
	var until int64 // the end of step i
	enterStep := func() {
		free, until = *capacity, math.MaxInt64
		if i >= 0 {
			for r := range free {
				free[r] = max(free[r]-line[i].Amounts[r], 0)
			}
		}
		if i+1 < len(line) {
			until = line[i+1].At
		}
	}
	enterStep()
	for part := 0; part < len(s.rooms); {
		at := s.start + s.length*int64(part)
		end := at + s.length
		for until <= at {
			i++
			enterStep()
		}
		if until >= end {
			s.steady[part].Add(&free)
			if until >= s.start+s.length*int64(len(s.rooms)) {
				return
			}
			part = int((until - s.start) / s.length)
			s.steady[part].Sub(&free)
			continue
		}
		room, least := &s.rooms[part], free
		for until < end {
			room.Mean.add(float64(until-at)/float64(s.length), &free)
			at = until
			i++
			enterStep()
			least.Lower(&free)
		}
		room.Mean.add(float64(end-at)/float64(s.length), &free)
		room.Least.Add(&least)
		part++
	}
}

// freeAt returns what a host has free during a step. Step -1 is the time before the first step.
func (inv *Inventory) freeAt(h, step int) calendar.Amounts {
	free := inv.caps[h]
	if step >= 0 {
		free.Sub(&inv.lines[h].Steps()[step].Amounts)
	}
	return free.Max(calendar.Amounts{})
}

// Usable reports whether something new may go to a host.
func (inv *Inventory) Usable(host string) bool {
	i, ok := inv.index[host]
	return ok && inv.roles[i] != 0
}
