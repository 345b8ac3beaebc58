//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/testbed"
)

const (
	patchedKernel = "6.12.48+deb13-amd64"
	patchDayMax   = time.Hour

	// readCPUID prints flags that a new process has just read from the CPU. /proc/cpuinfo has those of the boot.
	readCPUID = `ld.so --list-diagnostics | grep '^x86\.cpu_features\.features.*\.cpuid'`

	// sumJob keeps a sum of squares in its memory, and flushes each number to the homes, until it is told to stop.
	sumJob = `sbatch --no-requeue -o result <<'JOB'
#!/bin/bash
until [ -e stop ]; do
	((n += 1, sum += n * n))
	echo $n >>numbers
	sync numbers
	sleep 2
done
echo $n $sum
JOB
until [ -s numbers ]; do sleep 1; done
`
)

// unpatchedHosts can reboot, have each class twice, and lack a CPU flag until they are updated.
func unpatchedHosts(c *testbed.Config) {
	c.Reboots = true
	c.HiddenCPUFlags = []string{"movbe"}
	c.Hosts[3] = c.Hosts[0]
}

// TestPatchDay reboots four hosts under a job. Each comes back with a newer kernel and one more CPU flag.
func TestPatchDay(t *testing.T) {
	startHosts(t, unpatchedHosts)
	bed.ServeReboots(t, func(i int) error { return bed.Hosts[i].RevealCPUFlags() })
	alice := newLogin(t)
	ctl(t, "reserve", "patch", "--project", "e2e", "--for", "4h", "--rolls", "slurm", "--workers", "1", "--user", "alice", "--key", alice.key+".pub")
	r := awaitState(t, "patch", api.StateActive, provisionMax)
	readFlags := func() map[string]string { return alice.each(t, askMax, r.Name, namesOf(r), readCPUID) }
	boots, flags := alice.bootIDs(t, r), readFlags()
	alice.run(t, convergeMax, r.Name, api.FrontendName, sumJob)

	patchAllHosts(t)

	awaitWhole(t, r.Name)
	list := events(t, r.Name)
	t.Logf("%d migrations", count(list, "node.moved"))
	if count(list, "node.moved") < len(r.Nodes) || count(list, "node.migration.aborted") > 0 {
		t.Errorf("want each node to migrate at its first try: %+v", list)
	}
	if now := alice.bootIDs(t, r); !maps.Equal(now, boots) {
		t.Fatalf("nodes have restarted: their boots were %v, and are %v", boots, now)
	}
	if now := readFlags(); !maps.Equal(now, flags) {
		t.Errorf("the CPU flags were %v, and are %v", flags, now)
	}
	checkSumJob(t, alice, r.Name)

	worker := r.Nodes[1].Name
	ctl(t, "node", "restart", r.Name, worker)
	until(t, provisionMax, worker+" to get the new flag by a restart", func(ctx context.Context) (bool, string) {
		out, err := alice.anew().shell(ctx, r.Name, worker, readCPUID+"\n").Output()
		return err == nil && string(out) != flags[worker], fmt.Sprint(err, string(out))
	})
	alice.newJobOnEachWorker(t, r.Name)
}

// patchAllHosts installs a kernel on each host, and has vcn reboot them with some more flags.
func patchAllHosts(t *testing.T, flags ...string) {
	reboot := append([]string{"host", "reboot", "--all"}, flags...)
	for _, h := range bed.Hosts {
		if err := h.InstallKernel(patchedKernel); err != nil {
			t.Fatal(err)
		}
	}
	t.Log(ctl(t, append(reboot, "--dry-run")...))
	began := time.Now()
	out, err := bed.Vcnctl(bounded(t, patchDayMax), append(reboot, "--wait")...)
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	t.Logf("after %v:\n%s", time.Since(began).Round(time.Second), out)
	for _, h := range mustList[api.Host](t, "host", "list") {
		if h.Kernel != patchedKernel || h.Cordon != nil {
			t.Errorf("after its reboot a host is %+v", h)
		}
	}
}

// checkSumJob ends sumJob, and checks what it has computed and written.
func checkSumJob(t *testing.T, l login, cluster string) {
	out := l.run(t, convergeMax, cluster, api.FrontendName, ": >stop; until [ -s result ]; do sleep 1; done; cat numbers result\n")
	n := strings.Count(out, "\n") - 1
	var want strings.Builder
	for i := range n {
		fmt.Fprintln(&want, i+1)
	}
	fmt.Fprintln(&want, n, n*(n+1)*(2*n+1)/6)
	if out != want.String() {
		t.Errorf("the job has written %q, want %q", out, want.String())
	}
	t.Logf("the job has taken %d steps", n)
}
