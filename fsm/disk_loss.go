package fsm

import (
	"slices"

	"vcn/api"
	"vcn/fsm/model"
)

// DataLost says why the content of a data volume is lost. It is empty if it is not.
func (v *View) DataLost(d model.DataVolume) string { return v.dataLost(&d) }

func (r reader) dataLost(d *model.DataVolume) string {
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
		if r, err := t.reservation(d.Of); err == nil {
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
