package model

import "testing"

func TestTextsOfReleasedFormatsKeepTheirMeaning(t *testing.T) {
	for last, want := range map[string]OffCause{
		"shut down after it was drained":   OffDrained,
		"stopped to start on another host": OffEvicted,
		"stopped by an operator":           OffByOwner,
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
	for o, want := range map[Object]bool{{Message: "volume v-1 is working"}: true, {Message: "other words", NoDisk: true}: true, {Message: "other words"}: false} {
		if o.AwaitsDisk() != want {
			t.Errorf("%+v awaits its disk: want %v", o, want)
		}
	}
}
