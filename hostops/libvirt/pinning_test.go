package libvirt

import (
	"errors"
	"fmt"
	"testing"

	"vcn/hostops"
	"vcn/hostops/facts"
)

func TestDedicatedMachinesGetWholeCoresNearTheirDevices(t *testing.T) {
	var cores []facts.Core // two NUMA nodes of four cores, numbered as Linux does
	for n := range 8 {
		cores = append(cores, facts.Core{Cell: n / 4, Threads: []int{n, n + 8}})
	}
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
		if p, err := pin(c.topology, cores, c.taken, c.near); err != nil || fmt.Sprint(p) != c.want {
			t.Errorf("%s: %v, %v; want %s", c.name, p, err, c.want)
		}
	}
	if _, err := pin(one, cores, []int{0, 1, 2, 3, 4, 5, 14}, nil); !errors.Is(err, hostops.ErrBusy) {
		t.Errorf("two cores of one: %v", err)
	}
	if got := setText(sharedThreads(cores, []int{0, 1, 2, 3, 4, 5, 14})); got != "7,15" {
		t.Errorf("the others get the threads %s", got)
	}
}
