//go:build rooted && scenarios

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"vcn/api"
	"vcn/test/testbed"
)

// laptop is a directory from which alice starts runs.
type laptop struct {
	login
	dir string
}

func newLaptop(tb testing.TB, job string) laptop {
	l := laptop{newLogin(tb), tb.TempDir()}
	if err := os.WriteFile(filepath.Join(l.dir, "job.sh"), []byte("#!/bin/sh\nmkdir -p out\n"+job+"\n"), 0o755); err != nil {
		tb.Fatal(err)
	}
	return l
}

// booking returns the flags of a small cluster.
func (l laptop) booking() []string {
	return []string{"--project", "e2e", "--user", "alice", "--key", l.key + ".pub", "--rolls", "slurm", "--for", "4h"}
}

func (l laptop) newRun(name string, more ...string) []string {
	return slices.Concat([]string{"run", name, "--fetch", "out"}, l.booking(), more)
}

func (l laptop) vcnctl(tb testing.TB, args ...string) *exec.Cmd {
	ctx, cancel := context.WithTimeout(tb.Context(), 2*provisionMax)
	tb.Cleanup(cancel)
	cmd := exec.CommandContext(ctx, filepath.Join(places.bin, "vcnctl"), args...)
	cmd.Dir, cmd.Env = l.dir, append(os.Environ(), "VCN_CONFIG="+bed.ContextFile(), testbed.DirectSSH, "TMPDIR="+tb.TempDir())
	return cmd
}

// exits runs vcnctl, and checks its status and parts of what it says.
func (l laptop) exits(tb testing.TB, args []string, status int, parts ...string) {
	tb.Helper()
	cmd := l.vcnctl(tb, args...)
	out, _ := cmd.CombinedOutput()
	lacks := slices.ContainsFunc(parts, func(part string) bool { return !strings.Contains(string(out), part) })
	if cmd.ProcessState.ExitCode() != status || lacks {
		tb.Fatalf("vcnctl %q: %v, want %d and %q:\n%s", args, cmd.ProcessState, status, parts, out)
	}
	if len(parts) > 0 {
		tb.Log(tail(string(out), 12))
	}
}

func (l laptop) has(tb testing.TB, file, want string) {
	tb.Helper()
	if got, err := os.ReadFile(filepath.Join(l.dir, file)); string(got) != want {
		tb.Errorf("%s has %q, %v; want %q", file, got, err, want)
	}
}

func awaitCommand(t *testing.T, name string) {
	until(t, provisionMax, "the command of "+name+" to start", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", name)
		return err == nil && !r.Run.Started.IsZero(), fmt.Sprint(err, r.Run, nodeStates(r))
	})
}

// TestRuns takes directories to their results with vcnctl run.
func TestRuns(t *testing.T) {
	startHosts(t)
	step(t, "jobs that fail or can never start are named", runWithBadJobs)
	step(t, "the client and the leader are killed", runWithoutClientAndLeader)
	step(t, "a later run is interrupted by a restart", laterRunIsInterrupted)
	step(t, "two runs of one directory keep their results", twoRunsAtOnce)
	step(t, "a nightly series runs two dates", nightlySeries)
}

func runWithBadJobs(t *testing.T) {
	l := newLaptop(t, "echo broken; exit 3")
	l.exits(t, l.newRun("bad", "--", "sh", "-c", "sbatch -d afterok:$(sbatch --parsable job.sh) job.sh"), 1,
		"Submitted batch job", "job 2| broken", "slurm-2.out, ends with:\n    broken", "(job.sh) exited with status 3", "DependencyNeverSatisfied, so it could never start")
	if outputs, _ := filepath.Glob(filepath.Join(l.dir, "slurm-*.out")); len(outputs) != 1 {
		t.Errorf("the outputs of jobs are %q", outputs)
	}
	awaitState(t, "bad", api.StateEnded, provisionMax)
}

func runWithoutClientAndLeader(t *testing.T) {
	l := newLaptop(t, `printf '[%s]' "$(hostname)" "$@" >>out/runs; until ls | grep -qx go; do touch .; sleep 2; done; exit 5`)
	client := l.vcnctl(t, l.newRun("render", "--", "sbatch", "--wait", "job.sh", "a b", `it's "$x"`)...)
	if err := client.Start(); err != nil {
		t.Fatal(err)
	}
	awaitCommand(t, "render")
	t.Log("the client:", client.Process.Kill(), client.Wait())
	l.run(t, askMax, "render", api.FrontendName, "until [ -s render/out/runs ]; do sleep 1; done\n")
	leader, _ := killLeader(t, askMax)
	if err := leader.Start(context.WithoutCancel(t.Context())); err != nil {
		t.Fatal(err)
	}
	awaitHosts(t)
	awaitWhole(t, "render")
	l.run(t, askMax, "render", api.FrontendName, "touch render/go\n")

	r := awaitState(t, "render", api.StateEnded, provisionMax)
	if r.Run.ExitCode != 5 || !strings.HasPrefix(r.Run.Log, "Submitted batch job") {
		t.Errorf("the run is %+v", r.Run)
	}
	rows := must[api.LedgerReport](t, "usage", "--by", "cluster", "--from", r.Created.UTC().Format(time.DateOnly)).Rows
	row := slices.IndexFunc(rows, func(row api.LedgerRow) bool { return row.ID == r.ID })
	if lasted := r.Run.Finished.Sub(r.Created); row < 0 || float64(rows[row].Charged.NodeSeconds) > 2*lasted.Seconds() {
		t.Errorf("two nodes were there for %s, and the usage is %+v", lasted, rows)
	}
	l.exits(t, []string{"run", "--attach", "render", "-i", l.key}, 5, "Submitted batch job", "the command exited with status 5")
	l.has(t, "out/runs", `[compute-0][a b][it's "$x"]`)
	awaitState(t, "render-open", api.StateEnded, provisionMax)
}

func laterRunIsInterrupted(t *testing.T) {
	l := newLaptop(t, "echo once >>out/runs; sleep 9000")
	tonight := time.Now().Add(6 * time.Hour).UTC().Format(time.RFC3339)
	l.exits(t, l.newRun("night", "--start", tonight, "--workers", "0", "--up-to", "1", "--detach", "--", "./job.sh"), 0, "also if this machine is off")
	ctl(t, "change", "night", "--start", "asap")
	awaitCommand(t, "night")
	l.run(t, askMax, "night", api.FrontendName, "until [ -s night/out/runs ]; do sleep 1; done\n")
	ctl(t, "node", "restart", "night", api.FrontendName)
	if r := awaitState(t, "night", api.StateEnded, provisionMax); r.Run.State != api.RunInterrupted {
		t.Errorf("the run is %+v", r.Run)
	}
	l.exits(t, []string{"cp", "-i", l.key, "night:night/out/runs", "copied"}, 0, "night-open")
	l.has(t, "copied", "once\n")
	l.exits(t, []string{"run", "--attach", "night", "-i", l.key}, 1, "run interrupted")
	l.has(t, "out/runs", "once\n")
	ctl(t, "release", "night-open")
	awaitState(t, "night-open", api.StateEnded, provisionMax)
}

func twoRunsAtOnce(t *testing.T) {
	const secret = "made-up-4711"
	l := newLaptop(t, `mkdir work; echo "$RATE $KEY" >work/model; ln -s "$PWD/work/model" out/model; [ $RATE = low ] || echo 42 >~/answer`)
	var runs sync.WaitGroup
	results := map[string]*runResult{"low": {}, "high": {}}
	for name, result := range results {
		cmd := l.vcnctl(t, l.newRun(name, "--workers", "0", "--env", "RATE="+name, "--env", "KEY", "-o", "json", "--", "./job.sh")...)
		var said strings.Builder
		cmd.Env, cmd.Stderr = append(cmd.Env, "KEY="+secret), &said
		runs.Go(func() {
			out, err := cmd.Output()
			if err := errors.Join(err, json.Unmarshal(out, result)); err != nil {
				t.Errorf("%s: %v\n%s%s", name, err, out, &said)
			}
		})
	}
	if runs.Wait(); t.Failed() {
		return
	}
	for name, other := range map[string]string{"low": "high", "high": "low"} {
		if len(results[other].Renamed) == 0 {
			l.has(t, "out/model", other+" "+secret+"\n")
			l.has(t, "out/model.from-"+name, name+" "+secret+"\n")
		}
	}
	if low, high := results["low"], results["high"]; len(low.Renamed)+len(high.Renamed) != 1 || time.Until(low.Expires) > time.Hour ||
		time.Until(high.Expires) < 14*24*time.Hour || !slices.Equal(high.Left, []string{"answer"}) {
		t.Errorf("the results are %+v and %+v", low, high)
	}
	for _, args := range [][]string{{"show", "high", "-o", "json"}, {"events", "-o", "json"}, {"audit", "-o", "json"}} {
		if out, err := l.vcnctl(t, args...).Output(); err != nil || strings.Contains(string(out), secret) {
			t.Errorf("vcnctl %q fails, or shows the secret: %v", args, err)
		}
	}
	for name := range results {
		if r := awaitState(t, name, api.StateEnded, provisionMax); len(r.Nodes) > 1 {
			t.Errorf("%s had %d nodes", name, len(r.Nodes))
		}
	}
}

// runResult has fields of the answer of vcnctl run.
type runResult struct {
	Renamed, Left []string
	Expires       time.Time
}

func nightlySeries(t *testing.T) {
	l := newLaptop(t, `echo "$KEY" >out/$VCN_RUN_ID; echo "built by $VCN_RUN_ID"`)
	tonight := time.Now().Add(6 * time.Hour).UTC()
	l.exits(t, l.newRun("build", "--start", tonight.Format(time.RFC3339), "--repeat", "FREQ=DAILY;COUNT=2", "--env", "KEY=each night", "--", "sbatch", "job.sh"), 0, "has 2 dates")
	var dates []api.Reservation
	for day := range 2 {
		name := "build-" + tonight.AddDate(0, 0, day).Format("20060102")
		ctl(t, "change", name, "--start", "asap")
		awaitCommand(t, name)
		if dates = append(dates, awaitState(t, name, api.StateEnded, provisionMax)); dates[day].Run.State != api.RunSucceeded {
			t.Fatalf("the run of %s is %+v", name, dates[day].Run)
		}
	}
	first, second := dates[0].ID, dates[1].ID
	l.exits(t, []string{"run", "--attach", second, "-i", l.key, "--fetch", "out", "--fetch", "*.out"}, 0, "older than this run: out/"+first)
	l.has(t, "out/"+first, "each night\n")
	l.has(t, "out/"+second, "each night\n")
	l.has(t, "slurm-2.out", "built by "+second+"\n")
}

// BenchmarkRun compares vcnctl run with the commands that it replaces, until the result is on the laptop.
func BenchmarkRun(b *testing.B) {
	startHosts(b)
	l := newLaptop(b, "hostname >out/host")
	measure := func(commands ...[]string) time.Duration {
		began := time.Now()
		for _, args := range commands {
			l.exits(b, args, 0)
		}
		took := time.Since(began)
		l.has(b, "out/host", "compute-0\n")
		l.exits(b, []string{"release", "timed"}, 0)
		err := testbed.Wait(b.Context(), provisionMax, "the cluster to end", func() (bool, string) {
			r, err := query[api.Reservation](b.Context(), "show", "timed")
			return r.State == api.StateEnded, fmt.Sprint(r.State, err)
		})
		if err := errors.Join(err, os.RemoveAll(filepath.Join(l.dir, "out"))); err != nil {
			b.Fatal(err)
		}
		return took
	}
	asRun := l.newRun("timed", "--", "sbatch", "--wait", "job.sh")
	measure(asRun) // hosts get their images
	var byHand, byRun time.Duration
	for b.Loop() {
		byHand += measure(append([]string{"reserve", "timed", "--wait"}, l.booking()...), []string{"cp", "-i", l.key, "job.sh", "timed:"},
			[]string{"ssh", "timed", "-i", l.key, "--", "sbatch --wait job.sh"}, []string{"cp", "-i", l.key, "timed:out", "."})
		byRun += measure(asRun)
	}
	b.ReportMetric(byHand.Seconds()/float64(b.N), "by-hand-s")
	b.ReportMetric(byRun.Seconds()/float64(b.N), "run-s")
	b.ReportMetric(byRun.Seconds()/byHand.Seconds(), "run/by-hand")
}
