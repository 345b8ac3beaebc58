package doctor_test

import (
	"strings"
	"testing"

	"vcn/daemon/control/controltest"
	"vcn/daemon/doctor"
	"vcn/internal/vitals"
)

func TestOnlyOperatorsLearnOfAStateFromBeforeARestore(t *testing.T) {
	s := well(controltest.New(t, controltest.Options{Hosts: 3}))
	says(&s, 1, vitals.Vitals{BeforeRestore: []string{"/var/lib/vcn/before-restore-7.vcnsnapshot"}})
	r := doctor.Examine(s)
	wants(t, r, "snapshot h1: it keeps the state from before a restore")
	if got := r.Findings[0].Remedy; !strings.HasSuffix(got, "rm /var/lib/vcn/before-restore-7.vcnsnapshot") {
		t.Errorf("the remedy is %q", got)
	}
	if len(r.Warnings) > 0 || r.Trouble != "" {
		t.Errorf("the status says %q, %q", r.Trouble, r.Warnings)
	}
}
