package facts

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"vcn/hostops"
)

const (
	// dom0Feature is XENFEAT_dom0 of Xen's features.h.
	dom0Feature = 1 << 11
	// guestsMin is the least memory that Xen must have beside its first domain.
	guestsMin = 512 << 20
)

// firstDomain reports whether this system controls a Xen. A mere guest of one does not.
func firstDomain(sys string) bool {
	text, _ := os.ReadFile(sys + "/hypervisor/properties/features") // only Xen has it
	features, _ := strconv.ParseUint(strings.TrimSpace(string(text)), 16, 64)
	return features&dom0Feature != 0
}

// underXen replaces the size of the first domain by what Xen has for guests. Without a Platform no node migrates.
func underXen(ctx context.Context, xl string, f hostops.Facts) (hostops.Facts, error) {
	out, err := exec.CommandContext(ctx, xl, "info").Output()
	info := map[string]int64{}
	for line := range strings.Lines(string(out)) {
		key, value, _ := strings.Cut(line, ":")
		info[strings.TrimSpace(key)], _ = strconv.ParseInt(strings.TrimSpace(value), 10, 64) // only numbers are wanted
	}
	if err != nil || info["nr_cpus"] == 0 {
		return f, fmt.Errorf("ask Xen for its size: %s info printed %.80q (%v); start the service xen", xl, out, err)
	}
	own := f.MemoryBytes
	f.CPUs, f.MemoryBytes, f.Platform = int(info["nr_cpus"]), info["total_memory"]<<20-own, ""
	if f.MemoryBytes < max(guestsMin, own/8) {
		return f, fmt.Errorf("this system has %d of Xen's %d MiB, which leaves none for nodes: give Xen an option such as dom0_mem=4G,max:4G", own>>20, info["total_memory"])
	}
	return f, nil
}
