//go:build rooted && scenarios

package bench

import (
	"flag"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

var spread = flag.String("spread", "4,40", "hosts of each run of BenchmarkSpread, with commas")

// BenchmarkSpread has one host with the workers' image, and a worker with a local disk on each host.
// All transfers share this machine, so its time grows with the hosts. The generations say how it would
// grow on real ones: a host that fetches from the first is of generation 1, and so on.
func BenchmarkSpread(b *testing.B) {
	for count := range strings.SplitSeq(*spread, ",") {
		hosts, err := strconv.Atoi(count)
		check(b, err)
		b.Run("hosts="+count, func(b *testing.B) {
			c, key := newCrowd(b, hosts, true), filepath.Join(b.TempDir(), "key")
			check(b, exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key).Run())
			for b.Loop() {
				c.ctl("reserve", "farm", "--project", "bench", "--for", "2h", "--rolls", "slurm", "--workers", count, "--cpus", "40", "--disks", "local", "--key", key+".pub", "--wait")
			}
			copies, generations, sentMax := c.spreading()
			b.ReportMetric(float64(copies), "copies")
			b.ReportMetric(float64(generations), "generations")
			b.ReportMetric(float64(sentMax), "most-sent-by-one")
			b.ReportMetric(b.Elapsed().Round(time.Second).Seconds(), "s-until-ready")
			b.ReportMetric(0, "ns/op")
		})
	}
}

// spreading reads from the logs how the image that was fetched most has spread.
func (c crowd) spreading() (copies, generations, sentMax int) {
	hosts, err := query[api.List[api.Host]](c.b.Context(), c.Testbed, "host", "list")
	check(c.b, err)
	sources := map[string]map[string]string{} // by digest and receiver
	for _, m := range c.logged(`msg="image fetched" host=(\S+) .*digest=(\S+) whole=true from=(\S+)`) {
		if sources[m[2]] == nil {
			sources[m[2]] = map[string]string{}
		}
		sources[m[2]][m[1]] = hosts.Items[slices.IndexFunc(hosts.Items, func(h api.Host) bool { return h.ID == m[3] })].Name
	}
	var from map[string]string
	for _, s := range sources {
		if len(s) > len(from) {
			from = s
		}
	}
	sent := map[string]int{}
	for host, source := range from {
		sent[source]++
		generation := 0
		for ; from[host] != ""; host = from[host] {
			generation++
		}
		generations, sentMax = max(generations, generation), max(sentMax, sent[source])
	}
	return len(from), generations, sentMax
}
