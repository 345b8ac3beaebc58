package fsm

import (
	"fmt"
	"testing"

	"vcn/api"
	"vcn/fsm/model"
)

func TestDedicatedNodesOfAllSizesGetATopologyThatTheirHostCanStart(t *testing.T) {
	want := map[[3]int]string{ // by NUMA nodes, threads of each, and size
		{2, 64, 64}: "{1 32 2}", {2, 64, 96}: "{2 24 2}", {2, 64, 94}: "{1 47 2}", {2, 128, 252}: "{2 63 2}",
		{2, 128, 250}: "{1 125 2}", {4, 24, 60}: "{3 10 2}", {4, 96, 204}: "{1 102 2}", {4, 96, 216}: "{4 27 2}",
	}
	for _, cells := range []int{1, 2, 4, 8} {
		for _, threads := range []int{24, 64, 96, 128} {
			h := &model.Host{Pinnable: cells * threads, CoreThreads: 2, CellThreads: threads}
			for cpus := 2; cpus <= min(h.Pinnable, api.CPUsMax); cpus += 2 {
				got := topologyOn(h, &model.Node{CPUs: cpus})
				text, named := want[[3]int{cells, threads, cpus}]
				if got.Sockets*got.Cores*got.Threads != cpus || got.Sockets > cells || lastAPICID(got) > 254 || named && fmt.Sprint(got) != text {
					t.Errorf("%d of %d x %d threads: %v %s", cpus, cells, threads, got, text)
				}
			}
		}
	}
}
