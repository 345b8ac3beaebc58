package fsm

import (
	"maps"
	"slices"
	"strings"

	"vcn/api"
)

// Assignment is everything one host has to hold, computed from a snapshot. It
// is the whole desired state: what is not in it has to go.
type Assignment struct {
	Index uint64 // Raft index it was computed at
	// Version is the Raft index at which this host's assignment last may have
	// changed. While it stands, everything below but Index is the same, on
	// every peer; FSM.WatchHost waits for it to rise.
	Version uint64
	// Era and Allowed are of the last GroupFounded and RemovalsAllow. What a host had when it first
	// heard of an era it keeps until a removal is allowed that is newer than that.
	Era     uint64 `json:",omitempty"`
	Allowed uint64 `json:",omitempty"`
	// Discards says that Allowed alone frees no volume that is kept: Discard has to name it.
	Discards bool     `json:",omitempty"`
	Discard  []string `json:",omitempty"`
	// Census says that the host only reports what it has; see census.go.
	Census bool `json:",omitempty"`
	// Places are objects of KindPlace. The host adds them itself, from its last assignment of the era before.
	Places []Object `json:",omitempty"`
	// Moved names nodes that run on other hosts now. They are not kept.
	Moved    []string `json:",omitempty"`
	Host     string
	Networks []NetworkWork
	Volumes  []VolumeWork
	Nodes    []NodeWork
	Images   []ImageWork
	Clusters map[string]ClusterWork // by reservation, for the nodes above
	Rolls    []RollWork             `json:",omitempty"` // the added ones that the clusters and builds name
	// Retired are recipes whose images are to be removed wherever they are.
	Retired   []string       `json:",omitempty"`
	Farewells []FarewellWork `json:",omitempty"`
	Transfers []TransferWork `json:",omitempty"`
	Clients   []ClientWork   `json:",omitempty"` // of a shared store
}

// NetworkWork is one private network to hold.
type NetworkWork struct {
	Reservation string
	VLAN        int
	Peers       []string // underlay addresses of the other hosts that carry it
	// SamePeers stands for Peers only in the result of Assignment.Since.
	SamePeers bool `json:",omitempty"`
}

// VolumeWork is one volume to hold on this storage host.
type VolumeWork struct {
	ID          string
	Reservation string
	Node        string
	SizeBytes   int64
	Recipe      string
	ImageDigest string // empty while the image is not built
	// Empty says that it is not cloned: its node installs the image.
	Empty bool `json:",omitempty"`
	// MayOverlay says that it may be an overlay on its image, because no host goes back to a vcnd that cannot open one.
	MayOverlay bool `json:",omitempty"`
	// Blank says that this is a data volume of a project, or the disk of the homes. It has no recipe and no image, and no
	// reservation and node while no cluster uses it.
	Blank bool `json:",omitempty"`
	// Copy is the data volume of this host whose content a blank one gets when it is made.
	Copy       string `json:",omitempty"`
	Generation uint64
	// Made is Disk.Made: what is not there any more must not be cloned again.
	Made bool
	// Access is who may log in; empty if the node runs on this same host and
	// opens the volume directly.
	Access []AccessWork
	// Migration is the index of its node's migration. Access has the new host then, unless it is this one.
	Migration uint64 `json:",omitempty"`
	// Label is zero for the copy that a transfer makes, and for a node's disk that has never moved.
	Label DiskLabel `json:",omitzero"`
}

// AccessWork is hostops.Access as data.
type AccessWork struct {
	Host   string // host ID, from which its initiator's name is made
	Addr   string
	User   string
	Secret string
	Next   bool `json:",omitempty"`
}

// NodeWork is one node to run on this host.
type NodeWork struct {
	Reservation string
	Node        string
	Generation  uint64
	CPUs        int
	MemoryBytes int64
	VLAN        int
	PrivateMAC  string
	PublicMAC   string // frontend only
	ImageDigest string // whose kernel and initrd boot it
	Appliance   string
	Frontend    bool
	// Imported says that its disk boots by its own loader, and that no command is run in it.
	Imported bool `json:",omitempty"`
	DiskWork      // its own disk
	// LocalDisk says that it starts elsewhere with a new disk if this host is lost.
	LocalDisk bool `json:",omitempty"`
	// Devices are counts. The host chooses which devices these are.
	Devices api.Devices    `json:",omitempty"`
	Limits  api.NodeLimits `json:",omitzero"`
	// Rolls and Packages are those of its disk, if they are not those of its cluster.
	Rolls    []string `json:",omitempty"`
	Packages []string `json:",omitempty"`
	// Data lists the data volumes that the node has besides its own disk, in the order of the disks.
	Data []DiskWork `json:",omitempty"`
	// Serves lists the digests of the images that workers install from this frontend.
	Serves []string `json:",omitempty"`
	// Run is true once the volume is ready under this generation. Wait says
	// what is missing while it is false.
	Run  bool
	Wait string
	// Stop: it is to be powered off cleanly and then not to run; its volume stays.
	Stop bool
	// Off says that the node shall be off, and keeps its disk and files. Restarts is
	// Power.Restarts. Cut says that the power is cut without asking the guest.
	Off      bool   `json:",omitempty"`
	Restarts uint64 `json:",omitempty"`
	Cut      bool   `json:",omitempty"`
	// Migration is set on both hosts of a node that migrates.
	Migration *Migration `json:",omitempty"`
}

// DiskWork says how a node's host reaches one disk of the node.
type DiskWork struct {
	Volume  string // volume ID; that of a data volume is also the serial number of the disk
	Portal  string // address:port of the storage host; empty if the volume is local
	Storage string `json:",omitempty"` // host ID of the storage host, beside Portal
	User    string // CHAP
	Secret  string
	// Shared is the generation of a disk in the shared store, which the host reaches by its own configuration.
	Shared uint64 `json:",omitempty"`
	Moves  int    `json:",omitempty"` // see Disk
	// ReadOnly says that the hypervisor refuses the node's writes.
	ReadOnly bool `json:",omitempty"`
}

// Local reports whether the disk is on the node's host, which opens it directly.
func (d DiskWork) Local() bool { return d.Portal == "" }

// Disks returns all disks of the node, its own first.
func (n NodeWork) Disks() []DiskWork { return append([]DiskWork{n.DiskWork}, n.Data...) }

// MountWork says where the nodes of a cluster find a data volume. The frontend mounts it, and
// shares it with the workers.
type MountWork struct {
	Volume string // volume ID
	Name   string // of the volume in its project
	Path   string
	// FrontendOnly says that the workers do not mount it, because it comes or goes.
	FrontendOnly bool  `json:",omitempty"`
	SizeBytes    int64 `json:",omitzero"` // DataVolume.ServedBytes
	ReadOnly     bool  `json:",omitempty"`
}

// ImageWork is one image to build, or to have.
type ImageWork struct {
	Recipe    string
	Appliance string
	OS        string   `json:",omitempty"` // empty: Debian 12
	Rolls     []string // name@version
	Packages  []string `json:",omitempty"` // beside those of the rolls
	Edition   string   `json:",omitempty"`
	Digest    string
	Build     bool     // build it here
	Project   string   `json:",omitempty"` // with Build: in whose turn
	BootOnly  bool     // kernel and initrd suffice
	Sources   []string // host IDs that have the whole image
}

// NoticeWork is a text to be shown to the cluster's users, once.
type NoticeWork struct {
	ID   string
	Text string
}

// AssignmentFor computes the whole desired state of one host. Its lists are
// sorted. An unknown host has an empty one.
//
// It depends on: the host's placed reservations and their volumes, the
// addresses and names of the hosts they share, the images they use with the
// hosts that have them, the state (not the message) of their volumes, the data
// volumes of the host and of these reservations, and the added rolls that they
// name, which stay as long as they are named. Every
// command that changes one of these touches the hosts concerned; a property
// test compares, after every apply, all assignments with their versions.
func (v *View) AssignmentFor(host string) Assignment {
	a := Assignment{Index: v.st.Index, Version: v.AssignmentVersion(host), Era: v.st.Era, Allowed: v.st.Allowed, Census: v.st.Census, Host: host, Clusters: map[string]ClusterWork{}}
	if v.forgotten(host) {
		return a
	}
	w := &work{View: v, a: &a, self: host, images: map[string]*ImageWork{}}
	for _, r := range w.placed() {
		parks := r.Kept || r.Outcome == api.StateParked
		if r.State == api.StateEnding && r.NodesGone && !parks || r.State == api.StateEnding && !r.Bound {
			continue
		}
		w.volumes(r)
		w.homeDisk(r)
		if r.Kept || r.State == api.StateEnding && r.NodesGone {
			continue
		}
		w.network(r)
		if r.Spec.Image == "" {
			w.farewells(r)
		}
		if r.State != api.StateEnding || !r.StopAt.IsZero() || parks || stopsCleanly(r) {
			w.nodes(r)
		}
	}
	w.dataVolumes()
	w.transfers()
	w.clients()
	w.builds()
	w.rolls()
	w.moved()
	w.discards()
	for _, recipe := range slices.Sorted(maps.Keys(w.images)) {
		a.Images = append(a.Images, *w.images[recipe])
	}
	return a
}

// AssignmentVersion returns the version of a host's assignment.
func (v *View) AssignmentVersion(host string) uint64 {
	if row, ok := first[touchedRow](v.reader, tabTouched, "id", key(host)); ok {
		return row.Index
	}
	return 0
}

// work is one assignment being computed.
type work struct {
	*View
	a      *Assignment
	self   string
	images map[string]*ImageWork
}

// moved finds the nodes that this host keeps although they run elsewhere.
func (w *work) moved() {
	if w.st.Era == 0 {
		return
	}
	for o := range scan[objectRow](w.reader, tabObjects, "id", key(w.self, KindNode)) {
		r, err := w.reservation(o.Reservation)
		if err != nil || o.State != ObjKept || !r.Running() {
			continue
		}
		if n, ok := nodeNamed(r, o.Node); ok && n.Host != w.self {
			w.a.Moved = append(w.a.Moved, o.ID)
		}
	}
}

// placed returns the reservations that have a part on this host now, by id.
func (w *work) placed() []*Reservation {
	var out []*Reservation
	for b := range scan[Booking](w.reader, tabBookings, "host", key(w.self)) {
		if r, err := w.reservation(b.Owner); err == nil && r.Placed() {
			out = append(out, r)
		}
	}
	slices.SortFunc(out, func(a, b *Reservation) int { return strings.Compare(a.ID, b.ID) })
	return slices.Compact(out) // it may hold several spans of time
}

// network is held where a node of the cluster is; its peers are the others.
func (w *work) network(r *Reservation) {
	carries, others := false, map[string]bool{}
	for _, n := range r.Nodes {
		for _, host := range [...]string{n.Host, n.Destination()} {
			if host == w.self {
				carries = true
			} else if host == "" {
				continue
			} else if h, err := w.member(host); err == nil && h.Underlay != "" {
				others[h.Underlay] = true
			}
		}
	}
	if carries {
		w.a.Networks = append(w.a.Networks, NetworkWork{
			Reservation: r.ID, VLAN: r.VLAN, Peers: slices.Sorted(maps.Keys(others)),
		})
	}
}

func (w *work) volumes(r *Reservation) {
	for vol := range scan[Volume](w.reader, tabVolumes, "reservation", key(r.ID)) {
		if !vol.Location().On(w.self) {
			continue
		}
		n, ok := nodeNamed(r, vol.Node)
		user := n
		if r.Kept || r.NodesGone {
			user = nil
		}
		work := w.serve(vol, user)
		work.Reservation, work.Node, work.Recipe, work.Empty = r.ID, vol.Node, vol.Recipe, ok && n.Netboot
		work.ImageDigest, _ = w.imageFor(vol.ID)
		work.MayOverlay = !work.Made && w.Format() >= formatThirdRelease
		w.a.Volumes = append(w.a.Volumes, work)
		if r.State != api.StateEnding && !r.Kept && !work.Empty {
			w.need(vol.Recipe, false)
		}
	}
}

// dataVolumes adds the data volumes of this host.
func (w *work) dataVolumes() {
	for v := range scan[DataVolume](w.reader, tabDataVolumes, "host", key(w.self)) {
		if v.GoneIndex == 0 && v.Of == "" && !v.Filling {
			w.serveData(v)
		}
	}
}

func (w *work) serveData(v *DataVolume) {
	var work VolumeWork
	if r, err := w.reservation(v.Reservation); err == nil {
		work = w.serve(v, &r.Nodes[0])
		work.Reservation, work.Node = r.ID, r.Nodes[0].Name
	} else {
		work = w.serve(v, nil)
	}
	if work.Blank, work.Copy = true, v.From; w.KeepsDeleted() {
		work.Label.Project, work.Label.Name = v.Project, w.dataName(v)
	}
	w.a.Volumes = append(w.a.Volumes, work)
}

// data gives the frontend its data volumes. It does not run before it can have all of them.
func (w *work) data(r *Reservation, node *NodeWork) {
	for _, m := range w.mounted(r) {
		if v := m.data; v != nil && v.Reservation == r.ID && r.plugged(m.VolumeMount) {
			disk := w.open(v, &r.Nodes[0])
			disk.ReadOnly = m.ReadOnly
			node.Data = append(node.Data, disk)
		}
	}
	if why := w.dataWait(r); why != "" && node.Run {
		node.Run, node.Wait = false, why
	}
}

func nodeNamed(r *Reservation, name string) (*Node, bool) {
	for i := range r.Nodes {
		if r.Nodes[i].Name == name {
			return &r.Nodes[i], true
		}
	}
	return nil, false
}

func (w *work) nodes(r *Reservation) {
	mine := false
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.Host != w.self && n.Destination() != w.self || n.LeftIndex != 0 {
			continue
		}
		mine = true
		work := NodeWork{
			Reservation: r.ID, Node: n.Name, Generation: n.Generation,
			CPUs: n.CPUs, MemoryBytes: n.MemoryBytes, VLAN: r.VLAN,
			PrivateMAC: n.PrivateMAC, PublicMAC: n.PublicMAC,
			Appliance: n.Appliance, Frontend: n.Role == api.RoleFrontend, Imported: r.Spec.Image != "",
			Off: n.Power.Off, Restarts: n.Power.Restarts, Cut: n.Power.Cut, Migration: n.Migration, LocalDisk: n.LocalDisk,
			Devices: n.Devices, Limits: n.Limits,
		}
		vol, ok := first[Volume](w.reader, tabVolumes, "id", key(n.Volume))
		if !ok { // it is deleted already
			vol = &Volume{Disk: Disk{ID: n.Volume}}
		}
		if img, other := w.otherImage(r, n); other {
			work.Rolls, work.Packages = img.Rolls, img.Packages
		}
		work.DiskWork = w.open(vol, n)
		work.Run, work.Wait = w.volumeReady(n.Volume, n.Generation)
		digest, why := w.imageFor(n.Volume)
		if work.ImageDigest = digest; digest == "" {
			work.Run, work.Wait = false, why
		}
		if work.Frontend {
			w.data(r, &work)
			w.serves(r, &work)
		} else if r.WorkersWait && work.Run {
			work.Run, work.Wait = false, "the frontend starts first"
		}
		if n.Destination() == w.self {
			w.incoming(r, n, &work)
		}
		work.Stop = r.State == api.StateEnding && r.StopAt.IsZero() && (i > 0 || r.FrontendStops)
		w.a.Nodes = append(w.a.Nodes, work)
		if !work.Imported {
			w.need(vol.Recipe, true) // not that of the reservation: rolls may have been changed since
		}
	}
	if mine {
		w.cluster(r)
	}
}

// need says that this host has to have an image.
func (w *work) need(recipe string, bootOnly bool) *ImageWork {
	have, ok := w.images[recipe]
	if !ok {
		img, _ := w.Image(recipe)
		have = &ImageWork{
			Recipe: recipe, Appliance: img.Appliance, OS: img.OS, Rolls: img.Rolls, Packages: img.Packages, Edition: img.Edition, Digest: img.Digest, BootOnly: bootOnly,
		}
		if img.Digest != "" {
			have.Sources = w.sources(&img, w.self, SourcesMax)
		}
		w.images[recipe] = have
	}
	have.BootOnly = have.BootOnly && bootOnly
	return have
}

// builds adds what this host is to build, for whoever wants it, and what it is to remove.
func (w *work) builds() {
	for img := range scan[Image](w.reader, tabImages, "id", "") {
		if img.Builder == w.self && img.Digest == "" {
			work := w.need(img.Recipe, false)
			work.Build, work.Project = true, img.Project
		}
		if img.Imported != nil && slices.Contains(img.Imported.Keepers, w.self) {
			w.need(img.Recipe, false)
		}
		if img.Retired {
			w.a.Retired = append(w.a.Retired, img.Recipe)
		}
	}
}
