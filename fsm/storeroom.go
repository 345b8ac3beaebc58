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
