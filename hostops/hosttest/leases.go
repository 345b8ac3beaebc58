package hosttest

import (
	"testing"
	"time"

	"vcn/hostops"
)

// LeasesEnv is what one case needs.
type LeasesEnv struct {
	Leases hostops.Leases
	// Start starts a node with a network card. The result reports whether what it sends arrives.
	Start func(t *testing.T, n hostops.LeasedNode) (heard func() bool)
	// Flush takes away what Leases made, as another program might do.
	Flush func(t *testing.T)
}

// TestLeases checks the contract of hostops.Leases.
func TestLeases(t *testing.T, env LeasesEnv) {
	const long, short, tries = time.Hour, 2 * time.Second, 10
	mine := hostops.LeasedNode{Reservation: "r-1", Node: "compute-0", Generation: 2}
	old := hostops.LeasedNode{Reservation: "r-1", Node: "compute-0", Generation: 1}
	free := hostops.LeasedNode{Reservation: "r-2", Node: "frontend", Generation: 1}
	renew := func(d time.Duration, leased, silent []hostops.LeasedNode) {
		t.Helper()
		if err := env.Leases.Renew(t.Context(), d, leased, silent); err != nil {
			t.Fatalf("Renew: %v", err)
		}
	}
	one := func(n hostops.LeasedNode) []hostops.LeasedNode { return []hostops.LeasedNode{n} }
	renew(0, nil, one(old)) // before it starts
	heard := map[hostops.LeasedNode]func() bool{}
	for _, n := range []hostops.LeasedNode{mine, old, free} {
		heard[n] = env.Start(t, n)
	}
	want := func(when string, all map[hostops.LeasedNode]bool) {
		t.Helper()
		for n, yes := range all {
			is := heard[n]()
			// A node that was silent asks for its neighbour's address only once a second.
			for try := 1; yes && !is && try < tries; try++ {
				is = heard[n]()
			}
			if is != yes {
				t.Errorf("%s: %+v is heard: %v, want %v", when, n, !yes, yes)
			}
		}
	}
	want("with one node silent from before its start", map[hostops.LeasedNode]bool{mine: true, old: false, free: true})
	renew(long, one(mine), one(old))
	want("with a lease", map[hostops.LeasedNode]bool{mine: true, old: false, free: true})
	renew(short, one(mine), one(old))
	renew(long, one(mine), one(old))
	time.Sleep(short)
	want("with a lease that was prolonged", map[hostops.LeasedNode]bool{mine: true})
	renew(short, one(mine), one(old))
	time.Sleep(short)
	want("after the lease", map[hostops.LeasedNode]bool{mine: false, old: false, free: true})
	env.Flush(t)
	renew(0, one(mine), nil)
	want("after a flush, without a lease", map[hostops.LeasedNode]bool{mine: false, old: true, free: true})
	renew(long, one(mine), nil)
	want("with a new lease", map[hostops.LeasedNode]bool{mine: true})
	renew(0, nil, nil)
	want("when nothing is limited", map[hostops.LeasedNode]bool{mine: true, old: true, free: true})
}
