package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"vcn/api"
	"vcn/fsm/model"
)

// A data volume whose host is forgotten gets a Loss, and so do the homes of a cluster. It keeps its row, with its name,
// its owner and its schedules, and costs nothing. Clusters wait for it. VolumeRefill ends the loss, and so does a
// restore in place. The leader decides what happens without a choice, and records its plans by LossNote.

// LostVolumes returns the data volumes and homes whose hosts were forgotten. Those of older log formats have no Loss.
func (v *View) LostVolumes() (out []model.DataVolume) {
	if v.count(tabForgotten) == 0 {
		return nil
	}
	for d := range scan(v.reader, tabDataVolumes, "id", "") {
		own, err := v.reservation(d.Of)
		if lost := d.Loss != nil || v.locationGone(d.Location()); lost && d.Present() && (err != nil || own.KeepsDisks()) {
			out = append(out, *d)
		}
	}
	return out
}

// WaitsFor returns the running cluster that needs a data volume.
func (r reader) WaitsFor(d *model.DataVolume) (*model.Reservation, bool) {
	users := r.holders(d)
	if i := slices.IndexFunc(users, (*model.Reservation).Running); i >= 0 {
		return users[i], true
	}
	return nil, false
}

// NothingToLose reports whether a lost volume can be made again without a choice: no cluster has written to it, or
// it has the homes of an access to files, which go with that anyway.
func (r reader) NothingToLose(d *model.DataVolume) bool {
	own, err := r.reservation(d.Of)
	return d.Unused && d.SavedAs == "" || err == nil && own.IsFileAccess()
}

// LossText says why a volume with a Loss is lost, what is left of it, and what happens next.
func (v *View) LossText(d *model.DataVolume) string { return v.lossText(d) }

func (r reader) lossText(d *model.DataVolume) string {
	l, name := d.Loss, r.DataName(d)
	text, waits := r.dataLost(d)+". ", ""
	if l.Waits != "" {
		waits = " That has to wait: " + l.Waits
	}
	if x, ok := (&View{reader: r}).TransferOf(d); ok && x.Active() && (x.Into == d.ID || x.Replaces == d.ID) {
		return text + "It is being restored"
	}
	restore := name
	switch {
	case r.NothingToLose(d) && l.Backup == "":
		return text + "vcn makes it again, empty." + waits
	case l.Restore:
		return text + "vcn restores " + l.BackupText() + "." + waits
	case l.Backup == "" && len(l.Failed) > 0:
		text += "No backup of it could be read. To try again: vcnctl volume restore " + name + ". "
	case l.Backup == "":
		text += "It has no backup. "
	case len(l.Failed) > 0:
		restore = fmt.Sprintf("%.8s %s", l.Backup, name)
		fallthrough
	default:
		text += "To restore " + l.BackupText() + ": vcnctl volume restore " + restore + ". "
	}
	text += "To start empty: vcnctl volume restore " + name + " --empty."
	if user, ok := r.WaitsFor(d); ok && !l.ChooseBy.IsZero() {
		then := "restores it"
		if l.Backup == "" {
			then = "makes it empty"
		}
		then = "vcn " + then + " at " + l.ChooseBy.UTC().Format(time.RFC3339)
		if !l.ChooseBy.Before(user.End) {
			then = user.Name + " waits until its slot ends"
		}
		text += fmt.Sprintf(" To give up: vcnctl release %s. Without a choice %s.", user.Name, then)
	}
	return text + waits
}

// DataLost says why the content of a data volume is lost. It is empty if it is not.
func (v *View) DataLost(d model.DataVolume) string { return v.dataLost(&d) }

func (r reader) dataLost(d *model.DataVolume) string {
	if d.Loss != nil {
		h, _ := get(r, tabForgotten, key(d.Loss.Host))
		return "it was on host " + cmp.Or(h.Name, d.Loss.Host) + ", which is gone for good"
	}
	if r.locationGone(d.Location()) {
		return "it was on host " + r.locationName(d.Location()) + ", which is gone for good"
	}
	if o, ok := r.diskReport(&d.Disk); ok && o.Missing() {
		return missingOn(r.locationName(d.Location()))
	}
	return ""
}

func missingOn(host string) string {
	return "host " + host + " does not find it in its storage any more"
}

// tellLosses records an event for each disk and data volume of a host that is forgotten.
func (t *tx) tellLosses(h *model.Host) {
	for _, owner := range t.ownersOn(h.ID) {
		if d, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(owner)); ok && d.Present() {
			t.tellDataLost(d)
		}
		r, err := t.reservation(owner)
		if err != nil {
			continue
		}
		for _, n := range r.DisksOn(h.ID) {
			next := "; it gets a new one"
			if r.Nodes[0].Location().On(h.ID) {
				next = "" // the cluster fails
			}
			t.tellDiskLost(r, n.Name, h.ID, "it was on host "+h.Name+", which is gone for good"+next)
		}
	}
}

// tellGone records the loss of a volume that its host does not find any more.
func (t *tx) tellGone(host, volume string) {
	if d, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(volume)); ok && d.Location().On(host) && (d.Made || !t.tookCensus()) {
		if r, err := t.reservation(d.Of); t.has(lossesNameBackups) {
			t.tellHolders(d, "lost", "it is lost: "+missingOn(t.hostName(host))+". "+t.whatIsLeft(d))
		} else if err == nil {
			t.tellDiskLost(r, "the homes", host, missingOn(t.hostName(host)))
		} else {
			t.tellDataLost(d)
		}
	}
	if v, ok := first[model.Volume](t.reader, tabVolumes, "id", key(volume)); ok && v.Location().On(host) {
		if r, err := t.reservation(v.Reservation); err == nil {
			t.tellDiskLost(r, v.Node, host, missingOn(t.hostName(host)))
		}
	}
}

// whatIsLeft names the backup of a volume that its living host has lost.
func (t *tx) whatIsLeft(d *model.DataVolume) string {
	if d.SavedAs == "" {
		return "It has no backup"
	}
	name := t.DataName(d)
	if d.Of != "" { // they can be restored in place only when their host is forgotten
		name += " NEW-NAME"
	}
	return "To restore " + (&model.Loss{Since: t.now, Saved: d.Saved}).BackupText() + ": vcnctl volume restore " + name
}

func (t *tx) tellDiskLost(r *model.Reservation, node, host, why string) {
	t.event(r.ID, host, "node.disk_lost", "the disk of %s of %s is lost, with all that was on it: %s", node, r.Name, why)
}

func (t *tx) tellDataLost(d *model.DataVolume) {
	t.tellOwners(d, "lost", "it is lost, with all that was on it: "+t.dataLost(d))
}

// tellOwners records one event for each receiver that a reservation of the volume names, because
// messages go to the receivers of reservations. Without any it records one for the project.
func (t *tx) tellOwners(d *model.DataVolume, kind, text string) {
	users := t.usersOf(d)
	if last, err := t.reservation(d.Last); err == nil {
		users = append(users, last)
	}
	var receivers []api.Notify
	var about []string
	for _, r := range users {
		if n := r.Spec.Notify; n != nil && !slices.Contains(receivers, *n) {
			receivers, about = append(receivers, *n), append(about, r.ID)
		}
	}
	if len(about) == 0 {
		about = []string{d.Reservation}
	}
	for _, id := range about {
		told := *d
		told.Reservation = id
		t.dataEvent(&told, kind, "%s", text)
	}
}
