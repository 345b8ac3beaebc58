package reservation

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
)

var testNow = time.Date(2026, 11, 23, 8, 0, 30, 0, time.UTC)

// TestRareFieldsAreShown covers what only a crowded or slow site says.
func TestRareFieldsAreShown(t *testing.T) {
	var out bytes.Buffer
	a := &app.App{Stdout: &out, Zone: time.UTC, Now: func() time.Time { return testNow }}
	later := testNow.Add(10 * time.Second)
	showPlan(a, "mine", api.Plan{Start: testNow, Expected: later, Moved: 2})
	out.WriteString(waitLine(a, api.Reservation{Wait: &api.Wait{Position: 2, Passed: 1}}))

	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{
		"Usable: expected at 2026-11-23T08:00Z, in about 10s",
		"Others: 2 bookings that have not begun move to other hosts, to make room, and lose nothing",
		"(passed by 1 behind it)",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, out.String())
		}
	}
}
