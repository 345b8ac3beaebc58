package control

import (
	"context"

	"vcn/fsm"
	"vcn/fsm/model"
)

// announceShutdowns writes the events for each host that gossips its reboot or power-off. A new leader writes them
// again if the host still counts as alive.
func (w *hostWatch) announceShutdowns(ctx context.Context, v *fsm.View, members []Member) {
	announced := map[string]bool{}
	for _, m := range members {
		if m.Shutdown == "" {
			continue
		}
		if h, _ := v.Host(m.HostID); h.Status == model.HostAlive && !w.shutdowns[h.ID] {
			if _, err := w.c.apply(ctx, fsm.HostShutdownNote{Host: h.ID}); err != nil {
				w.c.cfg.Log.Debug("cannot announce the shutdown of a host", "peer", h.ID, "err", err)
				continue // the next look tries again
			}
		}
		announced[m.HostID] = true
	}
	w.shutdowns = announced
}
