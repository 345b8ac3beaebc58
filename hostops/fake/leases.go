package fake

import (
	"context"
	"time"

	"vcn/hostops"
)

type leases struct{ h *Host }

// Leases limits how long the fake host's nodes may use their networks; see Speaks.
func (h *Host) Leases() hostops.Leases { return leases{h} }

func (l leases) Renew(ctx context.Context, d time.Duration, leased, silent []hostops.LeasedNode) error {
	if err := l.h.enter(ctx, "Leases", "Renew", d.String()); err != nil {
		return err
	}
	l.h.mu.Lock()
	defer l.h.mu.Unlock()
	clear(l.h.leased)
	for _, n := range silent {
		l.h.leased[n] = time.Time{}
	}
	for _, n := range leased {
		l.h.leased[n] = time.Now().Add(d)
	}
	return nil
}

// Speaks reports whether what a node sends leaves the host.
func (h *Host) Speaks(n hostops.LeasedNode) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if d := h.domains[key(n.Reservation, n.Node)]; d != nil && d.frozen != nil {
		return false // only Resume wakes it
	}
	until, limited := h.leased[n]
	return !limited || time.Now().Before(until)
}

// ForgetLeases lets all nodes speak, as if another program had flushed the host's filters.
func (h *Host) ForgetLeases() {
	h.mu.Lock()
	defer h.mu.Unlock()
	clear(h.leased)
}
