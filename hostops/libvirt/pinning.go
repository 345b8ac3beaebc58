package libvirt

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	golibvirt "github.com/digitalocean/go-libvirt"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

// A dedicated machine has whole cores. All other machines of ours float over the cores that are left. Which cores
// are taken is read from the machines that run, so nothing else has to be kept.

// quirks are what a dedicated machine needs on some hosts only.
type quirks struct {
	// topoext is a feature of AMD's processors, without which a guest sees no threads.
	topoext bool
	// memfd stands in for a hugetlbfs that is not mounted. AppArmor forbids it.
	memfd bool
	// noThreadContext keeps QEMU from reading which processors a NUMA node has. The AppArmor profile of libvirt 9.0
	// forbids that, and that of 11.3 allows it.
	noThreadContext bool
}

// pinning is where a dedicated machine runs.
type pinning struct {
	threads []int   // of the host, by processor of the guest
	cells   [][]int // of the host, by socket of the guest
}

// pin chooses free cores. Each socket gets a NUMA node of its own if one has room, those of near first, and then the
// fullest. Else it takes what is left, in that order.
func pin(t hostops.Topology, cores []facts.Core, taken, near []int) (p pinning, err error) {
	free := slices.DeleteFunc(slices.Clone(cores), func(c facts.Core) bool {
		return len(c.Threads) < t.Threads || slices.ContainsFunc(c.Threads, func(n int) bool { return slices.Contains(taken, n) })
	})
	if len(free) < t.Sockets*t.Cores {
		return p, fmt.Errorf("%d whole cores are free, and it needs %d: %w", len(free), t.Sockets*t.Cores, hostops.ErrBusy)
	}
	var used []int
	for range t.Sockets {
		room := map[int]int{}
		for _, c := range free {
			room[c.Cell]++
		}
		cost := func(cell int) (n int) {
			for _, worse := range [...]bool{room[cell] < t.Cores, slices.Contains(used, cell), !slices.Contains(near, cell)} {
				if n *= 2; worse {
					n++
				}
			}
			return n
		}
		slices.SortStableFunc(free, func(a, b facts.Core) int {
			return cmp.Or(cmp.Compare(cost(a.Cell), cost(b.Cell)), cmp.Compare(room[a.Cell], room[b.Cell]), cmp.Compare(a.Cell, b.Cell))
		})
		var cells []int
		for _, c := range free[:t.Cores] {
			p.threads, cells = append(p.threads, c.Threads[:t.Threads]...), append(cells, c.Cell)
		}
		p.cells, used, free = append(p.cells, slices.Compact(cells)), append(used, cells...), free[t.Cores:]
	}
	return p, nil
}

func setText(numbers []int) string {
	var parts []string
	for _, n := range slices.Compact(slices.Sorted(slices.Values(numbers))) {
		parts = append(parts, strconv.Itoa(n))
	}
	return strings.Join(parts, ",")
}

// withPinning pins a dedicated machine, and gives it huge pages beside its cores. It keeps any other off those cores.
func withPinning(d *libvirtxml.Domain, in input) error {
	t := in.Dedicated
	if t == (hostops.Topology{}) {
		d.VCPU.CPUSet = setText(in.shared)
		return nil
	}
	d.CPU.Topology = &libvirtxml.DomainCPUTopology{Sockets: t.Sockets, Cores: t.Cores, Threads: t.Threads}
	if t.Threads > 1 && in.accel == facts.KVM && in.quirks.topoext { // libvirt drops a feature that is "optional"
		d.CPU.Features = append(d.CPU.Features, libvirtxml.DomainCPUFeature{Policy: "require", Name: "topoext"})
	}
	d.CPUTune = &libvirtxml.DomainCPUTune{}
	for cpu, thread := range in.pinning.threads {
		d.CPUTune.VCPUPin = append(d.CPUTune.VCPUPin, libvirtxml.DomainCPUTuneVCPUPin{VCPU: uint(cpu), CPUSet: strconv.Itoa(thread)})
	}
	if in.accel == facts.KVM {
		d.CPUTune.IOThreadPin = []libvirtxml.DomainCPUTuneIOThreadPin{{IOThread: 1, CPUSet: setText(in.pinning.threads)}}
	}
	d.CPUTune.EmulatorPin = &libvirtxml.DomainCPUTuneEmulatorPin{CPUSet: setText(in.pinning.threads)}
	d.MemoryBacking = &libvirtxml.DomainMemoryBacking{
		MemoryHugePages: &libvirtxml.DomainMemoryHugepages{Hugepages: []libvirtxml.DomainMemoryHugepage{{Size: hugePageKiB, Unit: "KiB"}}},
	}
	if in.quirks.memfd {
		d.MemoryBacking.MemorySource = &libvirtxml.DomainMemorySource{Type: "memfd"}
	}
	if in.quirks.noThreadContext {
		d.QEMUCapabilities = &libvirtxml.DomainQEMUCapabilities{Del: []libvirtxml.DomainQEMUCapabilitiesEntry{{Name: "thread-context"}}}
	}
	cellKiB, cellCPUs := uint(in.socketPages())*hugePageKiB, t.Cores*t.Threads
	d.Memory = &libvirtxml.DomainMemory{Value: cellKiB * uint(t.Sockets), Unit: "KiB"}
	d.CPU.Numa, d.NUMATune = &libvirtxml.DomainNuma{}, &libvirtxml.DomainNUMATune{}
	for i, cells := range in.pinning.cells {
		d.CPU.Numa.Cell = append(d.CPU.Numa.Cell, libvirtxml.DomainCell{ID: new(uint(i)), CPUs: fmt.Sprintf("%d-%d", i*cellCPUs, (i+1)*cellCPUs-1), Memory: cellKiB, Unit: "KiB"})
		// Memory is booked by host and not by NUMA node, so a node that is full must not stop the machine.
		mode := "preferred"
		if len(cells) > 1 {
			mode = "interleave"
		}
		d.NUMATune.MemNodes = append(d.NUMATune.MemNodes, libvirtxml.DomainNUMATuneMemNode{CellID: uint(i), Mode: mode, Nodeset: setText(cells)})
	}
	return nil
}

// socketPages returns the huge pages of each socket of a dedicated machine.
func (in input) socketPages() int {
	return int(in.MemoryBytes>>10) / in.Dedicated.Sockets / hugePageKiB
}

// pinnedThreads returns the host's threads that a machine has to itself. Only such a machine has huge pages.
func pinnedThreads(x *libvirtxml.Domain) (out []int) {
	if x.MemoryBacking == nil || x.MemoryBacking.MemoryHugePages == nil || x.CPUTune == nil {
		return nil
	}
	for _, p := range x.CPUTune.VCPUPin {
		threads, _ := facts.ParseSet(p.CPUSet) // we have written it
		out = append(out, threads...)
	}
	return out
}

// sharedThreads returns the threads of the cores of which none is taken. If there are none, the host is
// overbooked, and it returns all.
func sharedThreads(cores []facts.Core, taken []int) (out []int) {
	for _, c := range cores {
		if !slices.ContainsFunc(c.Threads, func(n int) bool { return slices.Contains(taken, n) }) {
			out = append(out, c.Threads...)
		}
	}
	if len(out) == 0 && len(taken) > 0 {
		return sharedThreads(cores, nil)
	}
	slices.Sort(out)
	return out
}

// takenThreads returns the machines of ours that run, and the threads that they have to themselves.
func (c *conn) takenThreads() (machines []*found, taken []int, err error) {
	machines, err = c.all(golibvirt.ConnectListDomainsActive)
	for _, m := range machines {
		taken = append(taken, m.pinned...)
	}
	return machines, taken, err
}

// arrange decides on which threads a machine starts. The caller starts it, and then calls done. Only one dedicated
// machine starts at a time, and no other beside it.
func (d *Driver) arrange(c *conn, in *input) (done func() error, err error) {
	dedicated, release := in.Dedicated != (hostops.Topology{}), func() error { return nil }
	if !dedicated {
		d.pins.RLock()
		done = func() error { d.pins.RUnlock(); return nil }
		if d.allFloat.Load() {
			return done, nil
		}
	} else {
		d.pins.Lock()
		d.allFloat.Store(false)
		done = func() error { defer d.pins.Unlock(); return errors.Join(release(), d.confine(c)) }
	}
	cores, err1 := facts.Cores(d.sys)
	machines, taken, err2 := c.takenThreads()
	switch err = errors.Join(err1, err2, d.shrinkPool()); {
	case err != nil:
	case dedicated:
		if in.pinning, err = pin(in.Dedicated, cores, taken, d.cellsOf(in.Devices)); err == nil {
			release, err = d.dedicate(c, in)
		}
	case len(taken) > 0:
		in.shared = sharedThreads(cores, taken)
	case !slices.ContainsFunc(machines, func(m *found) bool { return m.confined }):
		d.allFloat.Store(true)
	}
	if err != nil {
		return nil, errors.Join(err, done())
	}
	return done, nil
}

// confine moves all machines that float to the threads that no dedicated one has. The caller holds d.pins.
func (d *Driver) confine(c *conn) error {
	cores, err1 := facts.Cores(d.sys)
	machines, taken, err2 := c.takenThreads()
	if err := errors.Join(err1, err2); err != nil {
		return err
	}
	shared := sharedThreads(cores, taken)
	mask := make([]byte, slices.Max(shared)/8+1)
	for _, n := range shared {
		mask[n/8] |= 1 << (n % 8)
	}
	const live = golibvirt.DomainAffectLive
	for _, m := range machines {
		if len(m.pinned) > 0 {
			continue
		}
		err := c.DomainPinEmulator(m.dom, mask, live)
		if err == nil && m.ioThread {
			err = c.DomainPinIothread(m.dom, 1, mask, live)
		}
		for cpu := 0; cpu < m.cpus && err == nil; cpu++ {
			err = c.DomainPinVcpuFlags(m.dom, uint32(cpu), mask, uint32(live))
		}
		if err != nil && !is(err, golibvirt.ErrOperationInvalid, golibvirt.ErrNoDomain) { // else it has ended meanwhile
			return fmt.Errorf("keep %s off dedicated cores: %w", m.dom.Name, err)
		}
	}
	return nil
}

// reconfine is confine, unless all machines float.
func (d *Driver) reconfine(c *conn) error {
	if d.allFloat.Load() {
		return nil
	}
	d.pins.Lock()
	defer d.pins.Unlock()
	return d.confine(c)
}

// cellsOf returns the NUMA nodes of some devices.
func (d *Driver) cellsOf(devices [][]string) (cells []int) {
	for _, functions := range devices {
		b, _ := os.ReadFile(filepath.Join(d.sys, "bus/pci/devices", functions[0], "numa_node"))
		if cell, err := strconv.Atoi(strings.TrimSpace(string(b))); err == nil && cell >= 0 {
			cells = append(cells, cell)
		}
	}
	return cells
}

// dedicate notes the host's quirks, and provides the huge pages of a machine that is pinned.
func (d *Driver) dedicate(c *conn, in *input) (release func() error, err error) {
	topoext, err1 := facts.HasFlag("topoext")
	version, err2 := c.ConnectGetLibVersion()
	in.quirks = quirks{topoext: topoext, memfd: !hasHugetlbfs(), noThreadContext: version < 11_003_000}
	pages := map[int]int{}
	for _, cells := range in.pinning.cells {
		for _, cell := range cells {
			pages[cell] += (in.socketPages() + len(cells) - 1) / len(cells)
		}
	}
	if release, err = d.provideHugePages(pages); err != nil {
		err = fmt.Errorf("provide huge pages: %w", err)
	}
	return release, errors.Join(err1, err2, err)
}
