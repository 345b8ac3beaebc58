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
	l.run(t, askMax, "alpha", api.FrontendName, "echo mine >~/mine\nsudo sh -c 'echo database >/var/lib/mine'\nsbatch -o runs-on --wrap \""+waits("/run/lock/on")+"\"\n")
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
	awaitWhole(t, "alpha")
	exactly(t, l.alpha)
}

// oldDisk mounts the disk that newSoftware has replaced, and a copy of it. Both have the label of the frontend's root.
func (l *life) oldDisk(t *testing.T) {
	if list := ctl(t, "volume", "list", "--deleted"); !strings.Contains(list, "alpha.frontend") {
		t.Fatalf("the deleted volumes are:\n%s", list)
	}
	ctl(t, "volume", "undelete", "alpha.frontend", "old")
	ctl(t, "volume", "clone", "old", "old-copy")
	ctl(t, "change", "alpha", "--add-volume", "old:/mnt/old:ro", "--add-volume", "old-copy:/mnt/copy")
	const reads = "until test -e /mnt/old/var/lib/mine -a -e /mnt/copy/var/lib/mine; do sleep 0.5; done\n" +
		"cat /mnt/old/var/lib/mine /mnt/copy/var/lib/mine; test -e /var/lib/mine || echo new root\n"
	wantFiles := func(when string) {
		if s := l.run(t, convergeMax, "alpha", api.FrontendName, reads); s != "database\ndatabase\nnew root\n" {
			t.Errorf("%s, the frontend reads %q", when, s)
		}
	}
	wantFiles("with the disks plugged in")
	if _, err := bed.Vcnctl(bounded(t, provisionMax), "node", "restart", "alpha", api.FrontendName, "--wait"); err != nil {
		t.Fatal(err)
	}
	l.hangUp(t)
	wantFiles("after a boot with them")
	ctl(t, "change", "alpha", "--remove-volume", "old", "--remove-volume", "old-copy")
	ctl(t, "volume", "delete", "old", "--purge")
	ctl(t, "volume", "delete", "old-copy", "--purge")
	awaitWhole(t, "alpha")
}
