//go:build rooted

package libvirt

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"vcn/hostops"
	"vcn/hostops/facts"
)

// statusOf returns a line of the kernel's status of a machine's process.
func statusOf(t *testing.T, h *host, s hostops.DomainSpec, field string) string {
	t.Helper()
	pid := strings.TrimSpace(run(t, "cat", filepath.Join(h.dir, "run", "qemu", domainName(s.Reservation, s.Node)+".pid")))
	text, err := os.ReadFile(fmt.Sprintf("/proc/%s/status", pid))
	if err != nil {
		t.Fatal(err)
	}
	_, rest, _ := strings.Cut(string(text), field+":")
	return strings.Fields(rest)[0]
}

// threadsOfProcess returns the host's threads on which QEMU's main loop may run.
func threadsOfProcess(t *testing.T, h *host, s hostops.DomainSpec) []int {
	t.Helper()
	set, err := facts.ParseSet(statusOf(t, h, s, "Cpus_allowed_list"))
	succeeds(t, err)
	return set
}

// threadsOfProcessor returns the host's threads on which the first processor of a guest may run.
func threadsOfProcessor(t *testing.T, h *host, s hostops.DomainSpec) []int {
	t.Helper()
	_, rest, _ := strings.Cut(h.virsh(t, "vcpuinfo", "--pretty", domainName(s.Reservation, s.Node)), "CPU Affinity:")
	set, err := facts.ParseSet(strings.Fields(rest)[0])
	succeeds(t, err)
	return set
}

func TestOtherMachinesLeaveTheCoreOfADedicatedOneUntilItGoes(t *testing.T) {
	h := newTestHost(t)
	d := h.driver(t)
	spec := h.specs(t, d)
	cores, err := facts.Cores("")
	if err != nil {
		t.Fatal(err)
	}
	early, alone, late := spec("early", 1), spec("alone", 1), spec("late", 1)
	alone.Dedicated = hostops.Topology{Sockets: 1, Cores: 1, Threads: 1}
	for _, s := range []hostops.DomainSpec{early, alone, late} {
		if err := d.Ensure(t.Context(), s); err != nil {
			t.Fatal(err)
		}
	}
	threads := func(s hostops.DomainSpec) []int { return threadsOfProcess(t, h, s) }
	own := threadsOfProcessor(t, h, alone)
	if pages := statusOf(t, h, alone, "HugetlbPages"); len(own) != 1 || pages == "0" {
		t.Fatalf("the dedicated machine has the threads %v, and %s KiB of huge pages", own, pages)
	}
	core := cores[slices.IndexFunc(cores, func(c facts.Core) bool { return c.Threads[0] == own[0] })]
	onCore := func(thread int) bool { return slices.Contains(core.Threads, thread) }
	for _, s := range []hostops.DomainSpec{early, alone, late} {
		if got := threads(s); len(cores) > 1 && slices.ContainsFunc(got, onCore) {
			t.Errorf("the QEMU of %s has the threads %v beside %v", s.Node, got, own)
		}
	}
	if err := d.Remove(t.Context(), alone.Reservation, alone.Node); err != nil {
		t.Fatal(err)
	}
	if got := threads(early); !slices.Contains(got, own[0]) {
		t.Errorf("afterwards a machine has only the threads %v", got)
	}
}

// withTwoCells has a driver take the first two threads of this machine for two NUMA nodes.
func withTwoCells(t *testing.T, d *Driver) *Driver {
	d.sys = sysfsOf(t, []facts.Core{{Cell: 0, Threads: []int{0}}, {Cell: 1, Cache: 1, Threads: []int{1}}}, 1<<30)
	return d
}

// cells is a part of TestLibvirt.
func cells(t *testing.T, h *host) {
	d := withTwoCells(t, h.driver(t))
	spec := h.specs(t, d)
	pair, errs := []hostops.DomainSpec{spec("one", 1), spec("two", 1)}, make([]error, 2)
	var wg sync.WaitGroup
	for i, s := range pair {
		wg.Go(func() { errs[i] = d.Ensure(t.Context(), s) })
	}
	wg.Wait()
	succeeds(t, errs...)
	got := append(threadsOfProcessor(t, h, pair[0]), threadsOfProcessor(t, h, pair[1])...)
	if !slices.Equal(slices.Sorted(slices.Values(got)), []int{0, 1}) {
		t.Fatalf("two machines that start at once have the threads %v", got)
	}

	restarted, third := withTwoCells(t, h.driver(t)), spec("third", 1)
	succeeds(t, restarted.Ensure(t.Context(), third))
	if all := threadsOfProcessor(t, h, third); len(all) < 2 {
		t.Errorf("a machine for which no NUMA node has room has only the threads %v", all)
	}
	succeeds(t, restarted.Remove(t.Context(), third.Reservation, third.Node))
}
