package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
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
		if v.IsLost(d) && d.Present() && (err != nil || own.KeepsDisks()) {
			out = append(out, *d)
		}
	}
	return out
}

// IsLost reports whether the files of a data volume were lost with a host.
func (v *View) IsLost(d *model.DataVolume) bool { return d.Loss != nil || v.locationGone(d.Location()) }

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
func (v *View) LossText(d *model.DataVolume) api.Text { return v.lossText(d) }

// lossText is part of a cluster's stored condition, so its plain message must not change.
func (r reader) lossText(d *model.DataVolume) api.Text {
	e, name := r.lossEvent(d), r.DataName(d)
	lost, waits := api.Stored(r.dataLost(d)), api.Stored("")
	if e.Waits != "" {
		waits = " That has to wait: " + e.Waits
	}
	restore := name
	var backup api.Text
	switch {
	case e.Step == event.LossRestoring:
		return api.Textf("%s. It is being restored", lost)
	case e.Step == event.LossRecreate:
		return api.Textf("%s. vcn makes it again, empty.%s", lost, waits)
	case e.Step == event.LossRestore:
		return api.Textf("%s. vcn restores %s.%s", lost, api.Stored(d.Loss.BackupText()), waits)
	case e.Backup.ID == "" && e.Unreadable:
		backup = api.Textf("No backup of it could be read. To try again: %s", api.Verbatim("vcnctl volume restore %s", name))
	case e.Backup.ID == "":
		backup = api.Words("It has no backup")
	case e.Unreadable:
		restore = fmt.Sprintf("%.8s %s", e.Backup.ID, name)
		fallthrough
	default:
		backup = api.Textf("To restore %s: %s", api.Stored(d.Loss.BackupText()), api.Verbatim("vcnctl volume restore %s", restore))
	}
	text := api.Textf("%s. %s. To start empty: %s.", lost, backup, api.Verbatim("vcnctl volume restore %s --empty", name))
	if cluster := e.Deadline.Cluster; cluster != "" {
		step := "restores it"
		if e.Backup.ID == "" {
			step = "makes it empty"
		}
		then := api.Textf("vcn %s at %s", step, e.Deadline.At)
		if e.Deadline.At.IsZero() {
			then = api.Words(cluster + " waits until its slot ends")
		}
		text = api.Textf("%s To give up: %s. Without a choice %s.", text, api.Verbatim("vcnctl release %s", cluster), then)
	}
	return api.Textf("%s%s", text, waits)
}

// lossEvent returns the facts about a volume with a Loss: where it was, what is left of it, and what happens next.
func (r reader) lossEvent(d *model.DataVolume) event.VolumeLostWithHost {
	l := d.Loss
	h, _ := get(r, tabForgotten, key(l.Host))
	e := event.VolumeLostWithHost{Disk: r.eventDisk(d), Host: cmp.Or(h.Name, l.Host), Step: event.LossChoose,
		Backup: lastBackup(l), Unreadable: len(l.Failed) > 0, Waits: api.Stored(l.Waits)}
	switch x, ok := (&View{reader: r}).TransferOf(d); {
	case ok && x.Active() && (x.Into == d.ID || x.Replaces == d.ID):
		e.Step, e.Waits = event.LossRestoring, ""
	case r.NothingToLose(d) && l.Backup == "":
		e.Step = event.LossRecreate
	case l.Restore:
		e.Step = event.LossRestore
	}
	if user, ok := r.WaitsFor(d); ok && !l.ChooseBy.IsZero() {
		e.Deadline.Cluster = user.Name
		if l.ChooseBy.Before(user.End) {
			e.Deadline.At = l.ChooseBy.UTC()
		}
	}
	return e
}

// lastBackup returns the backup that a loss has left, for an event.
func lastBackup(l *model.Loss) event.LastBackup {
	if l.Saved.IsZero() {
		return event.LastBackup{ID: l.Backup}
	}
	return event.LastBackup{ID: l.Backup, Time: l.Saved.UTC(), Age: l.Since.Sub(l.Saved)}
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
		return "host " + r.locationName(d.Location()) + " does not find it in its storage any more"
	}
	return ""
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
			clusterFails := r.Nodes[0].Location().On(h.ID)
			t.emit(r.ID, h.ID, event.ClusterDiskLost{Disk: event.Disk{Cluster: r.Name, Node: n.Name}, Host: h.Name, Replaced: !clusterFails})
		}
	}
}

// tellGone records the loss of a volume that its host does not find any more.
func (t *tx) tellGone(host, volume string) {
	if d, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(volume)); ok && d.Location().On(host) && (d.Made || !t.tookCensus()) {
		if r, err := t.reservation(d.Of); t.has(lossesNameBackups) {
			backup := lastBackup(&model.Loss{Since: t.now, Backup: d.SavedAs, Saved: d.Saved})
			t.tellHolders(d, event.VolumeMissingOnHost{Disk: t.eventDisk(d), Host: t.hostName(host), Backup: backup})
		} else if err == nil {
			t.emit(r.ID, host, event.ClusterDiskLost{Disk: t.eventDisk(d), Host: t.hostName(host), Missing: true})
		} else {
			t.tellDataLost(d)
		}
	}
	if v, ok := first[model.Volume](t.reader, tabVolumes, "id", key(volume)); ok && v.Location().On(host) {
		if r, err := t.reservation(v.Reservation); err == nil {
			t.emit(r.ID, host, event.ClusterDiskLost{Disk: event.Disk{Cluster: r.Name, Node: v.Node}, Host: t.hostName(host), Missing: true})
		}
	}
}

func (t *tx) tellDataLost(d *model.DataVolume) {
	t.tellOwners(d, event.VolumeContentLost{Volume: d.Name, Cause: api.Stored(t.dataLost(d))})
}

// tellOwners records one event for each receiver that a reservation of the volume names, because
// messages go to the receivers of reservations. Without any it records one for the project.
func (t *tx) tellOwners(d *model.DataVolume, e event.Event) {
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
		t.dataEvent(&told, e)
	}
}
