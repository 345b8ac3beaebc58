package fsm

import (
	"vcn/api"
	"vcn/api/event"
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
	free := event.Size(h.Room.FreeBytes)
	switch was, is := old.Room.Level, h.Room.Level; {
	case was == is || is == "":
	case is == api.RoomFull:
		t.emit("", h.ID, event.HostStoreFull{Store: h.Name, Free: free})
	case is == api.RoomLow:
		t.emit("", h.ID, event.HostStoreLow{Store: h.Name, Free: free})
	case was != "":
		t.emit("", h.ID, event.HostStoreRecovered{Store: h.Name, Free: free})
	}
}
