package placement

import (
	"cmp"
	"math"
	"slices"
	"time"

	"vcn/internal/calendar"
)

// Extend returns how far bookings can be prolonged on their hosts: the latest instant, at most to,
// until which all of them could last. The inventory must contain the bookings. blocks says what
// stands in the way at that instant, by host and resource; there are none if until is to. Only
// resources that the bookings hold count. A host may be unusable, because nothing new goes there.
// On a host that is not known a booking cannot be prolonged.
func (inv *Inventory) Extend(held []Booking, to time.Time) (until time.Time, blocks []Block) {
	limit := min(calendar.Instant(to), math.MaxInt64-1) // so that there is an instant after it
	byHost := map[string][]Booking{}
	for _, b := range held {
		if calendar.Instant(b.From) < calendar.Instant(b.Until) && !b.Held().IsZero() {
			byHost[b.Host] = append(byHost[b.Host], b)
		}
	}
	ids := make([]string, 0, len(byHost))
	for id := range byHost {
		ids = append(ids, id)
	}
	slices.Sort(ids)
	first := limit
	for _, id := range ids {
		at, short := inv.extendOn(id, byHost[id], first)
		if len(short) == 0 {
			continue
		}
		if at < first {
			first, blocks = at, nil
		}
		for _, s := range short {
			s.At = time.Unix(0, at).In(to.Location())
			blocks = append(blocks, s)
		}
	}
	if first == limit {
		return to, nil
	}
	return time.Unix(0, first).In(to.Location()), blocks
}

// extendOn returns the first instant, at most limit, at which a host cannot carry its bookings
// prolonged, and the blocks of that instant. There are none if the host can carry them until limit.
// At limit itself the slot is over: a block there matters only beside another host's block at the
// same instant.
func (inv *Inventory) extendOn(id string, held []Booking, limit int64) (int64, []Block) {
	slices.SortFunc(held, func(a, b Booking) int { return cmp.Compare(calendar.Instant(a.Until), calendar.Instant(b.Until)) })
	h, known := inv.index[id]
	if !known {
		if at := calendar.Instant(held[0].Until); at <= limit {
			return at, []Block{{Host: id, Resource: HostUnusable}}
		}
		return 0, nil
	}
	line := &inv.lines[h]
	steps := line.Steps()
	var more calendar.Amounts // held by bookings that have ended by now, and are to last on
	i := line.Find(calendar.Instant(held[0].Until))
	for at := calendar.Instant(held[0].Until); at <= limit; {
		for len(held) > 0 && calendar.Instant(held[0].Until) <= at {
			more, held = more.Plus(held[0].Held()), held[1:]
		}
		free := inv.caps[h]
		if i >= 0 {
			free = free.Minus(steps[i].Amounts)
		}
		if !calendar.Fits(more, free) {
			return at, inv.blocksOf(h, calendar.Lack(more, free))
		}
		// The next instant at which anything changes.
		next := limit + 1
		if len(held) > 0 {
			next = min(next, calendar.Instant(held[0].Until))
		}
		if i+1 < len(steps) && steps[i+1].At <= next {
			next = steps[i+1].At
			i++
		}
		at = next
	}
	return 0, nil
}

func (inv *Inventory) blocksOf(host int, lack calendar.Amounts) []Block {
	var out []Block
	for x := range calendar.Resources {
		if n := lack[x]; n > 0 {
			out = append(out, Block{Host: inv.hosts[host].ID, Resource: inv.info(host, x), Short: n})
		}
	}
	return out
}

// FreeOver returns what all usable hosts together have free in [from, until): the sum of their
// offers. The first step is at from. An overbooked host counts as full.
func (inv *Inventory) FreeOver(from, until time.Time) []FreeStep {
	type event struct {
		at int64
		calendar.Amounts
	}
	start, end := calendar.Instant(from), calendar.Instant(until)
	if start >= end {
		return nil
	}
	var events []event
	var now calendar.Amounts
	for h := range inv.hosts {
		roles := inv.roles[h]
		if roles&(roleCompute|roleStorage) == 0 {
			continue
		}
		steps, i := inv.lines[h].Steps(), inv.lines[h].Find(start)
		before := inv.offers(h, i)
		now = now.Plus(before)
		for i++; i < len(steps) && steps[i].At < end; i++ {
			if free := inv.offers(h, i); free != before {
				events = append(events, event{steps[i].At, free.Minus(before)})
				before = free
			}
		}
	}
	slices.SortFunc(events, func(a, b event) int { return cmp.Compare(a.at, b.at) })
	step := func(at int64) FreeStep {
		return FreeStep{From: time.Unix(0, at).In(from.Location()), Amounts: now}
	}
	out := []FreeStep{step(start)}
	out[0].From = from
	before := now
	for i, e := range events {
		now = now.Plus(e.Amounts)
		if (i+1 < len(events) && events[i+1].at == e.at) || now == before {
			continue
		}
		out, before = append(out, step(e.at)), now
	}
	return out
}

// offers returns what a host has free during a step: for nodes if it is a compute host, for disks if
// it is a storage host. Step -1 is the time before the first step.
func (inv *Inventory) offers(h, step int) calendar.Amounts {
	return inv.freeAt(h, step).Only(group(inv.roles[h] &^ roleGateway).offers())
}
