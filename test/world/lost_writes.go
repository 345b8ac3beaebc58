package world

import (
	"fmt"

	"vcn/hostops/fake"
)

// pageCache is what a guest's kernel remembers of a volume. A boot ends it, and a migration keeps it.
type pageCache struct {
	reservation, node, volume string
	boot                      int
}

// lostWrite is a write that a store has acknowledged and lost. If it was mirrored, the copy on another store has it.
type lostWrite struct {
	store    string
	mirrored bool
}

func (w *World) cacheOf(writer fake.Writer) pageCache {
	return pageCache{writer.Reservation, writer.Node, writer.Volume, w.host(writer.Host).machine.Boot(writer.Reservation, writer.Node)}
}

// losePower switches a host off without a shutdown. Each guest of another host that writes to it loses its latest write.
func (h *host) losePower() {
	w := h.w
	for _, writer := range w.fabric.Writers() {
		if writer.Storage != h.id || writer.Host == h.id {
			continue
		}
		w.disks.staleCaches[w.cacheOf(writer)] = lostWrite{store: h.id, mirrored: writer.Mirrored()}
		if !w.tamper.unmarked {
			h.machine.LoseWrites(writer.Volume)
		}
	}
	h.powerOff()
}

// checkCaches returns an error if a guest uses a disk that has lost one of its writes, and has not booted since.
func (w *World) checkCaches(all []fake.Writer) (err error) {
	if len(w.disks.staleCaches) == 0 {
		return nil
	}
	for _, writer := range all {
		cache := w.cacheOf(writer)
		switch lost, stale := w.disks.staleCaches[cache]; {
		case !stale:
		case lost.mirrored && writer.Storage != lost.store: // the disk has moved to the copy
			delete(w.disks.staleCaches, cache)
		default:
			err = least(err, fmt.Errorf("%s of %s goes on with volume %s, which has lost a write", writer.Node, writer.Reservation, writer.Volume))
		}
	}
	return err
}
