//go:build rooted

package upgrade

import (
	"context"
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"vcn/api"
	"vcn/internal/version"
	"vcn/test/testbed"
)

const (
	clusterMax = 20 * time.Minute // with its images, if the release has to build them
	// quietMax is how long a job may stand still. Its disk and its home are served by programs that are
	// replaced.
	quietMax = 30 * time.Second
)

// running is a cluster that was made before the upgrades. A program on its worker writes the
// time since the worker's boot into a home of the frontend, once a second.
type running struct {
	*walk
	key string
}

const (
	keptName = "kept"
	beat     = `setsid sh -c 'while read -r up _ </proc/uptime; do echo "$up"; sleep 1; done >>~/beats' >/dev/null 2>&1 </dev/null &`
)

func (w *walk) cluster(ctx context.Context) *running {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(ctx, clusterMax)
	defer cancel()
	c := &running{w, filepath.Join(w.t.TempDir(), "key")}
	if out, err := exec.CommandContext(ctx, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", c.key).CombinedOutput(); err != nil {
		w.t.Fatalf("make a key: %v: %s", err, out)
	}
	rolls := w.from.rolls
	if *from == version.Previous { // as in the stories
		rolls += ",no-aslr"
		if _, err := w.bed.Vcnctl(ctx, "roll", "add", filepath.Join("..", "e2e", "testdata", "no-aslr")); err != nil {
			w.t.Fatal(err)
		}
	}
	began := time.Now()
	if _, err := w.bed.Vcnctl(ctx, "reserve", keptName, "--project", "studio", "--for", "3h", "--workers", "1", "--memory", "512MiB",
		"--rolls", rolls, "--user", "anna", "--key", c.key+".pub", "--wait"); err != nil {
		w.t.Fatal(err)
	}
	w.t.Logf("a cluster runs after %v", time.Since(began).Round(time.Second))
	c.worker(ctx, beat)
	return c
}

// worker runs a command on the worker, by way of the frontend.
func (c *running) worker(ctx context.Context, command string) string {
	c.t.Helper()
	out, err := c.bed.Vcnctl(ctx, "ssh", keptName, "-i", c.key, "--", "ssh compute-0 '"+strings.ReplaceAll(command, "'", `'\''`)+"'")
	if err != nil {
		c.t.Fatal(err)
	}
	return out
}

// mustHaveRun fails if the program on the worker was ended, or stood still for long.
func (c *running) mustHaveRun(ctx context.Context) {
	c.t.Helper()
	last, longest, count := 0.0, 0.0, 0
	for line := range strings.Lines(c.worker(ctx, "cat ~/beats; cat /proc/uptime")) {
		up, err := strconv.ParseFloat(strings.Fields(line)[0], 64)
		if err != nil || up < last {
			c.t.Fatalf("after %v s the worker says %q: it was restarted", last, line)
		}
		if count++; count > 1 {
			longest = max(longest, up-last)
		}
		last = up
	}
	c.t.Logf("a program on a worker went on for %.0f s; the longest time without a word was %.1f s", last, longest)
	if longest > quietMax.Seconds() {
		c.t.Errorf("a program on a worker stood still, or was ended, for %.0f s", longest)
	}
}

// addUser gives the old cluster an account, which must work as soon as the command has ended.
func (c *running) addUser(ctx context.Context) {
	c.t.Helper()
	if _, err := c.bed.Vcnctl(ctx, "user", "add", keptName, "ben", "--key", c.key+".pub"); err != nil {
		c.t.Fatal(err)
	}
	if out, err := c.bed.Vcnctl(ctx, "ssh", keptName, "--user", "ben", "-i", c.key, "--", "whoami"); err != nil || out != "ben\n" {
		c.t.Errorf("the new user logs in as %q: %v", out, err)
	}
}

// parkAndResume has the old cluster come back with its home, which lies on the frontend's own disk.
func (c *running) parkAndResume(ctx context.Context) {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(ctx, clusterMax)
	defer cancel()
	c.worker(ctx, "echo kept >~/parked")
	if _, err := c.bed.Vcnctl(ctx, "park", keptName); err != nil {
		c.t.Fatal(err)
	}
	if err := testbed.Wait(ctx, clusterMax, "the old cluster to be parked", func() (bool, string) {
		out, err := c.bed.Vcnctl(ctx, "show", keptName, "-o", "json")
		var r api.Reservation
		return err == nil && json.Unmarshal([]byte(out), &r) == nil && r.State == api.StateParked, out
	}); err != nil {
		c.t.Fatal(err)
	}
	if _, err := c.bed.Vcnctl(ctx, "resume", keptName, "--for", "1h", "--wait"); err != nil {
		c.t.Fatal(err)
	}
	version := strings.TrimPrefix(c.from.system.String(), "debian-")
	if out := c.worker(ctx, "cat ~/parked; cut -d. -f1 /etc/debian_version"); out != "kept\n"+version+"\n" {
		c.t.Errorf("after the pause the worker says %q", out)
	}
}

// release ends the cluster, and waits until nothing of it is left.
func (c *running) release(ctx context.Context) {
	c.t.Helper()
	if _, err := c.bed.Vcnctl(ctx, "release", keptName); err != nil {
		c.t.Fatal(err)
	}
	if err := testbed.Wait(ctx, clusterMax, "the old cluster to be gone", func() (bool, string) {
		out, err := c.bed.Vcnctl(ctx, "lease", "list", "-o", "json")
		return err == nil && !strings.Contains(out, `"vlan"`), out
	}); err != nil {
		c.t.Error(err)
	}
}
