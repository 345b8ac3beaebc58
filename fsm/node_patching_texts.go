package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"vcn/api"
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

func restartName(restart *model.PatchRestart) string {
	return "the restart of " + foldNodes(restart.Nodes) + " for updates"
}

// tellPatching writes the events for what a cluster's record has beyond an earlier one, and dates its new announcements.
func (t *tx) tellPatching(r *model.Reservation, was *model.Patching, why string) {
	now := &r.Patching
	announces := now.Restart.Announced() && now.Restart.Told.IsZero()
	switch {
	case announces:
		now.Restart.Told = t.now
		t.event(r.ID, "", EventPatchAnnounced, "%s", t.announcement(r, was, why))
	case was.Restart.Announced() && !now.Restart.Announced() && why != "":
		t.event(r.ID, "", "reservation.patch.called_off", "%s: %s is called off: %s", r.Name, restartName(&was.Restart), clip(why))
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
		t.event(r.ID, "", EventPatchDrops, "%s: for updates, vcn gives %s new disks, not before %s. %s",
			r.Name, foldNodes(others.Nodes), stamp(others.From), dropsHint(r))
	}
	for _, w := range now.Warnings {
		known := slices.ContainsFunc(was.Warnings, func(o api.PatchWarning) bool { return o.Cause == w.Cause })
		if kind := warningEvent(w.Cause); !known && kind != "" {
			t.event(r.ID, "", kind, "%s: %s", r.Name, w.Message)
		}
	}
}

// warningEvent returns the kind of a warning's event. What holds up a cluster from outside has one where it has happened.
func warningEvent(cause api.PatchCause) string {
	switch cause {
	case api.PatchHeld:
		return ""
	case api.PatchNotBack:
		return EventPatchStopped
	case api.PatchOverdue:
		return EventPatchOverdue
	}
	return "reservation.patch.warning"
}

// announcement tells an owner of a restart, and of all that it drops.
func (t *tx) announcement(r *model.Reservation, was *model.Patching, why string) string {
	restart := &r.Patching.Restart
	text := fmt.Sprintf("%s: at %s vcn restarts %s with a new disk, for updates.", r.Name, stamp(restart.At), foldNodes(restart.Nodes))
	if was.Restart.Announced() && !was.Restart.At.Equal(restart.At) {
		text += fmt.Sprintf(" That replaces the restart at %s: %s.", stamp(was.Restart.At), clip(why))
	}
	text += " Logins and all that runs there end. Batch jobs and the homes stay."
	if slices.Contains(restart.Nodes, r.Nodes[0].NodeDisk()) && t.outdated(r, &r.Nodes[0]) {
		text += " The frontend also gets the rolls and packages that it still lacks."
	}
	text += fmt.Sprintf(" To choose another time, up to %s, use the cluster's page, or run: vcnctl patch %s --at TIME", stamp(restart.Latest), r.Name)
	if slices.ContainsFunc(r.Patching.Drops, func(d model.PatchDrop) bool { return restartsWith(&d, restart) }) {
		text += "\n\n" + dropsHint(r)
	}
	return text
}

// dropsHint stands for the list in an event, which also viewers read.
func dropsHint(r *model.Reservation) string {
	return "New disks drop what people have added. The cluster's page names it, and so does: vcnctl patch " + r.Name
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
