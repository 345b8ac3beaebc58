//go:build rooted && scenarios

package e2e

import (
	"context"
	"slices"
	"testing"

	"vcn/api"
)

// htcondorKeepsItsPromises changes a cluster with HTCondor and two workers while it has jobs.
func htcondorKeepsItsPromises(t *testing.T, alice login, cluster string) {
	does := func(t *testing.T, script, says string) {
		t.Helper()
		rollUse{script, says}.check(t, alice, cluster, api.FrontendName)
	}
	t.Run("it listens on the private network alone", func(t *testing.T) {
		does(t, `sudo ss -Hltunp | awk '/condor/ { sub(/:[0-9]+$/, "", $5); print $5 }' | sort -u | xargs getent hosts | awk '{ print $2 }'`, "frontend\n")
	})
	t.Run("a job keeps to its memory", func(t *testing.T) {
		does(t, `condor_submit executable=/usr/bin/tail arguments=/dev/zero request_memory=64 -batch-name greedy -queue 1 </dev/null >/dev/null
until condor_q -held -af HoldReason | grep -o -m 1 'memory limit'; do sleep 1; done`, "memory limit\n")
	})
	t.Run("a long job waits until the slot is extended", func(t *testing.T) {
		does(t, `condor_submit executable=/bin/true allowed_job_duration=18000 log=long.log -queue 1 </dev/null 2>&1 | grep -o 'this job waits'
condor_submit executable=/bin/true allowed_job_duration=600 log=short.log -queue 2 </dev/null >/dev/null
condor_wait short.log >/dev/null
condor_q -constraint 'AllowedJobDuration == 18000' -af JobStatus NumJobStarts`, "this job waits\n1 0\n")
		ctl(t, "extend", cluster, "2h")
		does(t, "condor_wait long.log", "All jobs done.\n")
	})
	t.Run("a worker leaves when its job has ended", func(t *testing.T) {
		does(t, waitingJob("leave", "compute-1"), "")
		ctl(t, "change", cluster, "--workers", "1", "--no-wait")
		does(t, `until condor_status -af DrainReason | grep -o -m 1 '^vcn:'; do sleep 1; done
touch leave.go
condor_wait leave.log >/dev/null
cat leave.starts`, "vcn:\ncompute-1\n")
		until(t, convergeMax, "compute-1 to leave", func(ctx context.Context) (bool, string) {
			r, err := query[api.Reservation](ctx, "show", cluster)
			return err == nil && !slices.Contains(namesOf(r), "compute-1"), nodeStates(r)
		})
	})
	t.Run("a job starts again after the cluster was parked", func(t *testing.T) {
		does(t, waitingJob("park", "compute-0"), "")
		ctl(t, "park", cluster)
		awaitState(t, cluster, api.StateParked, releaseMax)
		ctl(t, "resume", cluster, "--for", "2h")
		awaitState(t, cluster, api.StateActive, provisionMax)
		does(t, "touch park.go\ncondor_wait park.log >/dev/null\ncat park.starts", "compute-0\ncompute-0\n")
	})
}

// waitingJob returns a script that ends once a job runs on a worker. The job notes each start in
// NAME.starts, and ends when NAME.go is there.
func waitingJob(name, worker string) string {
	return `echo 'hostname >>` + name + `.starts; until ls | grep -qx ` + name + `.go; do sleep 1; done' >` + name + `.sh
condor_submit executable=/bin/sh arguments=` + name + `.sh log=` + name + `.log 'requirements=Machine == "` + worker + `.cluster.internal"' -queue 1 </dev/null >/dev/null
until [ -s ` + name + `.starts ]; do sleep 1; done`
}
