package fsm

import (
	"fmt"
	"strings"
)

// Disk is what a storage host keeps, and serves to one generation of one node at a time. A node's own
// disk (Volume) and a project's data volume (DataVolume) both embed it.
type Disk struct {
	ID         string
	Host       string // storage host ID; see Location
	SizeBytes  int64
	Generation uint64 // the one that it is served to
	User       string // CHAP, of that generation
	Secret     string
	// Made is set by the first report that the disk is ready. From then on its content is its
	// owner's: a disk that is missing is lost, and is never made anew.
	Made bool
	// Moves counts how often it has changed its store.
	Moves int `json:",omitempty"`
}

// DiskLabel is what a store keeps beside a disk. It identifies the disk to a state that was restored from an older copy.
type DiskLabel struct {
	Project, Name string `json:",omitempty"` // of a data volume, or of the homes
	Moves         int    `json:",omitempty"` // of two disks with one ID, the one with more is the newer
}

// IsDataID reports whether an ID is that of a data volume or of homes, and not that of a node's own disk.
func IsDataID(id string) bool { return strings.HasPrefix(id, "dv-") || strings.HasPrefix(id, "h-") }

// Volume is the disk of one node. Its generation is that of the node.
type Volume struct {
	Reservation string
	Node        string
	Recipe      string
	Disk
	// ImageDigest is the image from which it was cloned. It is set with Made. The kernel of this image
	// boots the node, also if another image is built from the same recipe later.
	ImageDigest string
}

// diskRow is a *Volume or a *DataVolume.
type diskRow interface {
	disk() *Disk
	// handedTo returns the disk as it is served once its node has this generation and these credentials.
	handedTo(generation uint64, user, secret string) Disk
}

func (d *Disk) disk() *Disk { return d }

func (v *Volume) handedTo(generation uint64, user, secret string) Disk {
	return v.servedTo(generation, user, secret)
}

// handedTo counts the data volume's own generations, because it goes from cluster to cluster.
func (v *DataVolume) handedTo(_ uint64, user, secret string) Disk {
	return v.servedTo(v.Generation+1, user, dataSecret(secret, v.ID, v.Generation+1))
}

// servedTo returns the disk under another generation. Its host cuts off whoever had it before.
func (d Disk) servedTo(generation uint64, user, secret string) Disk {
	d.Generation, d.User, d.Secret = generation, user, secret
	return d
}

// fit gives a new disk the location, size and generation of its node.
func (d *Disk) fit(n *Node) {
	d.locate(n.Location())
	d.SizeBytes, d.Generation = n.DiskBytes, n.Generation
}

// validCHAP reports whether initiators and targets take these credentials.
func validCHAP(user, secret string) bool {
	return user != "" && len(secret) >= 12 && len(secret) <= 64
}

// DiskReport returns what was last reported of a disk.
func (v *View) DiskReport(d *Disk) (Object, bool) {
	return v.Object(d.Location().Server(), KindVolume, d.ID)
}

func (r reader) diskReport(d *Disk) (*objectRow, bool) {
	return r.object(d.Location().Server(), KindVolume, d.ID)
}

// unserved says why a disk is not served to a generation, as the end of a sentence that names the disk.
// It is empty if the disk is served. It leaves out the messages of hosts, which change often.
func (r reader) unserved(d *Disk, generation uint64) string {
	var why string
	switch o, ok := r.diskReport(d); {
	case !ok:
		why = "has not been reported yet"
	case o.Generation != generation || d.Generation != generation:
		why = fmt.Sprintf("is not served to generation %d yet", generation)
	case o.State != ObjReady:
		why = "is " + o.State
	default:
		return ""
	}
	return " on " + r.locationName(d.Location()) + " " + why
}

// disk returns the disk of either kind that has this id.
func (r reader) disk(id string) Disk {
	if d, ok := first[DataVolume](r, tabDataVolumes, "id", key(id)); ok {
		return d.Disk
	}
	vol, _ := get[Volume](r, tabVolumes, key(id))
	return vol.Disk
}

// editDisk changes the disk of a node or of a data volume.
func (t *tx) editDisk(id string, edit func(*Disk)) {
	if row, ok := get[Volume](t.reader, tabVolumes, key(id)); ok {
		edit(&row.Disk)
		t.put(tabVolumes, &row)
	} else if row, ok := get[DataVolume](t.reader, tabDataVolumes, key(id)); ok {
		edit(&row.Disk)
		row.Modified = t.index
		t.put(tabDataVolumes, &row)
	}
}

// touchDisk touches the hosts that keep a disk.
func (t *tx) touchDisk(l Location) {
	for host := range l.Hosts() {
		t.touch(host)
	}
}

// holdsDisk is true until each host of a disk has reported, after the index, that it has removed the disk.
func (t *tx) holdsDisk(l Location, id string, index uint64) bool {
	for host := range l.Hosts() {
		if t.holds(host, KindVolume, id, index) {
			return true
		}
	}
	return false
}

// serve returns what this host is told of a disk that it keeps. n is the node that may use the disk, or
// nil. A node on this host opens the disk directly, and needs no access.
func (w *work) serve(row diskRow, n *Node) VolumeWork {
	d := row.disk()
	out := VolumeWork{ID: d.ID, SizeBytes: d.SizeBytes, Generation: d.Generation, Made: d.Made, Label: DiskLabel{Moves: d.Moves}}
	if n == nil {
		return out
	}
	admit := func(host string, as Disk, next bool) {
		if h, err := w.member(host); err == nil && host != w.self {
			addr := h.Underlay
			if h.StoreAddr != "" && w.shared(d.Location()) {
				addr = h.StoreAddr
			}
			out.Access = append(out.Access, AccessWork{Host: host, Addr: addr, User: as.User, Secret: as.Secret, Next: next})
		}
	}
	admit(n.Host, *d, false)
	if m := n.Migration; n.Destination() != "" {
		out.Migration = m.Index
		admit(m.To, row.handedTo(m.Generation, m.User, m.Secret), true)
	}
	return out
}

// open returns how this host reaches a disk of a node that runs here, or migrates here.
func (w *work) open(row diskRow, n *Node) DiskWork {
	d := *row.disk()
	if m := n.Migration; n.Destination() == w.self {
		d = row.handedTo(m.Generation, m.User, m.Secret)
	}
	out := DiskWork{Volume: d.ID, Moves: d.Moves}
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
