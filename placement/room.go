package placement

import (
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

func (a *Average) add(part float64, b calendar.Amounts) {
	for r := range a {
		a[r] += part * float64(b[r])
	}
}

// RoomOver returns what the usable hosts that pick accepts have free in each of n equal parts of
// [from, until). The sums of Least are free on the same hosts for the whole part, so they are what a
// cluster could have that long. An overbooked host counts as full. It takes time in proportion to
// the bookings, and sorts nothing.
func (inv *Inventory) RoomOver(from, until time.Time, n int, pick func(Host) bool) []Room {
	start, end := calendar.Instant(from), calendar.Instant(until)
	out := make([]Room, n)
	for h := range inv.hosts {
		if inv.roles[h] == 0 || !pick(inv.hosts[h]) {
			continue
		}
		line, i := inv.lines[h].Steps(), inv.lines[h].Find(start)
		for part := range out {
			lo, hi := start+(end-start)/int64(n)*int64(part), start+(end-start)/int64(n)*int64(part+1)
			for i+1 < len(line) && line[i+1].At <= lo {
				i++
			}
			least := inv.freeAt(h, i)
			if i+1 == len(line) || line[i+1].At >= hi { // nothing changes meanwhile
				out[part].Mean.add(1, least)
			} else {
				least, i = inv.leastWithin(h, i, lo, hi, &out[part].Mean)
			}
			out[part].Least.Add(&least)
		}
	}
	return out
}

// leastWithin returns the least that a host has free in [lo, hi), of which step i is the first, and
// the index of the last step. It adds the average to mean.
func (inv *Inventory) leastWithin(h, i int, lo, hi int64, mean *Average) (calendar.Amounts, int) {
	line, least := inv.lines[h].Steps(), inv.freeAt(h, i)
	for at := lo; ; i++ {
		next := hi
		if i+1 < len(line) {
			next = min(hi, line[i+1].At)
		}
		free := inv.freeAt(h, i)
		mean.add(float64(next-at)/float64(hi-lo), free)
		least = least.Min(free)
		if at = next; at == hi {
			return least, i
		}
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
