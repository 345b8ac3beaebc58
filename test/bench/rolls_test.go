//go:build rooted && scenarios

package bench

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops"
	"vcn/hostops/images"
	"vcn/internal/qemupath"
	"vcn/rolls"
	"vcn/test/testbed"
)

const fiveRollsRatioMax = 1.5

var onlyRolls = flag.String("rolls", "", "the rolls that BenchmarkRollsAdd measures, with commas (default: all)")

func check(b *testing.B, err error) {
	b.Helper()
	if err != nil {
		b.Fatal(err)
	}
}

// rollPlaces returns the directories of the cache and of the programs.
func rollPlaces(b *testing.B) (cache, bin string) {
	root, err := filepath.Abs(filepath.Join("..", ".."))
	check(b, err)
	cache, err = filepath.Abs(cmp.Or(os.Getenv("VCN_CACHE"), filepath.Join(root, ".cache")))
	check(b, err)
	check(b, qemupath.Mkdir(cache))
	return cache, filepath.Join(root, "build")
}

// BenchmarkFiveRolls builds the frontend's image with the five rolls of the blueprint farm, and with
// each of them alone.
func BenchmarkFiveRolls(b *testing.B) {
	cache, bin := rollPlaces(b)
	store, err := images.New(images.Config{Dir: b.TempDir(), CacheDir: filepath.Join(cache, "cache"), InitPath: filepath.Join(bin, "vcn-init")})
	check(b, err)
	catalog, err := rolls.Builtin()
	check(b, err)
	build := func(names ...string) time.Duration {
		recipe, err := catalog.Resolve(names, rolls.ApplianceFrontend)
		check(b, err)
		began, before := time.Now(), familyTime(b)
		im, err := store.Build(b.Context(), hostops.BuildSpec{Recipe: recipe}, nil)
		check(b, err)
		took := familyTime(b) - before
		b.Logf("%v: %.1f s of processor, %.1f s by the clock, %d MiB, load %s", names, took.Seconds(), time.Since(began).Seconds(), im.SizeBytes>>20, loadNow())
		check(b, store.Remove(b.Context(), im.Digest))
		return took
	}
	five := []string{"slurm", "accounting", "modules", "devel", "openmpi"}
	build(five...) // it fetches the packages and makes the base tree
	for b.Loop() {
		var longest time.Duration
		for _, name := range []string{"accounting", "modules", "openmpi"} { // they require the two others
			longest = max(longest, build(name))
		}
		all := build(five...)
		ratio := float64(all) / float64(longest)
		b.ReportMetric(ratio, "ratio")
		note("An image of five rolls takes %.1f s of processor: %.2f times the largest of them alone (%.1f s). The goal is at most %.1f.",
			all.Seconds(), ratio, longest.Seconds(), fiveRollsRatioMax)
	}
}

// familyTime returns the processor time of this process and of its children that have ended. Other work
// on the machine changes it less than it changes the time by the clock.
func familyTime(b *testing.B) time.Duration {
	var u syscall.Rusage
	check(b, syscall.Getrusage(syscall.RUSAGE_CHILDREN, &u))
	return cpuTime() + time.Duration(u.Utime.Nano()+u.Stime.Nano())
}

// nodeCost is the size of a node's image, and the processor time that its QEMU took until it was ready.
type nodeCost struct {
	bytes int64
	boot  time.Duration
}

// BenchmarkRollsAdd prints the lines of rolls/sizes.txt. It compares a cluster of 1+1 nodes that has a
// roll with one that has only what the roll requires.
func BenchmarkRollsAdd(b *testing.B) {
	cache, bin := rollPlaces(b)
	host := testbed.Default()[0]
	host.Classes = append(host.Classes, api.ClassStorage) // one host copies no images
	t, err := testbed.New(testbed.Config{Name: "vcnr", Dir: filepath.Join(cache, "rolls"), Subnet: 19,
		Hosts: []testbed.HostConfig{host}, Bin: bin, ImageCache: filepath.Join(cache, "cache")})
	check(b, err)
	_, err = t.Up(b.Context())
	check(b, err)
	b.Cleanup(func() { check(b, t.Down(context.Background())) })
	key := filepath.Join(b.TempDir(), "key")
	check(b, exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key).Run())

	ctx, stop := signal.NotifyContext(b.Context(), os.Interrupt) // Ctrl-C takes the testbed down
	defer stop()
	pairs, sets := rollSets(b)
	// Images are built while clusters boot. That saves time, and processor seconds change little.
	built := make(chan error, len(sets))
	go func() {
		for _, set := range sets {
			_, err := t.Vcnctl(ctx, "image", "build", "--rolls", set)
			built <- err
		}
	}()
	costs := map[string][2]nodeCost{}
	for _, set := range sets {
		check(b, <-built)
		costs[set] = clusterCost(ctx, b, t, set, key+".pub")
		fmt.Printf("%s: %v, load %s\n", set, costs[set], loadNow())
	}
	for _, p := range pairs {
		with, without := costs[p.with], costs[p.without]
		mib := func(i int) int64 { return max(with[i].bytes-without[i].bytes, 0) >> 20 }
		seconds := func(i int) float64 { return max(with[i].boot-without[i].boot, 0).Seconds() }
		note("%s\t%d\t%d\t%.0f\t%.0f", p.id, mib(0), mib(1), seconds(0), seconds(1))
	}
}

// rollPair names the two sets of rolls whose difference is one roll.
type rollPair struct{ id, without, with string }

// rollSets returns a pair for each roll that is to be measured, and all their sets, each once.
func rollSets(b *testing.B) (pairs []rollPair, sets []string) {
	catalog, err := rolls.Builtin()
	check(b, err)
	set := func(names ...string) string {
		recipe, err := catalog.Resolve(names, rolls.ApplianceFrontend)
		check(b, err)
		s := strings.Join(recipe.Names(), ",")
		if !slices.Contains(sets, s) {
			sets = append(sets, s)
		}
		return s
	}
	names := catalog.Names()
	if *onlyRolls != "" {
		names = strings.Split(*onlyRolls, ",")
	}
	for _, name := range names {
		r, err := catalog.Get(name)
		check(b, err)
		if !slices.Contains(rolls.DefaultRolls, name) {
			pairs = append(pairs, rollPair{r.ID(), set(r.Requires...), set(name)})
		}
	}
	return pairs, sets
}

func (c nodeCost) String() string { return fmt.Sprintf("%d MiB %.1f s", c.bytes>>20, c.boot.Seconds()) }

// clusterCost boots a cluster with some rolls, and returns the costs of its frontend and its worker.
func clusterCost(ctx context.Context, b *testing.B, t *testbed.Testbed, set, key string) (costs [2]nodeCost) {
	ctx, cancel := context.WithTimeout(ctx, imagesMax)
	defer cancel()
	built, err := query[api.List[api.Image]](ctx, t, "image", "list")
	check(b, err)
	for _, im := range built.Items {
		if strings.Join(im.Rolls, ",") == set {
			costs[slices.Index([]string{rolls.ApplianceFrontend, rolls.ApplianceWorker}, im.Appliance)].bytes = int64(im.Size)
		}
	}
	r, err := query[api.Reservation](ctx, t, "reserve", slurmCluster, "--project", "bench", "--for", "1h", "--rolls", set,
		"--frontend-memory", "2GiB", "--memory", "2GiB", "--user", "alice", "--key", key)
	check(b, err)
	// testbed.Wait looks too seldom for a measurement.
	for costs[0].boot == 0 || costs[1].boot == 0 {
		if ctx.Err() != nil {
			explain(b, t, slurmCluster)
			b.Fatalf("the nodes with %s are not ready", set)
		}
		time.Sleep(50 * time.Millisecond)
		for i, n := range r.Nodes {
			if costs[i].boot == 0 {
				costs[i].boot = bootCost(ctx, b, t.Hosts[0], r.ID, n.Name)
			}
		}
	}
	_, err = t.Vcnctl(ctx, "watch", slurmCluster) // a cluster that is not ready yet would be cancelled, and not end
	check(b, err)
	release(b, t, map[string]time.Duration{})
	return costs
}

// bootCost returns the processor time of a node that is ready, and 0 for one that is not.
func bootCost(ctx context.Context, b *testing.B, h *testbed.Host, reservation, node string) time.Duration {
	console, _ := os.ReadFile(filepath.Join(h.Dir, "data", "nodes", reservation, node, "console.log")) // it comes with the node
	if !strings.Contains(string(console), "vcn: ready "+node) {
		return 0
	}
	running, err := processes(ctx, h, "qemu-system-x86_64")
	check(b, err)
	for pid, args := range running {
		if strings.Contains(strings.Join(args, " "), "-"+node+",") {
			u, err := usageOf(pid)
			check(b, err)
			return u.cpu
		}
	}
	return 0
}
