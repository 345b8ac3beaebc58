package world

import (
	"context"
	"time"

	"vcn/api"
	"vcn/daemon/control"
	"vcn/fsm"
	"vcn/fsm/model"
)

// The world keeps what its operators have said about each host, so that its checks need not ask the state.

// requestLasts is how long after it was sent a request may still take effect.
const requestLasts = time.Minute

func (h *host) cordon(ctx context.Context, c *control.Control, reason string) error {
	h.cordonAsked = time.Now()
	return c.Cordon(ctx, operator(), h.id, api.CordonRequest{Reason: reason})
}

func (h *host) drain(ctx context.Context, c *control.Control, reason string) error {
	h.cordonAsked = time.Now()
	return c.Drain(ctx, operator(), h.id, api.DrainRequest{Reason: reason})
}

// wasCalledOff reports whether an operator has cordoned the host since the site has missed it.
func (h *host) wasCalledOff(v *fsm.View) bool {
	known, _ := v.Host(h.id)
	return known.Status != model.HostAlive && h.cordonAsked.Add(requestLasts).After(known.StatusSince)
}
