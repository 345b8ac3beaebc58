//go:build standin

package daemon

import (
	"context"
	"log/slog"
	"time"

	"vcn/daemon/agent"
	"vcn/hostops"
	"vcn/hostops/fake"
)

// With this build tag vcnd starts no machines: a fake stands behind the hypervisor's interface, and its nodes
// are ready at once. All else is real. "make bench-size" measures thousands of nodes so.
func init() {
	standIn = func(c *agent.Config) {
		h := fake.New(fake.Config{ReadyAfter: time.Millisecond})
		c.Domains, c.Guests, c.Serials, c.Meters = h.Domains(), loggedGuests{h.Guests(), c.Log}, h.Serials(), h.Meters()
		c.Connections, c.TestGuests = h.Connections(), h.TestGuests()
		c.Mirrors, c.SpaceEvery, c.InUseEvery, c.CompareEvery = h.Mirrors(), 0, 0, 0
	}
}

// loggedGuests logs the bytes that go into nodes.
type loggedGuests struct {
	hostops.Guests
	log *slog.Logger
}

func (g loggedGuests) Run(ctx context.Context, reservation, node string, generation uint64, c hostops.GuestCommand) (hostops.GuestResult, error) {
	g.log.Info("stand-in", "input", len(c.Stdin))
	return g.Guests.Run(ctx, reservation, node, generation, c)
}
