package hosttest

import (
	"errors"
	"slices"
	"testing"

	"vcn/hostops"
)

// SharesEnv is a host with the healthy share "genomes".
type SharesEnv struct {
	Open    func() hostops.Shares // as a vcnd that starts
	End     func(hostops.Share)   // lets the only server end, and waits for that
	Unmount func()
}

// TestShares checks the contract of hostops.Shares.
func TestShares(t *testing.T, env SharesEnv) {
	a, b := hostops.LeasedNode{Reservation: "r-a", Node: "frontend", Generation: 1}, hostops.LeasedNode{Reservation: "r-b", Node: "frontend", Generation: 2}
	serve := func(n hostops.LeasedNode) hostops.Share {
		t.Helper()
		s, err := env.Open().Serve(t.Context(), n, "genomes")
		if err != nil || s.Name != "genomes" {
			t.Fatalf("Serve: %+v, %v", s, err)
		}
		return s
	}
	lists := func(when string, before error, want ...hostops.ShareServer) {
		t.Helper()
		if got, err := env.Open().List(t.Context()); before != nil || err != nil || !slices.Equal(got, want) {
			t.Fatalf("%s: List gives %+v (%v, %v), want %+v", when, got, before, err, want)
		}
	}
	if _, err := env.Open().Serve(t.Context(), a, "other"); !errors.Is(err, hostops.ErrNotFound) || env.Open().Fault("other") == "" {
		t.Errorf("an unknown share gives %v, want ErrNotFound and a fault", err)
	}
	lists("without servers", env.Open().Withdraw(t.Context(), a.Reservation, a.Node))
	env.End(serve(a))
	lists("after its end", nil, hostops.ShareServer{Node: a, Share: "genomes", Ended: true})
	if serve(a) == serve(b) {
		t.Error("two nodes have one socket")
	}
	lists("after a new start", env.Open().Withdraw(t.Context(), b.Reservation, b.Node), hostops.ShareServer{Node: a, Share: "genomes"})
	env.Unmount()
	serve(a) // it runs, and is left alone
	if _, err := env.Open().Serve(t.Context(), b, "genomes"); err == nil {
		t.Error("a share that is not mounted is served")
	}
	lists("at the end", env.Open().Withdraw(t.Context(), a.Reservation, a.Node))
}
