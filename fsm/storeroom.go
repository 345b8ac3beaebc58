package fsm

import "vcn/api"

// StoreRoom is what the file system or pool of a store has left. Thin disks and other files take it, whatever the calendar
// has booked. The zero value is that of a store that has not measured.
type StoreRoom struct {
	Level     api.RoomLevel
	FreeBytes int64
	// Warning is another fault of the store, such as missing replicas. It has no numbers that change often.
	Warning string `json:",omitempty"`
}

// Measured returns the room after a measurement. A small change returns r itself, because each change is an
// entry of the log. A store leaves a level only with a quarter more than it entered it with.
func (r StoreRoom) Measured(totalBytes, freeBytes int64) StoreRoom {
	full, low := min(totalBytes/50, int64(20*api.GiB)), min(totalBytes/10, int64(200*api.GiB))
	now := StoreRoom{Level: api.RoomEnough, FreeBytes: max(freeBytes, 0), Warning: r.Warning}
	switch {
	case freeBytes <= full, r.Level == api.RoomFull && freeBytes <= full+full/4:
		now.Level = api.RoomFull
	case freeBytes <= low, r.Level == api.RoomLow && freeBytes <= low+low/4:
		now.Level = api.RoomLow
	}
	if change := now.FreeBytes - r.FreeBytes; now.Level == r.Level && max(change, -change) <= max(r.FreeBytes/20, int64(16*api.MiB)) {
		return r
	}
	return now
}

// Blocked says which store keeps a node paused, or returns "".
func (v *View) Blocked(r *Reservation, n *Node) string { return v.blocked(r, n) }

func (r reader) blocked(res *Reservation, n *Node) string {
	o, ok := r.object(n.Host, KindNode, nodeID(res.ID, n.Name))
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
func (t *tx) tellRoom(old, h *Host) {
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

// Bound returns a number of free bytes, or what is really left if that is less.
func (r StoreRoom) Bound(freeBytes int64) int64 {
	if r.Level == "" {
		return freeBytes
	}
	return min(freeBytes, r.FreeBytes)
}
