//go:build rooted && scenarios

package e2e

import (
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// TestDataCopiedJustBeforeAReleaseIsWhole releases a cluster whose frontend needs more than a minute to write what it
// holds. The rate is lowered after the boot, so the frontend has Linux's own bound of unwritten data.
func TestDataCopiedJustBeforeAReleaseIsWhole(t *testing.T) {
	alice := newLogin(t)
	startHosts(t)
	reserve := func(name string, more ...string) {
		ctl(t, slices.Concat([]string{"reserve", name, "--project", "e2e", "--user", "alice", "--key", alice.key + ".pub", "--for", "2h",
			"--rolls", "slurm", "--workers", "1", "--volume", "results:/data"}, emulatedWith(more...))...)
		awaitState(t, name, api.StateActive, provisionMax)
	}
	ctl(t, "volume", "create", "results", "--project", "e2e", "--size", "256MiB")
	reserve("writer")
	sum := alice.run(t, askMax, "writer", api.FrontendName, "head -c 32M /dev/urandom >/dev/shm/result; sync; cksum </dev/shm/result\n")
	if _, err := bed.Vcnctl(bounded(t, changeMax), "change", "writer", "--frontend-limits", "diskRate=256KiB"); err != nil {
		t.Fatal(err)
	}
	settled(t, "writer")
	t.Log(alice.run(t, askMax, "writer", api.FrontendName, "cp /dev/shm/result /data/; grep Dirty /proc/meminfo\n"))
	id, began := must[api.Reservation](t, "show", "writer").ID, time.Now()
	ctl(t, "release", "writer", "--yes")
	awaitState(t, id, api.StateEnded, 10*time.Minute)
	took := time.Since(began)
	if t.Logf("the end took %s", took.Round(time.Second)); took < 70*time.Second {
		t.Error("the frontend had too little to write to show anything")
	}
	for _, e := range events(t, id) {
		if e.Kind != "node.cut_off" {
			continue
		}
		// The worker may be cut off, because it waits in silence for its frontend.
		if t.Log(e.Message); strings.HasPrefix(e.Message, "Node "+api.FrontendName+" ") {
			t.Error("the frontend was cut off")
		}
	}

	reserve("reader", "--frontend-limits", "diskRate=5MiB")
	releaseLater(t, "reader")
	reader := alice.anew()
	if got := reader.run(t, askMax, "reader", api.FrontendName, "cksum </data/result\n"); got != sum {
		t.Errorf("the file has the checksum and size %q, and had %q", got, sum)
	}
	if got := reader.run(t, askMax, "reader", api.FrontendName, "cat /proc/sys/vm/dirty_bytes\n"); strings.TrimSpace(got) != "157286400" {
		t.Errorf("at 5 MiB a second the frontend may hold %s unwritten bytes", got)
	}
}
