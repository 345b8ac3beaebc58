package libvirt

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	golibvirt "github.com/digitalocean/go-libvirt"
	"github.com/google/uuid"
	"libvirt.org/go/libvirtxml"

	"vcn/hostops"
	"vcn/hostops/facts"
)

// A dedicated machine has whole cores. All other machines of ours float over the cores that are left, if possible within
// one NUMA node. What is taken is read from the machines that run, so nothing else has to be kept.

// quirks are what a dedicated machine needs or can have on some hosts only.
type quirks struct {
	// topoext is a feature of AMD's processors, without which a guest sees neither threads nor chiplets.
	topoext bool
	// caches says that the host's description of its caches is also true of the guest.
	caches bool
	// invtsc says that the time stamp counter has a constant rate. libvirt refuses to start a guest that demands it elsewhere.
	invtsc bool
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

// pin chooses free cores. Each socket gets a NUMA node of its own if one has the cores. It prefers one that has its
// memory too, then those of near, and then the fullest. Else it takes what is left, in that order. Within a NUMA node,
// the L3 caches with most free cores come first, so that a socket begins with whole chiplets.
func (l layout) pin(t hostops.Topology, memoryBytes int64, near []int) (p pinning, err error) {
	free := slices.DeleteFunc(l.freeCores(), func(c facts.Core) bool { return len(c.Threads) < t.Threads })
	if len(free) < t.Sockets*t.Cores {
		return p, fmt.Errorf("%d whole cores are free, and it needs %d: %w", len(free), t.Sockets*t.Cores, hostops.ErrBusy)
	}
	var used []int
	freeBytes, socketBytes := l.freeBytes(), memoryBytes/int64(t.Sockets)
	for range t.Sockets {
		room, cacheRoom := map[int]int{}, map[int]int{}
		for _, c := range free {
			room[c.Cell]++
			cacheRoom[c.Cache]++
		}
		cost := func(cell int) (n int) {
			for _, worse := range [...]bool{room[cell] < t.Cores, slices.Contains(used, cell), freeBytes[cell] < socketBytes, !slices.Contains(near, cell)} {
				if n *= 2; worse {
					n++
				}
			}
			return n
		}
		slices.SortStableFunc(free, func(a, b facts.Core) int {
			return cmp.Or(cmp.Compare(cost(a.Cell), cost(b.Cell)), cmp.Compare(room[a.Cell], room[b.Cell]), cmp.Compare(a.Cell, b.Cell),
				cmp.Compare(cacheRoom[b.Cache], cacheRoom[a.Cache]), cmp.Compare(a.Cache, b.Cache))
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
	d.CPUTune = &libvirtxml.DomainCPUTune{}
	for cpu, thread := range in.pinning.threads {
		d.CPUTune.VCPUPin = append(d.CPUTune.VCPUPin, libvirtxml.DomainCPUTuneVCPUPin{VCPU: uint(cpu), CPUSet: strconv.Itoa(thread)})
	}
	// QEMU starts on the machine's own processors, because it clears the huge pages with them. Then confine moves it.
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

// withDedicatedCPU tells a dedicated guest what is true only of processors that are pinned, and that never migrate.
func withDedicatedCPU(d *libvirtxml.Domain, in input) error {
	if in.Dedicated == (hostops.Topology{}) || in.accel != facts.KVM {
		return nil
	}
	// With this hint, Linux polls for a moment before it halts, and uses the spinlocks of a physical machine.
	d.Features.KVM = &libvirtxml.DomainFeatureKVM{HintDedicated: &libvirtxml.DomainFeatureState{State: "on"}}
	if in.quirks.topoext { // libvirt drops a feature that is "optional"
		d.CPU.Features = append(d.CPU.Features, libvirtxml.DomainCPUFeature{Policy: "require", Name: "topoext"})
	}
	if in.quirks.invtsc {
		d.CPU.Features = append(d.CPU.Features, invariantTSC)
	}
	if in.quirks.caches {
		d.CPU.Cache = &libvirtxml.DomainCPUCache{Mode: "passthrough"}
	}
	return nil
}

var invariantTSC = libvirtxml.DomainCPUFeature{Policy: "require", Name: "invtsc"}

// cachesFit returns quirks.caches. The host says how many threads share each cache. QEMU cuts that number down to a
// socket only for Intel's processors, so with AMD's, two small sockets would seem to share one cache.
func cachesFit(t hostops.Topology, cores []facts.Core, amd bool) bool {
	sharers := map[int]int{}
	for _, c := range cores {
		sharers[c.Cache]++
		if len(c.Threads) != t.Threads {
			return false
		}
	}
	if !amd || t.Sockets == 1 {
		return true
	}
	return t.Cores >= slices.Max(slices.Collect(maps.Values(sharers)))
}

// socketPages returns the huge pages of each socket of a dedicated machine.
func (in input) socketPages() int {
	return int(in.MemoryBytes>>10) / in.Dedicated.Sockets / hugePageKiB
}

// arrange decides on which threads a machine starts. The caller starts it, and then calls done. Only one dedicated
// machine starts at a time, and no other beside it.
func (d *Driver) arrange(c *conn, in *input) (done func() error, err error) {
	if in.Dedicated == (hostops.Topology{}) {
		d.pins.RLock()
		done = func() error { d.pins.RUnlock(); return nil }
		err = d.float(c, in)
	} else {
		release := func() error { return nil }
		d.pins.Lock()
		d.allFloat.Store(false)
		done = func() error { defer d.pins.Unlock(); return errors.Join(release(), d.confine(c)) }
		if err = d.dedicate(c, in); err == nil {
			release, err = d.provideFor(in)
		}
	}
	if err != nil {
		return nil, errors.Join(err, done())
	}
	return done, nil
}

// float chooses the threads of a machine that is not dedicated. The caller holds d.pins for reading.
func (d *Driver) float(c *conn, in *input) error {
	if d.allFloat.Load() && !d.hasCells() {
		return nil
	}
	starting := d.starting.clone() // one of them may begin to run just after libvirt's answer
	l, machines, err := d.readLayout(c)
	if err := errors.Join(err, d.shrinkPool()); err != nil {
		return err
	}
	if len(l.taken()) == 0 && !slices.ContainsFunc(machines, func(m *found) bool { return l.misplaced(m.footprint) }) {
		d.allFloat.Store(true)
	}
	d.starting.Lock()
	defer d.starting.Unlock()
	maps.Copy(starting, d.starting.byID)
	for _, m := range machines {
		delete(starting, uuid.UUID(m.dom.UUID))
	}
	l.machines = slices.AppendSeq(l.machines, maps.Values(starting))
	own := footprint{cpus: in.CPUs, memoryBytes: in.MemoryBytes}
	// A vcnd that may not use all threads, as in a container, cannot know whether QEMU may use those of one NUMA node.
	if cell, ok := l.cellFor(own); ok && runtime.NumCPU() >= len(threadsOf(l.cores)) {
		own.cells, in.meta.Cell = [][]int{{cell}}, strconv.Itoa(cell)
	}
	d.starting.byID[domainUUID(in.Reservation, in.Node)] = own
	if threads := l.threadsFor(own); len(threads) < len(threadsOf(l.cores)) {
		in.shared = threads
	}
	return nil
}

// confine moves the machines that float, and QEMU's own threads of the dedicated ones, to where they belong now. The
// caller holds d.pins.
func (d *Driver) confine(c *conn) error {
	l, machines, err := d.readLayout(c)
	if err != nil {
		return err
	}
	for _, m := range machines {
		if !l.misplaced(m.footprint) {
			continue
		}
		err := c.moveThreads(m, l.threadsFor(m.footprint))
		if err != nil && !is(err, golibvirt.ErrOperationInvalid, golibvirt.ErrNoDomain) { // else it has ended meanwhile
			return fmt.Errorf("keep %s off dedicated cores: %w", m.dom.Name, err)
		}
	}
	return nil
}

// moveThreads gives other threads of the host to all of a machine that is not pinned. QEMU's own thread comes last,
// because footprint.threads is read from it.
func (c *conn) moveThreads(m *found, threads []int) error {
	const live = golibvirt.DomainAffectLive
	mask := make([]byte, slices.Max(threads)/8+1)
	for _, n := range threads {
		mask[n/8] |= 1 << (n % 8)
	}
	for cpu := len(m.pinned); cpu < m.cpus; cpu++ {
		if err := c.DomainPinVcpuFlags(m.dom, uint32(cpu), mask, uint32(live)); err != nil {
			return err
		}
	}
	if m.ioThread {
		if err := c.DomainPinIothread(m.dom, 1, mask, live); err != nil {
			return err
		}
	}
	return c.DomainPinEmulator(m.dom, mask, live)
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

// dedicate chooses the cores of a dedicated machine, and notes the host's quirks.
func (d *Driver) dedicate(c *conn, in *input) error {
	l, _, err1 := d.readLayout(c)
	topoext, err2 := facts.HasFlag("topoext")
	version, err3 := c.ConnectGetLibVersion()
	err := errors.Join(err1, err2, err3, d.shrinkPool())
	if err != nil {
		return err
	}
	model, _ := c.hostModel(d.accel) // chooseCPU has logged a failure, and the machine can do without invtsc
	in.quirks = quirks{
		topoext: topoext, memfd: !hasHugetlbfs(), noThreadContext: version < 11_003_000,
		caches: cachesFit(in.Dedicated, l.cores, topoext),
		invtsc: slices.Contains(model.Features, invariantTSC) && facts.KeepsTimeByTSC(d.sys),
	}
	in.pinning, err = l.pin(in.Dedicated, in.MemoryBytes, d.cellsOf(in.Devices))
	return err
}

// provideFor provides the huge pages of a machine that is pinned. The caller calls release also after an error.
func (d *Driver) provideFor(in *input) (release func() error, err error) {
	pages := map[int]int{}
	for _, cells := range in.pinning.cells {
		for _, cell := range cells {
			pages[cell] += (in.socketPages() + len(cells) - 1) / len(cells)
		}
	}
	if release, err = d.provideHugePages(pages); err != nil {
		err = fmt.Errorf("provide huge pages: %w", err)
	}
	return release, err
}
