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
		im, err := store.Build(b.Context(), hostops.BuildSpec{Recipe: recipe.On(rolls.Debian13)}, nil)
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
// roll with one that has only the rolls which it requires. Both boot at the same time, because a
// machine's speed changes from minute to minute by more than most rolls add.
func BenchmarkRollsAdd(b *testing.B) {
	cache, bin := rollPlaces(b)
	host := testbed.Default()[0]
	host.Classes = append(host.Classes, api.ClassStorage) // one host copies no images
	host.Memory *= 2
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
	for _, p := range rollPairs(b) {
		costs := pairCosts(ctx, b, t, p, key+".pub")
		without, with := costs[0], costs[1]
		mib := func(i int) int64 { return max(with[i].bytes-without[i].bytes, 0) >> 20 }
		seconds := func(i int) float64 { return max(with[i].boot-without[i].boot, 0).Seconds() }
		fmt.Printf("%s: %v, without it %v, load %s\n", p.id, with, without, loadNow())
		note("%s\t%d\t%d\t%.0f\t%.0f", p.id, mib(0), mib(1), seconds(0), seconds(1))
	}
}

// rollPair names the two sets of rolls whose difference is one roll, and the newest system that has that roll.
type rollPair struct{ id, system, without, with string }

// rollPairs returns a pair for each roll that is to be measured.
func rollPairs(b *testing.B) (pairs []rollPair) {
	catalog, err := rolls.Builtin()
	check(b, err)
	set := func(names ...string) string {
		recipe, err := catalog.Resolve(names, rolls.ApplianceFrontend)
		check(b, err)
		return strings.Join(recipe.Names(), ",")
	}
	// Only a machine with Debian's non-free can build the roll nvidia.
	names := slices.DeleteFunc(slices.Clone(catalog.Names()), func(name string) bool { return name == "nvidia" })
	if *onlyRolls != "" {
		names = strings.Split(*onlyRolls, ",")
	}
	for _, name := range names {
		r, err := catalog.Get(name)
		check(b, err)
		if !slices.Contains(rolls.DefaultRolls, name) {
			pairs = append(pairs, rollPair{r.ID(), slices.Max(catalog.SystemsOf(r)).String(), set(r.Requires...), set(name)})
		}
	}
	return pairs
}

func (c nodeCost) String() string { return fmt.Sprintf("%d MiB %.1f s", c.bytes>>20, c.boot.Seconds()) }

// pairCosts boots the cluster without a roll and the one with it. It returns the costs of the frontend
// and the worker of each.
func pairCosts(ctx context.Context, b *testing.B, t *testbed.Testbed, p rollPair, key string) (costs [2][2]nodeCost) {
	ctx, cancel := context.WithTimeout(ctx, imagesMax)
	defer cancel()
	_, err := t.Vcnctl(ctx, "policy", "set", "--os", p.system)
	check(b, err)
	sets, names := [2]string{p.without, p.with}, [2]string{"without", "with"}
	for c, set := range sets {
		costs[c] = imageCosts(ctx, b, t, set)
	}
	var clusters [2]api.Reservation
	for c, set := range sets {
		clusters[c], err = query[api.Reservation](ctx, t, "reserve", names[c], "--project", "bench", "--for", "1h", "--rolls", set,
			"--frontend-memory", "2GiB", "--memory", "2GiB", "--user", "alice", "--key", key)
		check(b, err)
	}
	// testbed.Wait looks too seldom for a measurement.
	for booting := true; booting; time.Sleep(100 * time.Millisecond) {
		if ctx.Err() != nil {
			explain(b, t, names[1])
			b.Fatalf("the nodes with %s are not ready", p.with)
		}
		booting = false
		for c, r := range clusters {
			for i, n := range r.Nodes {
				if costs[c][i].boot == 0 {
					costs[c][i].boot, booting = bootCost(ctx, b, t.Hosts[0], r.ID, n.Name), true
				}
			}
		}
	}
	for _, r := range clusters {
		_, err := t.Vcnctl(ctx, "release", r.ID, "--purge")
		check(b, err)
	}
	check(b, testbed.Wait(ctx, releaseMax, "both clusters to end", func() (bool, string) {
		leases, err := query[api.List[api.Lease]](ctx, t, "lease", "list")
		return err == nil && len(leases.Items) == 0, fmt.Sprint(leases.Items, err)
	}))
	return costs
}

// imageCosts builds the frontend's and the worker's image of some rolls, and returns their sizes.
func imageCosts(ctx context.Context, b *testing.B, t *testbed.Testbed, set string) (costs [2]nodeCost) {
	_, err := t.Vcnctl(ctx, "image", "build", "--rolls", set)
	check(b, err)
	built, err := query[api.List[api.Image]](ctx, t, "image", "list")
	check(b, err)
	for _, im := range built.Items {
		if strings.Join(im.Rolls, ",") == set {
			costs[slices.Index([]string{rolls.ApplianceFrontend, rolls.ApplianceWorker}, im.Appliance)].bytes = int64(im.Size)
		}
	}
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
		if strings.Contains(strings.Join(args, " "), filepath.Join(reservation, node)+"/") {
			u, err := usageOf(pid)
			check(b, err)
			return u.cpu
		}
	}
	return 0
}
