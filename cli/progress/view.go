package progress

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"golang.org/x/term"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
)

// plainView writes a timestamped line for each change, and one now and then
// when nothing changes.
type plainView struct {
	a    *app.App
	out  io.Writer
	last api.Reservation
	seen bool
}

// nodeLinesMax is how many nodes' changes get lines of their own at once.
const nodeLinesMax = 8

func (v *plainView) every() time.Duration { return v.a.BeatEvery }

func (v *plainView) line(now time.Time, format string, args ...any) {
	fmt.Fprintf(v.out, "%s %s\n", now.In(v.a.Zone).Format("15:04:05"), app.OneLine(v.a.InReaderZone(fmt.Sprintf(format, args...))))
}

func (v *plainView) update(r api.Reservation, now time.Time) {
	if !v.seen || stateLine(v.a, r) != stateLine(v.a, v.last) {
		v.line(now, "%s", stateLine(v.a, r))
	}
	if text := ChangeText(v.a, r.Change); text != "" && text != ChangeText(v.a, v.last.Change) {
		v.line(now, "change: %s", text)
	} else if text == "" && v.last.Change != nil {
		v.line(now, "change: done")
	}
	if text := RolloutText(r.Rollout); text != "" && text != RolloutText(v.last.Rollout) {
		v.line(now, "software: %s", text)
	}
	for _, c := range r.Conditions {
		if !slices.Contains(v.last.Conditions, c) {
			v.line(now, "%s: %s", c.Type, c.Message)
		}
	}
	for _, p := range r.Phases {
		old, known := phaseOf(v.last.Phases, p.Name)
		switch {
		case p.End != nil && (!known || old.End == nil):
			v.line(now, "phase %s: done in %s%s", p.Name, wording.Elapsed(p.End.Sub(p.Start)), app.Dash(p.Note))
		case p.End == nil && (!known || old.Note != p.Note):
			v.line(now, "phase %s: since %s%s", p.Name, p.Start.In(v.a.Zone).Format("15:04:05"), app.Dash(p.Note))
		}
	}
	v.nodes(r, now)
	v.last, v.seen = r, true
}

// nodes tells the nodes that changed: each, or how many are in which state.
func (v *plainView) nodes(r api.Reservation, now time.Time) {
	old := map[string]api.Node{}
	for _, n := range v.last.Nodes {
		old[n.Name] = n
	}
	var changed []api.Node
	for _, n := range r.Nodes {
		if o, ok := old[n.Name]; !ok || wording.NodeState(o) != wording.NodeState(n) || o.Message != n.Message || o.Host != n.Host {
			changed = append(changed, n)
		}
	}
	if len(changed) > nodeLinesMax || len(changed) > 0 && len(r.Nodes) > NodeRowsMax {
		v.line(now, "nodes: %s%s", countStates(r.Nodes), exceptions(r.Nodes))
		return
	}
	for _, n := range changed {
		v.line(now, "%s: %s%s%s", n.Name, wording.NodeState(n), onHost(n.Host), app.Dash(n.Message))
	}
}

// exceptions names the nodes that are not ready, once most are.
func exceptions(nodes []api.Node) string {
	others := slices.DeleteFunc(slices.Clone(nodes), func(n api.Node) bool { return n.State == "ready" })
	if len(others) == 0 || 2*len(others) > len(nodes) {
		return ""
	}
	return "; not ready: " + foldNames(others)
}

func (v *plainView) tick(r api.Reservation, now time.Time) {
	if v.seen {
		v.line(now, "%s; %s", stateLine(v.a, r), doing(v.a, r, now))
	}
}

func (v *plainView) close(r api.Reservation, now time.Time) {
	if s := summary(r); v.seen && s != "" {
		fmt.Fprint(v.out, s)
	}
}

// onHost is empty for a node that has no place yet.
func onHost(host string) string {
	if host == "" {
		return ""
	}
	return " on " + host
}

func phaseOf(phases []api.Phase, name string) (api.Phase, bool) {
	i := slices.IndexFunc(phases, func(p api.Phase) bool { return p.Name == name })
	if i < 0 {
		return api.Phase{}, false
	}
	return phases[i], true
}

// stateLine is the state in words, with what it waits for.
func stateLine(a *app.App, r api.Reservation) string {
	s := fmt.Sprintf("%s is %s", r.Name, r.State)
	switch r.State {
	case api.StateBooked:
		s += ", provisioning begins at " + a.ClockTime(r.Provision)
	case api.StateWaitlisted:
		s += WaitText(a, r.Wait)
	case api.StateParked:
		s += KeptText(a, r)
	}
	return s + app.Dash(r.Message)
}

// doing says which phases run, since when, and how the nodes are.
func doing(a *app.App, r api.Reservation, now time.Time) string {
	var parts []string
	for _, p := range r.Phases {
		if p.End == nil {
			parts = append(parts, fmt.Sprintf("%s for %s%s", p.Name, wording.Elapsed(now.Sub(p.Start)), app.Dash(p.Note)))
		}
	}
	if len(r.Nodes) > 0 {
		parts = append(parts, "nodes: "+countStates(r.Nodes))
	}
	if len(parts) == 0 {
		return "waiting"
	}
	return strings.Join(parts, "; ")
}

// countStates is such as "3 booting, 2 ready".
func countStates(nodes []api.Node) string {
	count := map[string]int{}
	var order []string
	for _, n := range nodes {
		s := wording.NodeState(n)
		if count[s]++; count[s] == 1 {
			order = append(order, s)
		}
	}
	slices.Sort(order)
	for i, s := range order {
		order[i] = fmt.Sprintf("%d %s", count[s], s)
	}
	return strings.Join(order, ", ")
}

// summary ends the progress of a reservation that became ready: the total and
// each phase's time.
func summary(r api.Reservation) string {
	if r.ReadyAt == nil || r.State != api.StateReady && r.State != api.StateActive {
		return ""
	}
	from := r.Created
	if r.Provision.After(from) {
		from = r.Provision
	}
	var b strings.Builder
	early := EarlyText(r)
	if early != "" {
		early = ", " + early
	}
	fmt.Fprintf(&b, "%s: provisioned in %s%s\n", r.Name, wording.Elapsed(r.ReadyAt.Sub(from)), early)
	b.WriteString(phaseLines(r.Phases))
	return b.String()
}

// phaseLines returns a line for each finished phase, with its duration.
func phaseLines(phases []api.Phase) string {
	var b strings.Builder
	for _, p := range phases {
		if p.End != nil {
			fmt.Fprintf(&b, "  %-10s %8s%s\n", p.Name, wording.Elapsed(p.End.Sub(p.Start)), app.Dash(app.Printable(p.Note)))
		}
	}
	return b.String()
}

// liveView redraws a few lines on a terminal.
type liveView struct {
	a     *app.App
	out   io.Writer
	fd    int
	drawn int // lines on the screen
}

func (v *liveView) every() time.Duration                    { return time.Second }
func (v *liveView) update(r api.Reservation, now time.Time) { v.draw(r, now) }
func (v *liveView) tick(r api.Reservation, now time.Time) {
	if r.ID != "" {
		v.draw(r, now)
	}
}

func (v *liveView) close(r api.Reservation, now time.Time) {
	if r.ID == "" {
		return
	}
	v.draw(r, now)
	fmt.Fprint(v.out, summary(r))
}

func (v *liveView) draw(r api.Reservation, now time.Time) {
	width, height, err := term.GetSize(v.fd)
	if err != nil || width < 20 || height < 5 {
		width, height = 80, 24
	}
	lines := liveLines(v.a, r, now, height-2)
	var b strings.Builder
	if v.drawn > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", v.drawn) // up to the first line
	}
	for _, l := range lines {
		b.WriteString(app.Cut(l, width-1) + "\x1b[K\n")
	}
	b.WriteString("\x1b[J") // what an older, longer drawing left
	v.drawn = len(lines)
	io.WriteString(v.out, b.String())
}

var stateMarks = map[string]string{"ready": "✓", "failed": "✗", "lost": "✗", "gone": "·", "waiting": "·", "stopped": "·"}

// liveLines is the live view's text: at most height lines.
func liveLines(a *app.App, r api.Reservation, now time.Time, height int) []string {
	lines := []string{stateLine(a, r)}
	for _, p := range r.Phases {
		mark, took := "✓", ""
		if p.End == nil {
			mark, took = "…", wording.Elapsed(now.Sub(p.Start))
		} else {
			took = wording.Elapsed(p.End.Sub(p.Start))
		}
		lines = append(lines, fmt.Sprintf("  %s %-10s since %s  %8s  %s", mark, p.Name, p.Start.In(a.Zone).Format("15:04:05"), took, p.Note))
	}
	if text := ChangeText(a, r.Change); text != "" {
		lines = append(lines, "  … change: "+text)
	}
	if text := RolloutText(r.Rollout); text != "" {
		lines = append(lines, "  … software: "+text)
	}
	for _, c := range r.Conditions {
		lines = append(lines, fmt.Sprintf("  ! %s: %s", c.Type, c.Message))
	}
	nodes := r.Nodes
	if room := height - len(lines); len(nodes) > min(room, NodeRowsMax) {
		lines, nodes = append(append(lines, stateLines(nodes, room-1)...), "  all nodes: "+countStates(nodes)), nil
	}
	width := 0
	for _, n := range nodes {
		width = max(width, len(n.Name))
	}
	for _, n := range nodes {
		mark, ok := stateMarks[wording.NodeState(n)]
		if !ok {
			mark = "…"
		}
		lines = append(lines, fmt.Sprintf("  %s %-*s  %-9s%s for %s%s", mark, width, n.Name, wording.NodeState(n), onHost(n.Host), wording.Elapsed(now.Sub(n.Since)), app.Dash(n.Message)))
	}
	for i := range lines {
		lines[i] = app.OneLine(a.InReaderZone(lines[i]))
	}
	return lines
}

func boolInt(b bool) int {
	if b {
		return 1
	}
	return 0
}
