//go:build rooted && scenarios

package bench

import (
	"bufio"
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/testbed"
)

// After five minutes a host begins to ask its nodes whether they are in use.
var idleFor = flag.Duration("idle-for", 10*time.Minute, "how long BenchmarkNodes watches an idle frontend")

const (
	afterFirstJob = 75 * time.Second
	// releasedRolls are those of release 0.4.
	releasedRolls = "base@1.4,users@1.3,home@1.3,slurm@1.4"
)

// BenchmarkNodes measures the processor time of emulated nodes: at their boot, after it, at rest, and for a change.
func BenchmarkNodes(b *testing.B) {
	var released, today time.Duration
	b.Run("released", func(b *testing.B) { released = bootMetered(b, releasedRolls, 2, 3, 1).life(*idleFor) })
	b.Run("default", func(b *testing.B) { today = bootMetered(b, "slurm", 2, 3, 1).life(*idleFor) })
	if released > 0 && today > 0 {
		note("Until a first job, today's rolls take %.2f times the processor time of the released ones.", today.Seconds()/released.Seconds())
	}
	b.Run("people", func(b *testing.B) {
		var all, frontend [2]time.Duration
		for i, people := range []int{1, 1000} {
			b.Run(fmt.Sprint(people), func(b *testing.B) {
				all[i], frontend[i] = bootMetered(b, "slurm", 1, 0, people).lap()
				b.ReportMetric(all[i].Seconds(), "boot-cpu-s")
				b.ReportMetric(frontend[i].Seconds(), "frontend-cpu-s")
			})
		}
		if all[0] > 0 && all[1] > 0 {
			note("With 1 000 people, the first boot of 1 + 1 nodes takes %.2f times the processor time with one; that of the frontend %.2f times.",
				all[1].Seconds()/all[0].Seconds(), frontend[1].Seconds()/frontend[0].Seconds())
		}
	})
}

// metered is the only cluster of the testbed.
type metered struct {
	b              *testing.B
	t              *testbed.Testbed
	key, publicKey string        // the file of the first, the text of the second
	all, frontend  time.Duration // of processor, at the last lap
}

func newMetered(b *testing.B) *metered {
	m := &metered{b: b, t: bed.get(b), key: filepath.Join(b.TempDir(), "key")}
	check(b, exec.Command("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", m.key).Run())
	public, err := os.ReadFile(m.key + ".pub")
	check(b, err)
	m.publicKey = strings.TrimSpace(string(public))
	return m
}

// bootMetered returns a cluster that has just become ready.
func bootMetered(b *testing.B, rolls string, workers, upTo, people int) *metered {
	m := newMetered(b)
	spec := m.spec(rolls, workers, upTo)
	for i := 1; i < people; i++ {
		spec += fmt.Sprintf("  - {name: person%d, keys: [%q]}\n", i, m.publicKey)
	}
	m.ctl("image", "build", "--rolls", rolls)
	m.reserve(m.writeSpec(spec))
	return m
}

func (m *metered) spec(rolls string, workers, upTo int) string {
	return strings.NewReplacer("[slurm]", "["+rolls+"]", "count:", fmt.Sprintf("upTo: %d, count:", upTo)).Replace(fmt.Sprintf(specText, workers, m.publicKey))
}

func (m *metered) writeSpec(spec string) (file string) {
	check(m.b, os.WriteFile(m.key+".yaml", []byte(spec), 0o600))
	return m.key + ".yaml"
}

func (m *metered) reserve(file string) {
	m.b.Cleanup(func() { release(m.b, m.t, map[string]time.Duration{}) })
	m.ctl("reserve", "-f", file, "--wait")
}

func (m *metered) ssh(command string) string {
	return m.ctl("ssh", slurmCluster, "-i", m.key, "--", command)
}

// memory returns what vcn's own programs on the frontend hold (their PSS), and what is still available there.
func (m *metered) memory() (ownMiB, availableMiB float64) {
	out := m.ssh(`sudo awk '/^Pss:/ {own += $2} /^MemAvailable:/ {print own / 1024, $2 / 1024}' ` +
		`$(pgrep -f '/usr/lib/[v]cn/' | sed 's|.*|/proc/&/smaps_rollup|') /proc/meminfo`)
	_, err := fmt.Sscan(out, &ownMiB, &availableMiB)
	check(m.b, err)
	return ownMiB, availableMiB
}

func (m *metered) ctl(args ...string) string {
	ctx, cancel := context.WithTimeout(m.b.Context(), imagesMax)
	defer cancel()
	out, err := m.t.Vcnctl(ctx, args...)
	if err != nil {
		explain(m.b, m.t, slurmCluster)
		m.b.Fatal(err)
	}
	return out
}

// lap returns what all nodes, and the frontend alone, have used since the last lap.
func (m *metered) lap() (all, frontend time.Duration) {
	all, frontend = -m.all, -m.frontend
	for _, h := range m.t.Hosts {
		running, err := processes(m.b.Context(), h, "qemu-system-x86_64")
		check(m.b, err)
		for pid, args := range running {
			u, err := usageOf(pid)
			check(m.b, err)
			if all += u.cpu; strings.Contains(strings.Join(args, " "), "-frontend,") {
				frontend += u.cpu
			}
		}
	}
	m.all, m.frontend = m.all+all, m.frontend+frontend
	return all, frontend
}

// report ends a lap, and reports it for all nodes.
func (m *metered) report(metric string) time.Duration {
	all, frontend := m.lap()
	m.b.ReportMetric(all.Seconds(), metric)
	m.b.Logf("%s: %v, of it the frontend %v; load %s", metric, all, frontend, loadNow())
	return all
}

func (m *metered) firstJob() time.Duration {
	if out := m.ssh("srun -N2 hostname"); strings.Count(out, "compute-") != 2 {
		m.b.Fatalf("the job printed %q", out)
	}
	return m.report("first-job-cpu-s")
}

// life takes the figures of a cluster with upTo, and returns the first.
func (m *metered) life(rest time.Duration) time.Duration {
	boot := m.firstJob()
	time.Sleep(afterFirstJob)
	after := m.report("next-75s-cpu-s")
	m.ssh("sudo systemctl start vcn-late.service") // it may still run
	m.lap()
	time.Sleep(rest)
	_, frontend := m.lap()
	idle := 100 * frontend.Seconds() / rest.Seconds()
	m.b.ReportMetric(idle, "idle-frontend-%")
	m.ctl("user", "add", slurmCluster, "bob", "--key", m.key+".pub")
	user := m.report("one-user-cpu-s")
	own, available := m.memory()
	m.b.ReportMetric(own, "own-MiB")
	seen := m.untilBooked()
	m.b.ReportMetric(seen.Seconds(), "job-seen-s")
	note("%s: 1 + 2 nodes take %.1f s of processor until a first job, %.1f s in the next 75 s, and %.1f s for one more user. "+
		"The idle frontend takes %.1f %% of a core. vcn's programs hold %.1f MiB of it, and %.0f MiB are available. A job's worker is booked after %.1f s.",
		m.b.Name(), boot.Seconds(), after.Seconds(), user.Seconds(), idle, own, available, seen.Seconds())
	return boot
}

// untilBooked returns the time from sbatch's answer until the job's extra worker is booked. The new user submits it.
func (m *metered) untilBooked() time.Duration {
	_, bin := rollPlaces(m.b)
	cmd := exec.CommandContext(m.b.Context(), filepath.Join(bin, "vcnctl"), "ssh", slurmCluster, "-i", m.key, "--", "sudo -iu bob sbatch -N3 -t5 --wrap true")
	cmd.Env = append(os.Environ(), "VCN_CONFIG="+m.t.ContextFile())
	out, err := cmd.StdoutPipe()
	check(m.b, err)
	check(m.b, cmd.Start())
	_, _ = bufio.NewReader(out).ReadString('\n') // Wait has the error
	began := time.Now()
	check(m.b, cmd.Wait())
	check(m.b, testbed.Wait(m.b.Context(), provisionMax, "an extra worker", func() (bool, string) {
		r, err := query[api.Reservation](m.b.Context(), m.t, "show", slurmCluster)
		return slices.ContainsFunc(r.Nodes, func(n api.Node) bool { return !n.Until.IsZero() }), fmt.Sprint(err, r.Waiting)
	}))
	return time.Since(began)
}
