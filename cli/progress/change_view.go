package progress

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/wording"
	"vcn/cli/app"
)

// changeWatch follows one change of a running cluster. The hosts record phases of
// provisioning only, so it derives the change's phases from the states of the workers.
type changeWatch struct {
	began  time.Time
	phases []api.Phase
}

// changePhases are the phases of a change, in the order in which they are shown.
var changePhases = []struct {
	name string
	on   func(p *api.PendingChange, joining []api.Node) bool
}{
	{"volumes", func(_ *api.PendingChange, joining []api.Node) bool { return anyIn(joining, "waiting", "volume") }},
	{"boot", func(_ *api.PendingChange, joining []api.Node) bool { return anyIn(joining, "starting", "booting") }},
	{"drain", func(p *api.PendingChange, _ []api.Node) bool { return len(p.Leaving) > 0 }},
}

func anyIn(nodes []api.Node, states ...string) bool {
	return slices.ContainsFunc(nodes, func(n api.Node) bool { return slices.Contains(states, n.State) })
}

// shown returns the reservation with the phases of its change in place of those of its
// provisioning.
func (w *changeWatch) shown(r api.Reservation, now time.Time) api.Reservation {
	if r.ID == "" { // not seen yet
		return r
	}
	pending := r.Change
	if pending == nil {
		pending = &api.PendingChange{}
	}
	joining := slices.DeleteFunc(slices.Clone(r.Nodes), func(n api.Node) bool { return !slices.Contains(pending.Joining, n.Name) })
	for _, k := range changePhases {
		i := slices.IndexFunc(w.phases, func(p api.Phase) bool { return p.Name == k.name })
		switch on := k.on(pending, joining); {
		case on && i < 0:
			w.phases = append(w.phases, api.Phase{Name: k.name, Start: now})
		case on:
			w.phases[i].End = nil // another worker is where the first ones were
		case i >= 0 && w.phases[i].End == nil:
			w.phases[i].End = &now
		}
	}
	r.Phases, r.ReadyAt, r.Early = slices.Clone(w.phases), nil, nil
	return r
}

// summary says how long the change took, and how long each phase took.
func (w *changeWatch) summary(name string, now time.Time) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s: changed in %s\n", app.Printable(name), wording.Elapsed(now.Sub(w.began)))
	b.WriteString(phaseLines(w.phases))
	return b.String()
}

// behindView says which nodes are awaited, once that takes a while, and then every few seconds.
type behindView struct {
	a     *app.App
	began time.Time
	said  time.Time
}

func (v *behindView) every() time.Duration                    { return v.a.PatienceAfter }
func (v *behindView) update(r api.Reservation, now time.Time) { v.tick(r, now) }
func (v *behindView) close(api.Reservation, time.Time)        {}

func (v *behindView) tick(r api.Reservation, now time.Time) {
	awaited := NodesIn(r, api.ConfigUpdating)
	if len(awaited) == 0 || now.Sub(v.began) < v.a.PatienceAfter || now.Sub(v.said) < 5*v.a.PatienceAfter {
		return
	}
	v.said = now
	v.a.Note("waiting for %d of %d nodes (%s): %s", len(awaited), len(r.Nodes), wording.Elapsed(now.Sub(v.began)),
		ByReason(awaited, func(n api.Node) string { return n.ConfigMessage })[0])
}
