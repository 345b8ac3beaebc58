//go:build rooted && scenarios

package e2e

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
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

// TestThirtyWorkers boots real guests, far more than this machine has cores.
func TestThirtyWorkers(t *testing.T) {
	startHosts(t)
	alice, before := newLogin(t), elections(t)
	boot := func(name string, workers int) (nodeCost time.Duration) {
		t.Run(name, func(t *testing.T) {
			spec := filepath.Join(t.TempDir(), "spec.yaml")
			if err := os.WriteFile(spec, fmt.Appendf(nil, thirtySpec, name, workers/2, alice.pub), 0o600); err != nil {
				t.Fatal(err)
			}
			began := time.Now()
			ctl(t, "reserve", "-f", spec)
			releaseLater(t, name)
			prioritizeFrontend(t, name)
			r := awaitState(t, name, api.StateActive, provisionMax)
			nodeCost = guestTime(t) / time.Duration(len(r.Nodes))
			t.Logf("ready after %v; a node has taken %v of a processor\n%s", time.Since(began).Round(time.Second), nodeCost.Round(100*time.Millisecond), ctl(t, "show", name))
			alice.anew().run(t, convergeMax, name, "compute-0", recreateJobScope)
			alice.srun(t, r)
			if list := events(t, name); count(list, "node.restart") > 0 {
				t.Errorf("nodes were restarted: %+v", list)
			}
		})
		return nodeCost
	}
	two, thirty := boot("two", 2), boot("thirty", 30)
	t.Logf("a node of the large cluster costs %.2f times as much", thirty.Seconds()/two.Seconds())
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

// prioritizeFrontend gives a cluster's frontend about the core that it has booked. With a thirtieth of two cores,
// it answers more slowly than its workers ask again.
func prioritizeFrontend(t *testing.T, cluster string) {
	const nice = -15 // the weight of 28 other guests
	domain := hostops.Mark + "-" + hostops.ShortID(must[api.Reservation](t, "show", cluster).ID) + "-" + api.FrontendName
	until(t, provisionMax, "the frontend's QEMU", func(context.Context) (bool, string) {
		for pid, args := range processes() {
			if !strings.Contains(args[0], "qemu-system") || !strings.Contains(strings.Join(args, " "), "guest="+domain) {
				continue
			}
			group, err := syscall.Getpgid(pid)
			if err == nil {
				err = syscall.Setpriority(syscall.PRIO_PGRP, group, nice)
			}
			if err != nil {
				return false, err.Error()
			}
			// Each QEMU has its own session. A kernel with autogroups weighs sessions, not threads.
			err = os.WriteFile(fmt.Sprintf("/proc/%d/autogroup", pid), []byte(strconv.Itoa(nice)), 0o644)
			return err == nil || errors.Is(err, os.ErrNotExist), fmt.Sprint(err)
		}
		return false, "it has not started"
	})
}

// guestTime returns the processor time that the running guests of the testbed have taken.
func guestTime(t *testing.T) (sum time.Duration) {
	for pid, args := range processes() {
		if !strings.Contains(args[0], "qemu-system") || !slices.ContainsFunc(args, func(a string) bool { return strings.Contains(a, places.run) }) {
			continue
		}
		stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
		if err != nil {
			t.Fatal(err)
		}
		for _, ticks := range strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')'):]))[12:14] {
			n, _ := strconv.Atoi(ticks)
			sum += time.Duration(n) * 10 * time.Millisecond
		}
	}
	return sum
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
