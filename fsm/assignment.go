package fsm

import (
	"maps"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// AssignmentFor computes the whole desired state of one host. Its lists are
// sorted. An unknown host has an empty one.
//
// It depends on: the host's placed reservations, their volumes and their projects' rules, the
// addresses and names of the hosts they share, the images they use with the
// hosts that have them, the state (not the message) of their volumes, the data
// volumes of the host and of these reservations, and the added rolls that they
// name, which stay as long as they are named. Every
// command that changes one of these touches the hosts concerned; a property
// test compares, after every apply, all assignments with their versions.
func (v *View) AssignmentFor(host string) model.Assignment {
	if v.InRecovery() {
		return model.Assignment{Index: v.st.Index, Version: v.AssignmentVersion(host), Era: v.st.Era, Hold: host}
	}
	a := model.Assignment{Index: v.st.Index, Version: v.AssignmentVersion(host), Era: v.st.Era, Allowed: v.st.Allowed, Census: v.st.Census, Host: host, Clusters: map[string]model.ClusterWork{}}
	if v.forgotten(host) {
		return a
	}
	if h, err := v.host(host); err == nil {
		a.Reboot, a.TestGuest = h.RebootOrder(), h.TestGuest()
	}
	w := &work{View: v, a: &a, self: host, images: map[string]*model.ImageWork{}}
	placed := w.placed()
	for _, r := range placed {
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
	w.records(placed)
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
	return v.st.Founded // a host that the restored state lacks has had lower ones
}

// work is one assignment being computed.
type work struct {
	*View
	a      *model.Assignment
	self   string
	images map[string]*model.ImageWork
}

// placed returns the reservations that have a part on this host now, by id.
func (w *work) placed() []*model.Reservation {
	var out []*model.Reservation
	for b := range scan[Booking](w.reader, tabBookings, "host", key(w.self)) {
		if r, err := w.reservation(b.Owner); err == nil && r.Placed() {
			out = append(out, r)
		}
	}
	slices.SortFunc(out, func(a, b *model.Reservation) int { return strings.Compare(a.ID, b.ID) })
	return slices.Compact(out) // it may hold several spans of time
}

// network is held where a node of the cluster is; its peers are the others.
func (w *work) network(r *model.Reservation) {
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
		w.a.Networks = append(w.a.Networks, model.NetworkWork{
			Reservation: r.ID, VLAN: r.VLAN, Peers: slices.Sorted(maps.Keys(others)),
		})
	}
}

func (w *work) volumes(r *model.Reservation) {
	for vol := range scan[model.Volume](w.reader, tabVolumes, "reservation", key(r.ID)) {
		if !vol.Location().On(w.self) {
			continue
		}
		n, ok := nodeNamed(r, vol.Node)
		user := n
		if r.Kept || r.NodesGone || ok && n.Fenced {
			user = nil
		}
		work := w.serve(vol, user)
		work.Reservation, work.Node, work.Recipe, work.Empty = r.ID, vol.Node, vol.Recipe, ok && n.Netboot
		work.ImageDigest, _ = w.imageFor(vol.ID)
		work.MayOverlay = !work.Made
		w.a.Volumes = append(w.a.Volumes, work)
		if makesDisks := !r.Kept || r.Rebuilding; makesDisks && r.State != api.StateEnding && !work.Empty {
			w.need(vol.Recipe, false)
		}
	}
}

// dataVolumes adds the data volumes of this host.
func (w *work) dataVolumes() {
	for v := range scan[model.DataVolume](w.reader, tabDataVolumes, "host", key(w.self)) {
		if v.GoneIndex == 0 && v.Of == "" && !v.Filling && v.Loss == nil {
			w.serveData(v)
		}
	}
}

func (w *work) serveData(v *model.DataVolume) {
	var work model.VolumeWork
	if r, err := w.reservation(v.Reservation); err == nil {
		work = w.serve(v, &r.Nodes[0])
		work.Reservation, work.Node = r.ID, r.Nodes[0].Name
	} else {
		work = w.serve(v, nil)
	}
	work.Blank, work.Copy = true, v.From
	work.Label.Project, work.Label.Name, work.Label.Scheduled = v.Project, w.DataName(v), v.Origin != ""
	w.a.Volumes = append(w.a.Volumes, work)
}

// data gives the frontend its data volumes. It does not run before it can have all of them.
func (w *work) data(r *model.Reservation, node *model.NodeWork) {
	for _, m := range w.mounted(r) {
		if v := m.data; v != nil && v.Reservation == r.ID && r.Plugged(m.VolumeMount) {
			disk := w.open(v, &r.Nodes[0])
			disk.ReadOnly = m.ReadOnly
			node.Data = append(node.Data, disk)
		}
	}
	if why := w.dataWait(r); why != "" && node.Run {
		node.Run, node.Wait = false, why
	}
}

func nodeNamed(r *model.Reservation, name string) (*model.Node, bool) {
	for i := range r.Nodes {
		if r.Nodes[i].Name == name {
			return &r.Nodes[i], true
		}
	}
	return nil, false
}

func (w *work) nodes(r *model.Reservation) {
	mine := false
	for i := range r.Nodes {
		n := &r.Nodes[i]
		if n.Host != w.self && n.Destination() != w.self || n.LeftIndex != 0 {
			continue
		}
		if w.withheld(r, n, w.self) != "" {
			continue // hosts of every release stop a node that is not assigned
		}
		mine = true
		work := model.NodeWork{
			Reservation: r.ID, Node: n.Name, Generation: n.Generation,
			CPUs: n.CPUs, MemoryBytes: n.MemoryBytes, Resizes: n.Resizes, VLAN: r.VLAN,
			PrivateMAC: n.PrivateMAC, PublicMAC: n.PublicMAC,
			Appliance: n.Appliance, Frontend: n.Role == api.RoleFrontend, Imported: r.Spec.Image != "", UEFI: n.UEFI,
			Off: n.Power.Off || n.Loan != "" || mustHalt(r, n), Restarts: n.Power.Restarts, Cut: n.Power.Cut, Migration: n.Migration, LocalDisk: n.LocalDisk,
			Devices: n.Devices, Limits: n.Limits, Inventory: w.inventory(n).Work,
		}
		vol, ok := first[model.Volume](w.reader, tabVolumes, "id", key(n.Volume))
		if !ok { // it is deleted already
			vol = &model.Volume{Disk: model.Disk{ID: n.Volume}}
		}
		if img, other := w.otherImage(r, n); other {
			work.Rolls, work.Packages = img.Rolls, img.Packages
		}
		work.DiskWork = w.open(vol, n)
		work.Run, work.Wait = w.volumeReady(n.Volume, n.Generation)
		digest, why := w.imageFor(n.Volume)
		if work.ImageDigest, work.NoDisk = digest, !work.Run && digest != ""; digest == "" {
			work.Run, work.Wait = false, why
		}
		if work.Frontend {
			w.data(r, &work)
			w.serves(r, &work)
			if work.Run && r.AwaitsLenders() {
				work.Run, work.Wait = false, awaitsLenders
			}
		} else if r.WorkersWait && work.Run {
			work.Run, work.Wait = false, "the frontend starts first"
		}
		if n.Destination() == w.self {
			w.incoming(r, n, &work)
		}
		work.StopsNext = r.Halted() && !work.Off
		if r.State == api.StateEnding && r.StopAt.IsZero() {
			work.Stop = i > 0 || r.FrontendStops
			work.StopsNext = !work.Stop
		}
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
func (w *work) need(recipe string, bootOnly bool) *model.ImageWork {
	have, ok := w.images[recipe]
	if !ok {
		img, _ := w.Image(recipe)
		have = &model.ImageWork{
			Recipe: recipe, Appliance: img.Appliance, OS: img.OS, Rolls: img.Rolls, Packages: img.Packages, Edition: img.Edition, Digest: img.Digest, BootOnly: bootOnly,
		}
		if img.Digest != "" && !w.hasWhole(w.self, &img) {
			have.Sources = w.sources(&img, w.self, model.SourcesMax)
		}
		w.images[recipe] = have
	}
	have.BootOnly = have.BootOnly && bootOnly
	return have
}

// builds adds what this host is to build, for whoever wants it, and what it is to remove.
func (w *work) builds() {
	for img := range scan[model.Image](w.reader, tabImages, "id", "") {
		if img.Builder == w.self && img.Digest == "" {
			work := w.need(img.Recipe, false)
			work.Build, work.Project, work.Unless, work.Ahead = true, img.Project, img.Unless, img.Ahead
		}
		if img.Imported != nil && slices.Contains(img.Imported.Keepers, w.self) {
			w.need(img.Recipe, false)
		}
		if img.Digest != "" && !img.Retired && slices.Contains(img.Keepers, w.self) {
			w.need(img.Recipe, false)
		}
		if img.Retired {
			w.a.Retired = append(w.a.Retired, img.Recipe)
		}
	}
}
