package placement

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"vcn/internal/calendar"
)

const a100, fpga calendar.Kind = "a100", "fpga"

// gpuLab is lab with two a100 in c2, and one a100 and one fpga in c3.
func gpuLab() []Host {
	hosts := lab()
	hosts[2].Kinds = []calendar.Count{{Kind: a100, N: 2}}
	hosts[3].Kinds = []calendar.Count{{Kind: a100, N: 1}, {Kind: fpga, N: 1}}
	return hosts
}

// wanting is a request whose workers each need some kinds.
func wanting(workers int, kinds ...calendar.Count) Request {
	r := request(workers, Spread)
	for i := range workers {
		r.Nodes[1+i].Kinds = kinds
	}
	return r
}

func refusal(t *testing.T, inv *Inventory, r Request) *NoFit {
	t.Helper()
	p, err := inv.Plan(r)
	var no *NoFit
	if !errors.As(err, &no) {
		t.Fatalf("got %+v, %v; want a refusal", p, err)
	}
	return no
}

func TestAKindIsPlacedBookedRefusedAndExplained(t *testing.T) {
	inv, r := New(gpuLab(), nil), wanting(1, calendar.Count{Kind: a100, N: 2})
	r.Nodes[1].Needs[calendar.Cores] = 1
	p, err := inv.Plan(r)
	if err != nil || p.Nodes[1].Host != "c2" {
		t.Fatalf("got %+v, %v; want the only host with two a100", p, err)
	}
	why, passed := inv.Why(r, p, 1)
	if !strings.HasPrefix(why, "compute-0 (1 core, 8 GiB, 2 a100) is on host c2, the only") ||
		!slices.Equal(passed, []string{"c1: full, short by 2 a100", "c3: full, short by 1 a100"}) {
		t.Errorf("explained by %q and %q", why, passed)
	}
	inv.Add(p.Bookings(r)...)
	if free, _ := inv.Free(a100.StockOf("c2"), r.From, r.Until); !free.IsZero() {
		t.Errorf("c2 has %v of a100 free after both are booked", free)
	}
	no := refusal(t, inv, r)
	if want := "1 of 1 worker (1 core, 8 GiB, 2 a100) has no host from 2026-12-01T09:00Z to 2026-12-01T17:00Z; " +
		"largest free: host c3, 8 cores, 16 GiB, 1 a100 (short by 1 a100)"; !strings.HasSuffix(no.Reasons[0], want) {
		t.Errorf("refused with %q, want %q", no.Reasons, want)
	}
	if s := no.Shortages[0]; s.Resource.Name != "a100" || s.Short != 1 {
		t.Errorf("the shortage is %+v, want one a100", s)
	}
	if at, _, err := inv.Earliest(r, hour(99)); err != nil || !at.Equal(r.Until) {
		t.Errorf("the earliest start is %s, %v; want the end of the booking", at, err)
	}
	inv.Remove(p.Bookings(r)...)
	if _, err := inv.Plan(r); err != nil {
		t.Errorf("after the booking is taken back: %v", err)
	}
}

func TestANodeGetsAllItsKindsFromOneHost(t *testing.T) {
	inv, both := New(gpuLab(), nil), []calendar.Count{{Kind: a100, N: 1}, {Kind: fpga, N: 1}}
	if p, err := inv.Plan(wanting(1, both...)); err != nil || p.Nodes[1].Host != "c3" {
		t.Errorf("got %+v, %v; want c3, which has both", p, err)
	}
	inv.Add(Booking{Host: a100.StockOf("c3"), From: hour(12), Until: hour(13), Amounts: both[0].Amounts()})
	if no := refusal(t, inv, wanting(1, both...)); !strings.HasSuffix(no.Reasons[0], "host c3, 8 cores, 16 GiB, 0 a100, 1 fpga (short by 1 a100 at 2026-12-01T12:00Z)") {
		t.Errorf("refused with %q", no.Reasons)
	}
	if no := refusal(t, inv, wanting(1, calendar.Count{Kind: "h200", N: 1})); no.Shortages[0].Resource.Name != "h200" {
		t.Errorf("a kind that no host has is refused with %+v", no)
	}
}

func TestWorkersWithoutKindsLeaveRoomToThoseWithKinds(t *testing.T) {
	r := request(6, Pack) // they fill all hosts
	r.Nodes[6].Kinds = []calendar.Count{{Kind: a100, N: 2}}
	if p, err := New(gpuLab(), nil).Plan(r); err != nil || p.Nodes[6].Host != "c2" {
		t.Errorf("got %+v, %v; want the last worker on c2", p, err)
	}
}

func TestABookedKindBlocksALongerSlot(t *testing.T) {
	two := calendar.Count{Kind: a100, N: 2}
	inv, r := New(gpuLab(), []Booking{{Host: a100.StockOf("c2"), From: hour(20), Until: hour(21), Amounts: two.Amounts()}}), wanting(1, two)
	p, err := inv.Plan(r)
	if err != nil {
		t.Fatal(err)
	}
	inv.Add(p.Bookings(r)...)
	until, blocks := inv.Extend(p.Bookings(r), hour(30))
	if want := (Block{a100.StockOf("c2"), hour(20), a100.Info(), 2}); !until.Equal(hour(20)) || !slices.Equal(blocks, []Block{want}) {
		t.Errorf("it lasts until %s, blocked by %+v; want %+v", until, blocks, want)
	}
}

func TestKindsOutOfOrderOrWithoutAnAmountAreInvalid(t *testing.T) {
	for _, kinds := range [][]calendar.Count{{{Kind: fpga, N: 1}, {Kind: a100, N: 1}}, {{Kind: a100, N: 1}, {Kind: a100, N: 1}}, {{Kind: a100}}, {{N: 1}}} {
		if _, err := New(gpuLab(), nil).Plan(wanting(1, kinds...)); !errors.Is(err, ErrInvalid) {
			t.Errorf("%+v: got %v, want ErrInvalid", kinds, err)
		}
	}
}

// The oracle counts, host by host, how many workers of one shape fit beside the peaks.
func TestEarliestAndLongestAreExactForWorkersWithKinds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := func(label string, least, most int) int { return rapid.IntRange(least, most).Draw(t, label) }
		hosts := lab()
		holders := slices.Clone(hosts) // with the stocks
		for i := 1; i <= 3; i++ {
			for _, k := range []calendar.Kind{a100, fpga} {
				if c := (calendar.Count{Kind: k, N: int64(n("stock", 0, 4))}); c.N > 0 {
					hosts[i].Kinds = append(hosts[i].Kinds, c)
					holders = append(holders, Host{ID: k.StockOf(hosts[i].ID), Capacity: c.Amounts()})
				}
			}
		}
		var bookings []Booking
		for range n("bookings", 0, 16) {
			h, from := rapid.SampledFrom(holders[1:]).Draw(t, "holder"), n("from", 5, 30)
			bookings = append(bookings, Booking{Host: h.ID, From: hour(from), Until: hour(from + n("for", 1, 9)),
				Amounts: h.Capacity.Min(calendar.Amounts{calendar.Cores: int64(n("cores", 1, 6)), calendar.Units: int64(n("units", 1, 2))})})
		}
		kinds := []calendar.Count{{Kind: a100, N: int64(n("a100", 1, 2))}, {Kind: fpga, N: 1}}[:n("kinds", 1, 2)]
		r := wanting(n("workers", 1, 3), kinds...)
		fits := func(from, until time.Time) bool {
			free := map[string]calendar.Amounts{}
			for i, a := range freeBy(holders, bookings, from, until) {
				free[holders[i].ID] = a
			}
			places := int64(0)
			for _, h := range hosts[1:4] {
				here := free[h.ID][calendar.Cores] / 4
				for _, c := range kinds {
					here = min(here, free[c.Kind.StockOf(h.ID)][calendar.Units]/c.N)
				}
				places += max(here, 0)
			}
			return places >= int64(len(r.Nodes)-1)
		}
		var start, end time.Time
		for h := 40; h >= 9; h-- {
			if fits(hour(h), hour(h+8)) {
				start = hour(h)
			}
		}
		for h := 10; h <= 17 && fits(r.From, hour(h)); h++ {
			end = hour(h)
		}
		inv := New(hosts, bookings)
		at, p, err := inv.Earliest(r, hour(40))
		if !at.Equal(start) {
			t.Fatalf("the earliest start is %s, %v; want %s", at, err, start)
		}
		if err == nil {
			checkRoom(t, holders, bookings, p.Bookings(moved(r, at)))
		}
		if until, _, err := inv.Longest(r, time.Hour); !until.Equal(end) {
			t.Fatalf("the latest end is %s, %v; want %s", until, err, end)
		}
	})
}

func TestAHolderWithoutAClassIsBookedButGetsNoNodes(t *testing.T) {
	quota := calendar.Amounts{calendar.Cores: 99, calendar.Memory: 999 * gib, calendar.Storage: 999 * gib}
	inv, r := New(append(lab(), Host{ID: "physics", Capacity: quota}), nil), request(7, Spread)
	if no := refusal(t, inv, r); strings.Contains(fmt.Sprint(no), "physics") {
		t.Errorf("the refusal takes a project for a host: %v", no)
	}
	held := Booking{Host: "physics", From: hour(9), Until: hour(12), Amounts: calendar.Amounts{calendar.Cores: 60}}
	inv.Add(held, Booking{Host: "physics", From: hour(14), Until: hour(15), Amounts: held.Amounts})
	until, blocks := inv.Extend([]Booking{held}, hour(17))
	if want := (Block{"physics", hour(14), calendar.Cores.Info(), 21}); !until.Equal(hour(14)) || !slices.Equal(blocks, []Block{want}) {
		t.Errorf("it lasts until %s, blocked by %+v; want %+v", until, blocks, want)
	}
}
