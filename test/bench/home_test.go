//go:build rooted && scenarios

package bench

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

const (
	// rollsOf06 are those of a Slurm cluster of release 0.6.
	rollsOf06   = "base@1.5,users@1.5,home@1.4,slurm@1.6"
	homeFileMiB = 128
	homeReads   = 5
)

// BenchmarkHome has a worker of the default size read a large file from its home, with the rolls of release 0.6 and with
// today's. The worker's cache is empty each time. The frontend has the file in its cache, or reads it from its disk.
func BenchmarkHome(b *testing.B) {
	var released, today homeRates
	b.Run("0.6", func(b *testing.B) { released = readHome(b, rollsOf06) })
	b.Run("today", func(b *testing.B) { today = readHome(b, "slurm") })
	if released.cached > 0 && today.cached > 0 {
		note("A worker reads a large file from its home at %.0f MiB/s, or %.1f times as fast as in 0.6. From the frontend's disk: %.0f MiB/s, or %.1f times.",
			today.cached, today.cached/released.cached, today.uncached, today.uncached/released.uncached)
	}
}

// homeRates are in MiB a second, by whether the frontend has the file in its cache.
type homeRates struct{ cached, uncached float64 }

func readHome(b *testing.B, rolls string) homeRates {
	m := bootMetered(b, rolls, 1, 0, 1)
	m.ssh(fmt.Sprintf("head -c 1M /dev/urandom >piece && yes piece | head -n %d | xargs cat >large && sync", homeFileMiB))
	m.awaitLateStart()
	rates := homeRates{cached: m.readRate("cached", "true"), uncached: m.readRate("uncached", dropLargeFile)}
	b.Logf("load %s", loadNow())
	return rates
}

const dropLargeFile = "dd if=large iflag=nocache count=0 status=none"

// readRate reports the median rate of some reads, and the processor time of both nodes for one. The frontend runs
// prepare before each read.
func (m *metered) readRate(name, prepare string) float64 {
	m.lap()
	out := m.ssh(fmt.Sprintf(`for i in $(seq %d); do %s; ssh -n compute-0 'TIMEFORMAT=%%R; %s; cat /dev/null; { time cat large >/dev/null; } 2>&1'; done`,
		homeReads, prepare, dropLargeFile))
	cpu, _ := m.lap()
	seconds, lines := make([]float64, homeReads), strings.NewReader(out)
	for i := range seconds {
		_, err := fmt.Fscan(lines, &seconds[i])
		check(m.b, err)
	}
	slices.Sort(seconds)
	rate := homeFileMiB / seconds[homeReads/2]
	m.b.ReportMetric(rate, name+"-MiB/s")
	m.b.Logf("%s: the reads took %v s, and with its login each took %v of processor time", name, seconds, cpu/homeReads)
	return rate
}

// awaitLateStart waits until the frontend and the first worker have started what follows their boot.
func (m *metered) awaitLateStart() {
	m.ssh("sudo systemctl start vcn-late.service && ssh -n compute-0 sudo systemctl start vcn-late.service")
}
