package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/internal/qemupath"
	"vcn/test/testbed"
)

const usage = `usage: demo [-dir DIR] [-bin DIR] up|down|purge

up     three hosts, one cluster, one job; leaves the cluster running
down   ends everything and leaves nothing behind but the cache (images, packages)
purge  down, and the cache too
`

func main() {
	dir := flag.String("dir", ".demo", "the demo's directory")
	bin := flag.String("bin", "build", "directory of vcnd, vcnctl, vcn-init and vcn-measure")
	flag.Usage = func() { fmt.Fprint(os.Stderr, usage); flag.PrintDefaults() }
	flag.Parse()
	if flag.NArg() != 1 {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()
	d, err := newDemo(*dir, *bin)
	if err == nil {
		switch flag.Arg(0) {
		case "up":
			err = d.up(ctx)
		case "down":
			err = d.down(ctx)
		case commandForward:
			stop() // a signal ends it
			err = d.forward()
		case "purge":
			if err = d.down(ctx); err == nil {
				err = os.RemoveAll(d.dir)
			}
		default:
			flag.Usage()
			os.Exit(2)
		}
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "demo:", err)
		os.Exit(1)
	}
}

// demo is one run.
type demo struct {
	dir, bin string
	local    string // localhost:PORT, for browsers
	bed      *testbed.Testbed
	began    time.Time
	phases   []phase
}

type phase struct {
	name string
	took time.Duration
}

func newDemo(dir, bin string) (*demo, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, fmt.Errorf("find demo directory: %w", err)
	}
	if bin, err = filepath.Abs(bin); err != nil {
		return nil, fmt.Errorf("find programs: %w", err)
	}
	d := &demo{dir: dir, bin: bin, began: time.Now()}
	d.bed, err = testbed.New(testbed.Config{
		Name: "vcndemo", Dir: filepath.Join(dir, "run"), Subnet: 0, Hosts: testbed.Default(), Bin: bin,
		ImageCache: filepath.Join(dir, "cache"), Images: filepath.Join(dir, "images"), Golden: filepath.Join(dir, "images"), Out: os.Stdout,
		Configure: func(c *config.Config) { c.Pages.Apps = d.local },
	})
	return d, err
}

// ownerPath names the directory of the demo that runs. It goes with a restart of the machine, as the
// demo does.
const ownerPath = "/run/vcndemo"

// down ends the demo, but not that of another checkout.
func (d *demo) down(ctx context.Context) error {
	owner, err := os.ReadFile(ownerPath)
	if _, serr := os.Stat(string(owner)); err == nil && serr == nil && string(owner) != d.dir {
		return fmt.Errorf("the demo that runs is of %s: end it with make demo-stop there", filepath.Dir(string(owner)))
	}
	if err := errors.Join(d.stopForwarder(), d.bed.Down(ctx)); err != nil {
		return err
	}
	return os.RemoveAll(ownerPath)
}

// timed runs one phase and remembers how long it took.
func (d *demo) timed(name string, f func() error) error {
	began := time.Now()
	fmt.Printf("\n== %s\n", name)
	if err := f(); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	d.phases = append(d.phases, phase{name, time.Since(began)})
	return nil
}

func (d *demo) up(ctx context.Context) (err error) {
	if running, err := d.bed.Running(ctx); err != nil {
		return err
	} else if running {
		return errors.New("a demo is running, with the clusters that were made in it: use it, or end it first with: make demo-stop")
	}
	defer func() {
		// Ctrl-C leaves nothing behind; a failure leaves the logs to look at.
		if err != nil && ctx.Err() != nil {
			fmt.Println("\ninterrupted: taking everything down")
			err = errors.Join(err, d.down(context.WithoutCancel(ctx)))
		}
	}()
	if err := qemupath.Mkdir(d.dir); err != nil {
		return fmt.Errorf("make demo directory: %w", err)
	}
	if err := os.WriteFile(ownerPath, []byte(d.dir), 0o600); err != nil {
		return fmt.Errorf("say whose demo runs: %w", err)
	}
	if err := errors.Join(d.stopForwarder(), d.startForwarder()); err != nil {
		return err
	}
	if err := d.timed("three hosts", func() error { _, err := d.bed.Up(ctx); return err }); err != nil {
		return err
	}
	if err := d.timed("images of the frontend and the worker", func() error { return d.show(ctx, "image", "build", "--rolls", "slurm") }); err != nil {
		return err
	}
	if err := d.show(ctx, "project", "create", "demo", "--cores", "12", "--clusters", "3", "--longest", "7d", "--budget", "2000h/month"); err != nil {
		return err
	}
	warm := time.Now()
	if err := d.timed("reserve a cluster, at a host that does not lead", func() error { return d.reserve(ctx) }); err != nil {
		return err
	}
	if err := d.timed("run a job on both workers", func() error { return d.job(ctx) }); err != nil {
		return err
	}
	took := time.Since(warm)
	if err := d.limits(ctx); err != nil {
		return err
	}
	return d.summary(ctx, took)
}

// show runs vcnctl with its output on ours.
func (d *demo) show(ctx context.Context, args ...string) error {
	fmt.Printf("$ vcnctl %s\n", strings.Join(args, " "))
	cmd := exec.CommandContext(ctx, filepath.Join(d.bin, "vcnctl"), args...)
	cmd.Env = append(os.Environ(), "VCN_CONFIG="+d.bed.ContextFile())
	cmd.Stdout, cmd.Stderr = os.Stdout, os.Stderr
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = 10 * time.Second
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("run vcnctl %s: %w", args[0], err)
	}
	return nil
}

const specText = `name: demo
project: demo
slot: {start: asap, for: 8h}
frontend: {cpus: 1, memory: 512MiB, disk: 4GiB}
workers:
  - {name: compute, count: 2, cpus: 1, memory: 512MiB, disk: 4GiB}
rolls: [slurm]
users:
  - name: alice
    admin: true
    keys: [%q]
`

// reserve writes the specification and hands it to a host that does not lead.
func (d *demo) reserve(ctx context.Context) error {
	key := d.keyPath()
	if _, err := os.Stat(key); err != nil {
		if out, err := exec.CommandContext(ctx, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", "alice@demo", "-f", key).CombinedOutput(); err != nil {
			return fmt.Errorf("make alice's key: %w: %s", err, out)
		}
	}
	pub, err := os.ReadFile(key + ".pub")
	if err != nil {
		return fmt.Errorf("read alice's key: %w", err)
	}
	spec := filepath.Join(d.dir, "demo.yaml")
	if err := os.WriteFile(spec, fmt.Appendf(nil, specText, strings.TrimSpace(string(pub))), 0o600); err != nil {
		return fmt.Errorf("write specification: %w", err)
	}
	host, err := d.notLeader(ctx)
	if err != nil {
		return err
	}
	return d.show(ctx, "--host", host, "reserve", "-f", spec, "--wait")
}

func (d *demo) keyPath() string { return filepath.Join(d.dir, "alice_ed25519") }

func (d *demo) notLeader(ctx context.Context) (string, error) {
	out, err := d.bed.Vcnctl(ctx, "status", "-o", "json")
	if err != nil {
		return "", err
	}
	var st api.Status
	if err := json.Unmarshal([]byte(out), &st); err != nil {
		return "", fmt.Errorf("read status: %w", err)
	}
	i := slices.IndexFunc(d.bed.Hosts, func(h *testbed.Host) bool { return h.Name != st.Leader })
	fmt.Printf("%s leads; asking %s\n", st.Leader, d.bed.Hosts[i].Name)
	return "https://" + d.bed.Hosts[i].API(), nil
}

// jobMax ends a login to a frontend that has gone away.
const jobMax = 5 * time.Minute

// job logs in as the user and checks what srun prints.
func (d *demo) job(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, jobMax)
	defer cancel()
	args := []string{"ssh", "demo", "-i", d.keyPath(), "--", "srun", "-N2", "hostname"}
	fmt.Printf("$ vcnctl %s\n", strings.Join(args, " "))
	out, err := d.bed.Vcnctl(ctx, args...)
	fmt.Print(out)
	if err != nil {
		return err
	}
	got := strings.Fields(out)
	slices.Sort(got)
	if want := []string{"compute-0", "compute-1"}; !slices.Equal(got, want) {
		return fmt.Errorf("the job printed %q, want the two workers' names %q", got, want)
	}
	return nil
}

// limits shows what the cluster holds of the project's quota, and a request that the quota refuses.
func (d *demo) limits(ctx context.Context) error {
	if err := d.show(ctx, "project", "show", "demo"); err != nil {
		return err
	}
	fmt.Println("The next request is beyond the quota:")
	if d.show(ctx, "reserve", "big", "--project", "demo", "--workers", "10", "--for", "1h", "--key", d.keyPath()+".pub", "--dry-run") == nil {
		return errors.New("the quota has allowed 10 more workers")
	}
	return ctx.Err()
}

func (d *demo) summary(ctx context.Context, warm time.Duration) error {
	ca, err := d.bed.Vcnctl(ctx, "ca")
	if err != nil {
		return err
	}
	pin, err := keyPin(ca)
	if err != nil {
		return err
	}
	link, err := d.bed.Vcnctl(ctx, "--host", "https://"+d.local, "login", "--web")
	if err != nil {
		return err
	}
	fmt.Printf("\n== done in %v; from the reservation to the job's output %v\n", time.Since(d.began).Round(100*time.Millisecond), warm.Round(100*time.Millisecond))
	for _, p := range d.phases {
		fmt.Printf("  %8v  %s\n", p.took.Round(100*time.Millisecond), p.name)
	}
	if os.Getenv("HTTPS_PROXY")+os.Getenv("https_proxy") != "" {
		fmt.Printf("\nYour proxy cannot reach the demo. Except it first:\n  export NO_PROXY=$NO_PROXY,%s\n", testbed.Network)
	}
	ctl := filepath.Join(d.bin, "vcnctl")
	fmt.Printf(`
The cluster is running. Go on with:
  export VCN_CONFIG=%s
  %s show demo
  %s ssh demo -i %s            # as alice; try: srun -N2 hostname
  %s status; %s host list; %s events
  %s release demo
In a browser: %s
  (the link works once, within a minute; for another: %s --host https://%s login --web)
  The browser warns of the certificate: once for the pages, and once for each web application. This one does not:
  chromium --user-data-dir="$(mktemp -d)" --ignore-certificate-errors-spki-list=%s LINK
Logs of the hosts: %s/h*/vcnd.log
Stop everything: make demo-stop
`, d.bed.ContextFile(), ctl, ctl, d.keyPath(), ctl, ctl, ctl, ctl, strings.TrimSpace(link), ctl, d.local, pin, filepath.Join(d.dir, "run"))
	return nil
}
