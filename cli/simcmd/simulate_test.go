package simcmd

import (
	"bytes"
	"testing"
	"time"

	"vcn/cli/app"
	"vcn/cli/simulate"
)

var testNow = time.Date(2026, 11, 23, 8, 0, 30, 0, time.UTC)

func TestASimulationTellsHowFarItIs(t *testing.T) {
	now := testNow
	var stderr bytes.Buffer
	a := &app.App{Stderr: &stderr, Zone: time.UTC, Now: func() time.Time { return now }, PatienceAfter: 2 * time.Second}
	tell := simulateProgress(a, 3)
	tell(1, simulate.Progress{Done: 1, Total: 9, At: testNow})
	now = now.Add(1999 * time.Millisecond)
	tell(1, simulate.Progress{Done: 2, Total: 9, At: testNow})
	if stderr.Len() > 0 {
		t.Errorf("it says %q within two seconds", stderr.String())
	}
	now = now.Add(time.Millisecond)
	tell(2, simulate.Progress{Done: 3, Total: 9, At: testNow})
	tell(2, simulate.Progress{Done: 4, Total: 9, At: testNow})
	if got := stderr.String(); got != "vcnctl: case 2 of 3: 3 of 9 requests, at 2026-11-23T08:00Z (2.0s)\n" {
		t.Errorf("it says %q", got)
	}
}
