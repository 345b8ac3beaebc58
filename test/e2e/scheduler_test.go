//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// TestReadyWorkersTakeJobs disturbs a worker in the ways that can leave it drained in Slurm, and plans a shutdown of the site.
func TestReadyWorkersTakeJobs(t *testing.T) {
	startHosts(t)
	s := scheduled{newLogin(t)}
	ctl(t, s.reserve("lab", "e2e", 1)...)
	awaitState(t, "lab", api.StateActive, provisionMax)
	need(t, "a worker migrates under a job, and restarts", s.migratesAndRestarts)
	need(t, "a drain of vcn's that nobody wants is lifted", s.leftover)
	need(t, "a person's drain stays, and is reported", s.personsDrain)
	need(t, "jobs keep clear of a planned shutdown", s.plannedShutdown)
}

type scheduled struct{ login }

func (s scheduled) sh(t *testing.T, script string) string {
	t.Helper()
	return strings.TrimSpace(s.run(t, askMax, "lab", api.FrontendName, script+"\n"))
}

// await waits until a script prints just that.
func (s scheduled) await(t *testing.T, script, want string) {
	t.Helper()
	until(t, convergeMax, script+" to print "+want, func(context.Context) (bool, string) {
		got := s.sh(t, script)
		return got == want, got
	})
}

func (s scheduled) migratesAndRestarts(t *testing.T) {
	s.sh(t, "sbatch -o /dev/null --no-requeue --wrap 'sleep 3000'")
	s.await(t, "squeue -h -o %T", "RUNNING")
	worker := movable(t, must[api.Reservation](t, "show", "lab"))
	if out, err := bed.Vcnctl(bounded(t, convergeMax), "host", "drain", worker.Host, "--reason", "a fan is loud", "--wait"); err != nil {
		t.Fatalf("the drain says %v: %s", err, out)
	}
	awaitWhole(t, "lab")
	if got := s.sh(t, "squeue -h -o %T; sinfo -h -n compute-0 -o %E"); got != "RUNNING\nnone" {
		t.Errorf("after the migration the job's state and the worker's reason are %q", got)
	}
	ctl(t, "host", "uncordon", worker.Host)
	if out, err := bed.Vcnctl(bounded(t, convergeMax), "node", "restart", "lab", worker.Name, "--wait"); err != nil {
		t.Fatalf("the restart says %v: %s", err, out)
	}
	s.newJobOnEachWorker(t, "lab")
}

func (s scheduled) leftover(t *testing.T) {
	s.sh(t, "sudo scontrol update nodename=compute-0 state=drain reason='vcn: moves to another host'")
	s.newJobOnEachWorker(t, "lab")
}

func (s scheduled) personsDrain(t *testing.T) {
	const why = "drained in its scheduler (bad fan)"
	s.sh(t, "sudo scontrol update nodename=compute-0 state=drain reason='bad fan'")
	until(t, convergeMax, "the drain to be shown", func(ctx context.Context) (bool, string) {
		out, err := bed.Vcnctl(ctx, "show", "lab")
		return strings.Contains(out, "takes no jobs: "+why), fmt.Sprint(out, err)
	})
	if out, _ := bed.Vcnctl(bounded(t, askMax), "doctor"); !strings.Contains(out, "compute-0: "+why) {
		t.Errorf("the doctor says:\n%s", out)
	}
	s.sh(t, "sudo scontrol update nodename=compute-0 state=resume")
	s.newJobOnEachWorker(t, "lab")
}

func (s scheduled) plannedShutdown(t *testing.T) {
	const reservations = "scontrol -o show reservations | grep -c vcn-down || true"
	start := time.Now().Add(80 * time.Minute).UTC().Format(time.RFC3339)
	ctl(t, "host", "maintenance", "--all", "--start", start, "--for", "10m", "--reason", "work on the mains")
	s.await(t, reservations, "1")
	said := s.sh(t, "sbatch -J long -t 90 -o /dev/null --wrap true 2>&1")
	if t.Log(said); !strings.Contains(said, "this job waits: the workers are off from") {
		t.Error("sbatch does not say why the job waits")
	}
	s.sh(t, "sbatch -J open -o /dev/null --wrap 'sleep 3000'")
	s.await(t, "squeue -h -n open -O StateCompact:2,admin_comment:13", "R no time limit")
	t.Log(s.sh(t, "squeue -o '%j %T %l %r'; scontrol show reservations"))
	s.await(t, "squeue -h -n long -o %T", "PENDING")
	if list := events(t, "lab"); count(list, "reservation.grown") > 0 {
		t.Errorf("a job that has to wait has got an extra worker: %+v", list)
	}
	s.sh(t, "scancel -n open")
	ctl(t, "host", "maintenance", "--all", "--cancel")
	s.await(t, reservations, "0")
	s.await(t, "squeue -h", "")
	s.newJobOnEachWorker(t, "lab")
}
