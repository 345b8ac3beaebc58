//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"maps"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"vcn/api"
	"vcn/test/testbed"
)

// restlessJob counts its rounds in each page of 64 MiB, until it gets SIGUSR1. Then it prints the rounds, and the sum of all pages.
const restlessJob = `sbatch --no-requeue -o result <<'JOB'
#!/usr/bin/perl
vec($memory, 16384 * 1024 - 1, 32) = 0;
$SIG{USR1} = sub { $stop = 1 };
open(STARTED, ">started");
until ($stop) {
	vec($memory, $_ * 1024, 32)++ for 0 .. 16383;
	$rounds++;
}
print "$rounds ", unpack("%53N*", $memory), "\n";
JOB
until [ -e started ]; do sleep 1; done
`

// TestJobThatRewritesItsMemorySurvivesMigrationsOverASlowLink drains the host of a busy worker three times. During the
// first pause the old vcnd is killed, and during the second the new one.
func TestJobThatRewritesItsMemorySurvivesMigrationsOverASlowLink(t *testing.T) {
	startHosts(t)
	alice := newLogin(t)
	ctl(t, "reserve", "busy", "--project", "e2e", "--for", "4h", "--rolls", "slurm", "--workers", "1", "--user", "alice", "--key", alice.key+".pub")
	r := awaitState(t, "busy", api.StateActive, provisionMax)
	releaseLater(t, r.Name)
	worker, boots := movable(t, r), alice.bootIDs(t, r)
	alice.run(t, convergeMax, r.Name, api.FrontendName, restlessJob)
	old := host(t, worker.Host)
	if out, err := exec.Command("ip", "netns", "exec", old.NS, "tc", "qdisc", "add", "dev", "eth0", "root", "tbf", "rate", "100mbit", "burst", "128kb", "latency", "50ms").CombinedOutput(); err != nil {
		t.Fatalf("tc: %v: %s", err, out)
	}

	for i, victim := range []string{"old", "new"} {
		ctl(t, "host", "drain", old.Name, "--reason", "a fan is loud")
		killed := awaitPausedCopy(t, old, worker.Name)
		if victim == "old" {
			killed = old
		}
		t.Logf("killing the %s vcnd, on %s", victim, killed.Name)
		if err := killed.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := killed.Start(bounded(t, convergeMax)); err != nil {
			t.Fatal(err)
		}
		until(t, convergeMax, "the worker to run on its old host alone", func(ctx context.Context) (bool, string) {
			copies := copiesOf(ctx, worker.Name)
			return maps.Equal(copies, map[string]string{old.Name: "running"}), fmt.Sprint(copies)
		})
		awaitEvents(t, r.Name, "node.migration.aborted", i+1)
		ctl(t, "host", "uncordon", old.Name)
		awaitWhole(t, r.Name)
	}

	ctl(t, "host", "drain", old.Name, "--reason", "a fan is loud")
	awaitEvents(t, r.Name, "node.moved", 1)
	awaitEvents(t, r.Name, "node.migration.paused", 2) // a vcnd that is killed does not report its pause
	alice.hasHostsTime(t, r.Name, worker.Name)
	if now := alice.bootIDs(t, r); !maps.Equal(now, boots) {
		t.Fatalf("nodes have restarted: their boots were %v, and are %v", boots, now)
	}
	alice.run(t, askMax, r.Name, api.FrontendName, "scancel --batch --signal=USR1 --me\n")
	var rounds, sum int64
	out := alice.run(t, convergeMax, r.Name, api.FrontendName, "until [ -s result ]; do sleep 1; done; cat result\n")
	if _, err := fmt.Sscan(out, &rounds, &sum); err != nil || sum != 16384*rounds || sum == 0 {
		t.Errorf("the job has printed %q, want its rounds and 16384 times as much", out)
	}
	alice.newJobOnEachWorker(t, r.Name)
}

// copiesOf returns the state of each process of a node, by the name of its host.
func copiesOf(ctx context.Context, node string) map[string]string {
	states := map[string]string{}
	for _, h := range bed.Hosts {
		out, _ := exec.CommandContext(ctx, "virsh", "-q", "-c", "qemu+unix:///system?socket="+h.Libvirt(), "list").Output()
		for line := range strings.Lines(string(out)) {
			if words := strings.Fields(line); len(words) == 3 && strings.Contains(words[1], node) {
				states[h.Name] = words[2]
			}
		}
	}
	return states
}

// awaitPausedCopy waits until a node is paused for a migration, and returns the host that receives it.
func awaitPausedCopy(t *testing.T, old *testbed.Host, node string) (next *testbed.Host) {
	until(t, convergeMax, node+" to be paused, and to have a copy", func(ctx context.Context) (bool, string) {
		copies := copiesOf(ctx, node)
		i := slices.IndexFunc(bed.Hosts, func(h *testbed.Host) bool { return h != old && copies[h.Name] != "" })
		if i >= 0 {
			next = bed.Hosts[i]
		}
		return i >= 0 && copies[old.Name] == "paused", fmt.Sprint(copies)
	})
	return next
}

// awaitEvents waits until a cluster has so many events of a kind, and prints the last one.
func awaitEvents(t *testing.T, cluster, kind string, want int) {
	until(t, convergeMax, fmt.Sprint(want, " events ", kind), func(context.Context) (bool, string) {
		list := slices.DeleteFunc(events(t, cluster), func(e api.Event) bool { return e.Kind != kind })
		if len(list) >= want {
			t.Log(list[len(list)-1].Message)
		}
		return len(list) >= want, fmt.Sprint(list)
	})
}
