//go:build rooted

package e2e

import (
	"strconv"
	"strings"
	"testing"

	"vcn/api"
)

// diskRate limits the workers' disks while they run. A busy machine only makes a worker slower, so the test
// has an upper bound alone. It logs the rate.
func (l *life) diskRate(t *testing.T) {
	const mib, rate = 12, 2 // and MiB a second
	pids, boots := guestsOf(t, l.alpha), l.bootIDs(t, l.alpha)
	limit := func(text string) {
		if _, err := bed.Vcnctl(bounded(t, changeMax), "change", "alpha", "--limits", "diskRate="+text); err != nil {
			t.Fatal(err)
		}
		l.alpha = settled(t, "alpha")
	}
	limit(strconv.Itoa(rate) + "MiB")
	const write = "LC_ALL=C dd if=/dev/zero of=/var/tmp/rate bs=64k oflag=direct"
	l.run(t, askMax, "alpha", api.FrontendName, "sudo systemd-run --quiet --unit=neighbour sh -c 'while :; do "+write+" count=256; done'\n")
	out := l.run(t, askMax, "alpha", "compute-0", write+" count="+strconv.Itoa(mib*16)+` 2>&1 | sed -n 's/.* copied, \(.*\) s,.*/\1/p'; rm /var/tmp/rate`+"\n")
	l.run(t, askMax, "alpha", api.FrontendName, "sudo systemctl stop neighbour; sudo rm -f /var/tmp/rate\n")
	seconds, err := strconv.ParseFloat(strings.TrimSpace(out), 64)
	if t.Logf("the worker wrote %.2f of its rate", mib/seconds/rate); err != nil || mib/seconds > 1.1*rate {
		t.Errorf("%d MiB took %q seconds, at %d MiB a second", mib, out, rate)
	}
	limit(api.RateMax.String())
	l.sameGuests(t, l.alpha, pids, boots)
}
