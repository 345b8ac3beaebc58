//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
)

// submitWriter submits a job that appends numbered records to a file in the home. It flushes each, and then notes its
// number on the worker's own disk. Its second run compares both, adds ten records, and ends.
const submitWriter = `cat >writer <<'END'
#!/bin/sh -e
touch records
sudo chown "$(id -u)" /var/local # /var/tmp goes with the job
found=$(wc -l <records)
last=1000000
if [ "${SLURM_RESTART_COUNT:-0}" -gt 0 ]; then
	flushed=$(tail -n 1 /var/local/flushed)
	last=$((found + 10))
fi
i=$found
while [ $i -lt $last ]; do
	i=$((i + 1))
	echo $i >>records
	sync records
	echo $i >>/var/local/flushed
	sleep 0.2
done
echo "$flushed $found" >result
END
sbatch --parsable writer
`

// TestSiteShutdown switches all hosts off and on under a job that writes.
func TestSiteShutdown(t *testing.T) {
	alice := newLogin(t)
	startHosts(t)
	ctl(t, alice.reserve("lab", "e2e", 1)...)
	before := awaitState(t, "lab", api.StateActive, provisionMax)
	onFrontend := func(line string) string {
		return strings.TrimSpace(alice.anew().run(t, askMax, "lab", api.FrontendName, line+"\n"))
	}
	job := onFrontend(submitWriter)
	until(t, convergeMax, "the job to write", func(context.Context) (bool, string) {
		count, err := strconv.Atoi(onFrontend("touch records; wc -l <records"))
		return count >= 10, fmt.Sprint(count, err)
	})

	start := time.Now().Add(5 * time.Second).UTC().Format(time.RFC3339)
	t.Log(ctl(t, "host", "maintenance", "--all", "--start", start, "--for", "20m", "--reason", "work on the mains"))
	t.Log(awaitShutdownText(t, "waits for its workers"))
	askAsUPS(t)
	if guests := allGuests(t); len(guests) > 0 {
		t.Fatalf("the power may go, and these guests run: %v", guests)
	}
	cycleAllHosts(t, nodeOf(t, before, "compute-0").Host)

	until(t, provisionMax, "all nodes to be ready", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "lab")
		return err == nil && len(r.Conditions) == 0, fmt.Sprint(nodeStates(r), err)
	})
	after := must[api.Reservation](t, "show", "lab")
	stayed := slices.EqualFunc(before.Nodes, after.Nodes, func(a, b api.Node) bool { return a.Host == b.Host && a.Generation == b.Generation })
	if !stayed || !after.End.Equal(before.End) {
		t.Errorf("the cluster was %+v, and is %+v", before, after)
	}
	until(t, provisionMax, "the job to end in its second run", func(context.Context) (bool, string) {
		out := onFrontend("scontrol -o show job " + job + " 2>&1 || true")
		return strings.Contains(out, "JobState=COMPLETED") && strings.Contains(out, "Restarts=1"), out
	})
	var flushed, found int
	if _, err := fmt.Sscan(onFrontend("cat result"), &flushed, &found); err != nil || flushed < 10 || found < flushed {
		t.Fatalf("the job had flushed %d records, and has found %d: %v", flushed, found, err)
	}
	written := records{login: alice.anew(), cluster: "lab", node: api.FrontendName}
	written.areIn(t, "records", found+10)
	alice.newJobOnEachWorker(t, "lab")
	t.Logf("%d records were flushed, and %d found\n%s", flushed, found, ctl(t, "events"))
}

// askAsUPS runs the command for a UPS against each host at once.
func askAsUPS(t *testing.T) {
	var askers sync.WaitGroup
	for _, h := range bed.Hosts {
		askers.Go(func() {
			out, err := bed.Vcnctl(t.Context(), "host", "maintenance", "--all", "--now", "--host", h.API())
			if err != nil || !strings.Contains(out, "The power may go") {
				t.Errorf("%s: %v\n%s", h.Name, err, out)
			}
		})
	}
	askers.Wait()
	t.Log(ctl(t, "host", "maintenance", "--all", "--wait"))
}

// cycleAllHosts cuts the power of all hosts, and ends the shutdown. One host returns only after it was called dead.
func cycleAllHosts(t *testing.T, late string) {
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for i := 1; i < len(bed.Hosts); i++ {
		check(bed.PowerOff(t.Context(), i))
	}
	if _, err := bed.Vcnctl(t.Context(), "host", "maintenance", "--all", "--now", "--host", bed.Hosts[0].API()); err != nil {
		t.Errorf("the last host of a UPS does not learn that the power may go: %v", err)
	}
	check(bed.PowerOff(t.Context(), 0))
	if _, err := bed.Vcnctl(bounded(t, 30*time.Second), "host", "maintenance", "--all", "--now", "--within", "10s"); exitOf(err) != 1 {
		t.Errorf("without hosts the command for a UPS ends with %v, want status 1 in time", err)
	}
	last := slices.Index(bed.Hosts, host(t, late))
	for i := range bed.Hosts {
		if i != last {
			check(bed.PowerOn(t.Context(), i))
		}
	}
	until(t, convergeMax, late+" to be dead", func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, "events")
		return strings.Contains(out, "Host "+late+" is dead"), fmt.Sprint(tail(out, 5), err)
	})
	t.Log(ctl(t, "host", "maintenance", "--all", "--cancel"))
	until(t, convergeMax, late+" alone to be awaited", func(ctx context.Context) (bool, string) {
		all, err := list[api.Shutdown](ctx, "host", "maintenance", "--all")
		return len(all) == 1 && slices.Equal(all[0].WaitsFor, []string{"host " + late + " is not back"}), fmt.Sprint(all, err)
	})
	t.Log(ctl(t, "host", "maintenance", "--all"))
	check(bed.PowerOn(t.Context(), last))
}

func awaitShutdownText(t *testing.T, text string) (out string) {
	until(t, convergeMax, "the shutdown to say: "+text, func(ctx context.Context) (bool, string) {
		var err error
		out, err = bed.Vcnctl(ctx, "host", "maintenance", "--all")
		return strings.Contains(out, text), fmt.Sprint(out, err)
	})
	return out
}
