package fsm

import (
	"fmt"
	"slices"
	"strings"

	"vcn/api"
)

// A data volume comes to a running cluster, and leaves it, in stages. Each stage is over when the nodes that it
// concerns have the change (following.go).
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

const (
	plugWaiting    = "waiting"
	plugMounting   = "mounting"
	plugUnmounting = "unmounting"
	plugUnsharing  = "unsharing"
	plugDetaching  = "detaching"
)

// Plug is a data volume that is on its way into a running cluster, or out of it. One that comes is in the
// specification already. One that goes is not there any more.
type Plug struct {
	api.VolumeMount
	Stage string
}

func (p Plug) goes() bool { return p.Stage != plugWaiting && p.Stage != plugMounting }

// ChangesDisks reports whether all hosts can change the data volumes of a reservation, and the workers of a parked one.
func (v *View) ChangesDisks() bool { return v.Format() >= formatThirdRelease }

// FollowsVolumes reports whether a node mounts, unmounts and grows data volumes while it runs.
func (v *View) FollowsVolumes(n *Node) bool { return v.hasRolls(n, followsVolumes) }

// MountsReadOnly reports whether a node can mount a data volume for reading only.
func (v *View) MountsReadOnly(n *Node) bool { return v.hasRolls(n, MountReadOnly) }

// MountReadOnly reports whether nodes of these rolls can.
func MountReadOnly(rolls []string) bool {
	return followsVolumes(rolls) && !slices.Contains(rolls, "home@1.2")
}

func (v *View) hasRolls(n *Node, suffice func(rolls []string) bool) bool {
	disk, ok := v.Volume(n.Volume)
	if !ok {
		return true // it has left
	}
	img, _ := v.Image(disk.Recipe)
	return suffice(img.Rolls)
}

func followsVolumes(rolls []string) bool {
	return slices.ContainsFunc(rolls, func(id string) bool { return strings.HasPrefix(id, "home@") && id != "home@1.0" && id != "home@1.1" })
}

// MountsWithout returns the mounts of a that b does not have.
func MountsWithout(a, b []api.VolumeMount) []api.VolumeMount {
	return slices.DeleteFunc(slices.Clone(a), func(m api.VolumeMount) bool { return slices.Contains(b, m) })
}

// givingBack returns the data volumes that the reservation still holds, although its specification does not name them.
func (r *Reservation) givingBack() (out []api.VolumeMount) {
	for _, p := range r.Plugs {
		if p.goes() {
			out = append(out, p.VolumeMount)
		}
	}
	return out
}

// stageOf returns the stage of a data volume. It is empty for one that neither comes nor goes.
func (r *Reservation) stageOf(m api.VolumeMount) string {
	if i := slices.IndexFunc(r.Plugs, func(p Plug) bool { return p.VolumeMount == m }); i >= 0 {
		return r.Plugs[i].Stage
	}
	return ""
}

// plugged reports whether the frontend shall have the disk of a data volume.
func (r *Reservation) plugged(m api.VolumeMount) bool {
	stage := r.stageOf(m)
	return stage != plugWaiting && stage != plugDetaching
}

// PlugsAfter returns the reservation's plugs once its specification names these data volumes. A volume that is
// being given back may be asked for again.
func (r *Reservation) PlugsAfter(volumes []api.VolumeMount) []Plug {
	if !r.Running() {
		return nil
	}
	plugs := slices.Clone(r.Plugs)
	set := func(m api.VolumeMount, stage string) {
		plugs = slices.DeleteFunc(plugs, func(p Plug) bool { return p.VolumeMount == m })
		if stage != "" {
			plugs = append(plugs, Plug{m, stage})
		}
	}
	for _, m := range MountsWithout(r.Spec.Volumes, volumes) {
		if r.plugged(m) {
			set(m, plugUnmounting)
		} else {
			set(m, "") // no node has seen it
		}
	}
	for _, m := range MountsWithout(volumes, r.Spec.Volumes) {
		if r.stageOf(m) == "" {
			set(m, plugWaiting)
		} else {
			set(m, plugMounting)
		}
	}
	return append([]Plug(nil), plugs...)
}

// InTheWay returns a data volume that has to be gone before m can come, when the specification names these volumes.
func (r *Reservation) InTheWay(volumes []api.VolumeMount, m api.VolumeMount) (api.VolumeMount, bool) {
	if r.stageOf(m) == plugDetaching { // the guest may release its disk at any time
		return m, true
	}
	within := func(a, b string) bool { return strings.HasPrefix(a+"/", b+"/") }
	held := len(volumes)
	for _, p := range r.PlugsAfter(volumes) {
		if !p.goes() {
			continue
		}
		if held++; held > api.VolumesMax || p.Name == m.Name || within(p.Mount, m.Mount) || within(m.Mount, p.Mount) {
			return p.VolumeMount, true
		}
	}
	return api.VolumeMount{}, false
}

// replug notes the data volumes that come and go with a change. The caller touches the hosts.
func (t *tx) replug(r, old *Reservation) error {
	come, gone := MountsWithout(r.Spec.Volumes, old.Spec.Volumes), MountsWithout(old.Spec.Volumes, r.Spec.Volumes)
	if t.rules < formatThirdRelease || len(come)+len(gone) == 0 {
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
	if slices.ContainsFunc(gone, old.plugged) {
		t.reconfigure(r.Nodes[1:])
	}
	if slices.ContainsFunc(come, r.plugged) {
		t.reconfigure(r.Nodes[:1])
	}
	return nil
}

// giveBack frees the data volumes of old that a saved reservation does not hold any more.
func (t *tx) giveBack(r *Reservation, old []api.VolumeMount) {
	if t.rules < formatThirdRelease {
		return
	}
	for _, m := range old {
		v, ok := t.dataVolume(r.Project, m.Name)
		if !ok || r.names(v) {
			continue
		}
		if v.Reservation == r.ID {
			t.detachOne(r, v)
		}
		t.leaveVolume(r.Project, m.Name)
	}
}

// plugging moves data volumes on to their next stages.
func (e *edit) plugging() {
	t, r := e.t, e.r
	if len(r.Plugs) == 0 {
		return
	}
	had := r.Mounts()
	var plugs []Plug
	var told [][]Node
	for _, p := range r.Plugs {
		if t.plugWait(r, p) == "" {
			switch p.Stage {
			case plugWaiting:
				p.Stage, told = plugMounting, append(told, r.Nodes[:1])
			case plugMounting:
				p.Stage, told = "", append(told, r.Nodes[1:])
			case plugUnmounting:
				p.Stage, told = plugUnsharing, append(told, r.Nodes[:1])
			case plugUnsharing:
				p.Stage, told = plugDetaching, append(told, r.Nodes[:1])
			case plugDetaching:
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
	e.following()
	t.touchAll(r.ID)
	t.save(r) // others that wait for a volume find it free
	t.giveBack(r, had)
	e.r, e.dirty = clone(r), true
}

// plugWait says what a stage waits for. It is empty when the stage is over.
func (r reader) plugWait(res *Reservation, p Plug) string {
	front := &res.Nodes[0]
	switch p.Stage {
	case plugWaiting:
		if front.Migration != nil {
			return "the frontend moves to another host"
		}
		v, _ := r.dataVolume(res.Project, p.Name)
		return r.diskWait(res, mounted{p.VolumeMount, v})
	case plugUnmounting:
		var waits []string
		for i := range res.Nodes[1:] {
			if n := &res.Nodes[1+i]; n.Lag.State != "" && n.State != NodeStopped {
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

// Plugging says which data volumes of a cluster come or go, and what they wait for. It is empty if none does.
func (v *View) Plugging(r *Reservation) string {
	if !r.Running() {
		return ""
	}
	var texts []string
	for _, p := range r.Plugs {
		what := "comes"
		if p.goes() {
			what = "is being given back"
		}
		texts = append(texts, fmt.Sprintf("data volume %s %s (%s)", p.Name, what, v.plugWait(r, p)))
	}
	return strings.Join(texts, "; ")
}

// storageBehind says what a frontend will have to follow once the storage hosts are ready for it, or nothing.
func (r reader) storageBehind(res *Reservation) string {
	for _, m := range r.mounted(res) {
		if res.stageOf(m.VolumeMount) == plugWaiting {
			return r.plugWait(res, Plug{m.VolumeMount, plugWaiting})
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
	v, ok := first[DataVolume](t.reader, tabDataVolumes, "id", key(o.ID))
	if t.rules < formatThirdRelease || !ok || o.Kind != KindVolume || !v.Location().On(s.host) || o.SizeBytes <= v.ServedBytes || o.SizeBytes > v.SizeBytes {
		return
	}
	row := *v
	row.ServedBytes = o.SizeBytes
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
			held := r.NodesGone || ok && (p.Stage == plugWaiting || d.Reservation == r.ID)
			if !held || !r.Live() || !r.Bound || p.goes() == slices.Contains(r.Spec.Volumes, p.VolumeMount) {
				return fmt.Errorf("reservation %s is %s, and its data volume %s is %s", r.ID, r.State, p.Name, p.Stage)
			}
		}
	}
	return nil
}
