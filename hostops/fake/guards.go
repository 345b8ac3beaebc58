package fake

import (
	"context"
	"errors"
	"net/netip"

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
			if c.Closed != nil {
				delete(g.h.cards, c.Node)
			}
			continue
		}
		g.h.cards[c.Node] = c
	}
	return errors.Join(errs...)
}

func (g guards) Dropped(_ context.Context, n hostops.LeasedNode) (int64, error) {
	g.h.mu.Lock()
	defer g.h.mu.Unlock()
	return g.h.dropped[n], nil
}

// MaySend reports whether a query from the card's addresses to the name server 192.0.2.254 leaves the card's node.
func (h *Host) MaySend(c hostops.PublicCard) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.isLoose(c.Node, hostops.PublicNIC) {
		return false
	}
	bound := h.cards[c.Node]
	if !bound.Closed.Reaches("udp", netip.MustParseAddrPort("192.0.2.254:53")) {
		h.dropped[c.Node]++
		return false
	}
	return bound.MAC == c.MAC && bound.Address == c.Address
}
