package libvirt

import (
	"errors"
	"fmt"
	"slices"
	"testing"

	"vcn/hostops"
	"vcn/hostops/facts"
)

func TestDedicatedMachinesGetWholeCoresNearTheirDevices(t *testing.T) {
	var cores []facts.Core // two NUMA nodes of four cores, numbered as Linux does
	for n := range 8 {
		cores = append(cores, facts.Core{Cell: n / 4, Threads: []int{n, n + 8}})
	}
	beside := func(taken []int) layout { return layout{cores: cores, machines: []footprint{{pinned: taken}}} }
	one, two := hostops.Topology{Sockets: 1, Cores: 2, Threads: 2}, hostops.Topology{Sockets: 2, Cores: 1, Threads: 2}
	for _, c := range []struct {
		name        string
		topology    hostops.Topology
		taken, near []int
		want        string
	}{
		{"beside its device", one, nil, []int{1}, "{[4 12 5 13] [[1]]}"},
		{"on the fullest node", one, []int{12}, nil, "{[5 13 6 14] [[1]]}"},
		{"on one node, if that of its device is too full", one, []int{4, 5, 6}, []int{1}, "{[0 8 1 9] [[0]]}"},
		{"a node for each socket", two, nil, nil, "{[0 8 4 12] [[0] [1]]}"},
		{"across nodes, if none has room", one, []int{0, 1, 2, 4, 5, 6}, nil, "{[3 11 7 15] [[0 1]]}"},
	} {
		if p, err := beside(c.taken).pin(c.topology, 0, c.near); err != nil || fmt.Sprint(p) != c.want {
			t.Errorf("%s: %v, %v; want %s", c.name, p, err, c.want)
		}
	}
	full := beside([]int{0, 1, 2, 3, 4, 5, 14})
	if _, err := full.pin(one, 0, nil); !errors.Is(err, hostops.ErrBusy) {
		t.Errorf("two cores of one: %v", err)
	}
	if got := setText(full.threadsFor(footprint{})); got != "7,15" {
		t.Errorf("the others get the threads %s", got)
	}
}

func TestOnlyWhatTheHostHasIsDemandedForADedicatedGuest(t *testing.T) {
	in := nodeInput(facts.KVM, nodeSpec())
	in.Dedicated, in.pinning = hostops.Topology{Sockets: 1, Cores: 4, Threads: 1}, pinning{[]int{0, 1, 2, 3}, [][]int{{0}}}
	if d := build(t, in); d.CPU.Cache != nil || len(d.CPU.Features) != len(withheldFlags(facts.KVM)) {
		t.Errorf("on a plain host it has the cache %+v and the flags %+v", d.CPU.Cache, d.CPU.Features)
	}
	in.Dedicated, in.quirks = hostops.Topology{}, quirks{topoext: true, caches: true, invtsc: true}
	if d := build(t, in); d.CPU.Cache != nil || d.Features.KVM != nil || slices.Contains(d.CPU.Features, invariantTSC) {
		t.Errorf("a machine that migrates has %+v and %+v", d.CPU, d.Features.KVM)
	}
}

func TestGuestSeesTheHostsCachesOnlyWhereTheyDescribeIt(t *testing.T) {
	cores := referenceServer(t).cores
	for _, c := range []struct {
		topology  hostops.Topology
		amd, want bool
	}{
		{hostops.Topology{Sockets: 2, Cores: 32, Threads: 2}, true, true},
		{hostops.Topology{Sockets: 1, Cores: 2, Threads: 2}, true, true},
		{hostops.Topology{Sockets: 2, Cores: 2, Threads: 2}, true, false},
		{hostops.Topology{Sockets: 2, Cores: 2, Threads: 2}, false, true},
		{hostops.Topology{Sockets: 1, Cores: 4, Threads: 1}, false, false},
	} {
		if got := cachesFit(c.topology, cores, c.amd); got != c.want {
			t.Errorf("%+v: got %t", c, got)
		}
	}
}
