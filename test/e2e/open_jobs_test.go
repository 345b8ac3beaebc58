//go:build rooted && scenarios

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/testbed"
)

// TestJobWithoutALimitFollowsItsWorker takes half an hour, because no extra worker is booked for less than ten minutes.
func TestJobWithoutALimitFollowsItsWorker(t *testing.T) {
	startHosts(t, func(c *testbed.Config) {
		c.Hosts = testbed.Default()
		for i := range c.Hosts {
			c.Hosts[i].CPUs = 2
		}
	})
	l := newLogin(t)
	book := []string{"--project", "e2e", "--rolls", "slurm", "--user", "alice", "--key", l.key + ".pub"}
	r := must[api.Reservation](t, append([]string{"reserve", "lab", "--for", "30d", "--workers", "0", "--up-to", "1"}, book...)...)
	releaseLater(t, r.ID)
	awaitState(t, r.ID, api.StateActive, 2*provisionMax)
	ctl(t, "policy", "set", "--extra-for", "10m")
	await := func(limit time.Duration, what, script, want string) {
		t.Helper()
		t.Log(time.Now().Format(time.TimeOnly), "waiting for", what)
		// The frontend waits, because a login costs much of an emulated core.
		l.run(t, limit+askMax, "lab", api.FrontendName, fmt.Sprintf(`for _ in $(seq %d); do { %s; } 2>&1 | grep -q '%s' && exit 0; sleep 10; done
scontrol show job; scontrol show res; cat /etc/slurm/worker-ends open.out; sudo journalctl -n 30 -u vcn-slurm-slot; exit 1
`, int(limit.Seconds()/10), script, want))
	}
	await(convergeMax, "the frontend to learn the policy", "sbatch --test-only --wrap true >/dev/null", "sure of 5 minutes")

	said := l.run(t, askMax, "lab", api.FrontendName, `cd; sbatch -J long -t 60 --wrap true 2>advice >/dev/null; cat advice
sbatch -J open -o open.out --wrap 'echo begins; sleep 5000' 2>&1 | tail -n +2`)
	if !strings.Contains(said, "Ask for --time=10 or less") || strings.Contains(said, "Submitted") {
		t.Errorf("sbatch says %q", said)
	}
	await(changeMax, "the job to start", "cat open.out", "begins")
	if out := ctl(t, "show", "lab"); !strings.Contains(out, "(extraFor)") {
		t.Errorf("show does not say why the long job waits:\n%s", out)
	}
	first := must[api.Reservation](t, "show", "lab").Nodes[1].Until
	var end time.Time
	until(t, changeMax, "the worker to be prolonged", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "lab")
		if err == nil && len(r.Nodes) > 1 {
			end = r.Nodes[1].Until
		}
		return end.After(first), fmt.Sprint(err, end)
	})
	course := bookFirstGap(t, end, append([]string{"reserve", "course", "--for", "1h", "--workers", "2", "--cpus", "2"}, book...))
	await(convergeMax, "the job's limit to follow", fmt.Sprintf("[ $(SLURM_TIME_FORMAT=%%s squeue -h -n open -o %%e) -ge %d ] && echo follows", end.Unix()), "follows")

	await(2*changeMax, "the job to be requeued", "squeue -h -n open -O StateCompact:3,RestartCnt:2", "PD 1")
	await(askMax, "its output to say why", "cat open.out", "vcn: this job was requeued before .* promised to a reservation")
	if time.Now().Before(end.Add(-5*time.Minute)) || time.Now().After(course.Start) {
		t.Errorf("it was requeued now; its worker was promised until %s, and the course starts at %s", end, course.Start)
	}
	ctl(t, "release", course.ID)
	await(changeMax, "the job to start again", "grep -c begins open.out", "2")
}

// bookFirstGap books a reservation at the first whole minute after a time that has room for it.
func bookFirstGap(t *testing.T, after time.Time, reserve []string) (r api.Reservation) {
	t.Helper()
	var err error
	for start := after.Add(5 * time.Minute); start.Before(after.Add(time.Hour)); start = start.Add(time.Minute) {
		if r, err = query[api.Reservation](bounded(t, askMax), append(reserve, "--start", start.Format(time.RFC3339))...); err == nil {
			return r
		}
	}
	t.Fatal(err)
	return r
}
