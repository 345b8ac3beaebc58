package model

import (
	"testing"
	"time"

	"vcn/api"
)

func TestTextsOfReleasedFormatsKeepTheirMeaning(t *testing.T) {
	for last, want := range map[string]OffCause{
		"shut down after it was drained":                                OffDrained,
		"stopped to start on another host":                              OffEvicted,
		"stopped for the reboot of its host":                            OffEvicted,
		"stopped by an operator":                                        OffByOwner,
		"powered off to make room for the frontend, and waits for room": OffLent,
	} {
		if got := (&Power{Off: true, Last: last}).OffCause(); got != want {
			t.Errorf("%q has the cause %d, want %d", last, got, want)
		}
	}
	if got := (&Reservation{Message: "its slot is over; held back: host a is dead"}).EndReason(); got != "its slot is over" {
		t.Errorf("the reason of the end is %q", got)
	}
	if o := (Object{State: ObjFailed, Message: "its data is gone from this host's storage"}); !o.Missing() {
		t.Error("a lost volume is not missing")
	}
	h := Host{Cordoned: "under maintenance until 2030-01-08T10:00:00Z: fans", Maintenance: []Maintenance{{ID: "m", End: time.Date(2030, 1, 8, 10, 0, 0, 5, time.UTC), Reason: "fans"}}}
	if c, ok := h.CordonOf("m"); !ok || c.Owner != api.CordonByMaintenance || h.Maintenance[0].CordonReason() != h.WhyCordoned() {
		t.Errorf("the leader's cordon is %+v, and is written as %q", c, h.Maintenance[0].CordonReason())
	}
	if !FailedWaiting(&api.Reservation{State: api.StateFailed, Message: "nothing came free in time: no room"}) {
		t.Error("a reservation has not waited in vain")
	}
	for o, want := range map[Object]bool{{Message: "volume v-1 is working"}: true, {Message: "other words", NoDisk: true}: true, {Message: "other words"}: false} {
		if o.AwaitsDisk() != want {
			t.Errorf("%+v awaits its disk: want %v", o, want)
		}
	}
}
