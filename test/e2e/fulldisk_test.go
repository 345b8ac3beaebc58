//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"vcn/api"
)

// fillDisk leaves the frontend no block, also none of those that are kept for root. Blocks that are only
// allocated cost the host nothing. Other programs may have temporary files at that moment, so it goes on
// until a round finds no more room.
const fillDisk = `sudo sh -c 'mkdir /full; touch /full/rest
for size in 100G 1M 4K; do sync; fallocate -l $size /full/$size; done
until [ "$(stat -c %s /full/rest)" = "$filled" ]; do
	filled=$(stat -c %s /full/rest)
	sleep 2; sync
	dd if=/dev/zero bs=4K >>/full/rest
done' 2>/dev/null
df --output=avail / | tail -n 1 | tr -d ' '
`

// fullDisk removes an account while the frontend has no room for another one.
func (l *life) fullDisk(t *testing.T) {
	carol := newLogin(t)
	asCarol := func(line string) error {
		_, err := bed.Vcnctl(bounded(t, askMax), "ssh", "alpha", "--user", "carol", "-i", carol.key, "--", line)
		return err
	}
	ctl(t, "user", "add", "alpha", "carol", "--key", carol.pub)
	if err := asCarol(fmt.Sprintf("echo %q >>.ssh/authorized_keys", carol.pub)); err != nil {
		t.Fatalf("the command has returned, and carol cannot log in: %v", err)
	}
	if got := l.run(t, askMax, "alpha", api.FrontendName, fillDisk); got != "0\n" {
		t.Fatalf("the frontend has %q KiB free", got)
	}
	defer func() {
		l.run(t, askMax, "alpha", api.FrontendName, "sudo rm -r /full\n")
		until(t, convergeMax, "the frontend to have room and the change", func(ctx context.Context) (bool, string) {
			r, err := query[api.Reservation](ctx, "show", "alpha")
			return err == nil && !r.Nodes[0].Behind() && r.Nodes[0].DiskWarning == "" && len(r.Conditions) == 0, fmt.Sprint(err, r.Nodes, r.Conditions)
		})
		ctl(t, "user", "remove", "alpha", "dave", "--yes")
	}()
	_, err := bed.Vcnctl(bounded(t, askMax), "user", "add", "alpha", "dave", "--key", carol.pub)
	if exitOf(err) != 1 || !strings.Contains(err.Error(), "No space left on device") {
		t.Errorf("adding an account on a full disk: %v", err)
	}
	// The room that carol's files free may be enough for dave. So the exit code is not known.
	_, _ = bed.Vcnctl(bounded(t, askMax), "user", "remove", "alpha", "carol", "--yes")
	if asCarol("true") == nil {
		t.Error("carol was removed, and can log in")
	}
	until(t, convergeMax, "the full disk to be told", func(ctx context.Context) (bool, string) {
		r, err := query[api.Reservation](ctx, "show", "alpha")
		return err == nil && r.Nodes[0].DiskWarning == "the disk at / is full", fmt.Sprint(err, r.Nodes)
	})
	if n := count(events(t, "alpha"), "reservation.disk_full"); n == 0 {
		t.Error("no event tells of the full disk")
	}
}
