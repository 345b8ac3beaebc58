//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/hostops"
)

// thirtySpec has half of its workers on local disks. The hosts of the testbed have 40 cores and 40 GiB.
const thirtySpec = `name: %s
project: e2e
slot: {start: asap, for: 2h}
workers: [{name: compute, count: %d}, {name: near, count: %[2]d, disks: local}]
rolls: [slurm]
users: [{name: alice, admin: true, keys: [%q]}]
`

// recreateJobScope starts slurmd after its scope for jobs has ended, as it does when a start fails on a busy host.
const recreateJobScope = `sudo systemctl stop slurmd "$(hostname)_slurmstepd.scope" && sudo systemctl start slurmd`

// bootProfile prints a node's phases, and the units that have run longest. An emulated guest also counts the time in which its
// host ran others, so only the proportions mean something.
const bootProfile = `sudo dmesg | grep -E 'vcn(-init)?: '
systemctl show -p Id,CPUUsageNSec init.scope '*.service' |
	awk -v RS= '{ for (i = 1; i <= NF; i++) { split($i, f, "="); v[f[1]] = f[2] }; printf "%.1f s %s\n", v["CPUUsageNSec"] / 1e9, v["Id"] }' | sort -rn | sed 10q
`

// TestThirtyWorkers boots real guests, far more than this machine has cores.
func TestThirtyWorkers(t *testing.T) {
	startHosts(t)
	alice, before := newLogin(t), elections(t)
	// A node's processor time until its cluster is ready, and until all nodes have also started their late services.
	type cost struct{ ready, settled time.Duration }
	boot := func(name string, workers int) (node cost) {
		t.Run(name, func(t *testing.T) {
			spec := filepath.Join(t.TempDir(), "spec.yaml")
			if err := os.WriteFile(spec, fmt.Appendf(nil, thirtySpec, name, workers/2, alice.pub), 0o600); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			ctl(t, "reserve", "-f", spec)
			releaseLater(t, name)
			r := awaitState(t, name, api.StateActive, provisionMax)
			node.ready = logGuestTimes(t, "ready", r, began)
			const late = "sudo systemctl start vcn-late.service"
			alice.run(t, convergeMax, name, api.FrontendName, fmt.Sprintf("%s && srun -N%d %[1]s </dev/null", late, workers))
			node.settled = logGuestTimes(t, "late services run", r, began)
			t.Logf("requests to the controller:\n%s", alice.run(t, askMax, name, api.FrontendName, "sdiag | grep ave_time"))
			for _, n := range []string{api.FrontendName, "compute-0", r.Nodes[len(r.Nodes)-1].Name} {
				t.Logf("%s:\n%s", n, alice.run(t, askMax, name, n, bootProfile))
			}
			alice.anew().run(t, convergeMax, name, "compute-0", recreateJobScope)
			alice.srun(t, r)
			if list := events(t, name); count(list, "node.restart") > 0 {
				t.Errorf("nodes were restarted: %+v", list)
			}
		})
		return node
	}
	two, thirty := boot("two", 2), boot("thirty", 30)
	t.Logf("a node of the large cluster costs %.2f times as much until it is ready, and %.2f times with its late services",
		thirty.ready.Seconds()/two.ready.Seconds(), thirty.settled.Seconds()/two.settled.Seconds())
	if n := elections(t) - before; n > 0 {
		t.Errorf("%d elections", n)
	}
}

// TestAWorkerThatHangsComesLater pulls a worker's cable at its start, and again when vcn has restarted it. The cluster
// does not wait for it. vcn gives it a new disk, and that start puts the cable back.
func TestAWorkerThatHangsComesLater(t *testing.T) {
	startHosts(t)
	alice := newLogin(t)
	ctl(t, "reserve", "hangs", "--project", "e2e", "--for", "2h", "--rolls", "slurm", "--workers", "2", "--min-workers", "1", "--user", "alice", "--key", alice.key+".pub")
	releaseLater(t, "hangs")
	pullCable := func(after time.Time) {
		until(t, provisionMax, "compute-1 to start", func(ctx context.Context) (bool, string) {
			r, err := query[api.Reservation](ctx, "show", "hangs")
			if err != nil || nodeOf(t, r, "compute-1").State != "booting" || !nodeOf(t, r, "compute-1").Since.After(after) {
				return false, fmt.Sprint(err, nodeStates(r))
			}
			domain, carrier := hostops.Mark+"-"+hostops.ShortID(r.ID)+"-compute-1", host(t, nodeOf(t, r, "compute-1").Host)
			out, err := exec.CommandContext(ctx, "virsh", "-c", "qemu:///system?socket="+carrier.Libvirt(), "qemu-monitor-command", "--hmp", domain, "set_link net0 off").CombinedOutput()
			return err == nil, string(out)
		})
	}
	await := func(kind string) time.Time {
		until(t, provisionMax, kind, func(context.Context) (bool, string) {
			return count(events(t, "hangs"), kind) > 0, ctl(t, "node", "list", "hangs")
		})
		return when(t, events(t, "hangs"), kind)
	}
	pullCable(time.Time{})
	if r := awaitState(t, "hangs", api.StateActive, provisionMax); nodeOf(t, r, "compute-1").State != "booting" {
		t.Fatalf("the cluster has waited: %s", nodeStates(r))
	}
	restarted := await("node.restart")
	pullCable(restarted)
	inOrder(t, restarted, await("node.reinstalling"), await("node.joined"))
	alice.srun(t, must[api.Reservation](t, "show", "hangs"))
}

// logGuestTimes logs the processor time that the nodes of a cluster have taken so far, and returns the mean.
func logGuestTimes(t *testing.T, moment string, r api.Reservation, began time.Time) time.Duration {
	t.Helper()
	took, times := time.Since(began), guestTimes(t, r)
	if len(times) != len(r.Nodes) {
		t.Fatalf("%d nodes have the QEMUs %v", len(r.Nodes), times)
	}
	var sum time.Duration
	var rows strings.Builder
	for _, n := range r.Nodes {
		sum += times[n.Name]
		fmt.Fprintf(&rows, "\n%-10s on %s, ready after %4.0f s: %5.1f s", n.Name, n.Host, n.Since.Sub(began).Seconds(), times[n.Name].Seconds())
	}
	mean, frontend := sum/time.Duration(len(times)), times[api.FrontendName]
	t.Logf("%s after %v. Processor time: a node %.1f s; the frontend %.1f s, a worker %.1f s%s",
		moment, took.Round(time.Second), mean.Seconds(), frontend.Seconds(), (sum-frontend).Seconds()/float64(len(times)-1), &rows)
	return mean
}

// guestTimes returns the processor time of each running node of a cluster, by its name.
func guestTimes(t *testing.T, r api.Reservation) map[string]time.Duration {
	times, prefix := map[string]time.Duration{}, "guest="+hostops.Mark+"-"+hostops.ShortID(r.ID)+"-"
	for pid, args := range processes() {
		_, rest, found := strings.Cut(strings.Join(args, " "), prefix)
		if !found || !strings.Contains(args[0], "qemu-system") {
			continue
		}
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			t.Fatal(err)
		}
		node, _, _ := strings.Cut(rest, ",")
		for _, ticks := range strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')'):]))[12:14] {
			n, _ := strconv.Atoi(ticks)
			times[node] += time.Duration(n) * 10 * time.Millisecond
		}
	}
	return times
}

// elections counts how often a host has begun to lead.
func elections(t *testing.T) (n int) {
	for _, h := range bed.Hosts {
		log, err := os.ReadFile(filepath.Join(h.Dir, "vcnd.log"))
		if err != nil {
			t.Fatal(err)
		}
		n += strings.Count(string(log), `msg="this host leads"`)
	}
	return n
}
