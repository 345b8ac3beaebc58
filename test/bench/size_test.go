//go:build rooted && scenarios

package bench

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/testbed"
)

var sizes = flag.String("sizes", "25:100,25:1000,100:1000", "HOSTS:WORKERS of each run of BenchmarkSize, with commas")

const (
	sizeStepMax = 15 * time.Minute
	calmWaitMax = 4 * time.Minute // hosts that are busy for longer have collapsed
	crowdPeers  = 5               // the first hosts are the Raft group
)

// crowd is a testbed of many real vcnd, whose nodes are stand-ins: see daemon/standin.go.
type crowd struct {
	*testbed.Testbed
	b *testing.B
}

// newCrowd starts the hosts. Each tenth one is a storage host. All have the images, or only the first of those.
func newCrowd(b *testing.B, count int, fetchImages bool) crowd {
	cache, bin := rollPlaces(b)
	hosts := make([]testbed.HostConfig, count)
	for i := range hosts {
		hosts[i] = testbed.HostConfig{Classes: []api.Class{api.ClassCompute}, CPUs: 64, Memory: 64 << 30, NeverPeer: i >= crowdPeers}
		if i%10 == 1 {
			hosts[i].Classes = append(hosts[i].Classes, api.ClassStorage)
		}
	}
	hosts[0].Classes = append(hosts[0].Classes, api.ClassGateway)
	root := filepath.Join(cache, "size")
	check(b, os.RemoveAll(filepath.Join(root, "images")))
	var t *testbed.Testbed
	t, err := testbed.New(testbed.Config{Name: "vcns", Dir: filepath.Join(root, "run"), Subnet: bedSubnet + 1, Hosts: hosts, Bin: filepath.Join(bin, "standin"), StandIn: true,
		ImageCache: filepath.Join(cache, "cache"), Images: filepath.Join(root, "images"), Golden: filepath.Join(cache, "images"), FetchImages: fetchImages,
		Pace: func(started int) {
			if started == 2 {
				setPriority(b, t.Hosts[0], true)
			}
			setPriority(b, t.Hosts[started-1], started <= crowdPeers)
			if started%20 == 0 || started == count {
				awaitCalm(b, t.Hosts[:started], time.Second)
			}
		},
		Configure: func(c *config.Config) { c.LogLevel, c.Storage.Reserve = "info", 1 }})
	check(b, err)
	b.Cleanup(func() { check(b, errors.Join(t.Down(context.Background()), os.RemoveAll(root))) })
	_, err = t.Up(b.Context())
	check(b, err)
	awaitCalm(b, t.Hosts, time.Second)
	return crowd{t, b}
}

// setPriority lets the Raft peers come first at the processors. A real leader has its own, and here it
// would have a hundredth of two. All others are equal, and still come before guests. It waits until vcnd
// has set its own priority, which is the first thing that it does.
func setPriority(b *testing.B, h *testbed.Host, peer bool) {
	pid, err := h.PID()
	check(b, err)
	path, nice := fmt.Sprintf("/proc/%d/autogroup", pid), "-1"
	if peer {
		nice = "-20"
	}
	for end := time.Now().Add(time.Minute); time.Now().Before(end); time.Sleep(time.Millisecond) {
		group, err := os.ReadFile(path)
		check(b, err)
		if strings.Contains(string(group), "nice -") {
			check(b, os.WriteFile(path, []byte(nice), 0))
			return
		}
	}
	b.Fatalf("vcnd of %s has not raised its priority", h.Name)
}

// cpuOf returns the processor time of these hosts' vcnd.
func cpuOf(b *testing.B, hosts []*testbed.Host) (sum time.Duration) {
	for _, h := range hosts {
		sum += usageOfHost(b, h).cpu
	}
	return sum
}

func usageOfHost(b *testing.B, h *testbed.Host) usage {
	pid, err := h.PID()
	check(b, err)
	u, err := usageOf(pid)
	check(b, err)
	return u
}

// awaitCalm waits for a time in which the hosts together take less than half of this machine's processors.
func awaitCalm(b *testing.B, hosts []*testbed.Host, span time.Duration) {
	err := testbed.Wait(b.Context(), calmWaitMax, "the hosts to be calm", func() (bool, string) {
		began, before := time.Now(), cpuOf(b, hosts)
		time.Sleep(span)
		passed := time.Since(began)
		cores := (cpuOf(b, hosts) - before).Seconds() / passed.Seconds()
		return cores < float64(runtime.NumCPU())/2, fmt.Sprintf("they take %.1f cores", cores)
	})
	if err != nil {
		signalHosts(b, syscall.SIGKILL, hosts...) // they would starve the cleanup
		b.Fatal(err)
	}
}

func (c crowd) ctl(args ...string) {
	ctx, cancel := context.WithTimeout(c.b.Context(), sizeStepMax)
	defer cancel()
	if _, err := c.Vcnctl(ctx, args...); err != nil {
		out, _ := c.Vcnctl(c.b.Context(), "show", "farm")
		c.b.Fatalf("%.2000v\n%s", err, out)
	}
}

func (c crowd) status() api.Status {
	st, err := query[api.Status](c.b.Context(), c.Testbed, "status")
	check(c.b, err)
	return st
}

// logged returns the matches of a pattern in the logs of all hosts.
func (c crowd) logged(pattern string) (found [][]string) {
	for _, h := range c.Hosts {
		log, err := os.ReadFile(filepath.Join(h.Dir, "vcnd.log"))
		check(c.b, err)
		found = append(found, regexp.MustCompile(pattern).FindAllStringSubmatch(string(log), -1)...)
	}
	return found
}

func (c crowd) elections() int { return len(c.logged(`msg="this host leads"`)) }

// sent returns what a host has sent to the others.
func (c crowd) sent(h *testbed.Host) (bytes, packets int64) {
	pid, err := h.PID()
	check(c.b, err)
	dev, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/dev", pid))
	check(c.b, err)
	_, row, _ := strings.Cut(string(dev), "eth0:")
	_, err = fmt.Sscan(strings.Join(strings.Fields(row)[8:], " "), &bytes, &packets)
	check(c.b, err)
	return bytes, packets
}

// traffic returns the bytes that hosts have sent to each other, and into their nodes.
func (c crowd) traffic() (network, guests int64) {
	for _, h := range c.Hosts {
		sent, _ := c.sent(h)
		network += sent
	}
	for _, m := range c.logged(`msg=stand-in .* input=(\d+)`) {
		n, _ := strconv.ParseInt(m[1], 10, 64)
		guests += n
	}
	return network, guests
}

// written returns the space that the disks and files of nodes take. The bases of overlays are links to images.
func (c crowd) written() (bytes int64) {
	for _, h := range c.Hosts {
		for _, dir := range []string{"volumes", "nodes"} {
			check(c.b, filepath.WalkDir(filepath.Join(h.Dir, "data", dir), func(path string, _ fs.DirEntry, err error) error {
				var st syscall.Stat_t
				if err == nil && syscall.Lstat(path, &st) == nil && st.Nlink == 1 {
					bytes += st.Blocks * 512
				}
				return err
			}))
		}
	}
	return bytes
}

// BenchmarkSize provisions a cluster of stand-ins with local disks, changes it twice, and releases it.
// It compares the time until ready with that of the first run that had as many nodes.
func BenchmarkSize(b *testing.B) {
	first := map[int]time.Duration{}
	for size := range strings.SplitSeq(*sizes, ",") {
		var hosts, nodes int
		_, err := fmt.Sscanf(size, "%d:%d", &hosts, &nodes)
		check(b, err)
		b.Run(fmt.Sprintf("hosts=%d/nodes=%d", hosts, nodes), func(b *testing.B) {
			c := newCrowd(b, hosts, false)
			for b.Loop() {
				if ready := c.life(nodes); first[nodes] == 0 {
					first[nodes] = ready
				} else {
					b.ReportMetric(ready.Seconds()/first[nodes].Seconds(), "times-the-first-until-ready")
				}
			}
		})
	}
}

func (c crowd) life(nodes int) (ready time.Duration) {
	b, key := c.b, filepath.Join(c.b.TempDir(), "key")
	check(b, exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key).Run())
	images, err := query[api.List[api.Image]](b.Context(), c.Testbed, "image", "build", "--rolls", "slurm")
	check(b, err)
	elections, index := c.elections(), c.status().Index
	peers, all, began := cpuOf(b, c.Hosts[:min(crowdPeers, len(c.Hosts))]), cpuOf(b, c.Hosts), time.Now()
	c.ctl("reserve", "farm", "--project", "bench", "--for", "2h", "--rolls", "slurm", "--workers", strconv.Itoa(nodes-1), "--disks", "local", "--key", key+".pub", "--wait")
	ready = time.Since(began)
	b.ReportMetric(ready.Seconds(), "s-until-ready")
	b.ReportMetric((cpuOf(b, c.Hosts) - all).Seconds(), "cpu-s-until-ready")
	b.ReportMetric((cpuOf(b, c.Hosts[:min(crowdPeers, len(c.Hosts))]) - peers).Seconds(), "cpu-s-of-peers-until-ready")
	b.ReportMetric(float64(c.status().Index-index), "entries-until-ready")
	b.ReportMetric(float64(c.written())/float64(nodes)/1024, "KiB-written/node")
	b.ReportMetric(100*float64(c.written())/float64(nodes)/float64(images.Items[0].SizeBytes), "%-of-image")
	for _, change := range []struct {
		name string
		args []string
	}{{"user", []string{"user", "add", "farm", "bob", "--key", key + ".pub"}}, {"worker", []string{"change", "farm", "--workers", strconv.Itoa(nodes), "--wait"}}} {
		awaitCalm(b, c.Hosts, time.Second)
		index := c.status().Index
		network, guests := c.traffic()
		began = time.Now()
		c.ctl(change.args...)
		b.ReportMetric(time.Since(began).Seconds(), "s/"+change.name)
		networkNow, guestsNow := c.traffic()
		b.ReportMetric(float64(networkNow-network)/1024, "KiB-network/"+change.name)
		b.ReportMetric(float64(guestsNow-guests)/1024, "KiB-guests/"+change.name)
		b.ReportMetric(float64(c.status().Index-index), "entries/"+change.name)
	}
	began = time.Now()
	c.ctl("release", "farm", "--purge", "--yes")
	c.ctl("watch", "farm")
	b.ReportMetric(time.Since(began).Seconds(), "s-release")
	b.ReportMetric(float64(c.elections()-elections), "elections")
	b.ReportMetric(0, "ns/op")
	return ready
}
