//go:build rooted && scenarios

package bench

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/test/testbed"
)

const (
	// scratchRateKiB limits each data node's disk. It is so low that emulated processors keep up with four.
	scratchRateKiB = 256
	// The files are written at once. Each lies on one data node.
	scratchFiles, scratchFileMiB = 16, 2
)

// BenchmarkScratch measures how the throughput of /scratch grows with its data nodes, when their disks are the limit.
func BenchmarkScratch(b *testing.B) {
	hosts := testbed.Default()
	bed.useHosts(b, append(hosts, hosts[1], hosts[1])) // each data node needs a storage host of its own
	rates := map[int]float64{}
	for _, nodes := range []int{1, 4} {
		b.Run(fmt.Sprint("data-nodes=", nodes), func(b *testing.B) {
			rates[nodes] = measureScratch(b, nodes)
			b.ReportMetric(rates[nodes], "MiB/s")
		})
	}
	if len(rates) == 2 {
		note("/scratch takes %.2f MiB/s on one data node of %d KiB/s, and %.2f MiB/s on four: %.1f times as much.",
			rates[1], scratchRateKiB, rates[4], rates[4]/rates[1])
	}
}

// measureScratch returns the MiB a second that reach the disks of the data nodes.
func measureScratch(b *testing.B, nodes int) float64 {
	m := newMetered(b)
	specWith := func(limits string) string {
		group := fmt.Sprintf("  - {name: scratch, appliance: data, count: %d, cpus: 1, memory: 512MiB, disk: 8GiB, limits: {%s}}\n", nodes, limits)
		return m.writeSpec(strings.Replace(m.spec("scratch", 1, 0), "rolls:", group+"rolls:", 1))
	}
	m.reserve(specWith(""))
	onDataNodes := func(command string) string {
		return fmt.Sprintf("seq -f scratch-%%g 0 %d | xargs -P0 -I@ ssh @ '%s'", nodes-1, command)
	}
	m.ssh(onDataNodes("sudo systemctl start vcn-late.service && sync")) // their boot is to end before their disks are slow
	m.ctl("apply", "-f", specWith(fmt.Sprintf("diskRate: %dKiB", scratchRateKiB)), "--wait")
	write := fmt.Sprintf("seq %d | xargs -P0 -I@ dd if=/dev/urandom of=/scratch/@ bs=1M count=%d conv=fsync status=none", scratchFiles, scratchFileMiB)
	began := time.Now()
	m.ssh(write + " && " + onDataNodes("sync")) // fsync reaches only the memory of a data node
	return scratchFiles * scratchFileMiB / time.Since(began).Seconds()
}
