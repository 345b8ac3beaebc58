//go:build rooted && scenarios

package e2e

import (
	"strings"
	"testing"

	"vcn/api"
)

// TestOldDiskIsTakenBack reads files from the disk that a frontend had before its renewal.
func TestOldDiskIsTakenBack(t *testing.T) {
	l := newLife(t)
	need(t, "a cluster comes up", l.comesUp)
	step(t, "the old disk of the frontend is taken back, and has its files", l.oldDisk)
}

// oldDisk renews the frontend, and mounts its old disk and a copy of that. Both have the label of the frontend's root.
func (l *life) oldDisk(t *testing.T) {
	l.run(t, askMax, "alpha", api.FrontendName, "sudo sh -c 'echo database >/var/lib/mine'\n")
	if _, err := bed.Vcnctl(bounded(t, provisionMax), "node", "reinstall", "alpha", api.FrontendName, "--wait"); err != nil {
		t.Fatal(err)
	}
	l.hangUp(t)
	if list := ctl(t, "volume", "list", "--deleted"); !strings.Contains(list, "alpha.frontend") {
		t.Fatalf("the deleted volumes are:\n%s", list)
	}
	ctl(t, "volume", "undelete", "alpha.frontend", "old")
	ctl(t, "volume", "clone", "old", "old-copy", "--project", "e2e")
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
