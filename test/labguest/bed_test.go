//go:build labguest

package labguest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/daemon/netboot"
	"vcn/hostops"
	"vcn/hostops/facts"
	"vcn/hostops/images"
	"vcn/rolls"
	"vcn/test/lab"
)

const (
	machineMemory = 2 << 30
	machineCPUs   = 1
	imagesDisk    = 3 << 30
	groupDisk     = 12 << 30
	groupName     = "vcn"
	imagesDir     = "/srv/images"
	tokenPath     = "/root/operator.token"
	joinPath      = "/root/join.token"
	bareDisk      = 12 << 30

	trunkHere = "10.77.0.254"
	hostA     = "10.77.0.1"
	hostB     = "10.77.0.2"
	publicNet = "198.19.77"
	vlanFirst = 100
	vlanLast  = 109

	buildMax = 60 * time.Minute
	bedMax   = 20 * time.Minute
	askMax   = 6 * time.Minute
	// installMax is for a machine to boot twice and to write its disk meanwhile.
	installMax = 20 * time.Minute
)

// bed is both hosts and what joins them.
type bed struct {
	sources []string // of the images that are built here; nil: those of this machine

	trunk, public *lab.Cable
	a, b          *host
	dir           string // of this run: capture, staging, keys, vcnctl's contexts
	bin           string // of vcnd, vcnctl and vcn-init
	began         time.Time
}

func root() string {
	wd, err := os.Getwd()
	if err != nil {
		panic(err)
	}
	return filepath.Dir(filepath.Dir(wd))
}

// cacheDir is a directory below $VCN_CACHE.
func cacheDir(parts ...string) string {
	dir := os.Getenv("VCN_CACHE")
	if dir == "" {
		dir = filepath.Join(root(), ".cache")
	}
	return filepath.Join(append([]string{dir}, parts...)...)
}

// say tells what takes long at once: "go test" shows logs at the end only.
func (b *bed) say(format string, a ...any) {
	fmt.Fprintf(os.Stderr, "%6.1fs "+format+"\n", append([]any{time.Since(b.began).Seconds()}, a...)...)
}

func bounded(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

var (
	// installs has the second host install itself from the first.
	installs = flag.Bool("installs", false, "buy the second host empty, and have it install itself")
	// A host that installs itself gets the system of the first, whatever systemB says.
	systemA  = flag.String("a", api.OSDebian13, "system of the first host")
	systemB  = flag.String("b", api.OSDebian12, "system of the second host")
	firmware = flag.String("firmware", lab.BIOS, "firmware of that host: "+lab.BIOS+" or "+lab.UEFI)
)

// newBed starts the machines and makes hosts of them, short of vcn's own part.
func newBed(t *testing.T) *bed {
	t.Helper()
	b := &bed{dir: t.TempDir(), bin: filepath.Join(root(), "build"), began: time.Now()}
	deb := b.makePackage(t)
	store := cacheDir("labguest", "images")
	built := b.buildImages(t, store, rolls.Debian12)
	if *installs {
		*systemB = *systemA
		b.hostImage(t, built, deb)
	}
	b.plugCables(t)
	disks := []lab.Disk{{SizeBytes: imagesDisk}, {SizeBytes: groupDisk}}
	if *installs {
		disks = append(disks, lab.Disk{SizeBytes: bareDisk, Cache: "unsafe"}) // as the second host's
	}
	m := b.start(t, withServerFlags(lab.Config{
		Name: "host-a", System: *systemA, MemoryBytes: machineMemory, Disks: disks,
		NICs: []lab.NIC{{Cable: b.trunk, Capture: b.capture()}, {Cable: b.public}},
	}))
	b.a = labHost(m)
	b.giveImages(t, store, m, imagesDir)
	if *installs {
		t.Logf("the image of hosts is written to a disk in %s s", b.timeWrite(t, m, "/dev/disk/by-id/virtio-spare2"))
	}
	deb = b.uncompressed(t, deb)
	b.unpack(t, m, deb)
	if !*installs {
		m := b.start(t, withServerFlags(lab.Config{
			Name: "host-b", System: *systemB, MemoryBytes: machineMemory,
			NICs: []lab.NIC{{Cable: b.trunk}, {Cable: b.public}},
		}))
		b.b = labHost(m)
		b.unpack(t, m, deb)
	}
	return b
}

// withServerFlags gives a machine a processor with two cores, of which its kernel uses one. Only a processor with
// several cores has the flag cmp_legacy, which QEMU 10 needs from an AMD host for a guest with several cores.
func withServerFlags(c lab.Config) lab.Config {
	c.CPUs, c.KernelArgs = 2, []string{"nr_cpus=1"}
	return c
}

// plugCables makes the trunk and the public LAN, with this machine on both.
func (b *bed) plugCables(t *testing.T) {
	t.Helper()
	ctx := bounded(t, bedMax)
	b.trunk, b.public = lab.CableFor(t, 0), lab.CableFor(t, 0)
	if err := errors.Join(b.trunk.Address(ctx, trunkHere+"/24"), b.public.Address(ctx, publicNet+".1/24")); err != nil {
		t.Fatal(err)
	}
}

// uncompressed returns a copy of a package that an emulated machine need not decompress.
func (b *bed) uncompressed(t *testing.T, deb string) string {
	t.Helper()
	tree := filepath.Join(b.dir, "package")
	for _, args := range [][]string{{"--raw-extract", deb, tree}, {"-Znone", "--build", tree}} {
		if out, err := exec.CommandContext(bounded(t, askMax), "dpkg-deb", args...).CombinedOutput(); err != nil {
			t.Fatalf("dpkg-deb %v: %v: %s", args, err, out)
		}
	}
	return tree + ".deb"
}

// unpack installs the Debian package on a machine that has what it depends on, but for programs that this
// test does not need.
func (b *bed) unpack(t *testing.T, m *lab.Machine, deb string) {
	t.Helper()
	if err := m.PutFile(bounded(t, askMax), deb, "/tmp/vcn.deb"); err != nil {
		t.Fatal(err)
	}
	b.sh(t, labHost(m), "dpkg --force-depends -i /tmp/vcn.deb && rm /tmp/vcn.deb")
	b.say("vcn is installed on %s", m.Name())
}

// capture is where the frames of host-a's card are.
func (b *bed) capture() string { return filepath.Join(b.dir, "trunk.pcap") }

// start starts a machine, and keeps what its guests said if the test fails.
func (b *bed) start(t *testing.T, c lab.Config) *lab.Machine {
	t.Helper()
	c.Progress = func(s string) { b.say("%s", s) }
	m := lab.For(t, c)
	t.Cleanup(func() {
		if t.Failed() {
			b.keepGuests(t, labHost(m))
		}
	})
	return m
}

// keepGuests saves consoles and logs of the guests of a machine.
func (b *bed) keepGuests(t *testing.T, h *host) {
	ctx, cancel := context.WithTimeout(context.Background(), askMax)
	defer cancel()
	var out bytes.Buffer
	err := h.run(ctx, nil, &out, "tar -C / --ignore-failed-read -czf - var/lib/vcn/nodes var/log/libvirt 2>/dev/null")
	path := filepath.Join(lab.LogsDir(), t.Name(), h.Name()+"-guests.tar.gz")
	if err := errors.Join(err, os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, out.Bytes(), 0o644)); err != nil {
		t.Logf("keep the guests' consoles: %v", err)
	}
	t.Logf("consoles of the guests of %s: %s", h.Name(), path)
}

// buildImages builds in a directory what a cluster of this system with these rolls needs, or finds it there. Other
// images are removed.
func (b *bed) buildImages(t *testing.T, dir string, system rolls.System, names ...string) *images.Store {
	t.Helper()
	store := b.imageStore(t, dir)
	catalog, err := rolls.Builtin()
	if err != nil {
		t.Fatal(err)
	}
	ctx := bounded(t, buildMax)
	keep := map[string]bool{}
	for _, appliance := range []string{rolls.ApplianceFrontend, rolls.ApplianceWorker} {
		recipe, err := catalog.Resolve(names, appliance)
		if err != nil {
			t.Fatal(err)
		}
		im, err := store.Build(ctx, hostops.BuildSpec{Recipe: recipe.On(system)}, func(s string) { b.say("image of the %s: %s", appliance, s) })
		if err != nil {
			t.Fatal(err)
		}
		keep[im.Digest] = true
		tellOfEmulation(t, im)
		b.say("image of the %s: %d MiB", appliance, im.SizeBytes>>20)
	}
	list, err := store.List(ctx)
	if err != nil {
		t.Fatal(err)
	}
	for _, im := range list { // of earlier rolls: a machine's disk for them holds few
		if !keep[im.Digest] {
			if err := store.Remove(ctx, im.Digest); err != nil {
				t.Fatal(err)
			}
		}
	}
	return store
}

// tellOfEmulation gives an image the kernel options of an emulated node, if this machine emulates the hosts.
// The hosts have KVM, so their vcnd does not add these options.
func tellOfEmulation(t *testing.T, im hostops.Image) {
	t.Helper()
	accel, _, err := facts.Accel(facts.Config{})
	if err != nil {
		t.Fatal(err)
	}
	m, options := im.Manifest, facts.EmulatedCmdline(0)
	if accel != facts.TCG || strings.HasSuffix(m.Cmdline, options) {
		return
	}
	m.Cmdline += " " + options
	text, err := json.Marshal(m)
	if err == nil {
		err = os.WriteFile(filepath.Join(im.Dir, "manifest.json"), text, 0o644)
	}
	if err != nil {
		t.Fatal(err)
	}
}

func (b *bed) imageStore(t *testing.T, dir string) *images.Store {
	t.Helper()
	cfg := images.Config{Dir: dir, CacheDir: cacheDir("cache"), InitPath: filepath.Join(b.bin, "vcn-init"), Sources: b.sources}
	if b.sources != nil {
		cfg.CacheDir += "-non-free"
	}
	store, err := images.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return store
}

// hostImage builds what the second host installs itself from, as the first would do if it reached the
// package sources.
func (b *bed) hostImage(t *testing.T, store *images.Store, deb string) netboot.Image {
	t.Helper()
	system, err := rolls.ParseSystem(*systemA)
	if err != nil {
		t.Fatal(err)
	}
	image, err := netboot.HostImage(filepath.Join(b.bin, "vcnd"), images.HostSpec{System: system}, config.Install{PackageFile: deb}, store, cacheDir("labguest", "images", ".host"))
	if err == nil {
		err = image.Make(bounded(t, buildMax), func(s string) { b.say("image of hosts: %s", s) })
	}
	if err != nil {
		t.Fatal(err)
	}
	return image
}

// giveImages copies a store of images to a machine's first disk, and mounts that disk.
func (b *bed) giveImages(t *testing.T, store string, m *lab.Machine, to string) {
	t.Helper()
	b.formatWith(t, store, m)
	b.sh(t, labHost(m), "mkdir -p "+to+" && mount /dev/disk/by-id/virtio-spare0 "+to)
}

// formatWith makes a file system with the contents of a directory on a machine's first disk. It works from the outside,
// so the machine must not have opened that disk.
func (b *bed) formatWith(t *testing.T, dir string, m *lab.Machine) {
	t.Helper()
	ctx := bounded(t, askMax)
	cmd := exec.CommandContext(ctx, "mke2fs", "-q", "-F", "-t", "ext4", "-m", "0", "-E", "nodiscard,lazy_itable_init=1", "-O", "^has_journal", "-d", dir, filepath.Join(m.Dir(), "spare0.img"))
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("make a disk of images: %v: %s", err, out)
	}
}

// makePackage returns the file of the Debian package.
func (b *bed) makePackage(t *testing.T) string {
	t.Helper()
	out, err := exec.CommandContext(bounded(t, askMax), filepath.Join(root(), "deploy", "package")).Output()
	if err != nil {
		t.Fatalf("make a package: %v: %s", err, out)
	}
	checkRepository(t)
	lines := strings.Fields(string(out))
	if len(lines) == 0 {
		t.Fatal("deploy/package names no file")
	}
	return filepath.Join(root(), lines[len(lines)-1])
}

// sh runs a script in a machine; it must succeed.
func (b *bed) sh(t *testing.T, m *host, script string) string {
	t.Helper()
	out, err := b.try(bounded(t, askMax), m, script)
	if err != nil {
		t.Fatalf("on %s: %s: %v: %s", m.Name(), script, err, out)
	}
	return out
}

func (b *bed) try(ctx context.Context, m *host, script string) (string, error) {
	var out bytes.Buffer
	err := m.run(ctx, nil, &out, script)
	return strings.TrimSpace(out.String()), err
}

// vcnctl runs here, with its end of the trunk.
func (b *bed) vcnctl(ctx context.Context, args ...string) (string, error) {
	cmd := b.trunk.Command(ctx, append([]string{"env", "VCN_CONFIG=" + filepath.Join(b.dir, "vcnctl.yaml"), filepath.Join(b.bin, "vcnctl")}, args...)...)
	var out, errb bytes.Buffer
	cmd.Stdout, cmd.Stderr = &out, &errb
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("run vcnctl %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(errb.Bytes()))
	}
	return out.String(), nil
}

// ctl is vcnctl, which must succeed.
func (b *bed) ctl(t *testing.T, args ...string) string {
	t.Helper()
	out, err := b.vcnctl(bounded(t, askMax), args...)
	if err != nil {
		t.Fatal(err)
	}
	return out
}
