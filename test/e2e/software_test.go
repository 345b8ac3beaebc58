//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// newSoftware gives alpha, which has one worker, a package while a job runs, and renews the frontend under that job.
func (l *life) newSoftware(t *testing.T) {
	worker := l.alpha.Nodes[1].Name
	before := l.alpha.Frontend
	l.run(t, askMax, "alpha", api.FrontendName, "echo mine >~/mine\nsbatch -o runs-on --wrap \""+waits("/run/lock/on")+"\"\n")
	l.run(t, convergeMax, "alpha", worker, "until test -p /run/lock/on; do sleep 0.5; done\n")
	began := time.Now()
	ctl(t, "change", "alpha", "--packages", "hello")
	until(t, provisionMax, worker+" to be drained", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "alpha")
		return err == nil && strings.HasPrefix(nodeOf(t, r, worker).Message, "it is in use: jobs"), fmt.Sprint(err, r.Rollout, nodeStates(r))
	})
	t.Logf("the images are built after %v", time.Since(began).Round(time.Millisecond))
	l.run(t, askMax, "alpha", api.FrontendName, "sbatch -o waits-on --wrap hello\n")

	if _, err := bed.Vcnctl(bounded(t, provisionMax), "node", "reinstall", "alpha", api.FrontendName, "--wait"); err != nil {
		t.Fatal(err)
	}
	l.hangUp(t)
	const finds = "hello; cat ~/mine; squeue -h -n wrap -S i -o %T | tail -n 2\n"
	if s := l.run(t, convergeMax, "alpha", api.FrontendName, finds); s != "Hello, world!\nmine\nRUNNING\nPENDING\n" {
		t.Errorf("the new frontend says %q", s)
	}

	l.run(t, convergeMax, "alpha", worker, "echo >/run/lock/on\n")
	until(t, provisionMax, worker+" to be renewed", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "alpha")
		if err == nil {
			l.alpha = r
		}
		return err == nil && r.Rollout == nil, fmt.Sprint(err, r.Rollout, nodeStates(r))
	})
	l.hangUp(t)
	l.run(t, convergeMax, "alpha", worker, oneProcessor)
	const results = "until test -s ~/waits-on; do sleep 0.5; done; cat ~/runs-on ~/waits-on; sudo ls /home/.vcn | grep -c handover || :\n"
	if s := l.run(t, convergeMax, "alpha", api.FrontendName, results); s != worker+"\nHello, world!\n0\n" {
		t.Errorf("the jobs have written %q", s)
	}
	if *l.alpha.Frontend != *before {
		t.Errorf("the frontend was %+v, and is %+v", before, l.alpha.Frontend)
	}
	purgeDeleted(t, "alpha.frontend")
	awaitWhole(t, "alpha")
	exactly(t, l.alpha)
}
