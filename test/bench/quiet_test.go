//go:build rooted && scenarios

package bench

import (
	"flag"
	"fmt"
	"os/exec"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/testbed"
)

var (
	quiet    = flag.String("quiet", "20,200", "hosts of each run of BenchmarkQuiet, with commas")
	quietFor = flag.Duration("quiet-for", 10*time.Minute, "how long BenchmarkQuiet watches idle hosts, and then busy ones")
)

// calmFor is how long hosts must be calm before their start counts as over.
const calmFor = 10 * time.Second

// BenchmarkQuiet watches hosts that have no nodes. They all start at once, as after a power cut. Then they rest, first
// on an idle machine, and then beside programs that keep all cores busy, as guests would. At last one host dies.
func BenchmarkQuiet(b *testing.B) {
	for count := range strings.SplitSeq(*quiet, ",") {
		hosts, err := strconv.Atoi(count)
		check(b, err)
		if hosts <= crowdPeers {
			b.Fatalf("-quiet %d: want more hosts than the %d Raft peers", hosts, crowdPeers)
		}
		b.Run("hosts="+count, func(b *testing.B) {
			c := newCrowd(b, hosts, false)
			if !b.Run("start", c.powerCut) {
				return
			}
			b.Run("idle", c.watch)
			b.Run("busy", func(b *testing.B) {
				for range 8 * runtime.NumCPU() {
					spin := exec.CommandContext(b.Context(), "sh", "-c", "while :; do :; done")
					spin.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Pdeathsig: syscall.SIGKILL} // QEMU has a session of its own, too
					check(b, spin.Start())
					b.Cleanup(func() { _ = spin.Wait() })
				}
				c.watch(b)
			})
			b.Run("loss", c.loseOne)
		})
	}
}

// totals are what the hosts have done so far. Processor time and traffic are the mean of the hosts that are never peers.
type totals struct {
	cpuSeconds, bytes, packets float64
	elections, deaths          int
}

func (c crowd) totals() totals {
	hosts := c.Hosts[crowdPeers:]
	n := float64(len(hosts))
	t := totals{cpuSeconds: cpuOf(c.b, hosts).Seconds() / n, elections: c.elections(), deaths: c.deaths()}
	for _, h := range hosts {
		bytes, packets := c.sent(h)
		t.bytes, t.packets = t.bytes+float64(bytes)/n, t.packets+float64(packets)/n
	}
	return t
}

func (c crowd) deaths() int {
	events, err := query[api.EventList](c.b.Context(), c.Testbed, "events", "--last", "1000", "--kind", "host.dead")
	check(c.b, err)
	return len(events.Items)
}

func (c crowd) reportTrouble(before, after totals) {
	c.b.ReportMetric(float64(after.elections-before.elections), "elections")
	c.b.ReportMetric(float64(after.deaths-before.deaths), "deaths")
	c.b.ReportMetric(0, "ns/op")
}

func signalHosts(b *testing.B, sig syscall.Signal, hosts ...*testbed.Host) {
	for _, h := range hosts {
		pid, err := h.PID()
		check(b, err)
		check(b, syscall.Kill(pid, sig))
	}
}

// powerCut kills all vcnd, and lets them start at the same moment. That needs one election.
func (c crowd) powerCut(b *testing.B) {
	c.b = b
	before, cut := c.totals(), time.Now()
	signalHosts(b, syscall.SIGSTOP, c.Hosts...)
	for i, h := range c.Hosts {
		check(b, h.Kill())
		check(b, h.Start(b.Context()))
		setPriority(b, h, i < crowdPeers)
		signalHosts(b, syscall.SIGSTOP, h)
	}
	for b.Loop() {
		signalHosts(b, syscall.SIGCONT, c.Hosts...)
		check(b, testbed.Wait(b.Context(), calmWaitMax, "all hosts to be back", func() (bool, string) {
			awaitCalm(b, c.Hosts, time.Second)
			hosts, err := query[api.List[api.Host]](b.Context(), c.Testbed, "host", "list")
			back := slices.DeleteFunc(hosts.Items, func(h api.Host) bool { return !h.Ready || h.Started == nil || h.Started.Before(cut) })
			return len(back) == len(c.Hosts), fmt.Sprintf("%d are (%v)", len(back), err)
		}))
		awaitCalm(b, c.Hosts, calmFor)
	}
	after := c.totals()
	b.ReportMetric((b.Elapsed() - calmFor).Seconds(), "s-until-calm")
	b.ReportMetric(after.cpuSeconds, "cpu-s/host")
	b.ReportMetric(after.packets-before.packets, "packets/host")
	b.ReportMetric((after.bytes-before.bytes)/1024, "KiB/host")
	c.reportTrouble(before, after)
}

func (c crowd) watch(b *testing.B) {
	c.b = b
	name := c.status().Leader
	leader := c.Hosts[slices.IndexFunc(c.Hosts, func(h *testbed.Host) bool { return h.Name == name })]
	before, was := c.totals(), usageOfHost(b, leader)
	for b.Loop() {
		time.Sleep(*quietFor)
	}
	now, after, seconds := usageOfHost(b, leader), c.totals(), b.Elapsed().Seconds()
	b.ReportMetric(100*(now.cpu-was.cpu).Seconds()/seconds, "%-of-a-core/leader")
	b.ReportMetric(float64(now.rssBytes>>20), "MiB/leader")
	b.ReportMetric(100*(after.cpuSeconds-before.cpuSeconds)/seconds, "%-of-a-core/host")
	b.ReportMetric((after.packets-before.packets)/seconds, "packets/s/host")
	c.reportTrouble(before, after)
}

// loseOne measures how long the leader takes to record a true death.
func (c crowd) loseOne(b *testing.B) {
	c.b = b
	before := c.deaths()
	check(b, c.PowerOff(b.Context(), len(c.Hosts)-1))
	for b.Loop() {
		check(b, testbed.Wait(b.Context(), sizeStepMax, "the host to be called dead", func() (bool, string) { return c.deaths() > before, "it is not" }))
	}
	b.ReportMetric(b.Elapsed().Seconds(), "s-until-dead")
	b.ReportMetric(0, "ns/op")
}
