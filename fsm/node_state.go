package fsm

import (
	"strings"

	"vcn/api"
	"vcn/fsm/model"
)

// updateNodeState gives one node the state that find returns, and writes an event if that is another one.
func (e *edit) updateNodeState(i int, find func(*model.Reservation, *model.Node) (state, message string)) {
	n := &e.r.Nodes[i]
	state, message := find(e.r, n)
	message = clip(message)
	if state == n.State && message == n.Message {
		return
	}
	if state == model.NodeLost && e.t.alive(n.Host) && e.t.has(lostNodeWakesHost) {
		e.t.touch(n.Host) // so that it reports at once, although it has no news
	}
	since := n.Since
	if state != n.State {
		e.tellStep(n, state, message)
		since = e.t.now
		if n.Evict {
			e.t.touchScheduler(e.r) // see drainsToMove
		}
	}
	n.SetState(state, message, since)
	e.dirty, e.progress = true, e.progress || e.r.Awaits(n)
}

// nodeState returns the state of a node that is to run, by what its hosts have reported.
func (t *tx) nodeState(r *model.Reservation, n *model.Node) (state, message string) {
	if mustHalt(r, n) {
		return t.haltState(r, n)
	}
	if why := t.lost(n); why != "" {
		return model.NodeLost, why
	}
	if state, message, ok := t.powerState(r, n); ok {
		return state, message
	}
	waitsFor := t.withheld(r, n, n.Host)
	if o, ok := t.object(n.Host, model.KindNode, nodeID(r.ID, n.Name)); ok && o.Generation == n.Generation {
		switch o.State {
		case model.ObjWaiting:
			if t.has(hostMessagesOnNodes) && !o.AwaitsDisk() { // of that the state knows better
				waitsFor = o.Message
			}
		case model.ObjReady:
			if !t.has(hostMessagesOnNodes) {
				return model.NodeReady, ""
			}
			return model.NodeReady, o.Message
		case model.ObjBooting:
			return model.NodeBooting, o.Message
		case model.ObjStopping:
			return model.NodeStopping, o.Message
		case model.ObjWorking:
			return model.NodeStarting, o.Message
		case model.ObjPaused, model.ObjOff, model.ObjFailed:
			if why := t.Blocked(r, n); why != "" {
				return model.NodeStarting, why
			}
			return model.NodeStarting, strings.TrimSuffix(o.State+": "+o.Message, ": ")
		}
	}
	if ok, _ := t.volumeReady(n.Volume, n.Generation); ok {
		if n.Role == api.RoleFrontend {
			if why := t.dataWait(r); why != "" {
				return model.NodeVolume, why
			}
		}
		return model.NodeStarting, waitsFor
	}
	if digest, why := t.imageFor(n.Volume); digest == "" {
		return model.NodeWaiting, why
	}
	v, ok := first[model.Volume](t.reader, tabVolumes, "id", key(n.Volume))
	if !ok {
		return model.NodeVolume, ""
	}
	if why := t.cutsOff(v); why != "" {
		return model.NodeVolume, why
	}
	if o, ok := t.diskReport(&v.Disk); ok {
		return model.NodeVolume, o.Message
	}
	return model.NodeVolume, ""
}

// lost says why nobody knows whether a node runs: its host is dead, or has come back and not
// reported since. It is empty if that is known.
func (t *tx) lost(n *model.Node) string {
	h, err := t.host(n.Host)
	if err != nil {
		return err.Error()
	}
	if h.Status != model.HostAlive {
		return strings.TrimSuffix(t.statusText(h)+"; "+n.Stays, "; ")
	}
	if n.State != model.NodeLost {
		return ""
	}
	rep, ok := first[reportRow](t.reader, tabReports, "id", key(h.ID))
	if !ok || rep.Time.Before(h.StatusSince) {
		return "host " + h.Name + " is back and has not reported yet"
	}
	return ""
}

func nodeID(reservation, node string) string { return reservation + "/" + node }

// volumeReady reports whether a volume is served under a generation. If it is not, the text says
// how far it is.
func (r reader) volumeReady(id string, generation uint64) (bool, string) {
	v, ok := first[model.Volume](r, tabVolumes, "id", key(id))
	if !ok {
		return false, "volume " + id + " does not exist"
	}
	if why := r.unserved(&v.Disk, generation); why != "" {
		return false, "volume " + id + why
	}
	return true, ""
}

// imageFor returns the digest of the image from which a volume is cloned, or will be. While there
// is no image, why says how far it is.
func (r reader) imageFor(volume string) (digest, why string) {
	v, ok := first[model.Volume](r, tabVolumes, "id", key(volume))
	if !ok {
		return "", "volume " + volume + " does not exist"
	}
	if v.ImageDigest != "" {
		return v.ImageDigest, ""
	}
	i, ok := first[model.Image](r, tabImages, "id", key(v.Recipe))
	if !ok {
		return "", "the image is unknown"
	}
	switch {
	case i.Digest != "":
		return i.Digest, ""
	case i.Failure != "" && i.State != model.ImageFailed:
		return "", "image of " + i.Appliance + " is " + i.State + " again; it failed " + i.Failure
	case i.Failure != "":
		return "", "image of " + i.Appliance + " failed " + i.Failure
	}
	return "", "image of " + i.Appliance + " is " + i.State
}

// Paused reports whether the node's host says that the hypervisor has paused it.
func (v *View) Paused(r *model.Reservation, n *model.Node) bool {
	o, ok := v.object(n.Host, model.KindNode, nodeID(r.ID, n.Name))
	return ok && o.Generation == n.Generation && o.State == model.ObjPaused
}
