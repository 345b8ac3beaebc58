package agent

import (
	"slices"
	"strconv"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops"
)

const cloneVolume = "make volume" // of a node, from its image

const noSource = "no living host has the image"

func diffVolumes(in diffInput) []action {
	var acts []action
	want := map[string]bool{}
	clones := map[string]bool{} // reservations whose frontend's disk is being cloned here
	for _, v := range in.assign.Volumes {
		want[v.ID] = true
		act := diffVolume(in, v)
		clones[v.Reservation] = clones[v.Reservation] || v.Node == api.FrontendName && act.what == cloneVolume
		acts = append(acts, act)
	}
	// Clones share the disk's speed, and workers need their frontend.
	for i, v := range in.assign.Volumes {
		if act := &acts[i]; act.what == cloneVolume && v.Node != api.FrontendName && clones[v.Reservation] {
			act.run, act.object.Message = nil, "the frontend's disk comes first"
		}
	}
	keptByTransfers(in, want)
	gone := map[string]bool{}
	for id := range in.seen.volumes {
		gone[id] = !want[id]
	}
	for id := range in.seen.exports {
		gone[id] = !want[id]
	}
	for id, isGone := range gone {
		if !isGone {
			continue
		}
		act := action{key: volumeKey(id), removes: true, object: model.Object{Kind: model.KindVolume, ID: id, State: model.ObjStopping}}
		if got := in.seen.volumes[id]; in.kept.holds(in.assign, id) {
			act.object.State, act.object.Message = model.ObjKept, keptMessage
			act.object.Label, act.object.SizeBytes, act.object.Generation = parseLabel(got.Label), got.SizeBytes, in.seen.exports[id].Generation
		} else if in.live {
			act.what, act.run = "remove volume", removeVolume(id)
		}
		acts = append(acts, act)
	}
	return append(acts, diffLabels(in)...)
}

// copyPending reports whether this host has yet to make a copy of a volume.
func (in diffInput) copyPending(id string) bool {
	return slices.ContainsFunc(in.assign.Volumes, func(v model.VolumeWork) bool {
		_, made := in.seen.volumes[v.ID]
		return v.Copy == id && !made
	})
}

func diffVolume(in diffInput, v model.VolumeWork) action {
	act := action{key: volumeKey(v.ID), object: model.Object{
		Kind: model.KindVolume, ID: v.ID, Reservation: v.Reservation, Node: v.Node, Generation: v.Generation, State: model.ObjReady,
	}}
	got, have := in.seen.volumes[v.ID]
	exp, exported := in.seen.exports[v.ID]
	image, haveImage := in.seen.images[v.ImageDigest]
	_, served := in.seen.exports[v.Copy]
	if exported && in.served[v.ID] == servedAs(v) {
		act.object.Migration = v.Migration
	}
	if v.Blank && got.SizeBytes >= v.SizeBytes && (len(v.Access) == 0 || exported && in.served[v.ID] == servedAs(v)) {
		act.object.SizeBytes = v.SizeBytes
	}
	if have && got.SizeBytes < v.SizeBytes && in.copyPending(v.ID) {
		v.SizeBytes = got.SizeBytes // it grows afterwards, or it would not fit into the copy
	}
	switch {
	case len(v.Access) > 0 && have && exp.Generation > v.Generation:
		// To serve an earlier generation again would admit a node that was cut off.
		act.object.State, act.object.Generation = model.ObjFailed, exp.Generation
		act.object.Message = "it is served to a later generation than the control state knows"
	case have && in.strangerHas(v):
		act.object.State, act.object.Message = model.ObjWorking, "a node that the control state does not have on this host still uses it"
	case !have && v.Made:
		// To clone it again would hand its users an empty disk as theirs.
		act.object.State, act.object.Message = model.ObjFailed, model.DataGone
	case !have && !in.live:
		// The copy of the assignment on disk may be of a time before it was made.
		act.object.State, act.object.Message = model.ObjWaiting, "no other host has said yet whether it was made before"
	case !have && served:
		act.object.State, act.object.Message = model.ObjWaiting, "what it becomes a copy of is still served"
	case v.Blank && (!have || got.SizeBytes < v.SizeBytes):
		act.what, act.run = "make data volume", makeVolume(v, hostops.Image{})
		if !have { // else it is ready all the time: a message would say that it is damaged
			act.object.State, act.object.Message = model.ObjWorking, "the disk is being created"
			if v.Copy != "" {
				act.pool = longSteps
			}
		}
	case !have && v.ImageDigest == "":
		act.object.State, act.object.Message = model.ObjWaiting, "the image is being built"
	case v.Empty && (!have || got.SizeBytes < v.SizeBytes):
		v.ImageDigest = "" // it shares no blocks with the image
		act.what, act.run = "make empty volume", makeVolume(v, hostops.Image{})
		act.object.State, act.object.Message = model.ObjWorking, "the disk is being created"
	case !have && image.Root == "" && slices.ContainsFunc(in.assign.Images, func(w model.ImageWork) bool { return w.Recipe == v.Recipe && w.Appliance == "" && len(w.Sources) == 0 }):
		act.object.State, act.object.Message = model.ObjWaiting, noSource
	case !have && (!haveImage || image.Root == ""):
		act.object.State, act.object.Message = model.ObjWaiting, "the image is being fetched"
	case !have || got.SizeBytes < v.SizeBytes:
		act.what, act.run, act.pool = cloneVolume, makeVolume(v, image), longSteps
		act.object.State, act.object.Message = model.ObjWorking, "cloning the image"
	default:
		return diffExport(in, v, act)
	}
	return act
}

// diffExport completes the action of a volume that is whole, so that only its present user reaches it.
func diffExport(in diffInput, v model.VolumeWork, act action) action {
	got := in.seen.volumes[v.ID]
	exp, exported := in.seen.exports[v.ID]
	switch {
	case (len(v.Access) > 0 && !exported || exported && exp.Generation != v.Generation) && in.barsWait():
		act.object.State, act.object.Message = model.ObjWorking, "barring a lost host"
	case len(v.Access) > 0 && !exported && v.Made && in.bars.at.Add(vouchLasts+vouchMargin).After(in.now):
		act.due = in.bars.at.Add(vouchLasts + vouchMargin)
		act.object.State, act.object.Message = model.ObjWorking, "waiting until a lost host has cut off its nodes"
	case exported && exp.Generation != v.Generation && in.promised(v.ID).After(in.now):
		act.due = in.promised(v.ID)
		act.object.State, act.object.Message = model.ObjWorking, "waiting until the host that had it has cut off its node"
	case len(v.Access) > 0 && !exported && in.stillHere(v):
		act.object.State, act.object.Message = model.ObjWorking, "its node is still being removed from this host"
	case len(v.Access) > 0 && (!exported || exp.Generation != v.Generation || in.served[v.ID] != servedAs(v)):
		// Each generation has a name of its own, so that no backoff keeps a migrated node waiting.
		act.what, act.run = "serve volume to generation "+strconv.FormatUint(v.Generation, 10), serveVolume(v, got.Path)
		if !exported || exp.Generation != v.Generation {
			act.object.State, act.object.Message = model.ObjWorking, "publishing"
		}
	case len(v.Access) == 0 && exported:
		act.what, act.run = "stop serving volume", withdrawVolume(v.ID)
		if exp.Generation != v.Generation { // whoever had it may still write
			act.object.State, act.object.Message = model.ObjWorking, "taking it from the host that had it"
		}
	case exp.Failed != "":
		// Publishing again heals an export whose file could not be opened; one
		// whose disk failed stays failed.
		act.what, act.run = "serve volume again", serveVolume(v, got.Path)
		act.object.State, act.object.Message = model.ObjFailed, exp.Failed
	case exp.Lost:
		act.object.State, act.object.LostWrites = model.ObjWaiting, true
		act.object.Message = "its host has crashed and may have lost writes; it is served again after its node has been cut off"
	}
	return act
}

// strangerHas reports whether a machine of this host has a volume that the assignment gives to another one. No export
// shuts that machine out.
func (in diffInput) strangerHas(v model.VolumeWork) bool {
	if v.Node == "" {
		return false
	}
	for _, d := range in.seen.domains {
		same := d.Reservation == v.Reservation && d.Node == v.Node
		assigned := slices.ContainsFunc(in.assign.Nodes, func(n model.NodeWork) bool { return n.Reservation == d.Reservation && n.Node == d.Node })
		if up(d) && !d.Sent && (same && !assigned || !same && slices.Contains(d.Data, v.ID)) {
			return true
		}
	}
	return false
}
