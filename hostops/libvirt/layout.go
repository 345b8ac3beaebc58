package libvirt

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"sync"

	golibvirt "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops/facts"
)

// threadsPerIOThread is how many dedicated threads one free thread serves at most. With fewer free ones, the disks
// and cards of all dedicated machines would wait for them.
const threadsPerIOThread = 16

// footprint is what a machine has of its host's processors and memory.
type footprint struct {
	cpus        int
	memoryBytes int64
	pinned      []int   // the threads that it has to itself
	cells       [][]int // the NUMA nodes of each of its sockets; nil: all
	threads     []int   // on which QEMU's own threads may run; nil: all
}

// footprintOf reads a definition. It ignores the errors of sets, because we or libvirt have written them.
func footprintOf(x *libvirtxml.Domain, m meta) (f footprint) {
	parse := func(text string) []int {
		set, _ := facts.ParseSet(text)
		return set
	}
	if x.VCPU != nil {
		f.cpus, f.threads = int(x.VCPU.Value), parse(x.VCPU.CPUSet)
	}
	if x.Memory != nil {
		f.memoryBytes = int64(x.Memory.Value) << 10 // libvirt answers in KiB
	}
	if m.Cell != "" {
		f.cells = [][]int{parse(m.Cell)}
	}
	if x.CPUTune == nil {
		return f
	}
	if x.CPUTune.EmulatorPin != nil {
		f.threads = parse(x.CPUTune.EmulatorPin.CPUSet)
	}
	if x.MemoryBacking == nil || x.MemoryBacking.MemoryHugePages == nil { // only a dedicated machine has huge pages
		return f
	}
	for _, p := range x.CPUTune.VCPUPin {
		f.pinned = append(f.pinned, parse(p.CPUSet)...)
	}
	if x.NUMATune != nil {
		for _, socket := range x.NUMATune.MemNodes {
			f.cells = append(f.cells, parse(socket.Nodeset))
		}
	}
	return f
}

// floatsIn returns the NUMA node within which a machine floats, if there is one.
func (f footprint) floatsIn() (cell int, ok bool) {
	if len(f.pinned) > 0 || len(f.cells) == 0 {
		return 0, false
	}
	return f.cells[0][0], true
}

// layout is a host's cores and memory, and the machines that use them.
type layout struct {
	cores    []facts.Core
	memory   map[int]int64 // bytes by NUMA node
	machines []footprint
}

// readLayout also returns the machines of ours that run.
func (d *Driver) readLayout(c *conn) (l layout, machines []*found, err error) {
	cores, err1 := facts.Cores(d.sys)
	memory, err2 := facts.CellMemory(d.sys, cores)
	machines, err3 := c.all(golibvirt.ConnectListDomainsActive)
	l = layout{cores: cores, memory: memory}
	for _, m := range machines {
		l.machines = append(l.machines, m.footprint)
	}
	return l, machines, errors.Join(err1, err2, err3)
}

// hasCells reports whether the host has several NUMA nodes.
func (d *Driver) hasCells() bool {
	cells, _ := filepath.Glob(filepath.Join(d.sys, "devices/system/node/node[0-9]*"))
	return len(cells) > 1
}

// taken returns the threads of the dedicated machines.
func (l layout) taken() (threads []int) {
	for _, m := range l.machines {
		threads = append(threads, m.pinned...)
	}
	return threads
}

// freeCores returns the cores of which no thread is taken.
func (l layout) freeCores() []facts.Core {
	taken := l.taken()
	return slices.DeleteFunc(slices.Clone(l.cores), func(c facts.Core) bool {
		return slices.ContainsFunc(c.Threads, func(n int) bool { return slices.Contains(taken, n) })
	})
}

// threadsOf returns the threads of some cores, sorted.
func threadsOf(cores []facts.Core) (threads []int) {
	for _, c := range cores {
		threads = append(threads, c.Threads...)
	}
	slices.Sort(threads)
	return threads
}

// freeBytes returns the memory of each NUMA node that no machine has. One that floats over all has some of each.
func (l layout) freeBytes() map[int]int64 {
	free := maps.Clone(l.memory)
	if len(free) == 0 {
		return nil
	}
	for _, m := range l.machines {
		sockets := m.cells
		if sockets == nil {
			sockets = [][]int{slices.Collect(maps.Keys(l.memory))}
		}
		for _, cells := range sockets {
			for _, cell := range cells {
				free[cell] -= m.memoryBytes / int64(len(sockets)*len(cells))
			}
		}
	}
	return free
}

// room returns the free cores of a NUMA node, and how many of their threads the machines that float there leave over.
func (l layout) room(cell int) (cores []facts.Core, spare int) {
	cores = slices.DeleteFunc(l.freeCores(), func(c facts.Core) bool { return c.Cell != cell })
	spare = len(threadsOf(cores))
	for _, m := range l.machines {
		if in, ok := m.floatsIn(); ok && in == cell {
			spare -= m.cpus
		}
	}
	return cores, spare
}

// cellFor returns the emptiest NUMA node that has room for a new machine. It must have a core for each processor,
// because the machine would otherwise share cores there while those of other NUMA nodes idle.
func (l layout) cellFor(m footprint) (best int, ok bool) {
	if len(l.memory) < 2 {
		return 0, false
	}
	freeBytes, most := l.freeBytes(), 0
	for _, cell := range slices.Sorted(maps.Keys(l.memory)) {
		cores, spare := l.room(cell)
		fits := min(len(cores), spare) >= m.cpus && freeBytes[cell] >= m.memoryBytes
		if fits && spare > most {
			best, most, ok = cell, spare, true
		}
	}
	return best, ok
}

// threadsFor returns the threads on which all of a machine belongs that is not pinned, sorted.
func (l layout) threadsFor(m footprint) []int {
	free := threadsOf(l.freeCores())
	if len(m.pinned) > 0 && len(free)*threadsPerIOThread < len(l.taken()) {
		return slices.Sorted(slices.Values(m.pinned))
	}
	if cell, ok := m.floatsIn(); ok {
		if cores, spare := l.room(cell); spare >= 0 { // else a dedicated machine has taken their room
			return threadsOf(cores)
		}
	}
	if len(free) == 0 { // the host is overbooked
		return threadsOf(l.cores)
	}
	return free
}

// misplaced reports whether a machine may use other threads than threadsFor.
func (l layout) misplaced(m footprint) bool {
	if m.threads == nil {
		m.threads = threadsOf(l.cores)
	}
	return !slices.Equal(m.threads, l.threadsFor(m))
}

// cellClaims holds the footprints of machines that are being started. They start side by side, and would otherwise
// all choose the same NUMA node. Nobody calls libvirt with the lock held.
type cellClaims struct {
	sync.Mutex
	byID map[uuid.UUID]footprint
}

func (c *cellClaims) clone() map[uuid.UUID]footprint {
	c.Lock()
	defer c.Unlock()
	return maps.Clone(c.byID)
}

func (c *cellClaims) forget(id uuid.UUID) {
	c.Lock()
	defer c.Unlock()
	delete(c.byID, id)
}
