package progress

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"vcn/api"
	"vcn/cli/app"
)

var testNow = time.Date(2026, 11, 23, 8, 0, 30, 0, time.UTC)

func TestTheNoteOfAPhaseIsShown(t *testing.T) {
	var out bytes.Buffer
	a := &app.App{Stdout: &out, Zone: time.UTC, Now: func() time.Time { return testNow }}
	later := testNow.Add(10 * time.Second)
	v := &plainView{a: a, out: &out}
	r := api.Reservation{Name: "mine", State: api.StateProvisioning, Phases: []api.Phase{{Name: "images", Start: testNow, Note: "cached"}}}
	v.update(r, testNow)
	r.State, r.ReadyAt, r.Phases[0].End = api.StateActive, &later, &later
	v.close(r, later)
	out.WriteString(strings.Join(liveLines(a, r, later, 10), "\n"))

	got := strings.Join(strings.Fields(out.String()), " ")
	for _, want := range []string{
		"phase images: since 08:00:30: cached", "images 10s: cached", "✓ images since 08:00:30 10s cached",
	} {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing in\n%s", want, out.String())
		}
	}
}

func TestLiveLinesFitTheScreen(t *testing.T) {
	a := &app.App{Zone: time.UTC}
	r := api.Reservation{Name: "big", State: api.StateProvisioning, Phases: []api.Phase{{Name: "boot", Start: testNow.Add(-time.Minute), Note: "a\x1b[2Jb"}}}
	for i := range 1000 {
		n := api.Node{Name: fmt.Sprintf("compute-%d", i), Host: "h1", State: "ready", Since: testNow}
		if i >= 990 {
			n.State = "booting"
		}
		r.Nodes = append(r.Nodes, n)
	}
	lines := liveLines(a, r, testNow, 10)
	text := strings.Join(lines, "\n")
	if len(lines) != 5 || !strings.Contains(text, "compute-[990-999]  booting\n  ✓ compute-[0-989]  ready") || !strings.Contains(text, "10 booting, 990 ready") {
		t.Errorf("%d lines:\n%s", len(lines), text)
	}
	if !strings.Contains(text, "boot       since 07:59:30        1m") || strings.Contains(text, "\x1b") {
		t.Error(text)
	}
	if got := app.Cut("añbc", 3); got != "añ…" {
		t.Error(got)
	}
}

func TestPlainViewCountsManyNodes(t *testing.T) {
	var out bytes.Buffer
	v := &plainView{a: &app.App{Zone: time.UTC}, out: &out}
	r := api.Reservation{Name: "big", State: api.StateProvisioning}
	for i := range 9 {
		r.Nodes = append(r.Nodes, api.Node{Name: fmt.Sprint(i), State: "booting"})
	}
	v.update(r, testNow)
	v.update(r, testNow) // nothing new
	r.Nodes = append([]api.Node(nil), r.Nodes...)
	r.Nodes[0].State, r.Nodes[0].Host, r.Nodes[0].Message = "lost", "h1", "host h1 is dead"
	r.Conditions = []api.Condition{{Type: "degraded", Message: "one node is lost"}}
	v.update(r, testNow)
	want := "08:00:30 big is provisioning\n08:00:30 nodes: 9 booting\n08:00:30 degraded: one node is lost\n08:00:30 0: lost on h1: host h1 is dead\n"
	if out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}

func TestBriefViewTakesAFewLinesForABoot(t *testing.T) {
	var out bytes.Buffer
	v := NewBriefView(&app.App{Stderr: &out, Zone: time.UTC, BeatEvery: 15 * time.Second})
	r := api.Reservation{Name: "mine", State: api.StateProvisioning}
	for i := range 70 {
		r.Nodes = []api.Node{{Name: "frontend", State: "booting", Message: fmt.Sprint("step ", i)}}
		v.update(r, testNow.Add(time.Duration(i)*time.Second))
	}
	r.State = api.StateActive
	v.update(r, testNow.Add(70*time.Second))
	if want := "08:00:30 mine is provisioning\n08:01:30 mine is provisioning; nodes: 1 booting\n08:01:40 mine is active\n"; out.String() != want {
		t.Errorf("got\n%swant\n%s", out.String(), want)
	}
}
