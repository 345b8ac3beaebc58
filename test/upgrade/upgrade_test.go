//go:build rooted

package upgrade

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"vcn/api"
	"vcn/api/snapshot"
	"vcn/daemon/config"
	"vcn/fsm"
	"vcn/internal/qemupath"
	"vcn/internal/version"
	"vcn/test/testbed"
)

const (
	bedMax = 5 * time.Minute
	// formatOfHomeDisks is the first log format in which homes have a disk of their own.
	formatOfHomeDisks = 6
)

// TestJobSurvivesTheUpgrade walks from a release to this program, and to another build of it.
func TestJobSurvivesTheUpgrade(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 2*bedMax+clusterMax)
	defer cancel()
	w := newWalk(t)
	w.onDebian12(ctx)
	old := w.installRelease(ctx)
	began := time.Now()
	token, err := w.bed.Up(ctx)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("three hosts run %s after %v", old, time.Since(began).Round(time.Second))
	kept := w.cluster(ctx)
	var people func()
	if *from == version.Previous {
		kept.mustServeConsolesWhileMixed(ctx, token)
		people = w.work(ctx)
	}

	began = time.Now()
	w.install("vcnd", "vcnctl")
	if *from == version.Previous {
		w.upgrade(ctx)
	} else {
		w.restartTogether(ctx)
		people = w.work(ctx)
	}
	t.Logf("from %s to this program: %v", old, time.Since(began).Round(time.Second))
	w.mustRun(ctx, began)
	if w.from.restarts {
		w.upgradeTargets(ctx)
	} else {
		w.renewTargets(ctx)
	}
	w.mustRaiseFormat(ctx)
	w.mustHaveDefaultPolicy(ctx)
	w.mustSeal(ctx)

	began = time.Now()
	w.rebuild()
	w.killed = false
	w.upgrade(ctx)
	t.Logf("to another build: %v", time.Since(began).Round(time.Second))
	w.mustRun(ctx, began)
	people()
	w.upgradeTargets(ctx)
	kept.mustHaveRun(ctx)
	if w.from.restarts { // the rolls of release 0.1 take no new accounts
		kept.addUser(ctx)
	}
	kept.parkAndResume(ctx)
	kept.release(ctx)
	if w.from.format >= formatOfHomeDisks { // earlier clusters have their homes on the frontend's disk
		if _, err := w.bed.Vcnctl(ctx, "volume", "undelete", keptName+".homes"); err != nil {
			t.Error(err)
		}
	}
}

// walk is a testbed whose programs are replaced while they run.
type walk struct {
	t      *testing.T
	bed    *testbed.Testbed
	from   release
	build  string // where "make build" puts programs
	cache  string
	bin    string // the programs of the testbed's hosts
	killed bool   // a host was killed during this upgrade
}

func newWalk(t *testing.T) *walk {
	t.Helper()
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	dir := func(env, name string) string {
		if v := os.Getenv(env); v != "" {
			return v
		}
		return filepath.Join(root, name)
	}
	w := &walk{t: t, build: dir("VCN_BIN", "build"), cache: dir("VCN_CACHE", ".cache")}
	if w.from = releases[*from]; w.from == (release{}) {
		t.Fatalf("-from: %q: want one of %q", *from, slices.Sorted(maps.Keys(releases)))
	}
	run := filepath.Join(w.cache, "upgrade", "run")
	w.bin = filepath.Join(w.cache, "upgrade", "bin")
	if err := errors.Join(qemupath.Mkdir(w.cache), qemupath.Mkdir(filepath.Dir(run)), os.RemoveAll(w.bin), os.MkdirAll(w.bin, 0o755)); err != nil {
		t.Fatal(err)
	}
	cfg := testbed.Config{Name: "vcnu", Dir: run, Subnet: 7, Hosts: testbed.Default(), Bin: w.bin, ImageCache: filepath.Join(w.cache, "cache"), Out: os.Stderr}
	cfg.Configure = func(c *config.Config) { // earlier releases refuse sections that they do not know
		if w.from.format < fsm.FormatPrevious {
			c.Catalogue = config.Catalogue{}
		}
		if w.from.format == fsm.FormatFirstRelease {
			c.DNS, c.Nodes = config.DNS{}, config.Nodes{}
		}
	}
	if w.bed, err = testbed.New(cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			for _, h := range w.bed.Hosts {
				b, _ := os.ReadFile(filepath.Join(h.Dir, "vcnd.log"))
				_ = os.WriteFile(filepath.Join(w.cache, "upgrade", h.Name+".log"), b, 0o600)
			}
			t.Logf("the hosts' logs are in %s", filepath.Join(w.cache, "upgrade"))
		}
		if err := w.bed.Down(context.WithoutCancel(t.Context())); err != nil {
			t.Error(err)
		}
	})
	w.bed.LogOnFailure(t)
	return w
}

// install puts programs of this build in the place of those that run, as a package does.
func (w *walk) install(names ...string) {
	w.t.Helper()
	for _, name := range names {
		b, err := os.ReadFile(filepath.Join(w.build, name))
		if err == nil {
			err = w.put(name, b)
		}
		if err != nil {
			w.t.Fatalf("install %s: %v", name, err)
		}
	}
}

func (w *walk) put(name string, content []byte) error {
	path := filepath.Join(w.bin, name)
	// A child that is forked now would inherit the open file, and the program could not start
	// ("text file busy") until that child has called exec.
	syscall.ForkLock.RLock()
	err := os.WriteFile(path+".new", content, 0o755)
	syscall.ForkLock.RUnlock()
	if err != nil {
		return err
	}
	return os.Rename(path+".new", path)
}

// rebuild installs a vcnd that does the same and is another file.
func (w *walk) rebuild() {
	w.t.Helper()
	b, err := os.ReadFile(filepath.Join(w.bin, "vcnd"))
	if err == nil {
		err = w.put("vcnd", append(b, "another build"...))
	}
	if err != nil {
		w.t.Fatal(err)
	}
}

// upgrade runs vcnctl upgrade until it has nothing to do. The second host that is upgraded is killed on the way.
func (w *walk) upgrade(ctx context.Context) {
	w.t.Helper()
	for range 3 { // it stops when it meets the host that was killed
		err := w.upgradeOnce(ctx)
		if err == nil {
			return
		}
		w.t.Logf("vcnctl upgrade stopped: %v", err)
		if !w.killed {
			break
		}
	}
	w.t.Fatal("the hosts are not upgraded")
}

func (w *walk) upgradeOnce(ctx context.Context) error {
	well := 0
	return w.runUpgrade(ctx, "1m", func(note string) {
		if strings.Contains(note, "well again") {
			well++
		}
		if name, _, restarts := strings.Cut(note, ": restarting"); restarts && well == 1 && !w.killed {
			w.restart(ctx, name, true)
		}
	})
}

// restartTogether runs vcnctl upgrade, and restarts all daemons at once when it asks for that. One host is late, so
// the others first have to wait for it.
func (w *walk) restartTogether(ctx context.Context) {
	w.t.Helper()
	err := w.runUpgrade(ctx, "3m", func(note string) {
		if !strings.Contains(note, "at the same time: systemctl restart vcnd") {
			return
		}
		var hosts sync.WaitGroup
		for i, h := range w.bed.Hosts {
			hosts.Go(func() {
				if i == 0 {
					time.Sleep(5 * time.Second)
				}
				w.restart(ctx, h.Name, false)
			})
		}
		hosts.Wait()
	})
	if err != nil {
		w.t.Fatalf("vcnctl upgrade: %v", err)
	}
}

// runUpgrade runs vcnctl upgrade, and calls follow with each line of its notes.
func (w *walk) runUpgrade(ctx context.Context, timeout string, follow func(note string)) error {
	cmd := exec.CommandContext(ctx, filepath.Join(w.bin, "vcnctl"), "upgrade", "--timeout", timeout)
	cmd.Env = append(os.Environ(), "VCN_CONFIG="+w.bed.ContextFile())
	notes, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	for lines := bufio.NewScanner(notes); lines.Scan(); {
		note := strings.TrimPrefix(lines.Text(), "vcnctl: ")
		w.t.Log(note)
		follow(note)
	}
	return cmd.Wait()
}

// mustHaveDefaultPolicy fails unless the site has the policy of a new one.
func (w *walk) mustHaveDefaultPolicy(ctx context.Context) {
	w.t.Helper()
	out, err := w.bed.Vcnctl(ctx, "policy", "show", "-o", "json")
	var policy api.Policy
	if err == nil {
		err = json.Unmarshal([]byte(out), &policy)
	}
	if err != nil || policy != api.DefaultPolicy() {
		w.t.Errorf("the policy is %s, want %+v: %v", out, api.DefaultPolicy(), err)
	}
}

// restart stops a host's vcnd, or kills it, and starts what is installed.
func (w *walk) restart(ctx context.Context, name string, kill bool) {
	w.t.Helper()
	for _, h := range w.bed.Hosts {
		if h.Name != name {
			continue
		}
		end := h.Stop
		if kill {
			w.killed, end = true, h.Kill
			w.t.Logf("%s is killed", name)
		}
		if err := errors.Join(end(), h.Start(ctx)); err != nil {
			w.t.Error(err)
		}
		return
	}
	w.t.Errorf("there is no host %q", name)
}

func (w *walk) upgradeTargets(ctx context.Context) {
	w.t.Helper()
	if out, err := w.bed.Vcnctl(ctx, "upgrade", "--targets"); err != nil {
		w.t.Errorf("%v: %s", err, out)
	}
}

// renewTargets restarts the processes that serve disks, as "systemctl restart" does. Those of the first
// release cannot be asked to.
func (w *walk) renewTargets(ctx context.Context) {
	w.t.Helper()
	for _, h := range w.bed.Hosts {
		old := h.Targets()
		for _, pid := range old {
			if err := syscall.Kill(pid, syscall.SIGTERM); err != nil {
				w.t.Fatal(err)
			}
		}
		if err := testbed.Wait(ctx, time.Minute, "the disks of "+h.Name+" to be served again", func() (bool, string) {
			now := h.Targets()
			return len(now) == len(old) && !slices.ContainsFunc(now, func(pid int) bool { return slices.Contains(old, pid) }), fmt.Sprint(now)
		}); err != nil {
			w.t.Fatal(err)
		}
	}
}

// mustRun fails unless every host is well and runs what was installed at a time.
func (w *walk) mustRun(ctx context.Context, installed time.Time) {
	w.t.Helper()
	out, err := w.bed.Vcnctl(ctx, "host", "list", "-o", "json")
	var hosts api.List[api.Host]
	if err == nil {
		err = json.Unmarshal([]byte(out), &hosts)
	}
	if err != nil || len(hosts.Items) != len(w.bed.Hosts) {
		w.t.Fatalf("%d hosts: %v", len(hosts.Items), err)
	}
	for _, h := range hosts.Items {
		if h.Status != "alive" || h.Started == nil || h.Newer != "" {
			w.t.Errorf("%s is %s and runs %s, and %q is installed", h.Name, h.Status, h.Version, h.Newer)
		} else if h.Started.Before(installed.Truncate(time.Second)) {
			w.t.Errorf("%s was not restarted: it runs %s since %v", h.Name, h.Version, h.Started)
		}
	}
}

// mustRaiseFormat waits until the log has the format of this program.
func (w *walk) mustRaiseFormat(ctx context.Context) {
	w.t.Helper()
	if err := testbed.Wait(ctx, time.Minute, "the newest log format", func() (bool, string) {
		format, err := w.logFormat(ctx)
		return format == fsm.FormatReads, fmt.Sprint(format, err)
	}); err != nil {
		w.t.Fatal(err)
	}
	w.t.Logf("the log went from format %d to %d", w.from.format, fsm.FormatReads)
}

// logFormat reads the format in use from a snapshot of the leader.
func (w *walk) logFormat(ctx context.Context) (byte, error) {
	file, err := w.bed.Vcnctl(ctx, "snapshot", "save", "-")
	if err != nil {
		return 0, err
	}
	_, rows, err := snapshot.Open([]byte(file))
	if err != nil {
		return 0, err
	}
	state := fsm.New(slog.New(slog.DiscardHandler))
	if err := state.Restore(rows); err != nil {
		return 0, err
	}
	return state.View().Format(), nil
}

// work reserves and releases a cluster again and again until the function that it returns is called.
// That fails the test if anything was refused or lost.
func (w *walk) work(ctx context.Context) (end func()) {
	key := filepath.Join(w.t.TempDir(), "key.pub")
	if err := os.WriteFile(key, []byte(testKey+"\n"), 0o600); err != nil {
		w.t.Fatal(err)
	}
	ctx, stop := context.WithCancel(ctx)
	var wg sync.WaitGroup
	done, longest := 0, time.Duration(0)
	wg.Go(func() {
		for ; ctx.Err() == nil; done++ {
			name := fmt.Sprintf("lab%d", done)
			for _, args := range [][]string{
				{"reserve", name, "--project", "studio", "--start", time.Now().Add(30 * 24 * time.Hour).Format(time.RFC3339), "--for", "1h", "--workers", "1", "--user", "anna", "--key", key,
					"--rolls", w.from.rolls, "--os", w.from.system.String()},
				{"show", name},
				{"release", name},
			} {
				began := time.Now()
				if _, err := w.bed.Vcnctl(ctx, args...); err != nil && ctx.Err() == nil {
					w.t.Errorf("during the upgrade: %v", err)
				}
				longest = max(longest, time.Since(began))
			}
			time.Sleep(100 * time.Millisecond) // others need the processors, too
		}
	})
	return func() {
		stop()
		wg.Wait()
		w.t.Logf("%d clusters were reserved and released; the longest command took %v", done, longest.Round(time.Millisecond))
		if done == 0 {
			w.t.Error("nobody worked during the upgrade")
		}
	}
}

const testKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHJYC6GAkjHpDLpdzivMq3+FJOwJCwK1mTEoT/mlTEmQ anna@studio"
