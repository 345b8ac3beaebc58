//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// moved drains the host of a worker. The worker migrates while it writes to its disk, and goes on
// elsewhere with all that it wrote, its programs, and the right time. The host's disks move too.
func (l *life) moved(t *testing.T) {
	until(t, convergeMax, "every node to keep time", func(ctx context.Context) (bool, string) {
		out, err := l.shell(ctx, "alpha", api.FrontendName, "systemctl is-active chrony; "+l.ssh()+` -n compute-1 "systemctl is-active chrony; chronyc -n tracking"`+"\n").Output()
		return err == nil && strings.Count(string(out), "active\n") == 2 && strings.Contains(string(out), "Stratum         : 11"), string(out)
	})
	r := must[api.Reservation](t, "show", "alpha")
	worker := movable(t, r)
	l.run(t, askMax, "alpha", worker.Name, `cd /var/tmp; (i=0; until [ -e moved ]; do i=$((i+1)); echo $i >>count; sync count; sleep 0.5; done; echo $i >counted) >/dev/null 2>&1 &`+"\n")
	l.run(t, askMax, "alpha", api.FrontendName, "ping -nD -i 0.05 -w 600 "+worker.Name+" >/tmp/pings 2>&1 &\n")

	began := time.Now()
	if out, err := bed.Vcnctl(bounded(t, convergeMax), "host", "drain", worker.Host, "--reason", "a fan is loud", "--wait"); err != nil {
		t.Fatalf("the drain says %v: %s", err, out)
	}
	var now api.Node
	until(t, convergeMax, worker.Name+" to be ready elsewhere", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "alpha")
		if err != nil {
			return false, err.Error()
		}
		now = nodeOf(t, r, worker.Name)
		return now.State == "ready" && now.Host != worker.Host, fmt.Sprintf("%v, nodes %s", r.Conditions, nodeStates(r))
	})
	t.Logf("%s is ready on %s %v after it was to leave %s", worker.Name, now.Host, time.Since(began).Round(time.Millisecond), worker.Host)
	const compare = `cd /var/tmp; : >moved; until [ -s counted ]; do sleep 0.2; done; seq $(cat counted) | cksum; dd if=count iflag=direct bs=4096 status=none | cksum`
	if want, got, _ := strings.Cut(strings.TrimSpace(l.run(t, askMax, "alpha", worker.Name, compare+"\n")), "\n"); got != want {
		t.Errorf("its disk has %q, and it wrote %q", got, want)
	}
	const silence = `pkill -x ping; awk -F '[][]' '/bytes from/ {if (last && $2 - last > most) most = $2 - last; last = $2} END {print most}' /tmp/pings`
	t.Logf("it answered no ping for %s s", strings.TrimSpace(l.run(t, askMax, "alpha", api.FrontendName, silence+"\n")))
	l.hasHostsTime(t, "alpha", worker.Name)
	old := host(t, worker.Host)
	until(t, convergeMax, old.Name+" to have removed what it had of it", func(context.Context) (bool, string) {
		left := slices.Concat(files(t, filepath.Join(old.Dir, "data", "nodes", "*", worker.Name)), exports(t, old))
		return len(left) == 0, fmt.Sprint(left)
	})
	ctl(t, "host", "uncordon", worker.Host)
	l.newJobOnEachWorker(t, "alpha")
	l.alpha = must[api.Reservation](t, "show", "alpha")
	l.alphaAlone = lookAround(t)
}

// hasHostsTime waits until a node that was paused has caught up.
func (l login) hasHostsTime(t *testing.T, cluster, node string) {
	t.Helper()
	until(t, convergeMax, node+" to have the host's time", func(ctx context.Context) (bool, string) {
		began := time.Now()
		out, err := l.shell(ctx, cluster, node, "date +%s%3N\n").Output()
		ended := time.Now()
		var ms int64
		if _, serr := fmt.Sscan(string(out), &ms); err != nil || serr != nil {
			return false, fmt.Sprint(err, serr)
		}
		now := time.UnixMilli(ms)
		return now.After(began.Add(-time.Second)) && now.Before(ended.Add(time.Second)), fmt.Sprintf("it is %v behind", ended.Sub(now))
	})
}

// movable is a worker that would migrate, and leaves the frontend alone.
func movable(t *testing.T, r api.Reservation) api.Node {
	t.Helper()
	var all []api.Drain
	for _, n := range r.Nodes[1:] {
		d := must[api.Drain](t, "host", "drain", n.Host, "--dry-run")
		for _, o := range d.Nodes {
			if o.Node == n.Name && o.Live && n.Host != r.Nodes[0].Host {
				return n
			}
		}
		all = append(all, d)
	}
	t.Fatalf("no worker can move: %+v", all)
	return api.Node{}
}
