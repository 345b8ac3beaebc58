//go:build rooted && scenarios

package e2e

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/config"
	"vcn/test/ceph"
	"vcn/test/testbed"
)

// keeper is what the steps of TestDataOutlivesHosts share. Its cluster "keep" has the data volume "results".
type keeper struct {
	login
	ceph *ceph.Cluster
	sum  string // of a file in the volume
}

// TestDataOutlivesHosts ends with a new installation, which has no Ceph.
func TestDataOutlivesHosts(t *testing.T) {
	startHosts(t)
	k, dir := &keeper{login: newLogin(t)}, t.TempDir()
	stopCeph := func() {}
	t.Cleanup(func() { stopCeph() })
	ctl(t, "volume", "create", "results", "--project", "e2e", "--size", "256MiB")
	k.reserve(t, "--volume", "results:/data")
	k.sum = k.run(t, askMax, "keep", api.FrontendName, "head -c 16M /dev/urandom >/data/month; sync /data/month; cksum </data/month\n")
	need(t, "snapshots, backups and moves have all records", func(t *testing.T) { k.copies(t, "keep") })
	need(t, "a move loses no record when the power of either host is cut", k.powerCuts)
	need(t, "the site adds Ceph", func(t *testing.T) {
		k.addCeph(t, dir)
		stopCeph = sync.OnceFunc(k.ceph.Stop)
	})
	need(t, "a volume moves into Ceph, and has snapshots there", k.intoCeph)
	need(t, "an OSD and a host are lost, and no record is", k.osdAndHost)
	need(t, "a new installation restores the same bytes", func(t *testing.T) {
		ctl(t, "volume", "backup", "results")
		stopCeph()
		k.elsewhere(t)
	})
}

func (k *keeper) reserve(t *testing.T, more ...string) {
	ctl(t, slices.Concat([]string{"reserve", "keep", "--project", "e2e", "--user", "alice", "--key", k.key + ".pub", "--for", "3h", "--rolls", "slurm", "--workers", "1"}, emulatedWith(more...))...)
	awaitState(t, "keep", api.StateActive, provisionMax)
}

func indexOf(t *testing.T, name string) int { return slices.Index(bed.Hosts, host(t, name)) }

// awaitVolume waits for the data volume "results".
func awaitVolume(t *testing.T, limit time.Duration, what string, ok func(api.Volume) bool) {
	t.Helper()
	until(t, limit, "the volume "+what, func(ctx context.Context) (bool, string) {
		v, err := query[api.Volume](ctx, "volume", "show", "results")
		return err == nil && ok(v), fmt.Sprintf("on %s, %+v, %v", v.Host, v.Transfer, err)
	})
}

// powerCuts cuts the source and the target: before the copy begins, while it is made, and at the switch.
func (k *keeper) powerCuts(t *testing.T) {
	r := k.writeRecords(t, "keep", api.FrontendName, "/data/records")
	for _, when := range []string{"at the start", "while it copies", "at the switch"} {
		for _, side := range []string{"source", "target"} {
			from := must[api.Volume](t, "volume", "show", "results").Host
			to := otherStore(from)
			ctl(t, "volume", "move", "results", "--to", to, "--rate", "4MiB", "--no-wait")
			awaitVolume(t, convergeMax, "to be "+when, func(v api.Volume) bool {
				if when == "while it copies" && v.Transfer != nil {
					return strings.Contains(v.Transfer.Message, " % ")
				}
				return when == "at the start" || when == "at the switch" && v.Host == to
			})
			victim := indexOf(t, map[string]string{"source": from, "target": to}[side])
			if err := bed.PowerOff(t.Context(), victim); err != nil {
				t.Fatal(err)
			}
			if err := bed.PowerOn(t.Context(), victim); err != nil {
				t.Fatal(err)
			}
			awaitVolume(t, convergeMax, "to arrive", func(v api.Volume) bool { return v.Host == to && v.Transfer == nil })
			t.Logf("the %s was cut %s: writes waited for %v", side, when, r.goOn(t))
			r.areIn(t, r.file, r.count())
			awaitHosts(t)
		}
	}
	r.end(t)
	k.newJobOnEachWorker(t, "keep")
}

func (k *keeper) addCeph(t *testing.T, dir string) {
	var err error
	if k.ceph, err = ceph.Start(t.Context(), dir, netip.MustParseAddr(bed.MachineAddress())); err != nil {
		t.Fatal(err)
	}
	if err := k.ceph.Pool(t.Context(), "vcn", 200<<30); err != nil {
		t.Fatal(err)
	}
	for _, h := range bed.Hosts {
		err := h.Reconfigure(t.Context(), func(c *config.Config) {
			c.Ceph = config.Ceph{Monitors: []string{k.ceph.Monitor.String()}, Keyring: k.ceph.Keyring}
		})
		if err != nil {
			t.Fatal(err)
		}
		awaitHosts(t)
	}
	until(t, convergeMax, "Ceph to be a store", func(ctx context.Context) (bool, string) {
		all, err := list[api.Store](ctx, "storage", "list")
		return slices.ContainsFunc(all, func(s api.Store) bool { return s.Copies == 3 && s.Unusable == "" }), fmt.Sprint(all, err)
	})
}

func (k *keeper) intoCeph(t *testing.T) {
	r := k.writeRecords(t, "keep", api.FrontendName, "/data/records")
	if v := must[api.Volume](t, "volume", "move", "results", "--to", "ceph"); v.Copies != 3 {
		t.Errorf("the volume is %+v", v)
	}
	t.Logf("the move held up writes for %v", r.goOn(t))
	least := r.count()
	snapshot := must[api.Volume](t, "volume", "snapshot", "results")
	t.Logf("the snapshot held up writes for %v", r.goOn(t))
	r.end(t)
	ctl(t, "change", "keep", "--add-volume", snapshot.Name+":/mnt/snapshot:ro")
	r.areIn(t, "/mnt/snapshot/records", least)
}

// osdAndHost has a worker whose own disk is in Ceph. Its host is cut off, and its QEMU lives on.
func (k *keeper) osdAndHost(t *testing.T) {
	awaitState(t, must[api.Reservation](t, "release", "keep").ID, api.StateEnded, releaseMax)
	k.reserve(t, "--storage", "ceph", "--volume", "results:/data")
	worker := must[api.Reservation](t, "show", "keep").Nodes[1]
	r := k.writeRecords(t, "keep", worker.Name, "/var/tmp/records")
	if err := k.ceph.KillOSD(); err != nil {
		t.Fatal(err)
	}
	t.Logf("the loss of an OSD held up writes for %v", r.goOn(t))
	old, i := host(t, worker.Host), indexOf(t, worker.Host)
	if old.Gateway {
		t.Fatalf("the worker runs beside the frontend, on %s", old.Name)
	}
	// Without its vcnd nothing but Ceph stops the old guest.
	if err := errors.Join(bed.Cut(t.Context(), i), old.Kill()); err != nil {
		t.Fatal(err)
	}
	began := time.Now()
	until(t, convergeMax, "the worker to be ready elsewhere", func(ctx context.Context) (bool, string) {
		c, err := query[api.Reservation](ctx, "show", "keep")
		return err == nil && c.Nodes[1].Host != old.Name && c.Nodes[1].State == "ready", fmt.Sprint(c.Conditions, nodeStates(c), err)
	})
	t.Logf("the worker is ready elsewhere %v after the cut", time.Since(began).Round(time.Second))
	r.hangUp()
	r.areIn(t, r.file, r.count())
	r = k.writeRecords(t, "keep", worker.Name, r.file)
	if err := bed.Mend(t.Context(), i); err != nil {
		t.Fatal(err)
	}
	if out, err := k.writeFrom(t.Context(), old); err == nil || !strings.Contains(out, "(108)") {
		t.Errorf("the old host writes to Ceph, even with vcn's own key: %v: %s", err, out)
	}
	if err := old.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	until(t, convergeMax, "the old host to end its guest, and to be let in again", func(ctx context.Context) (bool, string) {
		out, err := k.writeFrom(ctx, old)
		if left := guests(t, old); err == nil && len(left) > 0 {
			t.Fatalf("it is let in while it runs %v", left)
		}
		return err == nil, out
	})
	r.end(t)
	k.newJobOnEachWorker(t, "keep")
}

// writeFrom writes an object into the pool from a host.
func (k *keeper) writeFrom(ctx context.Context, h *testbed.Host) (string, error) {
	out, err := exec.CommandContext(ctx, "ip", "netns", "exec", h.NS, "rados", "--conf", os.DevNull, "--mon-host", k.ceph.Monitor.String(),
		"--id", ceph.User, "--keyring", k.ceph.Keyring, "--pool", "vcn", "put", "probe", os.DevNull).CombinedOutput()
	return string(out), err
}

func (k *keeper) elsewhere(t *testing.T) {
	if err := errors.Join(down(), up(t.Context())); err != nil {
		t.Fatal(err)
	}
	ctl(t, "volume", "restore", "results", "results")
	k.reserve(t, "--volume", "results:/data")
	releaseLater(t, "keep")
	if got := k.run(t, askMax, "keep", api.FrontendName, "cksum </data/month\n"); got != k.sum {
		t.Errorf("the file has the sum %q, and had %q", got, k.sum)
	}
}
