//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// TestWorkersFollowTheQueue lets workers come and go several times, on each system.
func TestWorkersFollowTheQueue(t *testing.T) {
	for _, system := range []string{api.OSDebian12, api.OSDebian13} {
		t.Run(system, func(t *testing.T) {
			startHosts(t)
			l := &life{login: newLogin(t)}
			r := must[api.Reservation](t, "reserve", "alpha", "--project", "e2e", "--for", "2h", "--os", system, "--rolls", "slurm", "--user", "alice", "--key", l.key+".pub")
			l.alpha = awaitState(t, r.ID, api.StateActive, 2*provisionMax)
			l.growsForAJob(t)
			l.shrinksWhenIdle(t)

			ctl(t, "change", "alpha", "--workers", "0", "--wait")
			// The names of the workers that have gone come again, and srun has begun to wait before they exist.
			got := strings.Fields(l.run(t, changeMax, "alpha", api.FrontendName, "timeout 300 srun -Q -N2 -t 3 hostname </dev/null || { sinfo -N -l; squeue; exit 1; }\n"))
			if slices.Sort(got); !slices.Equal(got, []string{"compute-0", "compute-1"}) {
				t.Errorf("without a worker of its own, a job ran on %q", got)
			}
			// A job without a limit needs a worker for an hour.
			l.run(t, changeMax, "alpha", api.FrontendName, "timeout 300 srun -Q true </dev/null || { scontrol show res; squeue; exit 1; }\n")
			if r = must[api.Reservation](t, "show", "alpha"); !slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return time.Until(n.Until) > 50*time.Minute }) {
				t.Errorf("no worker lasts for an hour: %+v", r.Nodes)
			}
			l.run(t, askMax, "alpha", api.FrontendName, "sbatch -Q --array 1-4 --exclusive -t 5 --wrap 'sleep 200'\n")
			until(t, convergeMax, "show to say why the job waits", func(context.Context) (bool, string) {
				out := ctl(t, "show", "alpha")
				return strings.Contains(out, "grows to 3 workers"), out
			})
			l.run(t, askMax, "alpha", api.FrontendName, "scancel -u alice\n")
			l.shrinksWhenIdle(t)
			step(t, "jobs outlast the cluster", l.jobsOutlastTheCluster)
		})
	}
}

// jobsOutlastTheCluster releases the cluster while a job runs, after two others have failed.
func (l *life) jobsOutlastTheCluster(t *testing.T) {
	l.run(t, changeMax, "alpha", api.FrontendName, `sbatch -Q --wait -J greedy -t 5 --mem 60 --wrap 'exec tail /dev/zero' || :
sbatch -Q --wait -J broken -t 5 --wrap 'exit 3' || :
sbatch -Q -J long -t 30 --wrap 'sleep 2000'
until grep -q '|running|.*|long$' /var/lib/slurm/history/jobs; do sleep 2; done # the frontend notes its queue each minute
`)
	if jobs := ctl(t, "job", "list", "alpha"); !strings.Contains(jobs, "it ran out of memory") {
		t.Errorf("while it runs, its jobs are\n%s", jobs)
	}
	ctl(t, "release", "alpha")
	awaitState(t, l.alpha.ID, api.StateEnded, changeMax)
	jobs := map[string]api.Job{}
	for _, j := range must[api.JobList](t, "job", "list", "alpha").Items {
		jobs[j.Name] = j
	}
	t.Log(ctl(t, "job", "list", "alpha"))
	if j := jobs["greedy"]; j.Cause != api.JobOutOfMemory || j.Memory != 60*api.MiB || j.TimeLimit() != 5*time.Minute {
		t.Errorf("the job without memory is %+v", j)
	}
	if j := jobs["broken"]; j.ExitCode == nil || *j.ExitCode != 3 {
		t.Errorf("the job that exited is %+v", j)
	}
	if j := jobs["long"]; j.Cause != api.JobClusterEnded || j.Started.IsZero() {
		t.Errorf("the job that ran is %+v", j)
	}
}

// TestIdleClusterIsParked takes half an hour, in which hardly anything runs.
func TestIdleClusterIsParked(t *testing.T) {
	startHosts(t)
	l := newLogin(t)
	ctl(t, "policy", "set", "--idle-after", "5m")
	defer ctl(t, "policy", "set", "--idle-after", "0s")
	for _, name := range []string{"forsaken", "asleep"} {
		r := must[api.Reservation](t, "reserve", name, "--project", "e2e", "--for", "2h", "--rolls", "slurm", "--user", "alice", "--key", l.key+".pub")
		releaseLater(t, r.ID)
		awaitState(t, r.ID, api.StateActive, provisionMax)
	}
	l.run(t, askMax, "forsaken", api.FrontendName, "echo thesis >~/work\n")
	l.run(t, askMax, "asleep", api.FrontendName, "sbatch -Q -t 100 --wrap 'sleep 5000'\n") // a job without load
	warned := func() (r api.Reservation) {
		until(t, 20*time.Minute, "forsaken to be warned", func(ctx context.Context) (bool, string) {
			var err error
			r, err = query[api.Reservation](ctx, "show", "forsaken")
			return err == nil && r.Idle != nil && !r.Idle.ParkAt.IsZero(), fmt.Sprint(err, r.State, r.Idle)
		})
		return r
	}
	first := warned()
	if r := must[api.Reservation](t, "keep", "forsaken"); r.Idle == nil || !r.Idle.ParkAt.IsZero() {
		t.Fatalf("after keep it is %+v", r.Idle)
	}
	if again := warned(); again.Idle.ParkAt.Sub(first.Idle.ParkAt) < 5*time.Minute {
		t.Errorf("it was to be parked at %s, and after keep at %s", first.Idle.ParkAt, again.Idle.ParkAt)
	}
	if r := awaitState(t, "forsaken", api.StateParked, 10*time.Minute); r.ParkedUntil.Before(first.End) {
		t.Errorf("its disks are kept until %s, and its slot lasted until %s", r.ParkedUntil, first.End)
	}
	if r := must[api.Reservation](t, "show", "asleep"); r.State != api.StateActive || r.Idle != nil {
		t.Errorf("the cluster with a job is %s, idle %+v", r.State, r.Idle)
	}
	if cores := must[api.Waste](t, "waste", "--weeks", "2").Weeks; cores[0].Used+cores[2].Used == 0 || cores[0].Idle()+cores[2].Idle() < 0.3 {
		t.Errorf("the waste is %+v", cores)
	}
	ctl(t, "resume", "forsaken", "--for", "1h")
	awaitState(t, "forsaken", api.StateActive, provisionMax)
	if s := l.run(t, askMax, "forsaken", api.FrontendName, "cat ~/work\n"); s != "thesis\n" {
		t.Errorf("the home has %q", s)
	}
}
