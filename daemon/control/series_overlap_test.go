package control_test

import (
	"testing"
	"time"

	"vcn/api"
	"vcn/daemon/control/controltest"
	"vcn/internal/caller"
)

// A date holds its hosts from its provisioning on. Here that begins before the previous date has ended.
func TestDatesCompeteForHostsDuringTheirLeadTime(t *testing.T) {
	r := controltest.New(t, controltest.Options{})
	spec := controltest.Spec("lab", 2)
	spec.Workers[0].CPUs = 12
	spec.Slot = api.Slot{Start: time.Now().UTC().AddDate(0, 0, 7).Format("2006-01-02T09:00"), For: "23h59m", Zone: "UTC", Repeat: "FREQ=DAILY;COUNT=6"}
	result, _, err := r.Control.ReserveSeries(t.Context(), caller.Caller{Token: "op"}, spec, true, false)
	if err != nil || len(result.Booked) != 3 || len(result.Missing) != 3 {
		t.Errorf("got %d booked and %d missing dates, %v; want each second date booked", len(result.Booked), len(result.Missing), err)
	}
}
