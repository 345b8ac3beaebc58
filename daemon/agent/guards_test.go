package agent

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
	"vcn/hostops/fake"
)

func TestAFrontendIsBoundToItsPublicAddressAlsoAfterAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, fake.Config{})
		r.host.Fail("Guards.Bind", -1, errors.New("the kernel cannot"))
		r.start()
		defer r.end()
		as := r.elsewhere(1, 1)
		n := as.Nodes[0]
		card := hostops.PublicCard{Node: leasedNode(n), MAC: n.PublicMAC, Address: "192.0.2.10"}
		r.peer.set(as)
		r.ready()
		if r.host.MaySend(card) {
			t.Fatal("it sends without a guard")
		}
		r.host.Heal("Guards.Bind")
		r.await("the card to be bound", func() bool { return r.host.MaySend(card) })
	})
}

func reaching(as model.Assignment, reach ...string) model.Assignment {
	c := as.Clusters["res-1"]
	c.Closed = c.Closed.Narrow(reach, nil)
	as.Clusters["res-1"] = c
	return as
}

func TestARunningClusterIsClosedAtOnceAlsoWhileTheHypervisorHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := readyRig(t)
		defer r.end()
		as := reaching(r.elsewhere(9, 1), "none")
		card := hostops.PublicCard{Node: leasedNode(as.Nodes[0]), MAC: as.Nodes[0].PublicMAC, Address: "192.0.2.10"}
		r.host.Hang("Domains.List", 1)
		r.agent.poke()
		if synctest.Wait(); !r.host.MaySend(card) {
			t.Fatal("the open frontend cannot send")
		}
		r.peer.set(as)
		if time.Sleep(2 * time.Second); r.host.MaySend(card) {
			t.Fatal("the closed frontend sends")
		}
		time.Sleep(meterKept)
		if all, err := r.agent.Meters(t.Context()); err != nil || len(all) != 1 || all[0].Dropped != 1 {
			t.Errorf("meters: %+v, %v; want one dropped packet", all, err)
		}
	})
}

func TestAClosedClusterGetsOnlyNameServersThatItReaches(t *testing.T) {
	all := []string{"192.0.2.53", "198.51.100.53"}
	for reach, want := range map[string][]string{"all": all, "none": nil, "192.0.2.53:53/udp": all[:1], "192.0.2.53:443": nil, "198.51.100.0/24": all[1:]} {
		if got := reachableResolvers(all, (*api.Perimeter)(nil).Narrow([]string{reach}, nil)); !slices.Equal(got, want) {
			t.Errorf("with the reach %s: %q, want %q", reach, got, want)
		}
	}
}

type countedClocks struct{ atomic.Int32 }

func (c *countedClocks) SetClock(context.Context, hostops.LeasedNode) error {
	c.Add(1)
	return nil
}

func TestOnlyAClosedFrontendGetsTheHostsTime(t *testing.T) {
	for reach, want := range map[string]int32{"all": 0, "192.0.2.7": 1, "none": 1} {
		clocks := &countedClocks{}
		a := &Agent{cfg: Config{Clocks: clocks}, assign: reaching(model.Assignment{Clusters: map[string]model.ClusterWork{},
			Nodes: []model.NodeWork{{Reservation: "res-1", Run: true, Frontend: true}, {Reservation: "res-1", Run: true}}}, reach)}
		if a.setClocks(t.Context()); clocks.Load() != want {
			t.Errorf("with the reach %s, %d clocks are set, want %d", reach, clocks.Load(), want)
		}
	}
}
