package world

import (
	"context"
	"time"

	"vcn/api"
	"vcn/fsm/model"
	"vcn/hostops/fake"
)

// fill has other files take all that a store has left, and returns a function that removes them.
func (h *host) fill() (end func()) {
	if !h.has(api.ClassStorage) && h.w.store != nil {
		h = h.w.store
	}
	h.filled = true
	h.poke(0)
	return func() {
		h.filled, h.emptied = false, time.Now()
		h.poke(0)
	}
}

// wasFilledSince reports whether other files have filled a store at some time since t, or shortly before.
func (h *host) wasFilledSince(t time.Time) bool { return h.filled || h.emptied.After(t.Add(-early)) }

// measure has a store of a risky world register anew when its room has changed.
func (p *process) measure(ctx context.Context) {
	h, w := p.h, p.h.w
	if !risky(w.seed) || !h.has(api.ClassStorage) {
		return
	}
	total, free, err := h.machine.Volumes().Capacity(ctx)
	if h.filled {
		free = 0
	}
	if room := h.room.Measured(total, free); err == nil && room != h.room {
		h.room = room
		w.sched.spawn(p.ctx, p.life, w.some(time.Second), "register "+h.id, p.register)
	}
}

// refuses reports whether a full store refuses a write. The guest stops then.
func (w *World) refuses(writer fake.Writer) bool {
	h := w.host(writer.Host)
	if store := w.host(writer.Storage); h == nil || store == nil || !store.filled || !model.IsDataID(writer.Volume) {
		return false
	}
	h.machine.PauseOn(writer.Reservation, writer.Node, writer.Volume)
	h.poke(0)
	return true
}

func (h *host) lacksRoom(bytes int64) bool {
	_, free, _ := h.machine.Volumes().Capacity(context.Background())
	return free < bytes
}
