package placement

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"vcn/internal/calendar"
)

const gib = 1 << 30

var nine = time.Date(2026, 12, 1, 9, 0, 0, 0, time.UTC)

func hour(n int) time.Time { return nine.Add(time.Duration(n-9) * time.Hour) }

// lab is one gateway, three compute hosts in two failure domains, one store.
func lab() []Host {
	return []Host{
		{ID: "g1", Name: "gate", Gateway: true, Capacity: calendar.Amounts{calendar.Cores: 4, calendar.Memory: 8 * gib}},
		{ID: "c1", Compute: true, FailureDomain: "a", Capacity: calendar.Amounts{calendar.Cores: 8, calendar.Memory: 16 * gib}},
		{ID: "c2", Compute: true, FailureDomain: "a", Capacity: calendar.Amounts{calendar.Cores: 8, calendar.Memory: 16 * gib}},
		{ID: "c3", Compute: true, FailureDomain: "b", Capacity: calendar.Amounts{calendar.Cores: 8, calendar.Memory: 16 * gib}},
		{ID: "s1", Storage: true, Capacity: calendar.Amounts{calendar.Storage: 1000 * gib}},
	}
}

func request(workers int, policy Policy) Request {
	r := Request{From: hour(9), Until: hour(17), Policy: policy,
		Nodes: []NodeRequest{{Name: "frontend", Frontend: true, Needs: calendar.Amounts{calendar.Cores: 2, calendar.Memory: 2 * gib}, Disk: calendar.Amounts{calendar.Storage: 40 * gib}}}}
	for i := range workers {
		r.Nodes = append(r.Nodes, NodeRequest{Name: fmt.Sprintf("compute-%d", i), Needs: calendar.Amounts{calendar.Cores: 4, calendar.Memory: 8 * gib}, Disk: calendar.Amounts{calendar.Storage: 40 * gib}})
	}
	return r
}

func booked(host string, from, until time.Time, cpus int, memory, storage int64) Booking {
	return Booking{Host: host, From: from, Until: until, Amounts: calendar.Amounts{calendar.Cores: int64(cpus), calendar.Memory: memory, calendar.Storage: storage}}
}

func hostsOf(p Plan) string {
	var out []string
	for _, n := range p.Nodes {
		out = append(out, n.Host)
	}
	return strings.Join(out, " ")
}

func TestPlanPlacesBy(t *testing.T) {
	for _, tc := range []struct {
		name     string
		bookings []Booking
		hosts    func([]Host)
		req      Request
		want     string // hosts, in the order of nodes
	}{
		{name: "spread: one worker on each host, domains apart", req: request(3, Spread), want: "g1 c1 c3 c2"},
		{name: "spread: two workers in two failure domains", req: request(2, Spread), want: "g1 c1 c3"},
		{name: "an empty policy is spread", req: request(2, ""), want: "g1 c1 c3"},
		{name: "pack: fills a host before it takes the next", req: request(3, Pack), want: "g1 c1 c1 c3"},
		{name: "pack: the host that is used already", req: request(1, Pack),
			bookings: []Booking{booked("c2", hour(9), hour(17), 4, 8*gib, 0)}, want: "g1 c2"},
		{name: "spread: away from the host that is used", req: request(1, Spread),
			bookings: []Booking{booked("c1", hour(9), hour(17), 4, 8*gib, 0)}, want: "g1 c2"},
		{name: "a booking that ends as the slot begins is not in the way", req: request(6, Pack),
			bookings: []Booking{booked("c1", hour(1), hour(9), 8, 16*gib, 0)}, want: "g1 c1 c1 c3 c3 c2 c2"},
		{name: "a booking that begins as the slot ends is not in the way", req: request(6, Pack),
			bookings: []Booking{booked("c1", hour(17), hour(20), 8, 16*gib, 0)}, want: "g1 c1 c1 c3 c3 c2 c2"},
		{name: "a short booking in the middle keeps a host out", req: request(1, Pack),
			bookings: []Booking{booked("c1", hour(12), hour(13), 5, 0, 0)}, want: "g1 c2"},
		{name: "bookings one after another do not add up", req: request(5, Pack),
			bookings: []Booking{
				booked("c2", hour(12), hour(17), 4, 0, 0), booked("c2", hour(9), hour(12), 4, 0, 0),
				booked("g1", hour(9), hour(13), 2, 0, 0), booked("g1", hour(13), hour(17), 2, 0, 0)},
			want: "g1 c2 c3 c3 c1 c1"},
		{name: "a store whose cores and memory are overbooked takes volumes", req: request(1, Spread),
			bookings: []Booking{booked("s1", hour(9), hour(17), 1, gib, 0)}, want: "g1 c1"},
		{name: "hosts whose storage is overbooked take nodes", req: request(1, Pack),
			bookings: []Booking{booked("c1", hour(9), hour(17), 4, 0, gib), booked("g1", hour(9), hour(17), 0, 0, gib)}, want: "g1 c1"},
		{name: "hosts that may not be used are left out", req: request(2, Spread),
			hosts: func(h []Host) { h[3].Unusable = "cordoned" }, want: "g1 c1 c2"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			hosts := lab()
			if tc.hosts != nil {
				tc.hosts(hosts)
			}
			p, err := New(hosts, tc.bookings).Plan(tc.req)
			if err != nil {
				t.Fatal(err)
			}
			if got := hostsOf(p); got != tc.want {
				t.Errorf("hosts %s, want %s", got, tc.want)
			}
			for _, n := range p.Nodes {
				if n.Storage != "s1" {
					t.Errorf("%s's volume is on %q", n.Node, n.Storage)
				}
			}
		})
	}
}

func TestPlanFindsTheGatewayThatLeavesRoomForWorkers(t *testing.T) {
	r := Request{From: hour(9), Until: hour(10), Nodes: []NodeRequest{
		{Name: "frontend", Frontend: true, Needs: calendar.Amounts{calendar.Cores: 1, calendar.Memory: gib}, Disk: calendar.Amounts{calendar.Storage: gib}},
		{Name: "compute-0", Needs: calendar.Amounts{calendar.Cores: 8, calendar.Memory: gib}, Disk: calendar.Amounts{calendar.Storage: gib}}}}
	// With a small b spreading would take a, with a large one packing would.
	for _, cpus := range []int{4, 64} {
		hosts := []Host{
			{ID: "a", Gateway: true, Compute: true, Storage: true, Capacity: calendar.Amounts{calendar.Cores: 8, calendar.Memory: 64 * gib, calendar.Storage: 999 * gib}},
			{ID: "b", Gateway: true, Capacity: calendar.Amounts{calendar.Cores: int64(cpus), calendar.Memory: int64(cpus) * gib}},
		}
		for _, policy := range []Policy{Spread, Pack} {
			r.Policy = policy
			p, err := New(hosts, nil).Plan(r)
			if err != nil || hostsOf(p) != "b a" {
				t.Errorf("%s, %d cores: %v, %v", policy, cpus, p, err)
			}
		}
	}
}

func TestPlanFitsMixedShapes(t *testing.T) {
	for _, tc := range []struct {
		name   string
		policy Policy
		host   int // cores of each of two hosts
		nodes  []int
	}{
		{"spread falls back to packing", Spread, 6, []int{3, 3, 2, 2, 2}},
		{"large before small", Pack, 4, []int{1, 1, 3, 3}},
	} {
		hosts := []Host{{ID: "a", Compute: true, Storage: true, Capacity: calendar.Amounts{calendar.Cores: int64(tc.host)}}, {ID: "b", Compute: true, Capacity: calendar.Amounts{calendar.Cores: int64(tc.host)}}}
		r := Request{From: hour(9), Until: hour(10), Policy: tc.policy}
		for i, n := range tc.nodes {
			r.Nodes = append(r.Nodes, NodeRequest{Name: fmt.Sprint(i), Needs: calendar.Amounts{calendar.Cores: int64(n)}})
		}
		if _, err := New(hosts, nil).Plan(r); err != nil {
			t.Errorf("%s: %v", tc.name, err)
		}
	}
}

func TestNoFitExplains(t *testing.T) {
	for _, tc := range []struct {
		name     string
		hosts    []Host
		bookings []Booking
		req      Request
		want     []string
	}{
		{"workers that find no host, beside the largest free one", lab(), []Booking{
			booked("c1", hour(9), hour(17), 8, 0, 0), booked("c3", hour(9), hour(17), 8, 0, 0), booked("c2", hour(12), hour(13), 2, 6*gib, 0),
		}, request(3, Spread), []string{
			"compute: 2 of 3 workers (4 cores, 8 GiB) have no host from 2026-12-01T09:00Z to 2026-12-01T17:00Z; largest free: host c2, 2 cores, 2 GiB (short by 2 cores at 2026-12-01T12:00Z, 6 GiB at 2026-12-01T12:00Z)"}},
		{"each class that is short", lab()[1:2], nil, request(5, Pack), []string{
			"gateway: 1 of 1 frontend (2 cores, 2 GiB) has no host from 2026-12-01T09:00Z to 2026-12-01T17:00Z; there is no usable gateway host",
			"compute: 3 of 5 workers (4 cores, 8 GiB) have no host from 2026-12-01T09:00Z to 2026-12-01T17:00Z; largest free: host c1, 0 cores, 0 B (short by 4 cores, 8 GiB)",
			"storage: 6 of 6 volumes (40 GiB) have no host from 2026-12-01T09:00Z to 2026-12-01T17:00Z; there is no usable storage host"}},
		{"hosts that may not be used", []Host{
			{ID: "x", Name: "gate", Gateway: true, Storage: true, Capacity: calendar.Amounts{calendar.Cores: 8, calendar.Memory: 8 * gib, calendar.Storage: 999 * gib}, Unusable: "dead"},
			{ID: "y", Storage: true, Capacity: calendar.Amounts{calendar.Storage: 999 * gib}},
		}, nil, request(0, Spread), []string{
			"gateway: 1 of 1 frontend (2 cores, 2 GiB) has no host from 2026-12-01T09:00Z to 2026-12-01T17:00Z; there is no usable gateway host; not used: gate (dead)"}},
	} {
		t.Run(tc.name, func(t *testing.T) {
			_, err := New(tc.hosts, tc.bookings).Plan(tc.req)
			var no *NoFit
			if !errors.As(err, &no) {
				t.Fatalf("got %v", err)
			}
			if d := cmp.Diff(tc.want, no.Reasons); d != "" {
				t.Errorf("-want +got:\n%s", d)
			}
		})
	}
}

func TestPlanRefusesNonsense(t *testing.T) {
	for name, change := range map[string]func(*Request){
		"until before from":   func(r *Request) { r.Until = r.From },
		"no nodes":            func(r *Request) { r.Nodes = nil },
		"a name twice":        func(r *Request) { r.Nodes[1].Name = r.Nodes[0].Name },
		"no name":             func(r *Request) { r.Nodes[1].Name = "" },
		"negative cores":      func(r *Request) { r.Nodes[1].Needs[calendar.Cores] = -1 },
		"absurd memory":       func(r *Request) { r.Nodes[1].Needs[calendar.Memory] = 1 << 60 },
		"an unknown policy":   func(r *Request) { r.Policy = "scatter" },
		"more nodes than may": func(r *Request) { r.Nodes = make([]NodeRequest, NodesMax+1) },
	} {
		t.Run(name, func(t *testing.T) {
			r := request(2, Spread)
			change(&r)
			if _, err := New(lab(), nil).Plan(r); !errors.Is(err, ErrInvalid) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestEarliestWaitsForTheFirstEndThatHelps(t *testing.T) {
	inv := New(lab(), []Booking{
		booked("g1", hour(8), hour(11), 4, gib, 0),  // frontend must wait until 11
		booked("c1", hour(8), hour(10), 8, gib, 0),  // ends, and does not help
		booked("g1", hour(12), hour(13), 4, gib, 0), // 11-12 is too short
	})
	r := request(1, Spread)
	r.Until = r.From.Add(2 * time.Hour)
	at, p, err := inv.Earliest(r, hour(20))
	if err != nil || !at.Equal(hour(13)) || len(p.Nodes) != 2 {
		t.Fatalf("got %v, %v, %v; want 13:00", at, p, err)
	}
	if at, _, err := inv.Earliest(r, hour(12)); err == nil {
		t.Errorf("found %v after the last start allowed", at)
	}
	r.From, r.Until = hour(14), hour(15)
	if at, _, err := inv.Earliest(r, hour(20)); err != nil || !at.Equal(hour(14)) {
		t.Errorf("a free time: got %v, %v", at, err)
	}
	r.Nodes = nil
	if _, _, err := inv.Earliest(r, hour(20)); !errors.Is(err, ErrInvalid) {
		t.Errorf("nonsense: %v", err)
	}
}

func TestBookingsOfForeignHostsAndOfNoLengthHoldNothing(t *testing.T) {
	inv := New(lab(), []Booking{booked("nowhere", hour(1), hour(20), 99, 0, 0), booked("c1", hour(12), hour(12), 8, 0, 0), booked("c1", hour(13), hour(12), 8, 0, 0), booked("c1", hour(9), hour(17), -5, -1, -1)})
	free, ok := inv.Free("c1", hour(9), hour(17))
	if !ok || free[calendar.Cores] != 8 || free[calendar.Memory] != 16*gib {
		t.Errorf("c1 has %+v free", free)
	}
	if _, ok := inv.Free("nowhere", hour(9), hour(17)); ok {
		t.Error("an unknown host has room")
	}
	open := New(lab(), []Booking{booked("c1", time.Time{}, time.Date(9999, 1, 1, 0, 0, 0, 0, time.UTC), 8, 0, 0)})
	if free, _ := open.Free("c1", hour(9), hour(17)); free[calendar.Cores] != 0 {
		t.Errorf("under an endless booking %d cores are free", free[calendar.Cores])
	}
}
