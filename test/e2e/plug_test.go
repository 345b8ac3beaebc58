//go:build rooted

package e2e

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"vcn/api"
)

// volumeComesAndGoes gives alpha a data volume, grows it, copies it, and takes it back. No node restarts.
func (l *life) volumeComesAndGoes(t *testing.T) {
	pids, boots, before := guestsOf(t, l.alpha), l.bootIDs(t, l.alpha), lookAround(t)
	done := func(args ...string) error {
		_, err := bed.Vcnctl(bounded(t, changeMax), args...)
		return err
	}
	ctl(t, "volume", "create", "results", "--project", "e2e", "--size", "256MiB")
	if err := done("change", "alpha", "--add-volume", "results:/data"); err != nil {
		t.Fatal(err)
	}
	if err := done("volume", "resize", "results", "--size", "1GiB"); err != nil {
		t.Fatal(err)
	}
	const use = "df -m --output=size /data | tail -n 1; sudo systemd-run --quiet --unit=holder --uid=alice -p WorkingDirectory=/data sleep 9000\n"
	if mib, _ := strconv.Atoi(strings.TrimSpace(l.run(t, askMax, "alpha", "compute-0", "echo kept >/data/f; "+use))); mib < 900 {
		t.Errorf("the worker sees a volume of %d MiB", mib)
	}
	l.copies(t, "alpha")
	if err := done("change", "alpha", "--remove-volume", "results"); err == nil || !strings.Contains(err.Error(), "in use by sleep of alice") {
		t.Errorf("while a program uses it: %v", err)
	}
	if s := l.run(t, askMax, "alpha", "compute-0", "cat /data/f; sudo systemctl stop holder\n"); s != "kept\n" {
		t.Errorf("the volume that is in use has %q", s)
	}
	l.alpha = settled(t, "alpha")
	if v := must[api.Volume](t, "volume", "show", "results"); v.State != api.VolumeFree {
		t.Errorf("the volume is %s", v.State)
	}
	l.run(t, askMax, "alpha", api.FrontendName, "! grep -q ^dv- /sys/block/vd*/serial && test ! -e /data\n")
	l.sameGuests(t, l.alpha, pids, boots)
	ctl(t, "volume", "delete", "results", "--purge")
	until(t, changeMax, "the volume to be deleted", func(ctx context.Context) (bool, string) {
		left, err := list[api.Volume](ctx, "volume", "list")
		return err == nil && len(left) == 0, fmt.Sprint(left, err)
	})
	same(t, before)
}
