//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// growsForAJob lets alpha, which has one worker, run a job for three.
func (l *life) growsForAJob(t *testing.T) {
	ctl(t, "change", "alpha", "--up-to", "3")
	const script = `cd; rm -f three; date +%s.%N
timeout 600 sbatch --wait -Q -N3 -t 5 -o three --wrap 'date +%s.%N; srun hostname' || { squeue; sinfo -N -l; scontrol show res; sudo tail -n 40 /var/log/slurm/slurmctld.log; exit 1; } >&2
cat three
`
	said := strings.Fields(l.run(t, changeMax+askMax, "alpha", api.FrontendName, script))
	r := must[api.Reservation](t, "show", "alpha")
	if workers := slices.Sorted(slices.Values(namesOf(r)[1:])); len(said) != 5 || !slices.Equal(slices.Sorted(slices.Values(said[2:])), workers) {
		t.Fatalf("the job said %q, and alpha has %s", said, nodeStates(r))
	}
	extra := r.Nodes[len(r.Nodes)-1]
	if left := time.Until(extra.Until); left < 3*time.Minute || left > 30*time.Minute || r.Spec.Workers[0].Count != 1 {
		t.Errorf("%s ends in %v, and the count is %d", extra.Name, left, r.Spec.Workers[0].Count)
	}
	submitted, _ := strconv.ParseFloat(said[0], 64)
	started, _ := strconv.ParseFloat(said[1], 64)
	boot := lastBoot(t, "alpha").Seconds()
	t.Logf("from sbatch to the job's start %.1f s, of which the boot took %.1f s", started-submitted, boot)

	// A job that would outlast the worker does not start there. It names the worker, so vcn prolongs nothing for it.
	outlasts := fmt.Sprintf("sbatch --test-only -w %s -t 40 --wrap true 2>&1 || true; date +%%F\n", extra.Name)
	if s := l.run(t, askMax, "alpha", api.FrontendName, outlasts); strings.Contains(s, "to start at "+s[len(s)-11:len(s)-1]) {
		t.Errorf("Slurm would start a job of 40 minutes on %s: %s", extra.Name, s)
	}
}

// lastBoot returns how long the worker that became ready last has booted.
func lastBoot(t *testing.T, cluster string) time.Duration {
	t.Helper()
	all := events(t, cluster)
	for _, ready := range slices.Backward(all) {
		node, _, _ := strings.Cut(ready.Message, " has changed: ")
		for _, boots := range slices.Backward(all) {
			if ready.Kind == "node.ready" && boots.Kind == "node.booting" && strings.HasPrefix(boots.Message, node+" has changed: ") {
				return ready.Time.Sub(boots.Time)
			}
		}
	}
	t.Fatalf("no node of %s has booted", cluster)
	return 0
}

// shrinksWhenIdle waits until alpha has no extra worker any more.
func (l *life) shrinksWhenIdle(t *testing.T) {
	until(t, changeMax, "the extra workers to go", func(ctx context.Context) (bool, string) {
		var err error
		l.alpha, err = query[api.Reservation](ctx, "show", "alpha")
		return err == nil && len(l.alpha.Nodes) == 1+l.alpha.Spec.Workers[0].Count, fmt.Sprint(err, nodeStates(l.alpha))
	})
	if slices.ContainsFunc(events(t, "alpha"), func(e api.Event) bool { return strings.Contains(e.Message, "the time for which it was booked is over") }) {
		t.Error("a worker was kept until its end, although it was idle")
	}
}
