package libvirt

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/test/refsite"
)

const (
	gib          = 1 << 30
	chipletCores = 8
)

// sysfsOf writes what the kernel says of some cores, and of the memory of their NUMA nodes.
func sysfsOf(t *testing.T, cores []facts.Core, cellBytes int64) string {
	t.Helper()
	files := map[string]string{"cpu/online": setText(threadsOf(cores))}
	for _, c := range cores {
		files[fmt.Sprintf("node/node%d/meminfo", c.Cell)] = fmt.Sprintf("Node %d MemTotal:       %d kB", c.Cell, cellBytes>>10)
		sharers := slices.DeleteFunc(slices.Clone(cores), func(o facts.Core) bool { return o.Cache != c.Cache })
		for _, n := range c.Threads {
			files[fmt.Sprintf("cpu/cpu%d/topology/thread_siblings_list", n)] = setText(c.Threads)
			files[fmt.Sprintf("cpu/cpu%d/cache/index3/shared_cpu_list", n)] = setText(threadsOf(sharers))
			files[fmt.Sprintf("cpu/cpu%d/node%d", n, c.Cell)] = ""
		}
	}
	sys := t.TempDir()
	for name, text := range files {
		path := filepath.Join(sys, "devices/system", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return sys
}

// referenceServer returns an empty server as it is read from sysfs. Its firmware numbers the cores across the
// chiplets, as some does.
func referenceServer(t *testing.T) layout {
	t.Helper()
	const all, chiplets = refsite.Sockets * refsite.CoresPerSocket, refsite.CoresPerSocket / chipletCores
	var cores []facts.Core
	for n := range all {
		cell := n / refsite.CoresPerSocket
		cores = append(cores, facts.Core{Cell: cell, Cache: cell*refsite.CoresPerSocket + n%chiplets, Threads: []int{n, n + all}})
	}
	sys := sysfsOf(t, cores, refsite.MemoryBytes/refsite.Sockets)
	read, err1 := facts.Cores(sys)
	memory, err2 := facts.CellMemory(sys, read)
	if err1 != nil || err2 != nil {
		t.Fatal(err1, err2)
	}
	return layout{cores: read, memory: memory}
}

// addDedicated pins a machine of whole cores, and returns it.
func addDedicated(t *testing.T, l *layout, sockets, cpus int, memoryBytes int64) footprint {
	t.Helper()
	p, err := l.pin(topologyOf(sockets, cpus), memoryBytes, nil)
	if err != nil {
		t.Fatal(err)
	}
	m := footprint{cpus: cpus, memoryBytes: memoryBytes, pinned: p.threads, cells: p.cells}
	l.machines = append(l.machines, m)
	return m
}

func topologyOf(sockets, cpus int) hostops.Topology {
	return hostops.Topology{Sockets: sockets, Cores: cpus / sockets / refsite.ThreadsPerCore, Threads: refsite.ThreadsPerCore}
}

// addFloating adds a machine that is not dedicated, and returns it.
func addFloating(l *layout, cpus int, memoryBytes int64) footprint {
	m := footprint{cpus: cpus, memoryBytes: memoryBytes}
	if cell, ok := l.cellFor(m); ok {
		m.cells = [][]int{{cell}}
	}
	l.machines = append(l.machines, m)
	return m
}

func TestReferenceSiteDedicatedWorkersLieBesideTheirMemory(t *testing.T) {
	empty := referenceServer(t)
	l := empty
	if m := addDedicated(t, &l, 2, refsite.WorkerCPUs, refsite.WorkerMemoryBytes); fmt.Sprint(m.cells) != "[[0] [1]]" {
		t.Errorf("the largest worker has the NUMA nodes %v", m.cells)
	}
	for memoryBytes, want := range map[int64]string{200 * gib: "[[0]] [[0]]", 450 * gib: "[[0]] [[1]]"} {
		l = empty
		first, second := addDedicated(t, &l, 1, 64, memoryBytes), addDedicated(t, &l, 1, 64, memoryBytes)
		if got := fmt.Sprint(first.cells, second.cells); got != want {
			t.Errorf("two workers of %d GiB have the NUMA nodes %s, want %s", memoryBytes/gib, got, want)
		}
	}
}

// A guest takes each run of processors for a chiplet, by the number that the host gives for its own.
func TestReferenceSiteDedicatedWorkerHasWholeChipletsInOrder(t *testing.T) {
	l := referenceServer(t)
	addDedicated(t, &l, 1, 2, gib)
	worker := addDedicated(t, &l, 2, refsite.WorkerCPUs, refsite.WorkerMemoryBytes)
	for chiplet := range slices.Chunk(worker.pinned, chipletCores*refsite.ThreadsPerCore) {
		caches := map[int]bool{}
		for _, thread := range chiplet {
			caches[l.cores[thread%len(l.cores)].Cache] = true
		}
		if len(caches) != 1 {
			t.Errorf("the threads %v have the caches %v", chiplet, caches)
		}
	}
}

func TestReferenceSiteKeepsIOOffDedicatedCoresWhileEnoughAreFree(t *testing.T) {
	empty := referenceServer(t)
	for cpus, want := range map[int]string{128: "0 of 128", 240: "0 of 16", 252: "252 of 252"} {
		l := empty
		worker := addDedicated(t, &l, 2, cpus, refsite.WorkerMemoryBytes)
		threads := l.threadsFor(worker)
		own := slices.DeleteFunc(slices.Clone(threads), func(n int) bool { return !slices.Contains(worker.pinned, n) })
		if got := fmt.Sprintf("%d of %d", len(own), len(threads)); got != want {
			t.Errorf("with %d processors, %s threads of its QEMU are the worker's own; want %s", cpus, got, want)
		}
	}
}

func TestReferenceSiteKeepsNodesWithinANUMANodeThatHasRoom(t *testing.T) {
	empty := referenceServer(t)
	for _, c := range []struct {
		name        string
		count, cpus int
		memoryBytes int64
		want        string
	}{
		{"quarters of a server", 4, 64, 240 * gib, "[[[0]] [[1]] [[0]] [[1]]]"},
		{"the memory of the third fits no more", 3, 16, 300 * gib, "[[[0]] [[1]] []]"},
		{"the threads of the fifth fit no more", 5, 50, gib, "[[[0]] [[1]] [[0]] [[1]] []]"},
		{"more processors than a socket has cores", 1, 66, gib, "[[]]"},
		{"the largest worker", 1, refsite.WorkerCPUs, refsite.WorkerMemoryBytes, "[[]]"},
	} {
		l, got := empty, [][][]int{}
		for range c.count {
			got = append(got, addFloating(&l, c.cpus, c.memoryBytes).cells)
		}
		if fmt.Sprint(got) != c.want {
			t.Errorf("%s: %v, want %s", c.name, got, c.want)
		}
	}
}

func TestReferenceSiteNodeLeavesTheNUMANodeThatADedicatedWorkerTakes(t *testing.T) {
	l := referenceServer(t)
	node := addFloating(&l, 64, gib)
	if got := len(l.threadsFor(node)); got != refsite.Threads/refsite.Sockets {
		t.Errorf("alone it has %d threads", got)
	}
	addDedicated(t, &l, 1, 96, gib)
	if got := len(l.threadsFor(node)); got != refsite.Threads-96 {
		t.Errorf("beside a dedicated worker it has %d threads", got)
	}
}
