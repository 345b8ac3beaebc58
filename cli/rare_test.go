package cli

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"vcn/api"
)

// TestRareFieldsAreShown covers what only a crowded or slow site says.
func TestRareFieldsAreShown(t *testing.T) {
	var out bytes.Buffer
	a := &app{stdout: &out, zone: time.UTC, now: func() time.Time { return testNow }}
	later := testNow.Add(10 * time.Second)
	a.showPlan("mine", api.Plan{Start: testNow, Expected: later, Moved: 2})
	out.WriteString(a.waitLine(api.Reservation{Wait: &api.Wait{Position: 2, Passed: 1}}))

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

func TestTheNoteOfAPhaseIsShown(t *testing.T) {
	var out bytes.Buffer
	a := &app{stdout: &out, zone: time.UTC, now: func() time.Time { return testNow }}
	later := testNow.Add(10 * time.Second)
	v := &plainView{a: a, out: &out}
	r := api.Reservation{Name: "mine", State: api.StateProvisioning, Phases: []api.Phase{{Name: "images", Start: testNow, Note: "cached"}}}
	v.update(r, testNow)
	r.State, r.ReadyAt, r.Phases[0].End = api.StateActive, &later, &later
	v.close(r, later)
	out.WriteString(strings.Join(a.liveLines(r, later, 10), "\n"))

	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{
		"phase images: since 08:00:30: cached", "images 10s: cached", "✓ images since 08:00:30 10s cached",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, out.String())
		}
	}
}

func TestADrainSaysHowLongARestartTook(t *testing.T) {
	var out bytes.Buffer
	a := &app{stdout: &out, zone: time.UTC}
	a.drainTable(api.Drain{Host: "h1", Nodes: []api.DrainNode{{Node: "compute-1", Moves: true, Seconds: 31}}})
	if want := "compute-1 restarts elsewhere 31s"; !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) {
		t.Errorf("%q is missing in\n%s", want, out.String())
	}
}
