package present

import (
	"slices"
	"testing"

	"vcn/api"
)

func TestNoNameOfAPoolGivesTwoColumnsOneName(t *testing.T) {
	var r api.LedgerReport
	r.Total.Booked.DeviceSeconds = map[string]int64{"node": 1, "core": 1, "memory_gib": 1, "disk_gib": 1, "device_core": 1}
	head := slices.Collect(LedgerCSV(r))[0]
	if !slices.Contains(head, "ran_device_core_hours") || len(slices.Compact(slices.Sorted(slices.Values(head)))) != len(head) {
		t.Errorf("the columns are %q", head)
	}
}
