//go:build rooted

package libvirt

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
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
	threads := func(s hostops.DomainSpec) []int {
		set, err := facts.ParseSet(statusOf(t, h, s, "Cpus_allowed_list"))
		if err != nil {
			t.Fatal(err)
		}
		return set
	}
	own := threads(alone)
	if pages := statusOf(t, h, alone, "HugetlbPages"); len(own) != 1 || pages == "0" {
		t.Errorf("the dedicated machine has the threads %v, and %s KiB of huge pages", own, pages)
	}
	for _, s := range []hostops.DomainSpec{early, late} {
		if got := threads(s); !slices.Equal(got, sharedThreads(cores, own)) {
			t.Errorf("%s has the threads %v beside %v", s.Node, got, own)
		}
	}
	if err := d.Remove(t.Context(), alone.Reservation, alone.Node); err != nil {
		t.Fatal(err)
	}
	if got := threads(early); !slices.Contains(got, own[0]) {
		t.Errorf("afterwards a machine has only the threads %v", got)
	}
}
