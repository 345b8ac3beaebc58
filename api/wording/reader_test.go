package wording

import (
	"testing"
	"time"

	"vcn/api"
)

func TestEachReaderGetsHerOwnNotation(t *testing.T) {
	end := time.Date(2027, 3, 1, 9, 0, 0, 0, time.UTC)
	const typed = "2080MiB (vcnctl x) slot.end 2027-03-01T09:00:00Z"
	text := api.Textf("%s cores and %s until %s, by %s%s: %s", api.Number(2560), 5*api.GiB, end, api.Field("atEnd.warn"), api.Hint("vcnctl show lab"), typed)
	for medium, want := range map[Medium]string{
		CommandLine: "2560 cores and 5GiB until 2027-03-01T10:00:00+01:00, by --warn (vcnctl show lab): ",
		WebUI:       "2,560 cores and 5 GiB until Mon 1 Mar 10:00, by “Warnings before the end”: ",
		Mail:        "2,560 cores and 5 GiB until Mon 1 Mar 2027 10:00 CET, by “Warnings before the end” (vcnctl show lab): ",
	} {
		r := Reader{Medium: medium, Zone: time.FixedZone("CET", 3600), Now: end.AddDate(0, 0, -1)}
		if got := r.Format(text); got != want+typed {
			t.Errorf("medium %d:\n got %s\nwant %s", medium, got, want+typed)
		}
	}
}

func TestEventWithoutPartsHasItsTimesInTheReadersZone(t *testing.T) {
	r := Reader{Zone: time.FixedZone("CET", 3600)}
	got := r.Event(api.Event{Message: "from 2027-03-01T09:00Z to 2027-03-01T11:00:30Z, not 2027-13-01T09:00Z"})
	if want := "from 2027-03-01T10:00+01:00 to 2027-03-01T12:00:30+01:00, not 2027-13-01T09:00Z"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
