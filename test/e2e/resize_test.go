//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"vcn/api"
)

const (
	// writesUntilDone submits a job that appends to a file in the home until it is told to end, and fails at any error.
	writesUntilDone = `sbatch --parsable --no-requeue -t 60 -o job.out --wrap 'set -e; until [ -e done ]; do date >>ticks; sleep 1; done'
until [ -s ticks ]; do sleep 1; done
`
	// frontendSize prints cores, GiB of memory, threads of the NFS server, and how many jobs Slurm takes.
	frontendSize = `echo $(nproc) $(free -m | awk '/^Mem:/ { printf "%.1f", int($2 / 512 + 0.99) / 2 }') $(sudo cat /proc/fs/nfsd/threads) \
	$(scontrol show config | awk '/^MaxJobCount/ { print $3 }')
`
)

// TestFrontendIsResizedUnderAJob gives a frontend more cores and memory while a job writes to its homes.
func TestFrontendIsResizedUnderAJob(t *testing.T) {
	startHosts(t)
	alice := newLogin(t)
	ctl(t, "reserve", "grows", "--project", "e2e", "--for", "2h", "--rolls", "slurm", "--workers", "1", "--user", "alice", "--key", alice.key+".pub")
	releaseLater(t, "grows")
	awaitState(t, "grows", api.StateActive, 2*provisionMax)
	onFrontend := func(script string) string {
		return strings.TrimSpace(alice.anew().run(t, convergeMax, "grows", api.FrontendName, script))
	}
	wantSize := func(when, want string) {
		got := onFrontend(frontendSize)
		if t.Logf("%s the frontend has %q", when, got); got != want {
			t.Errorf("want %q", want)
		}
	}
	job := onFrontend(writesUntilDone)

	said := ctl(t, "change", "grows", "--frontend-cpus", "2", "--frontend-memory", "1GiB")
	if t.Log(said); !strings.Contains(said, "vcnctl node restart grows frontend") {
		t.Error("the answer does not say how to have the size now")
	}
	wantSize("after the change", "1 0.5 8 12800")

	t.Log(ctl(t, "node", "restart", "grows", api.FrontendName))
	until(t, provisionMax, "the frontend to be back, and the worker to follow", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "grows")
		if err != nil {
			return false, err.Error()
		}
		front, worker := r.Nodes[0], r.Nodes[1]
		return front.State == "ready" && worker.Config == api.ConfigCurrent, fmt.Sprint(nodeStates(r), worker.ConfigMessage)
	})
	wantSize("after the restart", "2 1.0 16 25600")

	ended := onFrontend("squeue -h -o %T -j " + job + "; touch done; while squeue -h | grep -q .; do sleep 1; done; scontrol -o show job " + job + "; cat job.out\n")
	if !strings.HasPrefix(ended, "RUNNING") || !strings.Contains(ended, "JobState=COMPLETED") {
		t.Errorf("the job did not run through the restart and end well: %s", ended)
	}
	alice.anew().srun(t, must[api.Reservation](t, "show", "grows"))
}
