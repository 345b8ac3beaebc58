package model

import (
	"slices"
	"strings"

	"vcn/api"
)

// Names reports whether a reservation uses a data volume or will use it. One that is ending has
// given its volumes back once its nodes are gone.
func (r *Reservation) Names(v *DataVolume) bool {
	return r.Project == v.Project && r.Live() && (r.State != api.StateEnding || !r.NodesGone || Parks(r)) &&
		slices.ContainsFunc(r.Mounts(), func(m api.VolumeMount) bool { return m.Name == v.Name })
}

// HomesApart reports whether the homes outlive the frontend's disk: they have a disk of their own, or are on
// a data volume.
func (r *Reservation) HomesApart() bool { return r.OwnsHomes() || r.Spec.HomeVolume() != "" }

// OwnsHomes reports whether the reservation has a disk of the homes, in either form.
func (r *Reservation) OwnsHomes() bool {
	return r.HomeVolume != "" || len(r.Nodes) > 0 && r.Nodes[0].HomeBytes > 0
}

// Mounts returns the data volumes of its project that a reservation uses, or has not given back yet.
func (r *Reservation) Mounts() []api.VolumeMount {
	named := append(slices.Clip(r.Spec.Volumes), r.GivingBack()...)
	if r.HomeVolume == "" {
		return named
	}
	return append([]api.VolumeMount{{Name: r.HomeVolume, Mount: api.HomeMount}}, named...)
}

const (
	PlugWaiting    = "waiting"
	PlugMounting   = "mounting"
	PlugUnmounting = "unmounting"
	PlugUnsharing  = "unsharing"
	PlugDetaching  = "detaching"
)

// Plug is a data volume that is on its way into a running cluster, or out of it. One that comes is in the
// specification already. One that goes is not there any more.
type Plug struct {
	api.VolumeMount
	Stage string
}

func (p Plug) Goes() bool { return p.Stage != PlugWaiting && p.Stage != PlugMounting }

// MountsWithout returns the mounts of a that b does not have.
func MountsWithout(a, b []api.VolumeMount) []api.VolumeMount {
	return slices.DeleteFunc(slices.Clone(a), func(m api.VolumeMount) bool { return slices.Contains(b, m) })
}

// GivingBack returns the data volumes that the reservation still holds, although its specification does not name them.
func (r *Reservation) GivingBack() (out []api.VolumeMount) {
	for _, p := range r.Plugs {
		if p.Goes() {
			out = append(out, p.VolumeMount)
		}
	}
	return out
}

// StageOf returns the stage of a data volume. It is empty for one that neither comes nor goes.
func (r *Reservation) StageOf(m api.VolumeMount) string {
	if i := slices.IndexFunc(r.Plugs, func(p Plug) bool { return p.VolumeMount == m }); i >= 0 {
		return r.Plugs[i].Stage
	}
	return ""
}

// Plugged reports whether the frontend shall have the disk of a data volume.
func (r *Reservation) Plugged(m api.VolumeMount) bool {
	stage := r.StageOf(m)
	return stage != PlugWaiting && stage != PlugDetaching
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
		if r.Plugged(m) {
			set(m, PlugUnmounting)
		} else {
			set(m, "") // no node has seen it
		}
	}
	for _, m := range MountsWithout(volumes, r.Spec.Volumes) {
		if r.StageOf(m) == "" {
			set(m, PlugWaiting)
		} else {
			set(m, PlugMounting)
		}
	}
	return append([]Plug(nil), plugs...)
}

// InTheWay returns a data volume that has to be gone before m can come, when the specification names these volumes.
func (r *Reservation) InTheWay(volumes []api.VolumeMount, m api.VolumeMount) (api.VolumeMount, bool) {
	if r.StageOf(m) == PlugDetaching { // the guest may release its disk at any time
		return m, true
	}
	within := func(a, b string) bool { return strings.HasPrefix(a+"/", b+"/") }
	held := len(volumes)
	for _, p := range r.PlugsAfter(volumes) {
		if !p.Goes() {
			continue
		}
		if held++; held > api.VolumesMax || p.Name == m.Name || within(p.Mount, m.Mount) || within(m.Mount, p.Mount) {
			return p.VolumeMount, true
		}
	}
	return api.VolumeMount{}, false
}
