package fake

import (
	"context"
	"errors"

	"vcn/hostops"
)

type guards struct{ h *Host }

// Guards binds the public cards of the fake host's nodes to their addresses; see MaySend.
func (h *Host) Guards() hostops.Guards { return guards{h} }

func (g guards) Bind(ctx context.Context, cards []hostops.PublicCard) error {
	if err := g.h.enter(ctx, "Guards", "Bind", ""); err != nil {
		return err
	}
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	var errs []error
	for _, c := range cards {
		if _, _, err := c.Parse(); err != nil {
			errs = append(errs, err)
			continue
		}
		g.h.cards[c.Node] = c
	}
	return errors.Join(errs...)
}

// MaySend reports whether a packet with the card's addresses as its source leaves the card's node.
func (h *Host) MaySend(c hostops.PublicCard) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.cards[c.Node] == c
}
