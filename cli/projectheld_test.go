package cli

import (
	"testing"
	"time"

	"vcn/cli/app"
	"vcn/daemon/control/controltest"
)

func TestQuotaRefusesOffersAndIsShown(t *testing.T) {
	h := newRealHost(t)
	slot := " --project physics --start " + time.Now().UTC().AddDate(0, 0, 2).Format(time.RFC3339) + " --for 1h --key " + h.file(t, "key.pub", controltest.Key)
	h.says(t, "project create physics --cores 8 --storage 1TiB", 0)
	h.says(t, "reserve lab --workers 3"+slot, 0)
	h.says(t, "reserve more --workers 7"+slot, app.ExitNoFit, "beyond the quota of project physics", "needs 8 cores", "later: .*7 workers", "fewer: .*3 workers")
	h.says(t, "when more --workers 1..7 --hold 0s"+slot, 0, "the quota is 8 cores", "later", "fewer")
	h.says(t, "project show physics", 0, `^cores +0 of 8 +4 of 8 +20`, `^storage +0 of 1TiB +\d+GiB of 1TiB`, `^clusters +0 +1 `)
	h.says(t, "project change physics --cores 2", 0, "over its quota: at .* it holds 4 cores, and the quota is 2 cores")
	h.says(t, "project show physics -o json", 0, `"overQuota": "at `, `"peakLimit": 2`)
}
