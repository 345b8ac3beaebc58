package fsm

import (
	"vcn/api"
	"vcn/fsm/model"
)

// Blocked says which store keeps a node paused, or returns "".
func (r reader) Blocked(res *model.Reservation, n *model.Node) string {
	o, ok := r.object(n.Host, model.KindNode, nodeID(res.ID, n.Name))
	if !ok || !o.Blocked || o.Generation != n.Generation {
		return ""
	}
	d := r.disk(o.BlockedBy)
	switch h, err := r.host(d.Location().Server()); {
	case err != nil:
		return "paused: " + o.Message
	case h.Room.Level == api.RoomFull:
		return "paused: the store " + h.Name + " is full"
	default:
		return "paused: it waits for the store " + h.Name + ": " + o.Message
	}
}

// tellRoom records that a store fills up, or has room again.
func (t *tx) tellRoom(old, h *model.Host) {
	left := api.Quantity(h.Room.FreeBytes).Short()
	switch was, is := old.Room.Level, h.Room.Level; {
	case was == is || is == "":
	case is == api.RoomFull:
		t.event("", h.ID, "host.store_full", "the store %s is nearly full, and takes no new disks: %s are left", h.Name, left)
	case is == api.RoomLow:
		t.event("", h.ID, "host.store_low", "the store %s has only %s left", h.Name, left)
	case was != "":
		t.event("", h.ID, "host.store_low.cleared", "the store %s has %s left again", h.Name, left)
	}
}
