//go:build rooted && scenarios

package bench

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/testbed"
)

// restBeforeJob is long enough for the frontend's host to have slowed down its polling.
const restBeforeJob = 45 * time.Second

// BenchmarkAutoscaling measures the time from sbatch to the start of a job that needs one more worker, apart from that
// worker's boot. Beside it stands Slurm's own time to start a job on a worker that runs.
func BenchmarkAutoscaling(b *testing.B) {
	b.Run("rested", func(b *testing.B) {
		m := bootMetered(b, "slurm", 1, 2, 1)
		m.awaitLateStart()
		submitted, started := m.timeJob(1)
		b.ReportMetric(started.Sub(submitted).Seconds(), "running-worker-s")
		time.Sleep(restBeforeJob)
		m.lap()
		time.Sleep(restBeforeJob)
		_, frontend := m.lap()
		b.ReportMetric(100*frontend.Seconds()/restBeforeJob.Seconds(), "idle-frontend-%")
		m.timeGrowth("that has rested")
		note("Slurm takes %.1f s to start a job on a worker that runs.", started.Sub(submitted).Seconds())
	})
	b.Run("new", func(b *testing.B) {
		m := bootMetered(b, "slurm", 1, 0, 1)
		m.awaitLateStart()
		m.ctl("change", slurmCluster, "--up-to", "2", "--wait")
		m.timeGrowth("that has just got its upTo")
	})
}

// timeJob runs a job, and returns when sbatch was called and when the job started, by this machine's clock.
func (m *metered) timeJob(workers int) (submitted, started time.Time) {
	var called, began, now float64
	out := m.ssh(fmt.Sprintf(`rm -f started; date +%%s.%%N; sbatch --wait -Q -N%d -t5 -o started --wrap 'date +%%s.%%N' && cat started; date +%%s.%%N`, workers))
	here := time.Now()
	if _, err := fmt.Sscan(out, &called, &began, &now); err != nil {
		m.b.Fatalf("the job printed %q: %v", out, err)
	}
	ago := func(at float64) time.Time { return here.Add(-time.Duration((now - at) * float64(time.Second))) }
	return ago(called), ago(began)
}

// timeGrowth runs a job for which the cluster lacks a worker, and reports where the time goes.
func (m *metered) timeGrowth(which string) {
	submitted, started := m.timeJob(2)
	m.await(slurmCluster, "the worker to be ready", func(r api.Reservation) bool {
		return !slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return n.State != "ready" })
	})
	booked, boots, ready := m.lastEvent(slurmCluster, "reservation.grown"), m.lastEvent(slurmCluster, "node.booting"), m.lastEvent(slurmCluster, "node.ready")
	boot := ready.Sub(boots)
	rest := started.Sub(submitted) - boot
	m.b.ReportMetric(rest.Seconds(), "without-boot-s")
	m.b.ReportMetric(boot.Seconds(), "boot-s")
	note("In a cluster %s, a job on an autoscaled worker starts %.1f s after sbatch, without the boot of %.1f s: "+
		"%.1f s until the worker is booked, %.1f s until it boots, and %.1f s after it is ready. The load was %s.",
		which, rest.Seconds(), boot.Seconds(), booked.Sub(submitted).Seconds(), boots.Sub(booked).Seconds(), started.Sub(ready).Seconds(), loadNow())
}

// lastEvent returns the time of a cluster's latest event of a kind.
func (m *metered) lastEvent(cluster, kind string) (at time.Time) {
	all, err := query[api.List[api.Event]](m.b.Context(), m.t, "events", cluster)
	check(m.b, err)
	for _, e := range all.Items {
		if e.Kind == kind {
			at = e.Time
		}
	}
	if at.IsZero() {
		m.b.Fatalf("%s has no event %s", cluster, kind)
	}
	return at
}

// await waits until a cluster meets a condition.
func (m *metered) await(cluster, what string, ok func(api.Reservation) bool) {
	check(m.b, testbed.Wait(m.b.Context(), provisionMax, what, func() (bool, string) {
		r, err := query[api.Reservation](m.b.Context(), m.t, "show", cluster)
		return err == nil && ok(r), fmt.Sprint(err, r.State, r.Message)
	}))
}
