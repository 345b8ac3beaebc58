package fsm

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// A data volume comes to a running cluster, and leaves it, in stages. Each stage is over when the nodes that it
// concerns have the change (node_config.go).
//
//	stage       frontend's disk   frontend mounts   workers mount   it is over when
//	waiting     -                 -                 -               the volume is served, and the frontend does not migrate
//	mounting    yes               yes               -               the frontend has the change
//	(none)      yes               yes               yes
//	unmounting  yes               yes               -               each worker has the change, or is stopped
//	unsharing   yes               -                 -               the frontend has the change
//	detaching   -                 -                 -               the frontend has the change
//
// The cluster holds the volume in all stages, also in the calendar. So a node that cannot unmount it keeps it, and no
// other cluster is promised it meanwhile. A frontend that migrates has no change, so its disks stay the same.

// CanHotplug reports whether a node mounts, unmounts and grows data volumes while it runs.
func (v *View) CanHotplug(n *model.Node) bool { return v.hasRolls(n, hotplugs) }

// MountsReadOnly reports whether a node can mount a data volume for reading only.
func (v *View) MountsReadOnly(n *model.Node) bool { return v.hasRolls(n, MountReadOnly) }

// MountReadOnly reports whether nodes of these rolls can.
func MountReadOnly(rolls []string) bool {
	return hotplugs(rolls) && !slices.Contains(rolls, "home@1.2")
}

func (v *View) hasRolls(n *model.Node, suffice func(rolls []string) bool) bool {
	disk, ok := v.Volume(n.Volume)
	if !ok {
		return true // it has left
	}
	img, _ := v.Image(disk.Recipe)
	return suffice(img.Rolls)
}

func hotplugs(rolls []string) bool {
	return slices.ContainsFunc(rolls, func(id string) bool { return strings.HasPrefix(id, "home@") && id != "home@1.0" && id != "home@1.1" })
}

// replug notes the data volumes that come and go with a change. The caller touches the hosts.
func (t *tx) replug(r, old *model.Reservation) error {
	come, gone := model.MountsWithout(r.Spec.Volumes, old.Spec.Volumes), model.MountsWithout(old.Spec.Volumes, r.Spec.Volumes)
	if !t.has(volumeHotplug) || len(come)+len(gone) == 0 {
		return nil
	}
	if slices.ContainsFunc(slices.Concat(come, gone), func(m api.VolumeMount) bool { return m.Mount == api.HomeMount }) {
		return invalid("a data volume at %s cannot come or go", api.HomeMount)
	}
	for _, m := range come {
		if o, ok := old.InTheWay(r.Spec.Volumes, m); ok {
			return fmt.Errorf("reservation %q still has the data volume %s: %w", r.ID, o.Name, ErrState)
		}
	}
	if r.Plugs = old.PlugsAfter(r.Spec.Volumes); !r.Running() {
		return nil
	}
	if slices.ContainsFunc(gone, old.Plugged) {
		t.reconfigure(r.Nodes[1:])
	}
	if slices.ContainsFunc(come, r.Plugged) {
		t.reconfigure(r.Nodes[:1])
	}
	return nil
}

// giveBack frees the data volumes of old that a saved reservation does not hold any more.
func (t *tx) giveBack(r *model.Reservation, old []api.VolumeMount) {
	if !t.has(volumeHotplug) {
		return
	}
	for _, m := range old {
		v, ok := t.dataVolume(r.Project, m.Name)
		if !ok || r.Names(v) {
			continue
		}
		if v.Reservation == r.ID {
			t.detachOne(r, v)
		}
		t.leaveVolume(r.Project, m.Name)
	}
}

// advanceHotplug moves data volumes on to their next stages.
func (e *edit) advanceHotplug() {
	t, r := e.t, e.r
	if len(r.Plugs) == 0 {
		return
	}
	had := r.Mounts()
	var plugs []model.Plug
	var told [][]model.Node
	for _, p := range r.Plugs {
		if t.plugWait(r, p) == "" {
			switch p.Stage {
			case model.PlugWaiting:
				p.Stage, told = model.PlugMounting, append(told, r.Nodes[:1])
			case model.PlugMounting:
				p.Stage, told = "", append(told, r.Nodes[1:])
			case model.PlugUnmounting:
				p.Stage, told = model.PlugUnsharing, append(told, r.Nodes[:1])
			case model.PlugUnsharing:
				p.Stage, told = model.PlugDetaching, append(told, r.Nodes[:1])
			case model.PlugDetaching:
				p.Stage, told = "", append(told, nil)
			}
		}
		if p.Stage != "" {
			plugs = append(plugs, p)
		}
	}
	if len(told) == 0 {
		return
	}
	r.Plugs = plugs
	for _, nodes := range told {
		t.reconfigure(nodes)
	}
	e.updateConfigLag()
	t.touchAll(r.ID)
	t.save(r) // others that wait for a volume find it free
	t.giveBack(r, had)
	e.r, e.dirty = clone(r), true
}

// plugWait says what a stage waits for. It is empty when the stage is over.
func (r reader) plugWait(res *model.Reservation, p model.Plug) string {
	front := &res.Nodes[0]
	switch p.Stage {
	case model.PlugWaiting:
		if front.Migration != nil {
			return "the frontend moves to another host"
		}
		v, _ := r.dataVolume(res.Project, p.Name)
		return r.diskWait(res, mounted{p.VolumeMount, v})
	case model.PlugUnmounting:
		var waits []string
		for i := range res.Nodes[1:] {
			if n := &res.Nodes[1+i]; n.Lag.State != "" && n.State != model.NodeStopped {
				waits = append(waits, n.Name+": "+n.Lag.Why)
			}
		}
		return fewOf(waits)
	}
	if front.Lag.State == "" {
		return ""
	}
	return front.Name + ": " + front.Lag.Why
}

// Plugging says which data volumes of a cluster are being attached or detached, and what they wait for. It is empty if none is.
func (v *View) Plugging(r *model.Reservation) string {
	if !r.Running() {
		return ""
	}
	var texts []string
	for _, p := range r.Plugs {
		texts = append(texts, v.plugProgress(r, p))
	}
	return strings.Join(texts, "; ")
}

// plugProgress is Plugging for one volume.
func (v *View) plugProgress(r *model.Reservation, p model.Plug) string {
	text := "attaching volume " + p.Name
	if p.Goes() {
		text = "detaching volume " + p.Name
	}
	if d, ok := v.dataVolume(r.Project, p.Name); ok && p.Stage == model.PlugWaiting && v.awaitsItsHost(r, d) {
		return text + "; waiting for " + v.locationName(d.Location())
	}
	if wait := v.plugWait(r, p); wait != "" {
		return text + " (" + wait + ")"
	}
	return text
}

// awaitsItsHost reports whether a cluster has a volume, whose host has yet to report that it serves it to this cluster.
func (v *View) awaitsItsHost(r *model.Reservation, d *model.DataVolume) bool {
	if d.Reservation != r.ID || d.Awaits != "" {
		return false
	}
	o, reported := v.diskReport(&d.Disk)
	return !reported || o.Generation != d.Generation
}

// storageBehind says what a frontend will have to follow once the storage hosts are ready for it, or nothing.
func (r reader) storageBehind(res *model.Reservation) string {
	for _, m := range r.mounted(res) {
		if res.StageOf(m.VolumeMount) == model.PlugWaiting {
			return r.plugWait(res, model.Plug{VolumeMount: m.VolumeMount, Stage: model.PlugWaiting})
		}
		if v := m.data; v != nil && v.Reservation == res.ID && v.ServedBytes != 0 && v.ServedBytes < v.SizeBytes {
			return m.title() + " grows on host " + r.locationName(v.Location())
		}
	}
	return ""
}

// grown notes the size with which a host serves a data volume, and has its running frontend told.
func (s *survey) grown(o *objectRow) {
	t := s.t
	v, ok := first[model.DataVolume](t.reader, tabDataVolumes, "id", key(o.ID))
	servedHere := ok && o.Kind == model.KindVolume && v.Location().On(s.host)
	if !servedHere || !t.has(volumeHotplug) {
		return
	}
	size := o.SizeBytes
	if size > v.SizeBytes && t.usesCensus() {
		v = t.grewInGap(v, size)
		size = v.SizeBytes
	}
	if size <= v.ServedBytes || size > v.SizeBytes {
		return
	}
	row := *v
	row.ServedBytes = size
	t.putData(row)
	old, err := t.reservation(v.Reservation)
	if err != nil {
		return
	}
	t.touchAll(old.ID)
	if old.Running() && v.ServedBytes != 0 {
		r := clone(old)
		t.reconfigure(r.Nodes[:1])
		t.save(r)
		s.concerned[r.ID] = true
	}
}

// checkPlugs checks that only clusters with nodes have plugs, and that these agree with their specifications.
func (v *View) checkPlugs() error {
	for r := range v.EachReservation() {
		for _, p := range r.Plugs {
			d, ok := v.dataVolume(r.Project, p.Name)
			held := r.NodesGone || ok && (p.Stage == model.PlugWaiting || d.Reservation == r.ID)
			if !held || !r.Live() || !r.Bound || p.Goes() == slices.Contains(r.Spec.Volumes, p.VolumeMount) {
				return fmt.Errorf("reservation %s is %s, and its data volume %s is %s", r.ID, r.State, p.Name, p.Stage)
			}
		}
	}
	return nil
}
