package fsm

import (
	"net/netip"

	"vcn/api/event"
)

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
	t.emit("", h.ID, event.HostCopyRefused{Host: h.Name, Address: at.Addr().String()})
	return nil
}
