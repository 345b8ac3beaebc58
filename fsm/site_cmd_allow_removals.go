package fsm

import (
	"fmt"
	"slices"

	"vcn/api"
	"vcn/api/event"
	"vcn/fsm/model"
)

// RemovalsAllow lets hosts remove the disks of nodes that they keep. An operator has looked at them.
type RemovalsAllow struct{ By string }

var _ = register[RemovalsAllow](TypeRemovalsAllow)

func (c RemovalsAllow) apply(t *tx) error {
	if t.state.Era == 0 {
		return fmt.Errorf("hosts keep nothing back: the raft group was never founded anew: %w", ErrState)
	}
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "id", "")) {
		if o.Missing() && t.keepsBack() {
			t.tellGone(o.Host, o.ID)
		}
	}
	t.state.Allowed = t.index
	for _, o := range all(scan[objectRow](t.reader, tabObjects, "kept", "")) {
		unwanted := t.disk(o.ID).ID == "" || o.Disputed
		if unwanted && !model.HoldsData(o.ID, o.Label) && !t.infers() {
			t.discard(o, api.CauseAsked)
		}
	}
	t.touchHosts()
	t.emit("", "", event.RemovalsAllowed{By: actorOf(c.By)})
	return nil
}

// KeepsBack reports whether an older release has restored the state, and hosts still wait for RemovalsAllow.
func (v *View) KeepsBack() bool { return v.st.Era > 0 && v.st.Allowed == 0 }

// touchHosts gives every host a new version of its assignment.
func (t *tx) touchHosts() {
	for _, h := range all(scan[model.Host](t.reader, tabHosts, "id", "")) {
		t.touch(h.ID)
	}
}

// HostObject is an object with the host that has it.
type HostObject struct {
	Host string
	model.Object
}

// ObjectsIn lists the objects of all hosts that are in one of the states, by host.
func (v *View) ObjectsIn(states ...string) []HostObject {
	var out []HostObject
	for o := range scan[objectRow](v.reader, tabObjects, "id", "") {
		if slices.Contains(states, o.State) {
			out = append(out, HostObject{o.Host, o.Object})
		}
	}
	return out
}

// HeldBackBy returns the hosts that are away and may still run something of a reservation
// that is ending.
func (v *View) HeldBackBy(r model.Reservation) []string {
	if r.HeldNetwork != nil {
		return slices.DeleteFunc(slices.Clone(r.HeldNetwork.Hosts), func(id string) bool {
			h, _ := v.Host(id)
			return h.Status == model.HostAlive
		})
	}
	if r.State != api.StateEnding || !r.NodesGone {
		return nil
	}
	var out []string
	for _, b := range v.BookingsOf(r.ID) {
		if h, ok := v.Host(b.Host); ok && h.Status != model.HostAlive && !slices.Contains(out, h.ID) {
			out = append(out, h.ID)
		}
	}
	return out
}
