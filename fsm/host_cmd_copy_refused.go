package fsm

import "net/netip"

// HostCopyRefused records that vcnd refused to start on another machine with a copy of a host's data directory.
// It changes nothing but the events.
type HostCopyRefused struct {
	Host    string
	Address string // ip:port of the copy
}

var _ = register[HostCopyRefused](TypeHostCopyRefused)

func (c HostCopyRefused) apply(t *tx) error {
	h, err := t.host(c.Host)
	if err != nil {
		return err
	}
	at, err := netip.ParseAddrPort(c.Address)
	if err != nil {
		return invalid("address %q of a copy of host %s", c.Address, h.Name)
	}
	t.event("", h.ID, "host.copy_refused", "a machine at %s has a copy of the data directory of host %s, and was refused; empty the directory there, and join anew",
		at.Addr(), h.Name)
	return nil
}
