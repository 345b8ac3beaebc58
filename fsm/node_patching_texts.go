package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
	"vcn/internal/hostlist"
)

// Kinds of events about updates. Operators are told of the last two.
const (
	EventPatchAnnounced = "reservation.patch.announced"
	EventPatchDrops     = "reservation.patch.drops"
	EventPatchStopped   = "reservation.patch.stopped"
	EventPatchOverdue   = "reservation.patch.overdue"
)

func stamp(at time.Time) string { return at.UTC().Format(time.RFC3339) }

func foldNodes(nodes []model.NodeDisk) string { return hostlist.Fold(model.NodeNames(nodes)) }

func nodeDiskSet(nodes []model.NodeDisk) event.NodeSet { return nodeSet(model.NodeNames(nodes)) }

// tellPatching writes the events for what a cluster's record has beyond an earlier one, and dates its new announcements.
func (t *tx) tellPatching(r *model.Reservation, was *model.Patching, why string) {
	now := &r.Patching
	announces := now.Restart.Announced() && now.Restart.Told.IsZero()
	switch {
	case announces:
		now.Restart.Told = t.now
		t.emit(r.ID, "", t.announcement(r, was, why))
	case was.Restart.Announced() && !now.Restart.Announced() && why != "":
		t.emit(r.ID, "", event.PatchCalledOff{Cluster: r.Name, Nodes: nodeDiskSet(was.Restart.Nodes), Reason: api.Stored(clip(why))})
	}
	var others model.PatchDrop
	for i := range now.Drops {
		d := &now.Drops[i]
		if !d.Told.IsZero() {
			continue
		}
		if d.Told = t.now; !announces || !restartsWith(d, &now.Restart) {
			others.Nodes, others.From = append(others.Nodes, d.Nodes...), d.From
		}
	}
	if len(others.Nodes) > 0 {
		t.emit(r.ID, "", event.PatchDrops{Cluster: r.Name, Nodes: nodeDiskSet(others.Nodes), From: others.From.UTC()})
	}
	for _, w := range now.Warnings {
		known := slices.ContainsFunc(was.Warnings, func(o api.PatchWarning) bool { return o.Cause == w.Cause })
		if !known && w.Cause != api.PatchHeld { // the cluster that holds up the others has its own event
			t.emit(r.ID, "", event.PatchWarning{Cluster: r.Name, Cause: w.Cause, Status: api.Stored(w.Message)})
		}
	}
}

// announcement returns the event that announces a restart.
func (t *tx) announcement(r *model.Reservation, was *model.Patching, why string) event.PatchAnnounced {
	restart := &r.Patching.Restart
	e := event.PatchAnnounced{
		Cluster: r.Name, Nodes: nodeDiskSet(restart.Nodes), At: restart.At.UTC(), Latest: restart.Latest.UTC(),
		NewSoftware: slices.Contains(restart.Nodes, r.Nodes[0].NodeDisk()) && t.outdated(r, &r.Nodes[0]),
		Drops:       slices.ContainsFunc(r.Patching.Drops, func(d model.PatchDrop) bool { return restartsWith(&d, restart) }),
	}
	if was.Restart.Announced() && !was.Restart.At.Equal(restart.At) {
		e.Replaces, e.Reason = was.Restart.At.UTC(), api.Stored(clip(why))
	}
	return e
}

// MessageWithDrops returns the message of an event for the cluster's owner. It names all that the event says will be dropped.
func MessageWithDrops(r *model.Reservation, e model.Event) api.Text {
	text := e.Text()
	for _, d := range r.Patching.Drops {
		drop := api.PatchDrop{Nodes: model.NodeNames(d.Nodes), Items: d.Items, More: d.More, Unknown: d.Unknown}
		ofRestart := e.Kind == EventPatchAnnounced && restartsWith(&d, &r.Patching.Restart)
		ofEvent := e.Kind == EventPatchDrops && d.Told.Equal(e.Time)
		if ofRestart || ofEvent {
			text = api.Textf("%s\n\n%s", text, strings.Join(drop.Lines(r.Name), "\n"))
		}
	}
	return text
}

// Notices returns the texts that the users of a cluster are shown now.
func Notices(r *model.Reservation) []model.NoticeWork {
	restart := &r.Patching.Restart
	if !restart.Announced() {
		return r.Notices
	}
	id := fmt.Sprintf("restart-%d", restart.Told.UnixNano())
	if restart.Reminded { // a new id is shown again
		id += "-soon"
	}
	text := fmt.Sprintf("%s restarts %s for updates at %s. Logins and all that runs there end. Batch jobs and the files in your home stay.",
		cmp.Or(r.Spec.Title, r.Name), foldNodes(restart.Nodes), stamp(restart.At))
	return append(slices.Clone(r.Notices), model.NoticeWork{ID: id, Text: clip(text), Zone: r.Zone})
}

// Patching returns what is told and under way for the updates of a cluster, or nil. It leaves out additions that are gone.
func (v *View) Patching(r *model.Reservation) *api.Patching {
	p := &r.Patching
	if p.IsZero() {
		return nil
	}
	out := &api.Patching{Warnings: p.Warnings}
	if restart := &p.Restart; restart.Announced() {
		out.Restart = &api.PatchRestart{Nodes: model.NodeNames(restart.Nodes), At: restart.At, Latest: restart.Latest, Begun: p.RestartBegun()}
	}
	for _, turn := range p.Turns {
		out.Renewing = append(out.Renewing, turn.Node)
	}
	for _, d := range p.Drops {
		shown, present := api.PatchDrop{Nodes: model.NodeNames(d.Nodes), From: d.From}, map[api.Addition]bool{}
		for _, name := range shown.Nodes {
			n, ok := nodeNamed(r, name)
			if !ok {
				continue
			}
			added := v.Additions(n)
			shown.Unknown, shown.More = shown.Unknown || !added.Known || added.Pending && d.Unknown, max(shown.More, added.More)
			for _, item := range added.Items {
				item.Version = ""
				present[item] = true
			}
		}
		shown.Items = slices.DeleteFunc(slices.Clone(d.Items), func(a api.Addition) bool { return !present[a] && !shown.Unknown })
		if shown.Unknown || len(shown.Items) > 0 {
			out.Drops = append(out.Drops, shown)
		}
	}
	return out
}
