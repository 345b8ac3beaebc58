package fsm

import (
	"fmt"
	"testing"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/test/refsite"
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
				got := topologyOn(h, &model.Reservation{}, &model.Node{CPUs: cpus})
				text, named := want[[3]int{cells, threads, cpus}]
				if got.Sockets*got.Cores*got.Threads != cpus || got.Sockets > cells || lastAPICID(got) > 254 || named && fmt.Sprint(got) != text {
					t.Errorf("%d of %d x %d threads: %v %s", cpus, cells, threads, got, text)
				}
			}
		}
	}
}

func TestReferenceSiteGivesDedicatedWorkersTheSocketsThatTheirMemoryNeeds(t *testing.T) {
	const cellBytes = refsite.MemoryBytes / refsite.Sockets
	server := model.Host{Pinnable: refsite.Threads, CoreThreads: refsite.ThreadsPerCore, CellThreads: refsite.Threads / refsite.Sockets}
	silent, quartered := server, server
	server.CellBytes = cellBytes
	quartered.CellThreads, quartered.CellBytes = server.CellThreads/4, cellBytes/4
	now, earlier := model.Reservation{SocketsByMemory: true}, model.Reservation{}
	for _, c := range []struct {
		name   string
		host   *model.Host
		booked *model.Reservation
		cpus   int
		memory int64
		want   string
	}{
		{"the largest worker", &server, &now, refsite.WorkerCPUs, refsite.WorkerMemoryBytes, "{2 32 2}"},
		{"memory that one NUMA node holds", &server, &now, refsite.WorkerCPUs, 450 * gib, "{1 64 2}"},
		{"few threads with much memory", &server, &now, 4, refsite.WorkerMemoryBytes, "{2 1 2}"},
		{"cores that do not divide", &server, &now, 126, refsite.WorkerMemoryBytes, "{1 63 2}"},
		{"four NUMA nodes in each socket", &quartered, &now, refsite.WorkerCPUs, refsite.WorkerMemoryBytes, "{8 8 2}"},
		{"too few cores for the NUMA nodes that it needs", &quartered, &now, 8, refsite.WorkerMemoryBytes, "{4 1 2}"},
		{"booked with an earlier release", &server, &earlier, refsite.WorkerCPUs, refsite.WorkerMemoryBytes, "{1 64 2}"},
		{"on a host of an earlier release", &silent, &now, refsite.WorkerCPUs, refsite.WorkerMemoryBytes, "{1 64 2}"},
	} {
		if got := topologyOn(c.host, c.booked, &model.Node{CPUs: c.cpus, MemoryBytes: c.memory}); fmt.Sprint(got) != c.want {
			t.Errorf("%s: %v, want %s", c.name, got, c.want)
		}
	}
}
