//go:build rooted

package e2e

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/internal/qemupath"
	"vcn/test/testbed"
)

const (
	// Processes that run stories side by side each hold a slot, which gives them names and a subnet.
	slots       = 8
	subnetFirst = 50
	bedMax      = 15 * time.Minute
	imagesMax   = 20 * time.Minute
	vlanFirst   = 100
	vlanLast    = 101
)

var (
	slot    int
	bedName string
	// guestSystem is the system of clusters that name none. Empty: the default, as users get it.
	guestSystem string

	// These belong to the test that runs.
	bed         *testbed.Testbed
	connections *testbed.Connections
	explainOnce func()
)

// places are the directories of this run.
var places struct {
	bin   string // vcnd, vcnctl, vcn-init
	cache string
	root  string // under the cache: images and logs of failed tests
	slot  string // under root: the files of this process
	run   string // under slot: the hosts while they run
}

func TestMain(m *testing.M) {
	// A signal may end "go test" first. A write to its pipe must not end the cleanup.
	signal.Notify(make(chan os.Signal, 1), syscall.SIGPIPE)
	lock, err := takeSlot()
	if err == nil {
		defer lock.Close()
		err = find()
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		os.Exit(1)
	}
	m.Run()
}

// takeSlot takes the first slot that no other process of this machine has. Closing the file frees it.
func takeSlot() (*os.File, error) {
	for slot = range slots {
		bedName = "vcne" + strconv.Itoa(slot)
		lock, err := os.Create("/run/" + bedName + ".lock")
		if err != nil {
			return nil, fmt.Errorf("take a slot, which needs root: %w", err)
		}
		if syscall.Flock(int(lock.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == nil {
			return lock, nil
		}
		lock.Close()
	}
	return nil, fmt.Errorf("%d other processes run stories: wait until one has ended", slots)
}

type bedOption func(*testbed.Config)

// fetchingImages gives the images to one host only, so that the others must fetch them.
func fetchingImages(c *testbed.Config) {
	c.FetchImages, c.Images = true, filepath.Join(places.slot, "images")
}

// startHosts gives a test four new hosts, so that no test depends on another. They must leave nothing behind.
func startHosts(tb testing.TB, options ...bedOption) {
	tb.Helper()
	built, cancel := context.WithTimeout(startBareHosts(tb, options...), imagesMax)
	defer cancel()
	if _, err := bed.Vcnctl(built, "image", "build", "--rolls", "slurm"); err != nil {
		tb.Fatal(err)
	}
}

// startBareHosts is startHosts without the images of Slurm. The context ends when the test is interrupted.
func startBareHosts(tb testing.TB, options ...bedOption) context.Context {
	tb.Helper()
	if err := describeHosts(tb.Name(), options); err != nil {
		tb.Fatal(err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	tb.Cleanup(stop)
	if err := errors.Join(makeRepository(ctx), up(ctx)); ctx.Err() == nil && err != nil {
		tb.Fatal(err, down())
	}
	finish := sync.OnceValue(func() error { return errors.Join(down(), os.RemoveAll(places.slot)) })
	interrupted := func() {
		fmt.Fprintln(os.Stderr, "e2e: interrupted: taking everything down", finish())
		os.Exit(130)
	}
	unwatch := context.AfterFunc(ctx, interrupted)
	explainOnce = sync.OnceFunc(explain)
	tb.Cleanup(func() {
		if tb.Failed() && ctx.Err() == nil {
			explainOnce()
			tb.Log("all logs and consoles are in", keepLogs(tb.Name()))
		}
		if err := finish(); err != nil {
			tb.Error("after taking the testbed down:", err)
		}
		if !unwatch() {
			interrupted() // before the next test begins
		}
	})
	bed.LogOnFailure(tb)
	return ctx
}

// find settles the directories and says what is missing.
func find() error {
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		return fmt.Errorf("find repository: %w", err)
	}
	dir := func(env, name string) string {
		if v := os.Getenv(env); v != "" {
			return v
		}
		return filepath.Join(root, name)
	}
	if places.bin, err = filepath.Abs(dir("VCN_BIN", "build")); err != nil {
		return fmt.Errorf("find programs: %w", err)
	}
	if places.cache, err = filepath.Abs(dir("VCN_CACHE", ".cache")); err != nil {
		return fmt.Errorf("find cache: %w", err)
	}
	places.root = filepath.Join(places.cache, "e2e")
	places.slot = filepath.Join(places.root, strconv.Itoa(slot))
	places.run = filepath.Join(places.slot, "run")
	for _, p := range []string{"vcnd", "vcnctl", "vcn-init", "vcn-guest"} {
		if info, err := os.Stat(filepath.Join(places.bin, p)); err != nil || info.Mode()&0o111 == 0 {
			return fmt.Errorf("there is no program %s in %s: run \"make build\" first, or name the directory in VCN_BIN", p, places.bin)
		}
	}
	return nil
}

// describeHosts sets bed. The images that a test builds stay for its next run.
func describeHosts(test string, options []bedOption) error {
	if err := errors.Join(qemupath.Mkdir(places.root), qemupath.Mkdir(places.slot)); err != nil {
		return fmt.Errorf("make cache: %w", err)
	}
	notify, err := notifyConfig()
	if err != nil {
		return err
	}
	test, _, _ = strings.Cut(test, "/")
	c := testbed.Config{
		Name: bedName, OS: guestSystem, Dir: places.run, Subnet: subnetFirst + slot, Hosts: hosts(), Bin: places.bin,
		ImageCache: filepath.Join(places.cache, "cache"), Images: filepath.Join(places.root, test), Golden: filepath.Join(places.cache, "images"),
		InitFlags: []string{"--vlans", fmt.Sprintf("%d-%d", vlanFirst, vlanLast)}, Nodes: nodesConfig, Notify: notify,
		Configure: func(c *config.Config) { c.Pages.Apps, c.Backup = "localhost", repository() }, // test/browser leads such names to the host
	}
	for _, option := range options {
		option(&c)
	}
	bed, err = testbed.New(c)
	return err
}

// hosts are the three of the demo and a follower beside them.
func hosts() []testbed.HostConfig {
	all := testbed.Default()
	return append(all, testbed.HostConfig{
		Classes: []api.Class{api.ClassCompute}, CPUs: 2 * all[0].CPUs, Memory: 2 * all[0].Memory, NeverPeer: true,
	})
}

func up(ctx context.Context) (err error) {
	if connections, err = testbed.NewConnections(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, bedMax)
	defer cancel()
	_, err = bed.Up(ctx)
	return err
}

// down takes the testbed down and says what is left of it.
func down() error {
	ctx, cancel := context.WithTimeout(context.Background(), bedMax)
	defer cancel()
	defer unmountStores()
	removeOutsideNamespace() // a run that was interrupted or killed has not removed it
	if err := errors.Join(connections.Close(), bed.Down(ctx)); err != nil {
		return err
	}
	return leftovers()
}

// outsideNamespace names the network namespace in which tests play the site's other servers.
func outsideNamespace() string { return bedName + "-site" }

func removeOutsideNamespace() {
	_ = exec.Command("ip", "netns", "del", outsideNamespace()).Run() // most tests have none
}

// unmountStores unmounts the file systems that a test has given its stores.
func unmountStores() {
	paths, _ := filepath.Glob(filepath.Join(places.slot, "stores", "*"))
	for _, path := range paths {
		_ = syscall.Unmount(path, syscall.MNT_DETACH) // their images are among them
	}
}

// leftovers looks for everything that carries the testbed's name or lies in its
// directory.
func leftovers() error {
	var errs []error
	left := func(what, which string) { errs = append(errs, fmt.Errorf("left behind: %s %s", what, which)) }
	for dir, what := range map[string]string{"/run/netns": "namespace", "/sys/class/net": "link"} {
		entries, err := os.ReadDir(dir)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			errs = append(errs, err)
		}
		for _, e := range entries {
			if strings.HasPrefix(e.Name(), bedName+"-") {
				left(what, e.Name())
			}
		}
	}
	mounts, err := os.ReadFile("/proc/self/mountinfo")
	errs = append(errs, err)
	for line := range strings.Lines(string(mounts)) {
		if strings.Contains(line, places.run) || strings.Contains(line, "/"+bedName+"-") {
			left("mount", strings.TrimSpace(line))
		}
	}
	if _, err := os.Lstat(places.run); !errors.Is(err, fs.ErrNotExist) {
		left("directory", places.run)
	}
	for pid, args := range processes() {
		if strings.Contains(strings.Join(args, " "), places.run) {
			left("process "+strconv.Itoa(pid), strings.Join(args, " "))
		}
	}
	return errors.Join(errs...)
}

// processes lists all processes of the machine with their arguments.
func processes() map[int][]string {
	out := map[int][]string{}
	files, _ := filepath.Glob("/proc/[0-9]*/cmdline")
	for _, f := range files {
		b, err := os.ReadFile(f)
		if err != nil || len(b) == 0 {
			continue // it ended, or is the kernel's
		}
		pid, err := strconv.Atoi(filepath.Base(filepath.Dir(f)))
		if err == nil && pid != os.Getpid() {
			out[pid] = strings.Split(string(bytes.TrimRight(b, "\x00")), "\x00")
		}
	}
	return out
}
