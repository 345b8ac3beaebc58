package fsm

import (
	"fmt"

	"vcn/fsm/model"
)

// diskRow is a *Volume or a *DataVolume.
type diskRow interface {
	Served() *model.Disk
	// HandedTo returns the disk as it is served once its node has this generation and these credentials.
	HandedTo(generation uint64, user, secret string) model.Disk
}

// validCHAP reports whether initiators and targets take these credentials.
func validCHAP(user, secret string) bool {
	return user != "" && len(secret) >= 12 && len(secret) <= 64
}

// DiskReport returns what was last reported of a disk.
func (v *View) DiskReport(d *model.Disk) (model.Object, bool) {
	return v.Object(d.Location().Server(), model.KindVolume, d.ID)
}

func (r reader) diskReport(d *model.Disk) (*objectRow, bool) {
	return r.object(d.Location().Server(), model.KindVolume, d.ID)
}

// unserved says why a disk is not served to a generation, as the end of a sentence that names the disk.
// It is empty if the disk is served. It leaves out the messages of hosts, which change often.
func (r reader) unserved(d *model.Disk, generation uint64) string {
	var why string
	switch o, ok := r.diskReport(d); {
	case d.Awaits != "":
		why = "waits for host " + r.hostName(d.Awaits) + ", which may have a newer copy"
	case !ok:
		why = "has not been reported yet"
	case o.Generation != generation || d.Generation != generation:
		why = fmt.Sprintf("is not served to generation %d yet", generation)
	case o.State != model.ObjReady:
		why = "is " + o.State
	default:
		return ""
	}
	return " on " + r.locationName(d.Location()) + " " + why
}

// disk returns the disk of either kind that has this id.
func (r reader) disk(id string) model.Disk {
	if d, ok := first[model.DataVolume](r, tabDataVolumes, "id", key(id)); ok {
		return d.Disk
	}
	vol, _ := get[model.Volume](r, tabVolumes, key(id))
	return vol.Disk
}

// editDisk changes the disk of a node or of a data volume.
func (t *tx) editDisk(id string, edit func(*model.Disk)) {
	if row, ok := get[model.Volume](t.reader, tabVolumes, key(id)); ok {
		edit(&row.Disk)
		t.put(tabVolumes, &row)
	} else if row, ok := get[model.DataVolume](t.reader, tabDataVolumes, key(id)); ok {
		edit(&row.Disk)
		row.Modified = t.index
		t.put(tabDataVolumes, &row)
	}
}

// touchDisk touches the hosts that keep a disk.
func (t *tx) touchDisk(l model.Location) {
	for host := range l.Hosts() {
		t.touch(host)
	}
}

// holdsDisk is true until each host of a disk has reported, after the index, that it has removed the disk.
func (t *tx) holdsDisk(l model.Location, id string, index uint64) bool {
	for host := range l.Hosts() {
		if t.holds(host, model.KindVolume, id, index) {
			return true
		}
	}
	return false
}

// serve returns what this host is told of a disk that it keeps. n is the node that may use the disk, or
// nil. A node on this host opens the disk directly, and needs no access.
func (w *work) serve(row diskRow, n *model.Node) model.VolumeWork {
	d := row.Served()
	out := model.VolumeWork{ID: d.ID, SizeBytes: d.SizeBytes, Generation: d.Generation, Made: d.Made, Label: model.DiskLabel{Moves: d.Moves}}
	if n == nil {
		return out
	}
	admit := func(host string, as model.Disk, next bool) {
		if h, err := w.member(host); err == nil && host != w.self {
			addr := h.Underlay
			if h.StoreAddr != "" && w.shared(d.Location()) {
				addr = h.StoreAddr
			}
			out.Access = append(out.Access, model.AccessWork{Host: host, Addr: addr, User: as.User, Secret: as.Secret, Next: next})
		}
	}
	admit(n.Host, *d, false)
	if m := n.Migration; n.Destination() != "" {
		out.Migration = m.Index
		admit(m.To, row.HandedTo(m.Generation, m.User, m.Secret), true)
	}
	return out
}

// open returns how this host reaches a disk of a node that runs here, or migrates here.
func (w *work) open(row diskRow, n *model.Node) model.DiskWork {
	d := *row.Served()
	if m := n.Migration; n.Destination() == w.self {
		d = row.HandedTo(m.Generation, m.User, m.Secret)
	}
	out := model.DiskWork{Volume: d.ID, Moves: d.Moves}
	if server := d.Location().Server(); server != w.self {
		out.User, out.Secret = d.User, d.Secret
		if h, err := w.host(server); err == nil {
			if out.Portal, out.Storage = h.Storage, h.ID; h.Shared {
				out.Shared = d.Generation
			}
		}
	}
	return out
}
